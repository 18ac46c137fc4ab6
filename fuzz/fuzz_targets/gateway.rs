//! A gateway gets any bytes from a client and from a broker. It must not stall, the broker must never get a whole request in
//! which Java would read a forbidden topic or act on a forbidden id, and the client must get no address, no records, no offsets
//! and no listed topic that the gateway should replace, refuse or leave out.
//!
//! The input is: the size of the chunks, the settings, the number of bytes from the client, and the bytes of both sides.
#![no_main]

#[path = "../../tests/codec/gateway/java.rs"]
mod java;
#[path = "../../tests/codec/gateway/link.rs"]
mod link;

use kafka_codec::api;
use kafka_codec::frame::RequestIds;
use kafka_codec::gateway::Gateway;
use kafka_codec_fuzz::gateway::{View, allows};
use libfuzzer_sys::fuzz_target;
use link::{HOST, PORT, frames};
use std::sync::Mutex;

fuzz_target!(|input: &[u8]| {
    let [chunk, settings, high, low, bytes @ ..] = input else { return };
    let from_client = usize::from(u16::from_be_bytes([*high, *low])).min(bytes.len());
    let (requests, responses) = bytes.split_at(from_client);
    let (is_filtered, seen) = (settings & 1 == 1, Mutex::new(Vec::new()));
    let record = |topic: &str| {
        seen.lock().unwrap().push(topic.to_owned());
        allows(topic)
    };
    // Small buffers make short frames stream.
    let mut buffer = vec![0; 48 + usize::from(settings >> 1) * 8];
    let mut gateway = Gateway::<2>::new(api::find_api, HOST, &mut buffer);
    if is_filtered {
        gateway = gateway.only_topics(&record).allow_topic_maintenance();
    }
    let chunk = || usize::from(*chunk).max(1);
    let outcome = link::run(&mut gateway, requests, &[responses.to_vec()], chunk, |_| Ok(None));

    let (seen, mut answered) = (seen.lock().unwrap(), Vec::new());
    for request in frames(&outcome.broker) {
        let topics = java::topics(request).expect("Java can read each request that passes");
        assert!(!is_filtered || !topics.break_filter(allows), "{topics:?}");
        assert!(!is_filtered || !topics.break_id_filter(allows), "{topics:?}");
        assert!(!is_filtered || topics.ids.iter().all(|id| seen.contains(id)));
        assert!(
            !is_filtered
                || !topics.is_acting
                || topics.names.iter().all(|name| seen.contains(name))
        );
        if topics.is_answered {
            answered.push((RequestIds::of(request).unwrap(), topics.names.is_empty()));
        }
    }
    let responses = frames(&outcome.client);
    assert!(responses.len() <= answered.len());
    for ((request, names_no_topic), response) in answered.into_iter().zip(responses) {
        let view = View { host: HOST, ports: PORT..=PORT, is_filtered };
        view.check_response(request, names_no_topic, response);
    }
});
