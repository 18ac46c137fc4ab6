//! The filter checks group ids and transactional ids.

use super::*;
use kafka_codec::api::add_offsets_to_txn::{AddOffsetsToTxnRequest, AddOffsetsToTxnResponse};
use kafka_codec::api::constants::CoordinatorType;
use kafka_codec::api::end_txn::EndTxnRequest;
use kafka_codec::api::find_coordinator::{
    Coordinator, FindCoordinatorRequest, FindCoordinatorResponse,
};
use kafka_codec::api::heartbeat::HeartbeatRequest;
use kafka_codec::api::init_producer_id::InitProducerIdRequest;
use kafka_codec::api::offset_fetch::{OffsetFetchRequest, OffsetFetchRequestGroup};
use kafka_codec::define::FieldType;
use kafka_codec::{ErrorCode, Event, Mode};

/// The types of coordinators, and Kafka's errors for their keys.
const TYPES: [(i8, ErrorCode); 2] = [
    (CoordinatorType::GROUP, ErrorCode::GroupAuthorizationFailed),
    (CoordinatorType::TRANSACTION, ErrorCode::TransactionalIdAuthorizationFailed),
];

fn heartbeat(group_id: &str) -> Vec<u8> {
    encode(4, 0, &HeartbeatRequest { group_id, ..Default::default() })
}

/// Returns the reason why a request stops the gateway, and checks that the broker gets it only if there is none.
fn refusal(gateway: Gateway<'_>, request: &[u8], chunk: usize) -> Option<StopReason> {
    let outcome = pass(gateway, request, &[], chunk);
    assert_eq!(outcome.broker, if outcome.stop.is_none() { request } else { &[] });
    reason(&outcome)
}

#[test]
fn a_client_cannot_end_the_transactions_of_other_producers() {
    let requests = |id| {
        let fence = InitProducerIdRequest::transactional(id, 60_000);
        let abort = EndTxnRequest { transactional_id: id, committed: false, ..FieldType::PRESET };
        let write = ProduceRequest { transactional_id: Some(id), ..Default::default() };
        [encode(0, 0, &fence), encode(5, 0, &fence), encode(5, 0, &abort), encode(12, 0, &write)]
    };
    for (id, expected) in [("plant.a", None), ("payroll", Some(StopReason::ForbiddenId))] {
        for (request, chunk) in requests(id).iter().flat_map(|it| CHUNKS.map(|chunk| (it, chunk))) {
            assert_eq!(refusal(filtered(&mut [0; 1024]), request, chunk), expected);
        }
    }
}

#[test]
fn an_idempotent_producer_needs_no_id() {
    let init = |version| encode(version, 0, &InitProducerIdRequest::idempotent());
    for request in [init(0), init(5), produce(3, 0, -1, &["a"], 9), produce(12, 0, -1, &["a"], 9)] {
        let mut buffer = [0; 1024];
        assert_eq!(refusal(gateway(&mut buffer).only_ids(&|_| false), &request, 7), None);
    }
}

#[test]
fn one_forbidden_group_among_several_stops_the_gateway() {
    for ids in [["plant.a", "payroll"], ["payroll", "plant.a"]] {
        let groups = ids.map(OffsetFetchRequestGroup::all);
        let request = OffsetFetchRequest { groups: (&groups).into(), ..Default::default() };
        let outcome = pass(filtered(&mut [0; 1024]), &encode(8, 0, &request), &[], 7);
        assert_eq!(
            outcome.stop.unwrap().to_string(),
            "OffsetFetch v8 request: the filter forbids its group id or transactional id"
        );
        assert!(outcome.broker.is_empty());
    }
}

#[test]
fn ids_can_have_their_own_predicate_in_either_order() {
    let (topics, ids) = (|topic: &str| topic == "topic", |id: &str| id == "group");
    for (request, expected) in [
        (heartbeat("group"), None),
        (heartbeat("topic"), Some(StopReason::ForbiddenId)),
        (produce(9, 0, 1, &["topic"], 1), None),
        (produce(9, 0, 1, &["group"], 1), Some(StopReason::ForbiddenTopic)),
    ] {
        let buffer = &mut [0; 1024];
        let first = gateway(buffer).only_ids(&ids).only_topics(&topics);
        assert_eq!(refusal(first, &request, 7), expected);
        let second = gateway(buffer).only_topics(&topics).only_ids(&ids);
        assert_eq!(refusal(second, &request, 7), expected);
    }
}

#[test]
fn a_predicate_for_ids_works_without_one_for_topics() {
    let run = |request: &[u8]| refusal(gateway(&mut [0; 1024]).only_ids(&|_| false), request, 7);
    assert_eq!(run(&heartbeat("group")), Some(StopReason::ForbiddenId));
    assert_eq!(run(&produce(9, 0, 1, &["topic"], 1)), None);
}

