//! Each fault has its own error, at the right offset and field. Typed decoding and events agree on
//! it, whether the bytes come at once or one by one.

use kafka_codec::api::api_versions::{ApiVersion, ApiVersionsResponse};
use kafka_codec::api::consumer_group_heartbeat::ConsumerGroupHeartbeatResponse;
use kafka_codec::api::elect_leaders::{ElectLeadersRequest, TopicPartitions};
use kafka_codec::api::fetch::{FetchPartition, FetchRequest, FetchTopic};
use kafka_codec::api::metadata::{MetadataRequest, MetadataRequestTopic};
use kafka_codec::api::produce::ProduceRequest;
use kafka_codec::api::sasl_authenticate::SaslAuthenticateRequest;
use kafka_codec::api::update_raft_voter::UpdateRaftVoterResponse;
use kafka_codec::schema::FieldId;
use kafka_codec::{Decoder, Error, ErrorKind, EventKind, Message, Mode};

/// Decodes `body` in every way, and returns the error, which must always be the same.
fn fault<'a, B: Message<'a>>(version: i16, body: &'a [u8]) -> Error {
    let typed = B::decode_with_mode(Mode::Strict, version, body)
        .map(|_| ())
        .expect_err("typed decoding fails");
    for piece in [usize::MAX, 1, 3] {
        assert_eq!(events::<B>(version, body, piece, false), Err(typed), "pieces of {piece}");
    }
    // Skipped fields are checked too.
    assert_eq!(events::<B>(version, body, usize::MAX, true), Err(typed), "skipped");
    assert_eq!(events::<B>(version, body, 2, true), Err(typed), "skipped in pieces");
    typed
}

fn events<'a, B: Message<'a>>(
    version: i16,
    body: &'a [u8],
    piece: usize,
    skip: bool,
) -> Result<(), Error> {
    let mut decoder = Decoder::with_mode(Mode::Strict, &B::SCHEMA, version, body.len())?;
    let mut pieces = body.chunks(piece);
    let mut input: &[u8] = &[];
    loop {
        let kind = decoder.next(&mut input).map(|event| event.map(|event| event.kind));
        match kind {
            Ok(None) if decoder.is_done() => return Ok(()),
            Ok(None) => input = pieces.next().expect("there is more"),
            Ok(Some(EventKind::Array(..))) if skip => decoder.skip(),
            Ok(Some(_)) => {}
            Err(error) => {
                assert_eq!(decoder.next(&mut input).map(|_| ()), Err(error), "it stays failed");
                assert_eq!(decoder.error(), Some(error));
                return Err(error);
            }
        }
    }
}

fn error(kind: ErrorKind, offset: u32, field: FieldId) -> Error {
    Error { kind, offset, field }
}

#[test]
fn ends_inside_a_number() {
    let got = fault::<ApiVersionsResponse<'_>>(0, &[0, 0, 0, 0, 0, 1, 0, 18, 0]);
    let kind = ErrorKind::Truncated { need: 2, remaining: 1 };
    assert_eq!(got, error(kind, 8, ApiVersion::min_version.id()));
    // A number before it is valid, although no `bool` could begin with these bytes.
    let got = fault::<ApiVersionsResponse<'_>>(0, &[0, 0, 0, 0, 0, 1, 9, 9, 0]);
    assert_eq!(got, error(kind, 8, ApiVersion::min_version.id()));
}

#[test]
fn string_beyond_the_end() {
    let got = fault::<MetadataRequest<'_>>(0, &[0, 0, 0, 1, 0, 5, b'a', b'b']);
    let kind = ErrorKind::LengthBeyondEnd { length: 5, remaining: 2 };
    assert_eq!(got, error(kind, 4, MetadataRequestTopic::name.id()));
    // A compact length of 255, in two bytes.
    let got = fault::<ProduceRequest<'_>>(9, &[0x80, 0x02, b'x']);
    let kind = ErrorKind::LengthBeyondEnd { length: 255, remaining: 1 };
    assert_eq!(got, error(kind, 0, ProduceRequest::transactional_id.id()));
    // Bytes have a length too, not a count.
    let got = fault::<SaslAuthenticateRequest<'_>>(0, &[0, 0, 0, 5, 1, 2]);
    let kind = ErrorKind::LengthBeyondEnd { length: 5, remaining: 2 };
    assert_eq!(got, error(kind, 0, SaslAuthenticateRequest::auth_bytes.id()));
}

