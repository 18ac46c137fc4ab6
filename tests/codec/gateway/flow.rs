//! Large frames, requests in flight, backpressure, and the program's edits.

use super::link::{PORT, frames};
use super::*;
use kafka_codec::api::heartbeat::{HeartbeatRequest, HeartbeatResponse};
use kafka_codec::api::produce::{NodeEndpoint, ProduceResponse};
use kafka_codec::gateway::Pipe;
use kafka_codec::{Decoder, ErrorCode, Event, EventKind};

fn feed(pipe: &mut Pipe<'_>, bytes: &[u8]) {
    pipe.space()[..bytes.len()].copy_from_slice(bytes);
    pipe.received(bytes.len());
}

fn advance(gateway: &mut Gateway<'_>) {
    gateway.advance(|_, _, _| Some(PORT), |_| Ok(None)).unwrap();
}

fn beats(count: i32) -> (Vec<u8>, Vec<Vec<u8>>) {
    let beat = HeartbeatRequest { group_id: "plant.g", ..Default::default() };
    let requests = (0..count).flat_map(|id| encode(4, id, &beat));
    (
        requests.collect(),
        (0..count).map(|id| encode(4, id, &HeartbeatResponse::default())).collect(),
    )
}

#[test]
fn the_ninth_request_waits_for_a_response() {
    let (requests, responses) = beats(100);
    for chunk in CHUNKS {
        for (answered, passed) in [(0, 8), (1, 9), (100, 100)] {
            let outcome = pass(gateway(&mut [0; 1024]), &requests, &responses[..answered], chunk);
            assert_eq!(
                (frames(&outcome.broker).len(), outcome.client),
                (passed, responses[..answered].concat())
            );
        }
    }
}

#[test]
fn nothing_is_read_while_a_request_waits() {
    let mut buffer = [0; 4096];
    let mut gateway = gateway(&mut buffer);
    feed(&mut gateway.requests, &beats(9).0);
    advance(&mut gateway);
    gateway.requests.sent(gateway.requests.output().len());
    advance(&mut gateway);
    assert!(gateway.requests.space().is_empty());
}

#[test]
fn requests_with_acks_0_take_no_place_in_flight() {
    // A transactional id of a negative length is null for Java, so it finds `acks` right after it.
    let unusual =
        with_size(&[b"\0\0\0\x09\0\0\0\0\xff\xff\0\xf0\xff\xff\xff\x0f\0\0\0\0\0\0\x01\0"]);
    let requests = [produce(9, 0, 0, &["t"], 10).repeat(20), unusual, metadata_request(9)].concat();
    let mut responses = vec![Vec::new(); 21];
    responses.push(metadata(9, 1, "broker", &[]));
    let outcome = pass(gateway(&mut [0; 1024]), &requests, &responses, 7);
    assert_eq!((outcome.stop, outcome.routed.len(), outcome.broker), (None, 1, requests));
}

#[test]
fn a_header_can_be_larger_than_the_buffer() {
    let id = "c".repeat(30_000);
    let header = RequestHeader::of(&ProduceRequest::SCHEMA, 9, 0, Some(&id));
    let body = ProduceRequest { transactional_id: Some(&id), ..Default::default() };
    let request = with_size(&[&header.encode_to_vec(2).unwrap(), &body.encode_to_vec(9).unwrap()]);
    assert_eq!(pass(gateway(&mut [0; 1024]), &request, &[], 700).broker, request);

    // A filter has to hold the transactional id, but not the client id.
    let body = ProduceRequest { transactional_id: Some("plant.t"), ..body };
    let request = with_size(&[&header.encode_to_vec(2).unwrap(), &body.encode_to_vec(9).unwrap()]);
    assert_eq!(pass(filtered(&mut [0; 1024]), &request, &[], 700).broker, request);
}

#[test]
fn responses_pass_while_the_broker_reads_no_more() {
    let mut buffer = [0; 4096];
    let mut gateway = gateway(&mut buffer);
    let ((beat, response), large) = (beats(1), produce(9, 1, 1, &["t"], 9_000));
    feed(&mut gateway.requests, &[&beat[..], &large].concat()[..1_024]);
    advance(&mut gateway);
    gateway.requests.sent(beat.len());
    advance(&mut gateway);
    feed(&mut gateway.requests, &large[1_024 - beat.len()..1_024]);
    advance(&mut gateway);
    assert!(gateway.requests.space().is_empty() && gateway.requests.output() == &large[..1_024]);

    feed(&mut gateway.responses, &response[0]);
    advance(&mut gateway);
    assert_eq!(gateway.responses.output(), response[0]);
}

