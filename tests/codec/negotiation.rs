//! ApiVersions responses in any chunks, and the refusals of brokers that lack the version of the request.
#![cfg(all(feature = "names", feature = "registry"))]

use kafka_codec::api::api_versions::{ApiVersion, ApiVersionsResponse};
use kafka_codec::session::{ApiVersions, Negotiation, Outcome};
use kafka_codec::{ApiKey, Error, ErrorCode, ErrorKind, Message, SessionFault};

fn hex(text: &str) -> Vec<u8> {
    let text = text.trim();
    (0..text.len() / 2)
        .map(|i| u8::from_str_radix(&text[2 * i..2 * i + 2], 16).expect("hex"))
        .collect()
}

/// Passes a body in pieces of `piece` bytes.
fn negotiate(
    asked: i16,
    body: &[u8],
    piece: usize,
) -> (Result<Option<Outcome>, Error>, ApiVersions) {
    let mut ranges = ApiVersions::NONE;
    ranges.set(ApiKey::PRODUCE, 0, 1);
    let mut reading = Negotiation::new(asked, body.len());
    let mut outcome = Ok(None);
    for piece in body.chunks(piece) {
        assert_eq!(outcome, Ok(None));
        outcome = reading.feed(piece, &mut ranges);
        if outcome.is_err() {
            break;
        }
    }
    (outcome, ranges)
}

#[test]
fn a_broker_tells_its_versions_in_any_pieces() {
    let frame = hex(include_str!("../data/api_versions_5.hex"));
    let body = &frame[4..];
    let typed = ApiVersionsResponse::decode(5, body).expect("is right");
    let expected: Vec<_> = ApiVersions::from(&typed).iter().collect();
    assert!(expected.len() > 60);
    for piece in 1..=body.len() {
        let (outcome, ranges) = negotiate(5, body, piece);
        assert_eq!(outcome, Ok(Some(Outcome::Agreed)));
        assert_eq!(ranges.iter().collect::<Vec<_>>(), expected);
    }
    for cut in 1..body.len() {
        // According to the size, more bytes follow, so this is no error.
        let mut reading = Negotiation::new(5, body.len());
        assert_eq!(reading.feed(&body[..cut], &mut ApiVersions::NONE.clone()), Ok(None));
        // According to the size, this is the complete body, so it is an error.
        assert!(negotiate(5, &body[..cut], cut).0.is_err());
    }
}

#[test]
fn old_brokers_are_asked_again() {
    let range = |first, last| ApiVersion {
        api_key: ApiKey::API_VERSIONS.0,
        min_version: first,
        max_version: last,
        ..Default::default()
    };
    let again = |version| Ok(Some(Outcome::Again { version }));
    let refused = |code| {
        let kind = ErrorKind::Session(SessionFault::Refused(ErrorCode::from_code(code)));
        Err(Error { kind, offset: 0, field: ApiVersionsResponse::error_code.id() })
    };
    for (code, ranges, asked, expected) in [
        (35, &[range(0, 4)][..], 5, again(4)),
        (35, &[range(0, 0)], 5, again(0)),
        (35, &[], 5, again(0)),
        // The broker lists the version, but refuses it.
        (35, &[range(0, 9)], 5, again(4)),
        (35, &[range(7, 9)], 5, again(0)),
        (35, &[range(0, 4)], 0, refused(35)),
        (41, &[], 0, refused(41)),
    ] {
        let response =
            ApiVersionsResponse { error_code: code, api_keys: ranges.into(), ..Default::default() };
        let mut buffer = [0; 64];
        let len = response.encode(0, &mut buffer).expect("fits");
        for piece in 1..=len {
            assert_eq!(negotiate(asked, &buffer[..len], piece).0, expected, "{code} {ranges:?}");
        }
    }
    // Responses with other errors are in the requested version.
    let response = ApiVersionsResponse { error_code: 42, ..Default::default() };
    let mut buffer = [0; 64];
    let len = response.encode(5, &mut buffer).expect("fits");
    assert_eq!(negotiate(5, &buffer[..len], 1).0, refused(42));
    assert!(negotiate(5, b"\0", 1).0.is_err());
    assert!(Negotiation::new(5, 0).feed(b"", &mut ApiVersions::NONE.clone()).is_err());
}

#[test]
fn a_malformed_refusal_is_followed_by_version_0() {
    let bodies: [&[u8]; 3] = [
        // librdkafka's mock cluster writes the count in one byte.
        b"\0\x23\x01\0\x12\0\0\0\x02\0\0\0\0",
        b"\0\x23\0\0\0\x02\0\x12\0\0\0\x04\0",
        b"\0\x23",
    ];
    for body in bodies {
        for piece in 1..=body.len() {
            assert_eq!(negotiate(5, body, piece).0, Ok(Some(Outcome::Again { version: 0 })));
            assert!(negotiate(0, body, piece).0.is_err());
        }
    }
}
