//! Typed messages of any content: they encode to the bytes that they were decoded from, and events find the same
//! faults in them. The messages here have fields of all types.
#![cfg(feature = "proptest")]

use kafka_codec::api::broker_heartbeat::BrokerHeartbeatRequest;
use kafka_codec::api::consumer_group_heartbeat::ConsumerGroupHeartbeatResponse;
use kafka_codec::api::describe_client_quotas::DescribeClientQuotasResponse;
use kafka_codec::api::describe_topic_partitions::DescribeTopicPartitionsResponse;
use kafka_codec::api::fetch::{FetchRequest, FetchResponse};
use kafka_codec::api::list_offsets::ListOffsetsResponse;
use kafka_codec::api::list_transactions::ListTransactionsRequest;
use kafka_codec::api::metadata::{MetadataRequest, MetadataRequestTopic, MetadataResponse};
use kafka_codec::api::share_acknowledge::ShareAcknowledgeRequest;
use kafka_codec::api::streams_group_heartbeat::StreamsGroupHeartbeatRequest;
use kafka_codec::api::vote::VoteResponse;
use kafka_codec::arbitrary::{Body, bodies};
use kafka_codec::schema::MessageSchema;
use kafka_codec::{
    Array, Decoder, Error, ErrorKind, EventKind, Message, Mode, Result, TaggedField, TaggedFields,
};
use proptest::prelude::*;

macro_rules! messages { ($($message:ident)*) => {
    static MESSAGES: &[MessageSchema] = &[$($message::SCHEMA),*];

    /// Decodes a body to a struct, and returns the bytes to which that encodes.
    fn again(mode: Mode, body: &Body) -> Result<Result<Vec<u8>>> {
        let Body { message, version, ref bytes } = *body;
        $(if (message.api_key, message.role) == ($message::SCHEMA.api_key, $message::SCHEMA.role) {
            return $message::decode_with_mode(mode, version, bytes).map(|decoded| {
                let mut buffer = vec![0xa5; decoded.encoded_len(version)?];
                let len = decoded.encode(version, &mut buffer)?;
                assert_eq!(len, buffer.len());
                assert_eq!($message::decode(version, &buffer), Ok(decoded));
                Ok(buffer)
            });
        })*
        panic!("no type for this message");
    }
} }
messages! {
    BrokerHeartbeatRequest
    ConsumerGroupHeartbeatResponse
    DescribeClientQuotasResponse
    DescribeTopicPartitionsResponse
    FetchRequest
    FetchResponse
    ListOffsetsResponse
    ListTransactionsRequest
    MetadataResponse
    ShareAcknowledgeRequest
    StreamsGroupHeartbeatRequest
    VoteResponse
}

/// Reads all events of a body. The result is the same if arrays are skipped.
fn events(mode: Mode, body: &Body) -> Result<()> {
    let read = |skips_arrays: bool| {
        let mut input = &body.bytes[..];
        let mut decoder = Decoder::with_mode(mode, body.message, body.version, input.len())?;
        while let Some(event) = decoder.next(&mut input)? {
            if skips_arrays && matches!(event.kind, EventKind::Array(..)) {
                decoder.skip();
            }
        }
        decoder.finish()
    };
    let result = read(false);
    assert_eq!(read(true), result);
    result
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(1_000))]

    #[test]
    fn valid_messages_stay_the_same(body in bodies(MESSAGES)) {
        prop_assert_eq!(events(Mode::Strict, &body), Ok(()));
        prop_assert_eq!(again(Mode::Strict, &body), Ok(Ok(body.bytes.clone())));
        prop_assert_eq!(again(Mode::Lenient, &body), Ok(Ok(body.bytes)));
    }

    #[test]
    fn a_changed_byte_is_the_same_fault_for_structs_and_events(
        mut body in bodies(MESSAGES),
        at in any::<prop::sample::Index>(),
        byte in prop_oneof![Just(0), Just(1), Just(0x7f), Just(0x80), Just(0xff), any::<u8>()],
    ) {
        prop_assume!(!body.bytes.is_empty());
        let at = at.index(body.bytes.len());
        body.bytes[at] = byte;
        let strict = again(Mode::Strict, &body);
        prop_assert_eq!(strict.clone().map(drop), events(Mode::Strict, &body));
        if let Ok(again) = strict {
            prop_assert_eq!(again, Ok(body.bytes.clone()));
        }
        match again(Mode::Lenient, &body) {
            // Lenient events leave it to the program to check text.
            Err(Error { kind: ErrorKind::InvalidUtf8, .. }) => {}
            lenient => prop_assert_eq!(lenient.map(drop), events(Mode::Lenient, &body)),
        }
    }
}