#[test]
fn more_than_4_gib_pass_in_frames_of_the_largest_size() {
    /// Passes a frame of `i32::MAX` bytes that has zeros after `start`. The zeros in the buffer stand in for them.
    fn largest<'b>(
        gateway: &mut Gateway<'b>,
        pipe: for<'g> fn(&'g mut Gateway<'b>) -> &'g mut Pipe<'b>,
        start: &[u8],
    ) -> u64 {
        let records = i32::MAX - start.len() as i32 - 4;
        let start = [&i32::MAX.to_be_bytes(), start, &records.to_be_bytes()].concat();
        feed(pipe(gateway), &start);
        let (mut left, mut sent) = (records as usize, 0);
        loop {
            let len = pipe(gateway).space().len().min(left);
            pipe(gateway).received(len);
            left -= len;
            advance(gateway);
            let output = pipe(gateway).output();
            assert!(sent > 0 || output.starts_with(&start));
            let len = output.len();
            pipe(gateway).sent(len);
            sent += len as u64;
            advance(gateway);
            if left == 0 {
                return sent;
            }
        }
    }
    let mut buffer = vec![0; 1 << 20];
    let mut gateway = gateway(&mut buffer);
    let one_partition = b"\0\0\0\x01\0\x01t\0\0\0\x01\0\0\0\0";
    let produce = [b"\0\0\0\0\0\0\0\0\xff\xff\0\0\0\0\0\0", &one_partition[..]].concat();
    let fetch = with_size(&[b"\0\x01\0\0\0\0\0\0\xff\xff", &[0; 16]]);
    let fetched = [&[0; 4], &one_partition[..], &[0; 10]].concat();
    let (mut requests, mut responses) = (0, 0);
    for _ in 0..3 {
        requests += largest(&mut gateway, |gateway| &mut gateway.requests, &produce);
        feed(&mut gateway.requests, &fetch);
        advance(&mut gateway);
        gateway.requests.sent(fetch.len());
        advance(&mut gateway);
        responses += largest(&mut gateway, |gateway| &mut gateway.responses, &fetched);
    }
    assert_eq!([requests, responses], [3 * (i32::MAX as u64 + 4); 2]);
}

#[test]
fn the_program_sees_the_events_that_the_peers_have_sent() {
    let endpoints = [NodeEndpoint { host: "broker", ..Default::default() }];
    let response = ProduceResponse { node_endpoints: (&endpoints).into(), ..Default::default() };
    let request = ProduceRequest::new(Default::default());
    let mut expected = Vec::new();
    for (schema, body) in [
        (&ProduceRequest::SCHEMA, request.encode_to_vec(12).unwrap()),
        (&ProduceResponse::SCHEMA, response.encode_to_vec(12).unwrap()),
    ] {
        let (mut decoder, mut body) = (Decoder::new(schema, 12, body.len()).unwrap(), &body[..]);
        while let Some(event) = decoder.next(&mut body).unwrap() {
            expected.push(format!("{event:?} {:?}", event.span()));
        }
    }
    let mut seen = Vec::new();
    let inspect = |event: &Event<'_, '_>| {
        seen.push(format!("{event:?} {:?}", event.span()));
        Ok(None)
    };
    link::run(
        &mut gateway(&mut [0; 1024]),
        &encode(12, 0, &request),
        &[encode(12, 0, &response)],
        || 700,
        inspect,
    );
    assert_eq!(seen, expected);
}

