//! Names and texts of events, and messages that end early.
#![cfg(feature = "names")]

use kafka_codec::api::alter_client_quotas::request::OpData;
use kafka_codec::api::fetch::{
    FetchPartition, FetchRequest, FetchResponse, FetchableTopicResponse, ForgottenTopic,
    PartitionData,
};
use kafka_codec::api::find_coordinator::FindCoordinatorRequest;
use kafka_codec::api::metadata::{MetadataRequest, MetadataRequestTopic};
use kafka_codec::api::produce::{PartitionProduceData, ProduceRequest};
use kafka_codec::api::sasl_authenticate::SaslAuthenticateRequest;
use kafka_codec::api::sync_group::SyncGroupResponse;
use kafka_codec::schema::FieldId;
use kafka_codec::{
    Array, Chunk, Decoder, Error, ErrorCode, ErrorKind, EventKind, Message, Mode, TaggedField,
    TaggedFields, Uuid,
};

#[test]
fn names_and_values_print_in_the_order_of_the_message() {
    let request = FindCoordinatorRequest {
        key_type: 1,
        coordinator_keys: Array::Items(&["a"]),
        unknown_tagged_fields: TaggedFields::Items(&[TaggedField { tag: 7, data: b"\x0f" }]),
        ..Default::default()
    };
    let mut body = [0xa5; 32];
    let len = request.encode(4, &mut body).unwrap();
    let mut decoder = Decoder::new(&FindCoordinatorRequest::SCHEMA, 4, len).unwrap();
    let (mut input, mut printed) = (&body[..len], vec![]);
    while let Some(event) = decoder.next(&mut input).unwrap() {
        printed.push(format!("{}: {}", event.name(), event.kind));
    }
    let expected = [
        "FindCoordinatorRequest: struct",
        "key_type: int8 1",
        "coordinator_keys: array of 1",
        "coordinator_keys: string \"a\"",
        "coordinator_keys: end of array",
        "tagged_fields: tagged fields: 1",
        "unknown_tagged_fields: tag 7 0f",
        "FindCoordinatorRequest: end of struct",
    ];
    assert_eq!(printed, expected);
    assert_eq!(decoder.finish(), Ok(()));
}

#[test]
fn events_tell_where_they_are() {
    let names = [Some("a"), Some("b")];
    let topics = names.map(|name| MetadataRequestTopic { name, ..Default::default() });
    let request = MetadataRequest { topics: Some((&topics).into()), ..Default::default() };
    let mut body = [0xa5; 64];
    let len = request.encode(1, &mut body).unwrap();
    let mut decoder = Decoder::new(&MetadataRequest::SCHEMA, 1, len).unwrap();
    let (mut input, mut seen) = (&body[..len], vec![]);
    while let Some(event) = decoder.next(&mut input).unwrap() {
        match event.kind {
            EventKind::Str(MetadataRequestTopic::name, chunk) => {
                seen.push((event.index(), chunk.as_str()));
                assert_eq!(event.field_at(0), Some(MetadataRequest::topics.id()));
                assert_eq!(event.field_at(1), Some(MetadataRequestTopic::name.id()));
                assert_eq!(event.field_at(2), None);
            }
            EventKind::Array(..) | EventKind::ArrayEnd(_) => assert_eq!(event.index(), None),
            _ => {}
        }
    }
    assert_eq!(seen, [(Some(0), Some("a")), (Some(1), Some("b"))]);
}

#[test]
fn a_string_in_pieces_has_no_whole_chunk() {
    let mut body = [0xa5; 32];
    let request = FindCoordinatorRequest { key: "group", ..Default::default() };
    let len = request.encode(0, &mut body).unwrap();
    for cut in 0..len {
        let mut decoder = Decoder::new(&FindCoordinatorRequest::SCHEMA, 0, len).unwrap();
        for mut input in [&body[..cut], &body[cut..len]] {
            while let Some(event) = decoder.next(&mut input).unwrap() {
                if let Some(chunk) = event.get(FindCoordinatorRequest::key) {
                    // The length takes two bytes.
                    let is_whole = cut < 2;
                    assert_eq!(chunk.as_str(), is_whole.then_some("group"), "{cut}");
                    assert_eq!(chunk.whole(), is_whole.then_some(&b"group"[..]), "{cut}");
                }
            }
        }
    }
}

