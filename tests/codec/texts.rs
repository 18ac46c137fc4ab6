//! The texts of errors follow the same rules as those of the standard library, and name the message and the field.
#![cfg(feature = "names")]

use kafka_codec::api::metadata::{MetadataRequest, MetadataRequestTopic};
use kafka_codec::{ApiKey, BatchFault, Error, ErrorCode, ErrorKind, Message, SessionFault};

const KINDS: [ErrorKind; 33] = [
    ErrorKind::Truncated { need: 4, remaining: 1 },
    ErrorKind::LengthBeyondEnd { length: 4, remaining: 1 },
    ErrorKind::CountBeyondEnd { count: 4, remaining: 1 },
    ErrorKind::NegativeLength { length: -4 },
    ErrorKind::AboveLimit { length: 4, limit: 1 },
    ErrorKind::NullNotAllowed,
    ErrorKind::InvalidVarint,
    ErrorKind::InvalidUtf8,
    ErrorKind::InvalidBool { value: 4 },
    ErrorKind::InvalidMarker { value: 4 },
    ErrorKind::TagOrder { tag: 4 },
    ErrorKind::TagSize { tag: 4 },
    ErrorKind::TagVersion { tag: 4 },
    ErrorKind::TagAtDefault { tag: 4 },
    ErrorKind::TrailingBytes { remaining: 4 },
    ErrorKind::UnsupportedVersion { version: 4 },
    ErrorKind::UnknownApi { api_key: ApiKey(400) },
    ErrorKind::WrongMessage { api_key: ApiKey(400) },
    ErrorKind::FrameSize { size: 4, limit: 1 },
    ErrorKind::ResponseTooLarge { need: 4 },
    ErrorKind::BufferTooSmall { need: 4 },
    ErrorKind::CaptureOverflow { bound: 1, need: 4 },
    ErrorKind::NotInVersion,
    ErrorKind::TooLong { length: 4 },
    ErrorKind::FieldOrder,
    ErrorKind::FieldType,
    ErrorKind::Structure,
    ErrorKind::BodyMissing,
    ErrorKind::TooManyGaps { limit: 1 },
    ErrorKind::GapLength { length: 4, given: 1 },
    ErrorKind::CompressedBatch { codec: kafka_codec::record::Compression::Snappy, size: 4 },
    ErrorKind::Throttled { time_ms: 4 },
    ErrorKind::Session(SessionFault::NoVersion(ApiKey(400))),
];
const BATCH_FAULTS: [BatchFault; 14] = [
    BatchFault::Crc,
    BatchFault::Magic,
    BatchFault::Length,
    BatchFault::RecordCount,
    BatchFault::Headers,
    BatchFault::Compressed,
    BatchFault::Codec,
    BatchFault::Control,
    BatchFault::Delta,
    BatchFault::Partitions,
    BatchFault::Transactions,
    BatchFault::Undelivered,
    BatchFault::Timestamp,
    BatchFault::NoPartition,
];
const SESSION_FAULTS: [SessionFault; 9] = [
    SessionFault::Full,
    SessionFault::Unexpected,
    SessionFault::PartlyRead,
    SessionFault::OutOfOrder,
    SessionFault::Repeated,
    SessionFault::Unanswered,
    SessionFault::NotNegotiated,
    SessionFault::Authentication,
    SessionFault::Closed,
];

#[test]
fn other_protocols_are_recognized() {
    for (bytes, end) in [
        // The answer to a Kafka request, and the beginning of a handshake.
        (b"\x15\x03\x03\0\x02", "the other side speaks TLS"),
        (b"\x16\x03\x01\x02\0", "the other side speaks TLS"),
        (b"GET /", "the other side speaks HTTP"),
        (b"HTTP/", "the other side speaks HTTP"),
        (b"\x7f\xff\xff\xff\0", "the limit of 100"),
    ] {
        let error = kafka_codec::frame::next(&mut &bytes[..], 100).unwrap_err().to_string();
        assert!(error.ends_with(end), "{error}");
    }
}

#[test]
fn errors_are_sentences_without_capital_and_full_stop_that_have_their_numbers() {
    let batch = BATCH_FAULTS.map(ErrorKind::Batch);
    let session = SESSION_FAULTS.map(ErrorKind::Session);
    let mut texts = std::collections::HashSet::new();
    for kind in KINDS.into_iter().chain(batch).chain(session) {
        let text = Error::new(kind, 0).to_string();
        let text = text.strip_prefix("byte 0x0000: ").unwrap_or(&text);
        let first = text.split(' ').next().unwrap();
        assert!(first == "API" || !first.starts_with(char::is_uppercase), "{text}");
        assert!(!text.ends_with('.') && !text.contains('\n') && text.contains(' '), "{text}");
        // What `Debug` shows as a number is in the text too.
        assert!(!format!("{kind:?}").contains('4') || text.contains('4'), "{text}");
        assert!(texts.insert(text.to_owned()), "two errors have the text {text}");
    }
}

#[test]
fn errors_name_the_message_and_the_field() {
    let error = MetadataRequest::decode(0, &[0, 0, 0, 1, 0, 5, b'a']).unwrap_err();
    assert_eq!(error.field, MetadataRequestTopic::name.id());
    let text = error.in_message(&MetadataRequest::SCHEMA, 0).to_string();
    let start = "MetadataRequest v0, byte 0x0004, field MetadataRequestTopic.name: ";
    assert!(text.starts_with(start), "{text}");
}

/// A caller can use `?` on the code in a response.
#[test]
fn error_codes_become_errors() {
    assert_eq!(ErrorCode::check(0), Ok(()));
    let refused = ErrorCode::check(3).map_err(Error::from);
    let fault = SessionFault::Refused(ErrorCode::UnknownTopicOrPartition);
    assert_eq!(refused, Err(Error::new(ErrorKind::Session(fault), 0)));
}

#[test]
fn no_version_names_both_causes() {
    assert_eq!(
        SessionFault::NoVersion(ApiKey::ALTER_PARTITION).to_string(),
        "no version of API AlterPartition in common, or only controllers serve it"
    );
}