#[test]
fn the_program_overwrites_values_in_any_chunks() {
    let inspect =
        |event: &Event<'_, '_>| Ok(event.get(ProduceRequest::acks).map(|_| (-1_i16).into()));
    let index = |event: &Event<'_, '_>| {
        Ok(event.get(PartitionProduceData::index).map(|_| 0x0707_0707.into()))
    };
    for chunk in CHUNKS {
        let request = produce(9, 0, 1, &["a", "b", "c"], 300);
        let outcome = link::run(&mut gateway(&mut [0; 1024]), &request, &[], || chunk, inspect);
        assert_eq!(outcome.broker, produce(9, 0, -1, &["a", "b", "c"], 300));

        // One of these indexes arrives across the end of the buffer.
        for len in 200..260 {
            let request = produce(9, 0, 1, &["a", "b"], len);
            let outcome = link::run(&mut gateway(&mut [0; 1024]), &request, &[], || chunk, index);
            let got: ProduceRequest =
                frame::decode_request(&outcome.broker[4..]).unwrap().decode().unwrap();
            assert!(
                got.topic_data
                    .iter()
                    .all(|topic| topic.partition_data.get(0).unwrap().index == 0x0707_0707)
            );
        }
    }
}

#[test]
fn a_request_that_is_refused_at_any_event_lacks_its_last_byte() {
    let trailing = with_size(&[&produce(3, 0, 1, &["t"], 10)[4..], &[9; 600]]);
    // In version 3, the last events have no bytes.
    for request in [produce(3, 0, 1, &["t"], 600), produce(9, 0, 1, &["t"], 600), trailing] {
        for chunk in CHUNKS.into_iter().skip(1) {
            for refused in 0.. {
                let mut events = 0..;
                let inspect = |_: &Event<'_, '_>| match events.next() == Some(refused) {
                    true => Err(ErrorCode::PolicyViolation),
                    false => Ok(None),
                };
                let outcome =
                    link::run(&mut gateway(&mut [0; 1024]), &request, &[], || chunk, inspect);
                if events.start <= refused {
                    assert_eq!((outcome.stop, &outcome.broker), (None, &request));
                    break;
                }
                assert_eq!(reason(&outcome), Some(StopReason::Refused(ErrorCode::PolicyViolation)));
                assert!(outcome.broker.len() < request.len());
            }
        }
    }
}

#[test]
fn a_padded_response_that_is_refused_at_its_end_lacks_its_last_byte() {
    let inspect = |event: &Event<'_, '_>| match event.kind {
        EventKind::StructEnd(_) if event.name() == "MetadataResponse" => {
            Err(ErrorCode::PolicyViolation)
        }
        _ => Ok(None),
    };
    for (version, brokers) in
        [0, 12].into_iter().flat_map(|version| (1..80).map(move |count| (version, count)))
    {
        let response = [metadata(version, brokers, "b", &[])];
        let outcome = link::run(
            &mut gateway(&mut [0; 1024]),
            &metadata_request(version),
            &response,
            || 700,
            inspect,
        );
        assert!(outcome.stop.is_some() && frames(&outcome.client).is_empty());
    }
}

#[test]
fn a_reset_forgets_the_connection_and_keeps_the_filter() {
    let mut buffer = [0; 1024];
    let mut gateway = filtered(&mut buffer);
    let (requests, responses) = beats(3);
    let stopped = [&requests[..], &produce(9, 0, 1, &["plant.a", "secret"], 900)].concat();
    for _ in 0..2 {
        let outcome =
            link::run(&mut gateway, &stopped, &[responses[0][..9].to_vec()], || 7, |_| Ok(None));
        assert_eq!(reason(&outcome), Some(StopReason::ForbiddenTopic));
        gateway.reset();
        let outcome = link::run(&mut gateway, &requests, &responses, || 7, |_| Ok(None));
        assert_eq!((&outcome.broker, outcome.client), (&requests, responses.concat()));
    }
}

#[test]
fn a_gateway_can_move_to_another_thread() {
    let (mut buffer, request) = ([0; 1024], metadata_request(9));
    let gateway = filtered(&mut buffer);
    let outcome =
        std::thread::scope(|scope| scope.spawn(|| pass(gateway, &request, &[], 7)).join());
    assert_eq!(outcome.unwrap().broker, request);
}

#[test]
fn a_client_id_that_is_not_utf8_passes_unchanged() {
    let mut request = produce(9, 1, 0, &["plant.a"], 10);
    // The second byte of the client id.
    request[15] = 0xe9;
    for chunk in CHUNKS {
        for make in [gateway, filtered] {
            let outcome = pass(make(&mut [0; 4_096]), &request, &[], chunk);
            assert_eq!((reason(&outcome), &outcome.broker), (None, &request));
        }
    }
}