#[test]
fn count_beyond_the_end() {
    let got = fault::<MetadataRequest<'_>>(0, &[0x7f, 0xff, 0xff, 0xff, 0, 0]);
    let kind = ErrorKind::CountBeyondEnd { count: 0x7fff_ffff, remaining: 2 };
    assert_eq!(got, error(kind, 0, MetadataRequest::topics.id()));
    // Two elements of four bytes each do not fit in the seven bytes that are left.
    let body = [0, 0, 0, 1, 0, 1, b't', 0, 0, 0, 2, 0, 0, 0, 7, 0, 0, 0];
    let got = fault::<ElectLeadersRequest<'_>>(0, &body);
    let kind = ErrorKind::CountBeyondEnd { count: 2, remaining: 7 };
    assert_eq!(got, error(kind, 7, TopicPartitions::partitions.id()));
}

#[test]
fn negative_lengths() {
    let got = fault::<MetadataRequest<'_>>(1, &[0xff, 0xff, 0xff, 0xfe]);
    let kind = ErrorKind::NegativeLength { length: -2 };
    assert_eq!(got, error(kind, 0, MetadataRequest::topics.id()));
    // For Java, every negative length is null.
    let lenient = |version, body| MetadataRequest::decode_with_mode(Mode::Lenient, version, body);
    assert_eq!(lenient(1, &[0xff, 0xff, 0xff, 0xfe]).unwrap().topics, None);
    assert_eq!(
        lenient(0, &[0xff, 0xff, 0xff, 0xfe]),
        Err(error(ErrorKind::NullNotAllowed, 0, MetadataRequest::topics.id()))
    );
}

#[test]
fn null_where_it_is_not_allowed() {
    let got = fault::<MetadataRequest<'_>>(0, &[0xff, 0xff, 0xff, 0xff]);
    assert_eq!(got, error(ErrorKind::NullNotAllowed, 0, MetadataRequest::topics.id()));
    // In version 1, null asks for all topics.
    assert_eq!(
        MetadataRequest::decode_with_mode(Mode::Strict, 1, &[0xff; 4]).unwrap().topics,
        None
    );
    let got = fault::<MetadataRequest<'_>>(9, &[2, 0]);
    assert_eq!(got, error(ErrorKind::NullNotAllowed, 1, MetadataRequestTopic::name.id()));
    // The bytes after it could be the rest of a count in an older version.
    let got = fault::<ProduceRequest<'_>>(9, &[0; 20]);
    assert_eq!(got, error(ErrorKind::NullNotAllowed, 7, ProduceRequest::topic_data.id()));
}

#[test]
fn bytes_left_over() {
    let got = fault::<MetadataRequest<'_>>(0, &[0, 0, 0, 0, 9, 9]);
    assert_eq!(got, error(ErrorKind::TrailingBytes { remaining: 2 }, 4, FieldId::NONE));
    let (_, rest) = MetadataRequest::decode_prefix(Mode::Strict, 0, &[0, 0, 0, 0, 9, 9]).unwrap();
    assert_eq!(rest, [9, 9]);
}

#[test]
fn version_that_is_not_defined() {
    for version in [-1, i16::from(MetadataRequest::SCHEMA.versions.last) + 1, 300] {
        let got = fault_of_version(version);
        let kind = ErrorKind::UnsupportedVersion { version };
        assert_eq!(got, error(kind, 0, FieldId::NONE));
    }
    fn fault_of_version(version: i16) -> Error {
        let decoder = Decoder::with_mode(Mode::Strict, &MetadataRequest::SCHEMA, version, 0)
            .map(|_| ())
            .unwrap_err();
        assert_eq!(
            MetadataRequest::decode_with_mode(Mode::Strict, version, &[]).unwrap_err(),
            decoder
        );
        assert_eq!(MetadataRequest::default().encode(version, &mut [0; 9]).unwrap_err(), decoder);
        decoder
    }
}