#[test]
fn arrays_are_the_same_before_and_after_encoding() {
    let producer_ids = [5, 7, 9];
    let given = Array::from(&producer_ids);
    let request = ListTransactionsRequest { producer_id_filters: given, ..Default::default() };
    let mut buffer = [0; 64];
    let len = request.encode(0, &mut buffer).unwrap();
    let decoded = ListTransactionsRequest::decode(0, &buffer[..len]).unwrap().producer_id_filters;
    for array in [given, decoded] {
        assert_eq!(array, given);
        assert_ne!(array, Array::from(&producer_ids[..2]));
        assert_ne!(array, Array::from(&[5, 7, 8]));
        assert_eq!(array.iter().len(), 3);
        // Both ways to iterate: `sum` does not call `next`.
        assert_eq!(array.iter().sum::<i64>(), 21);
        assert_eq!(array.into_iter().collect::<Vec<_>>(), producer_ids);
        assert_eq!(format!("{array:?}"), "[5, 7, 9]");
    }
}

#[test]
fn tagged_fields_are_the_same_before_and_after_encoding() {
    let fields = [TaggedField { tag: 7, data: b"a" }, TaggedField { tag: 9, data: b"" }];
    let given = TaggedFields::Items(&fields);
    let request = ListTransactionsRequest { unknown_tagged_fields: given, ..Default::default() };
    let mut buffer = [0; 64];
    let len = request.encode(0, &mut buffer).unwrap();
    let decoded = ListTransactionsRequest::decode(0, &buffer[..len]).unwrap();
    for tagged in [given, decoded.unknown_tagged_fields] {
        assert!(!tagged.is_empty());
        assert_eq!(tagged, given);
        assert_ne!(tagged, TaggedFields::Items(&fields[..1]));
        assert!(tagged.iter().eq(fields));
    }
    assert!(TaggedFields::None.is_empty() && TaggedFields::Items(&[]).is_empty());
}

#[test]
fn unknown_tagged_fields_ascend_and_are_unknown() {
    // Tag 0 is the cluster id.
    for (tags, tag) in [([9, 7], 7), ([7, 7], 7), ([0, 7], 0)] {
        let fields = tags.map(|tag| TaggedField { tag, data: b"" });
        let unknown_tagged_fields = TaggedFields::Items(&fields);
        let request = FetchRequest { unknown_tagged_fields, ..Default::default() };
        let error = request.encode(12, &mut [0; 100]).unwrap_err();
        assert_eq!(error.kind, ErrorKind::TagOrder { tag });
    }
}

#[test]
fn arrays_can_be_sent_in_another_version_than_they_came_in() {
    let names = [Some("a"), Some("readings")];
    let topics = names.map(|name| MetadataRequestTopic { name, ..Default::default() });
    let request = MetadataRequest { topics: Some((&topics).into()), ..Default::default() };
    let (mut received, mut expected, mut sent) = ([0; 64], [0; 64], [0; 64]);
    for (from, to) in [(1, 12), (12, 1), (12, 12)] {
        let len = request.encode(from, &mut received).unwrap();
        let decoded = MetadataRequest::decode(from, &received[..len]).unwrap();
        let len = request.encode(to, &mut expected).unwrap();
        assert_eq!(decoded.encode(to, &mut sent), Ok(len));
        assert_eq!(sent[..len], expected[..len], "{from} {to}");
    }
}

#[test]
fn strings_that_cannot_be_sent_are_errors() {
    let long = "x".repeat(32_768);
    for (name, expected) in [
        (Some(&long[1..]), None),
        (Some(&long[..]), Some(ErrorKind::TooLong { length: 32_768 })),
        (None, Some(ErrorKind::NullNotAllowed)),
    ] {
        let topics = [MetadataRequestTopic { name, ..Default::default() }];
        let request = MetadataRequest { topics: Some((&topics).into()), ..Default::default() };
        for version in [1, 9] {
            let error = request.encode(version, &mut vec![0; 40_000]).err();
            assert_eq!(error.map(|error| error.kind), expected);
            assert!(error.is_none_or(|error| error.field == MetadataRequestTopic::name));
        }
    }
}