#[test]
fn a_message_that_is_cut_is_not_finished() {
    let mut body = [0xa5; 32];
    let request = FindCoordinatorRequest { key: "group", ..Default::default() };
    let len = request.encode(0, &mut body).unwrap();
    for cut in 0..len {
        let mut decoder = Decoder::new(&FindCoordinatorRequest::SCHEMA, 0, len).unwrap();
        let mut input = &body[..cut];
        while decoder.next(&mut input).unwrap().is_some() {}
        assert!(!decoder.is_done());
        let kind = ErrorKind::Truncated { need: (len - cut) as u32, remaining: 0 };
        assert_eq!(decoder.finish(), Err(Error::new(kind, cut as u32)));
    }
}

#[test]
fn a_second_skip_changes_nothing() {
    let mut body = [0xa5; 64];
    let topic = MetadataRequestTopic { name: Some("readings"), ..Default::default() };
    let request = MetadataRequest { topics: Some(Array::Items(&[topic])), ..Default::default() };
    let len = request.encode(12, &mut body).unwrap();
    for cut in 0..len {
        let mut decoder = Decoder::new(&MetadataRequest::SCHEMA, 12, len).unwrap();
        assert!(decoder.next(&mut &[][..]).unwrap().is_some());
        decoder.skip();
        assert!(decoder.next(&mut &body[..cut]).unwrap().is_none());
        decoder.skip_struct();
        decoder.skip();
        let mut rest = &body[cut..len];
        let end = decoder.next(&mut rest).unwrap().unwrap();
        assert!(matches!(end.kind, EventKind::StructEnd(_)), "{end:?}");
        assert!(decoder.next(&mut rest).unwrap().is_none());
        assert!(decoder.is_done());
    }
}

#[test]
fn topics_and_errors_are_found() {
    let error_code = ErrorCode::NotLeaderOrFollower.code();
    let partitions = [PartitionData { partition_index: 7, error_code, ..Default::default() }];
    let (topic_id, partitions) = (Uuid([7; 16]), Array::Items(&partitions));
    let topics =
        [FetchableTopicResponse { topic: "readings", topic_id, partitions, ..Default::default() }];
    let response = FetchResponse { responses: Array::Items(&topics), ..Default::default() };
    for (version, topic) in [(12, "readings"), (13, &*topic_id.to_string())] {
        let mut buffer = [0; 200];
        let len = response.encode(version, &mut buffer).expect("fits");
        let (mut body, mut topics, mut errors) = (&buffer[..len], Vec::new(), Vec::new());
        let mut decoder = Decoder::new(&FetchResponse::SCHEMA, version, len).expect("has it");
        while let Some(event) = decoder.next(&mut body).expect("decodes") {
            errors.extend(event.error());
            match event.kind {
                EventKind::Str(_, name) if event.is_topic() => {
                    topics.push(String::from_utf8_lossy(name.bytes).into_owned())
                }
                EventKind::Uuid(_, id) if event.is_topic() => topics.push(id.to_string()),
                _ => assert!(!event.is_topic()),
            }
        }
        assert_eq!(
            (&topics[..], &errors[..]),
            (&[topic.to_owned()][..], &[ErrorCode::NotLeaderOrFollower][..])
        );
    }
}

#[test]
fn decoders_are_equal_if_the_same_events_follow() {
    let names = [Some("a"), Some("bc")];
    let topics = names.map(|name| MetadataRequestTopic { name, ..Default::default() });
    let request = MetadataRequest { topics: Some((&topics).into()), ..Default::default() };
    assert_chunks_do_not_matter(&request);
}

#[test]
fn decoders_are_equal_after_a_chunk_has_split_a_number_in_an_array() {
    let topics = [ForgottenTopic { partitions: Array::Items(&[1, 2, 3]), ..Default::default() }];
    let forgotten_topics_data = Array::Items(&topics);
    assert_chunks_do_not_matter(&FetchRequest { forgotten_topics_data, ..Default::default() });
}