#[test]
fn bools_and_markers() {
    let mut body = vec![0; 4];
    body.push(2);
    let got = fault::<MetadataRequest<'_>>(4, &body);
    let kind = ErrorKind::InvalidBool { value: 2 };
    assert_eq!(got, error(kind, 4, MetadataRequest::allow_auto_topic_creation.id()));
    assert!(
        MetadataRequest::decode_with_mode(Mode::Lenient, 4, &body)
            .unwrap()
            .allow_auto_topic_creation
    );

    // The byte before a structure that may be null, and the number of tagged fields after it.
    let mut body = [0; 64];
    let len = ConsumerGroupHeartbeatResponse::default().encode(0, &mut body).unwrap();
    assert_eq!(body[len - 2..len], [0xff, 0]);
    let at = len - 2;
    body[at] = 2;
    let got = fault::<ConsumerGroupHeartbeatResponse<'_>>(0, &body[..len]);
    let assignment = ConsumerGroupHeartbeatResponse::assignment.id();
    assert_eq!(got, error(ErrorKind::InvalidMarker { value: 2 }, at as u32, assignment));
    // Java takes it as a signed number: from 0 on, the structure is present.
    for (marker, is_present) in [(0, true), (0x7f, true), (0x80, false), (0xfe, false)] {
        // If the structure is present, it has an empty array and no tagged fields.
        body[at..at + 4].copy_from_slice(&[marker, u8::from(is_present), 0, 0]);
        let response = ConsumerGroupHeartbeatResponse::decode(0, &body[..at + 4]).unwrap();
        assert_eq!(response.assignment.is_some(), is_present, "{marker}");
    }
}

#[test]
fn strings_that_are_not_utf8() {
    // The offset is that of the first invalid byte, in the middle of the string.
    let got = fault::<MetadataRequest<'_>>(0, &[0, 0, 0, 1, 0, 4, b'a', 0xe2, 0x82, b'b']);
    assert_eq!(got, error(ErrorKind::InvalidUtf8, 7, MetadataRequestTopic::name.id()));
    // A character that is cut off at the end of the string.
    let got = fault::<MetadataRequest<'_>>(0, &[0, 0, 0, 1, 0, 3, b'a', 0xe2, 0x82]);
    assert_eq!(got, error(ErrorKind::InvalidUtf8, 7, MetadataRequestTopic::name.id()));
    let got = fault::<ProduceRequest<'_>>(9, &[3, b'a', 0xff, 0, 0]);
    assert_eq!(got, error(ErrorKind::InvalidUtf8, 2, ProduceRequest::transactional_id.id()));
}

#[test]
fn varints() {
    // A length in two bytes that fits in one.
    let got = fault::<ProduceRequest<'_>>(9, &[0x81, 0x00]);
    assert_eq!(got, error(ErrorKind::InvalidVarint, 0, ProduceRequest::transactional_id.id()));
    // A varint of six bytes.
    let got = fault::<ProduceRequest<'_>>(9, &[0x80, 0x80, 0x80, 0x80, 0x80, 0x01]);
    assert_eq!(got, error(ErrorKind::InvalidVarint, 0, ProduceRequest::transactional_id.id()));
    // The message ends in the middle of a varint.
    let got = fault::<ProduceRequest<'_>>(9, &[0x80, 0x80]);
    let kind = ErrorKind::Truncated { need: 3, remaining: 2 };
    assert_eq!(got, error(kind, 0, ProduceRequest::transactional_id.id()));
}

/// Returns a Produce request without topics, with these bytes as its tag section.
fn produce_with(section: &[u8]) -> Vec<u8> {
    let mut body = vec![0, 0, 1, 0, 0, 0, 9, 1];
    body.extend(section);
    body
}

