//! A gateway gets any bytes from a client and from a broker. It must not stall, the broker must never get a whole request in
//! which Java would read a forbidden topic, and the client must get no address, no records and no listed topic that the gateway
//! should replace, refuse or leave out.
//!
//! The input is: the size of the chunks, the settings, the number of bytes from the client, and the bytes of both sides.
#![no_main]

#[path = "../../tests/codec/gateway/java.rs"]
mod java;
#[path = "../../tests/codec/gateway/link.rs"]
mod link;

use kafka_codec::api::fetch::FetchableTopicResponse;
use kafka_codec::api::metadata::MetadataResponseTopic;
use kafka_codec::exchange::{AddressPart, Addresses, Gateway};
use kafka_codec::frame::{RequestIds, ResponseHeader, answered_version};
use kafka_codec::{Decoder, EventKind, Message, api};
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
        // From version 10 on, a request can have ids in place of names.
        let lists_all = names_no_topic && request.api_version < 10;
        check_response(request, response, is_filtered, lists_all);
    }
});

fn allows(topic: &str) -> bool {
    !topic.starts_with('s')
}

/// Reads a response as the client does.
fn check_response(request: RequestIds, mut response: &[u8], is_filtered: bool, lists_all: bool) {
    assert_eq!(response[..4], request.correlation_id.to_be_bytes());
    let schema = api::find_api(request.api_key).unwrap().response;
    let version = answered_version(request.api_key, request.api_version, &response[4..]);
    let mut header = Decoder::new(
        &ResponseHeader::SCHEMA,
        schema.header_version(version).unwrap(),
        response.len(),
    )
    .unwrap();
    while !matches!(header.next(&mut response).unwrap().unwrap().kind, EventKind::StructEnd(_)) {}

    let (mut decoder, mut addresses) =
        (Decoder::new(schema, version, response.len()).unwrap(), Addresses::new());
    while let Some(event) = decoder.next(&mut response).unwrap() {
        match (addresses.find(&event), event.kind) {
            (Some((_, AddressPart::Host)), EventKind::Str(_, host)) => {
                assert_eq!(host.as_str(), Some(HOST))
            }
            (Some((_, AddressPart::Port)), EventKind::I32(_, port)) => {
                assert_eq!(port, PORT.into())
            }
            (_, EventKind::Str(FetchableTopicResponse::topic, name)) if is_filtered => {
                assert!(name.as_str().is_some_and(allows))
            }
            (_, EventKind::Str(MetadataResponseTopic::name, name)) if is_filtered && lists_all => {
                assert!(name.as_str().is_some_and(allows))
            }
            _ => {}
        }
    }
    decoder.finish().unwrap();
}