fn assert_chunks_do_not_matter<'a, M: Message<'a>>(message: &M) {
    let mut body = [0xa5; 64];
    let len = message.encode(12, &mut body).unwrap();
    let begin = || Decoder::new(&M::SCHEMA, 12, len).unwrap();
    let mut states: Vec<Decoder> = vec![];
    for cut in 0..=len {
        // At once, and byte by byte.
        let [whole, bytes] = [len, 1].map(|size| {
            let (mut decoder, mut after_numbers) = (begin(), vec![]);
            for mut input in body[..cut].chunks(size) {
                while let Some(event) = decoder.next(&mut input).unwrap() {
                    if let EventKind::I32(..) = event.kind {
                        after_numbers.push(decoder.clone());
                    }
                }
            }
            while decoder.next(&mut &[][..]).unwrap().is_some() {}
            (decoder, after_numbers)
        });
        assert!(whole == bytes, "{cut}");
        let (whole, _) = whole;
        assert!(states.iter().all(|earlier| *earlier != whole), "{cut}");
        states.push(whole);
    }
}

#[test]
fn decoders_differ_if_other_events_follow() {
    // The beginnings of two messages, which differ only in the last byte.
    for (front, ends) in [
        // An incomplete and a complete number of topics.
        (&[0, 0][..], [0, 1]),
        (&[0, 0, 0], [1, 2]),
        // The length of a name: two valid ones, and two with different errors.
        (&[0, 0, 0, 1, 0], [5, 6]),
        (&[0, 0, 0, 1, 0xff], [0xff, 0xfe]),
    ] {
        let [one, other] = ends.map(|end| {
            let bytes = [front, &[end]].concat();
            let message = &MetadataRequest::SCHEMA;
            let mut decoder = Decoder::with_mode(Mode::Strict, message, 1, 40).unwrap();
            let mut input = &bytes[..];
            while let Ok(Some(_)) = decoder.next(&mut input) {}
            decoder
        });
        assert!(one != other, "{front:?} {ends:?}");
    }
}

/// The input may contain the next message too.
#[test]
fn a_message_ends_at_its_length() {
    let topics = [MetadataRequestTopic { name: Some("readings"), ..Default::default() }];
    let request = MetadataRequest { topics: Some((&topics).into()), ..Default::default() };
    let mut body = [0xa5; 64];
    for version in [1, 12] {
        let len = request.encode(version, &mut body).unwrap();
        for cut in 0..len {
            let begin = || Decoder::new(&MetadataRequest::SCHEMA, version, cut).unwrap();
            let decode = |mut input: &[u8]| {
                let mut decoder = begin();
                while decoder.next(&mut input)?.is_some() {}
                decoder.finish()
            };
            let error = decode(&body[..cut]);
            assert!(error.is_err() && !begin().is_done());
            assert_eq!(decode(&body[..len]), error, "{version} {cut}");
        }
    }
}

#[test]
fn values_of_all_types_print() {
    let chunk = |bytes| Chunk { bytes, is_first: true, left: 0 };
    for (kind, expected) in [
        (EventKind::Null(FieldId::NONE), "null"),
        (EventKind::Bool(MetadataRequest::allow_auto_topic_creation, true), "bool true"),
        (EventKind::I16(ProduceRequest::acks, -1), "int16 -1"),
        (EventKind::I32(ProduceRequest::timeout_ms, 30_000), "int32 30000"),
        (EventKind::I64(FetchPartition::fetch_offset, 1 << 40), "int64 1099511627776"),
        (EventKind::F64(OpData::value, 0.5), "float64 0.5"),
        (EventKind::Str(FindCoordinatorRequest::key, chunk(b"\xff")), "string ff"),
        (EventKind::Bytes(SyncGroupResponse::assignment, chunk(b"\x0f\xf0")), "bytes 0ff0"),
        (EventKind::Bytes(SaslAuthenticateRequest::auth_bytes, chunk(b"\x0f\xf0")), "***"),
        (EventKind::Records(PartitionProduceData::records, chunk(&[0; 61])), "records of 61 bytes"),
        (EventKind::Trailing(chunk(b"\x01")), "trailing 01"),
    ] {
        assert_eq!(kind.to_string(), expected);
    }
}