#[test]
fn tag_sections() {
    let section = ProduceRequest::acks.id().structure().field(FieldId::UNKNOWN);
    let case = |bytes: &[u8], kind, offset| {
        let got = fault::<ProduceRequest<'_>>(9, &produce_with(bytes));
        assert_eq!(got, error(kind, offset, section));
    };
    case(&[3, 0], ErrorKind::CountBeyondEnd { count: 3, remaining: 1 }, 8);
    case(&[1, 7, 5, 1], ErrorKind::LengthBeyondEnd { length: 5, remaining: 1 }, 10);
    case(&[2, 7, 0, 7, 0], ErrorKind::TagOrder { tag: 7 }, 11);
    case(&[2, 7, 0, 6, 0], ErrorKind::TagOrder { tag: 6 }, 11);
    case(&[1, 0x87, 0, 0], ErrorKind::InvalidVarint, 9);
    let kept = ProduceRequest::decode_with_mode(Mode::Strict, 9, &produce_with(&[1, 7, 2, 8, 9]))
        .map(|_| ());
    assert_eq!(kept, Ok(()));
}

#[test]
fn known_tags() {
    // Tag 0 of a Fetch request is the cluster id, since version 12.
    let fetch = |section: &[u8]| {
        let request = FetchRequest::default();
        let mut body = vec![0; request.encoded_len(12).unwrap()];
        request.encode(12, &mut body).unwrap();
        assert_eq!(body.pop(), Some(0));
        let len = body.len();
        body.extend(section);
        (body, len as u32)
    };
    let id = FetchRequest::cluster_id.id();
    let (body, at) = fetch(&[1, 0, 4, 3, b'a', b'b', 0]);
    let got = fault::<FetchRequest<'_>>(12, &body);
    assert_eq!(got, error(ErrorKind::TagSize { tag: 0 }, at + 6, id));
    // Null is the default, and defaults must not be written.
    let (body, at) = fetch(&[1, 0, 1, 0]);
    let got = fault::<FetchRequest<'_>>(12, &body);
    assert_eq!(got, error(ErrorKind::TagAtDefault { tag: 0 }, at + 4, id));
    // Tag 1 was added in version 15.
    let (body, at) = fetch(&[1, 1, 0]);
    let got = fault::<FetchRequest<'_>>(12, &body);
    let section = id.structure().field(FieldId::UNKNOWN);
    assert_eq!(got, error(ErrorKind::TagVersion { tag: 1 }, at + 1, section));
    let (body, _) = fetch(&[1, 0, 3, 3, b'a', b'b']);
    assert_eq!(
        FetchRequest::decode_with_mode(Mode::Strict, 12, &body).unwrap().cluster_id,
        Some("ab")
    );
}

#[test]
fn only_tolerant_decoding_reads_a_tag_of_another_version() {
    let mut buffer = [0; 128];
    let len = FetchRequest::default().encode(12, &mut buffer).unwrap();
    // Tag 1 was added in version 15. Here it comes twice, once as a padded varint, and then tag 0.
    let body = [&buffer[..len - 1], &[3, 1, 1, 7, 0x81, 0, 0, 0, 2, 2, b'a']].concat();
    let decode = |body: &[u8], piece| {
        let mut decoder = Decoder::new(&FetchRequest::SCHEMA, 12, body.len())?;
        let mut tagged = Vec::new();
        for mut input in body.chunks(piece) {
            while let Some(event) = decoder.next_tolerant(&mut input)? {
                match event.kind {
                    EventKind::UnknownTaggedField(1, chunk) => tagged.extend(chunk.bytes),
                    EventKind::Str(FetchRequest::cluster_id, chunk) => tagged.extend(chunk.bytes),
                    _ => {}
                }
            }
        }
        decoder.finish().map(|()| tagged)
    };
    for piece in 1..=body.len() {
        assert_eq!(decode(&body, piece), Ok(vec![7, b'a']), "pieces of {piece}");
        assert!((1..body.len()).all(|len| decode(&body[..len], piece).is_err()));
    }

    let refusal = FetchRequest::decode(12, &body).unwrap_err();
    assert_eq!(refusal.kind, ErrorKind::TagVersion { tag: 1 });
    let mut decoder = Decoder::new(&FetchRequest::SCHEMA, 12, body.len()).unwrap();
    let mut input = &body[..];
    while let Ok(Some(_)) = decoder.next(&mut input) {}
    assert_eq!(decoder.next_tolerant(&mut input).err(), Some(refusal));
}