#[test]
fn ids_that_the_filter_cannot_check_stop_the_gateway() {
    let not_utf8 = heartbeat("plant.?").into_iter().map(|it| if it == b'?' { 0xff } else { it });
    let share = FindCoordinatorRequest { key_type: CoordinatorType::SHARE, ..Default::default() };
    for (request, expected) in [
        (not_utf8.collect(), StopReason::ForbiddenId),
        (encode(6, 0, &share), StopReason::ForbiddenId),
        (heartbeat(&"plant.".repeat(50)), StopReason::BufferTooSmall),
    ] {
        let outcome = pass(filtered(&mut [0; 1024]), &request, &[], 7);
        assert_eq!((reason(&outcome), link::frames(&outcome.broker).len()), (Some(expected), 0));
    }
}

#[test]
fn the_coordinator_of_a_forbidden_id_has_kafkas_error() {
    // The longest message does not fit into the buffer.
    let long = "m".repeat(2_000);
    for version in 0..=3 {
        for (key_type, error) in TYPES.into_iter().take(if version == 0 { 1 } else { 2 }) {
            for (message, chunk) in [(None, 1), (Some("NONE"), 1), (Some("NONE"), 700)]
                .into_iter()
                .chain([(Some(""), 7), (Some(&*long), 7), (Some(&*long), 700)])
            {
                // Both requests are in flight together.
                let requests = [("payroll", 0), ("plant.a", 1)].map(|(key, id)| {
                    let request = FindCoordinatorRequest { key, key_type, ..Default::default() };
                    encode(version, id, &request)
                });
                let found = FindCoordinatorResponse {
                    error_message: message,
                    host: "broker",
                    ..Default::default()
                };
                let responses = [0, 1].map(|id| encode(version, id, &found));
                let outcome = pass(filtered(&mut [0; 1024]), &requests.concat(), &responses, chunk);
                assert_eq!((outcome.stop, outcome.broker), (None, requests.concat()));

                let got = link::frames(&outcome.client).into_iter().map(|frame| {
                    let schema = const { &FindCoordinatorResponse::SCHEMA };
                    let body = frame::decode_response(schema, version, frame).unwrap().body;
                    let got = FindCoordinatorResponse::decode(version, body).unwrap();
                    (got.error_code, got.error_message.filter(|_| version > 0))
                });
                let expected = [(error.code(), None), (0, message.filter(|_| version > 0))];
                assert_eq!(Vec::from_iter(got), expected);
            }
        }
    }
}

#[test]
fn each_forbidden_key_of_several_has_kafkas_error() {
    let keys = ["plant.a", "payroll", "plant.b", "payments"];
    let coordinators = keys.map(|key| Coordinator { key, host: "broker", ..Default::default() });
    let found =
        FindCoordinatorResponse { coordinators: (&coordinators).into(), ..Default::default() };
    for ((key_type, error), version) in TYPES.into_iter().flat_map(|it| [(it, 4), (it, 6)]) {
        let coordinator_keys = (&keys).into();
        let request = FindCoordinatorRequest { key_type, coordinator_keys, ..Default::default() };
        let (request, responses) = (encode(version, 0, &request), [encode(version, 0, &found)]);
        for chunk in CHUNKS {
            // The filter overrules the program.
            let inspect = |event: &Event<'_, '_>| {
                let share = CoordinatorType::SHARE.into();
                Ok(event.get(FindCoordinatorRequest::key_type).map(|_| share))
            };
            let mut buffer = [0; 1024];
            let outcome =
                link::run(&mut filtered(&mut buffer), &request, &responses, || chunk, inspect);
            assert_eq!(outcome.broker, request);
            let body = body_of::<FindCoordinatorResponse>(version, &outcome.client);
            let got = FindCoordinatorResponse::decode_with_mode(Mode::Strict, version, body);
            let got = got.unwrap().coordinators.iter().map(|it| (it.key, it.error_code));
            assert!(got.eq(keys.into_iter().zip([0, error.code(), 0, error.code()])));
        }
    }
}

#[test]
fn a_forbidden_group_is_not_added_to_a_transaction_and_has_kafkas_error() {
    let fenced = ErrorCode::ProducerFenced.code();
    for (version, chunk) in [0, 4].into_iter().flat_map(|it| CHUNKS.map(|chunk| (it, chunk))) {
        let request = |transactional_id, group_id, producer_epoch| {
            let ids = AddOffsetsToTxnRequest { transactional_id, group_id, ..Default::default() };
            encode(version, 0, &AddOffsetsToTxnRequest { producer_epoch, ..ids })
        };
        let response = |error_code| {
            encode(version, 0, &AddOffsetsToTxnResponse { error_code, ..Default::default() })
        };
        let run = |request: Vec<u8>| {
            let outcome = pass(filtered(&mut [0; 1024]), &request, &[response(fenced)], chunk);
            (reason(&outcome), outcome.broker, outcome.client)
        };
        let allowed = request("plant.t", "plant.g", 3);
        assert_eq!(run(allowed.clone()), (None, allowed, response(fenced)));
        assert_eq!(
            run(request("plant.t", "payroll", 3)),
            (None, request("plant.t", "payroll", -1), response(30))
        );
        assert_eq!(
            run(request("payroll", "plant.g", 3)),
            (Some(StopReason::ForbiddenId), Vec::new(), Vec::new())
        );
    }
}