/// Skipping an array checks the tagged fields of its elements.
#[test]
fn tags_of_elements() {
    let partitions = [FetchPartition::default()];
    let topics = [FetchTopic { partitions: (&partitions).into(), ..Default::default() }];
    let request = FetchRequest { topics: (&topics).into(), ..Default::default() };
    let mut buffer = [0; 128];
    let len = request.encode(17, &mut buffer).unwrap();
    // After the partition come the tagged fields of its topic, two empty fields, and other tagged fields.
    let (front, end) = buffer[..len].split_at(len - 4);
    let (none, front) = front.split_last().unwrap();
    assert_eq!((*none, end), (0, &[0, 1, 1, 0][..]));
    let with = |tags: &[u8]| [front, tags, end].concat();
    // Tag 0 is a UUID, and tag 1 was added in version 18.
    let uuid = |size, last| [&[1, 0, size], &[0; 15][..], &[last]].concat();
    for (tags, kind) in [
        (vec![2, 7, 0, 7, 0], ErrorKind::TagOrder { tag: 7 }),
        (vec![1, 1, 8, 0, 0, 0, 0, 0, 0, 0, 7], ErrorKind::TagVersion { tag: 1 }),
        (uuid(15, 1), ErrorKind::TagSize { tag: 0 }),
        (uuid(16, 0), ErrorKind::TagAtDefault { tag: 0 }),
    ] {
        assert_eq!(fault::<FetchRequest<'_>>(17, &with(&tags)).kind, kind);
    }
    assert!(FetchRequest::decode_with_mode(Mode::Strict, 17, &with(&uuid(16, 1))).is_ok());
}

#[test]
fn a_known_structure_at_its_default_is_no_tagged_field() {
    // The default of CurrentLeader has -1 twice, an empty host and port 0.
    let leader = [255, 255, 255, 255, 255, 255, 255, 255, 1, 0, 0, 0, 0, 0];
    let mut body = vec![0, 0, 0, 0, 0, 0, 1, 0, leader.len() as u8];
    body.extend(leader);
    let got = fault::<UpdateRaftVoterResponse<'_>>(0, &body);
    let id = UpdateRaftVoterResponse::current_leader.id();
    assert_eq!(got, error(ErrorKind::TagAtDefault { tag: 0 }, body.len() as u32, id));
    body[9] = 0;
    assert!(UpdateRaftVoterResponse::decode_with_mode(Mode::Strict, 0, &body).is_ok());
}

#[test]
fn limits_of_kafka() {
    let mut body = vec![0; 40_000];
    // A compact length of 32,768.
    body[..3].copy_from_slice(&[0x81, 0x80, 0x02]);
    let got = fault::<ProduceRequest<'_>>(9, &body);
    let kind = ErrorKind::AboveLimit { length: 32_768, limit: 32_767 };
    assert_eq!(got, error(kind, 0, ProduceRequest::transactional_id.id()));
    let mut body = produce_with(&[0x91, 0x4e]);
    body.extend([0; 20_002]);
    let got = fault::<ProduceRequest<'_>>(9, &body);
    let kind = ErrorKind::AboveLimit { length: 10_001, limit: 10_000 };
    assert_eq!((got.kind, got.offset), (kind, 8));
    // Bytes may be longer than arrays and strings.
    let bytes = vec![7; 1_000_001];
    let request = SaslAuthenticateRequest { auth_bytes: &bytes, ..Default::default() };
    let mut body = vec![0; 1_000_010];
    for version in [1, 2] {
        let len = request.encode(version, &mut body).unwrap();
        assert_eq!(SaslAuthenticateRequest::decode(version, &body[..len]), Ok(request));
    }
}

#[test]
fn a_hostile_count_costs_nothing() {
    // A count of almost 2^31 topics in 12 bytes, and a million empty topics in a megabyte.
    let got = fault::<ProduceRequest<'_>>(9, &[0, 0, 1, 0, 0, 0, 9, 0xff, 0xff, 0xff, 0xff, 0x07]);
    assert!(matches!(got.kind, ErrorKind::CountBeyondEnd { count: 2_147_483_646, remaining: 0 }));
    assert_eq!(got.offset, 7);
    assert_eq!(got.field, ProduceRequest::topic_data.id());
}
