//! Captures of messages with faults, of lenient bytes, and of unknown tagged fields.

use super::{encode, everywhere, in_pieces};
use heapless::{String, Vec};
use kafka_codec::api::api_versions::*;
use kafka_codec::api::describe_cluster::*;
use kafka_codec::api::find_coordinator::*;
use kafka_codec::api::list_groups::ListGroupsRequest;
use kafka_codec::capture::{Capture, CapturedTaggedFields, TruncatedString};
use kafka_codec::define::since;
use kafka_codec::{
    Array, Edit, Error, ErrorKind, Message, Mode, TaggedField, TaggedFields, Transcoder, capture,
};
use proptest::prelude::*;

capture! {
    #[derive(Debug, PartialEq)]
    struct Apis: ApiVersionsResponse {
        error_code: i16,
        api_keys: Vec<Range, 8>,
        throttle_time_ms: i32,
        supported_features: Vec<Feature, 2>,
        finalized_features_epoch: i64,
        zk_migration_ready: bool,
        unknown_tagged_fields: CapturedTaggedFields<4, 16>,
    }
    #[derive(Debug, PartialEq)]
    struct Range: ApiVersion {
        api_key: i16,
        min_version: i16,
        max_version: i16,
    }
    #[derive(Debug, PartialEq)]
    struct Feature: SupportedFeatureKey {
        name: String<16>,
        min_version: i16,
        max_version: i16,
        unknown_tagged_fields: CapturedTaggedFields<1, 2>,
    }
}

fn with_apis<R>(with: impl FnOnce(&ApiVersionsResponse<'_>) -> R) -> R {
    let api_keys = [0, 3, 18].map(|api_key| ApiVersion {
        api_key,
        min_version: 1,
        max_version: 12,
        ..Default::default()
    });
    let tag = [TaggedField { tag: 1, data: b"xy" }];
    let features = [SupportedFeatureKey {
        name: "kraft.version",
        max_version: 1,
        unknown_tagged_fields: TaggedFields::Items(&tag),
        ..Default::default()
    }];
    let tags = [TaggedField { tag: 9, data: b"" }, TaggedField { tag: 200, data: b"unknown" }];
    with(&ApiVersionsResponse {
        api_keys: (&api_keys).into(),
        throttle_time_ms: 5,
        supported_features: (&features).into(),
        finalized_features_epoch: 7,
        zk_migration_ready: true,
        unknown_tagged_fields: TaggedFields::Items(&tags),
        ..Default::default()
    })
}

#[test]
fn api_versions_agree_with_typed_decoding() {
    for version in 0..=5 {
        let body = with_apis(|response| match version {
            3.. => encode(response, version),
            _ => encode(
                &ApiVersionsResponse { unknown_tagged_fields: TaggedFields::None, ..*response },
                version,
            ),
        });
        let typed = ApiVersionsResponse::decode(version, &body).unwrap();
        let apis = everywhere::<Apis>(Mode::Strict, version, &body).unwrap();
        assert_eq!(apis.error_code, typed.error_code);
        assert_eq!(apis.throttle_time_ms, typed.throttle_time_ms);
        assert_eq!(apis.finalized_features_epoch, typed.finalized_features_epoch);
        assert_eq!(apis.zk_migration_ready, version >= 3);
        assert_eq!(apis.api_keys.len(), typed.api_keys.len());
        for (kept, key) in apis.api_keys.iter().zip(typed.api_keys) {
            let expected = (key.api_key, key.min_version, key.max_version);
            assert_eq!((kept.api_key, kept.min_version, kept.max_version), expected);
        }
        assert!(apis.unknown_tagged_fields.iter().eq(typed.unknown_tagged_fields.iter()));
        assert_eq!(apis.unknown_tagged_fields.len(), if version >= 3 { 2 } else { 0 });
        for (kept, feature) in apis.supported_features.iter().zip(typed.supported_features) {
            assert_eq!(kept.name, feature.name);
            assert!(kept.unknown_tagged_fields.iter().eq(feature.unknown_tagged_fields.iter()));
        }
        let mut again = vec![0xa5; body.len()];
        assert_eq!(apis.encode(version, &mut again), Ok(body.len()));
        assert_eq!(again, body);
    }
}

/// For any wrong byte, capture and typed decoding return the same error, or values with the same
/// encoding.
#[test]
fn wrong_bytes_fail_as_in_typed_decoding() {
    let body = with_apis(|response| encode(response, 3));
    for place in 0..body.len() {
        for change in [0x01, 0x80, 0xff, 0x10] {
            let mut wrong = body.clone();
            wrong[place] ^= change;
            let captured = Apis::decode_with_mode(Mode::Strict, 3, &wrong);
            match (ApiVersionsResponse::decode_with_mode(Mode::Strict, 3, &wrong), &captured) {
                (Err(typed), Err(error)) => {
                    let is_overflow = matches!(error.kind, ErrorKind::CaptureOverflow { .. });
                    assert!(is_overflow || *error == typed, "{error:?} {typed:?}");
                }
                (Ok(typed), Ok(captured)) => {
                    assert_eq!(captured.finalized_features_epoch, typed.finalized_features_epoch);
                    let mut again = vec![0xa5; wrong.len()];
                    // The capture does not keep finalized features, which are a tagged field.
                    if typed.finalized_features.is_empty() {
                        assert_eq!(captured.encode(3, &mut again), Ok(wrong.len()));
                        assert_eq!(again, wrong);
                    }
                }
                (Ok(_), Err(error)) => {
                    assert!(matches!(error.kind, ErrorKind::CaptureOverflow { .. }), "{error:?}");
                }
                (Err(typed), Ok(_)) => panic!("{place} ^ {change}: {typed:?}"),
            }
            for size in [1, 2, 7] {
                let pieces = in_pieces::<Apis>(Mode::Strict, 3, &wrong, std::iter::repeat(size));
                assert_eq!(pieces, captured, "{place} ^ {change}");
            }
        }
    }
}

#[test]
fn lenient_capture_takes_what_java_takes() {
    capture! {
        #[derive(Debug, PartialEq)]
        struct Text: DescribeClusterResponse { cluster_id: String<9>, unknown_tagged_fields: CapturedTaggedFields<2, 2> }
        #[derive(Debug, PartialEq)]
        struct Cut: DescribeClusterResponse { cluster_id: TruncatedString<2> }
        #[derive(Debug, PartialEq)]
        struct Raw: DescribeClusterResponse { cluster_id: Vec<u8, 9> }
    }
    let response = DescribeClusterResponse { cluster_id: "ab\u{7f}?cd", ..Default::default() };
    let mut body = encode(&response, 0);
    let place = body.windows(2).position(|pair| pair == b"\x7f?").unwrap();
    body[place..place + 2].copy_from_slice(b"\xc3(");
    let error = Error {
        kind: ErrorKind::InvalidUtf8,
        offset: place as u32,
        field: DescribeClusterResponse::cluster_id.id(),
    };
    for mode in [Mode::Strict, Mode::Lenient] {
        assert_eq!(everywhere::<Text>(mode, 0, &body), Err(error));
    }
    assert_eq!(DescribeClusterResponse::decode_with_mode(Mode::Strict, 0, &body), Err(error));
    assert_eq!(everywhere::<Raw>(Mode::Strict, 0, &body), Err(error));
    let raw = everywhere::<Raw>(Mode::Lenient, 0, &body).unwrap();
    assert_eq!(raw.cluster_id, b"ab\xc3(cd");
    let mut again = vec![0xa5; body.len()];
    assert_eq!(raw.encode(0, &mut again), Ok(body.len()));
    assert_eq!(again, body);
    // Only the kept part of a string has to be UTF-8.
    assert_eq!(
        everywhere::<Cut>(Mode::Lenient, 0, &body).map(|cut| cut.cluster_id.total),
        Err(error)
    );

    capture! {
        #[derive(Debug, PartialEq)]
        struct Shorter: DescribeClusterResponse { cluster_id: TruncatedString<1> }
    }
    let shorter = everywhere::<Shorter>(Mode::Lenient, 0, &body).unwrap();
    assert_eq!((&*shorter.cluster_id.kept, shorter.cluster_id.total), ("a", 6));

    // A character of four bytes without its last byte.
    let response = DescribeClusterResponse { cluster_id: "abcdefghi", ..Default::default() };
    let mut body = encode(&response, 0);
    let place = body.windows(3).position(|part| part == b"ghi").unwrap();
    body[place..place + 3].copy_from_slice(b"\xf0\x9f\x98");
    assert_eq!(
        everywhere::<Text>(Mode::Lenient, 0, &body),
        Err(Error { offset: place as u32, ..error })
    );

    // Tags that are out of order, one of them twice, and a count with an extra byte.
    let mut body = encode(&DescribeClusterResponse::default(), 0);
    body.pop();
    body.extend([0x82, 0, 9, 1, b'x', 4, 1, b'y']);
    assert!(Text::decode_with_mode(Mode::Strict, 0, &body).is_err());
    let text = everywhere::<Text>(Mode::Lenient, 0, &body).unwrap();
    let tags = [TaggedField { tag: 9, data: b"x" }, TaggedField { tag: 4, data: b"y" }];
    assert!(text.unknown_tagged_fields.iter().eq(tags));
}

#[test]
fn of_a_tagged_field_that_comes_twice_the_last_stays() {
    kafka_codec::message! {
        /// A message whose tagged field is a structure with a tagged field.
        #[message(Data, versions = 0..=0, flexible = 0..)]
        pub struct Outer<'a> {
            /// A tagged structure.
            pub inner: Inner<'a> = since(0).tagged(0),
            /// A tagged array.
            pub numbers: Array<'a, i32> = since(0).tagged(1),
        }
    }
    kafka_codec::structure! {
        /// A structure with a tagged field.
        pub struct Inner<'a> {
            /// A number.
            pub number: i8 = since(0),
            /// A tagged string.
            pub name: &'a str = since(0).tagged(0),
        }
    }
    capture! {
        #[derive(Debug, PartialEq)]
        struct OuterKept: Outer { inner: InnerKept, numbers: Vec<i32, 2> }
        #[derive(Debug, PartialEq)]
        struct InnerKept: Inner { number: i8, name: String<4>, unknown_tagged_fields: CapturedTaggedFields<1, 1> }
    }
    let named = [0, 8, 1, 2, 0, 2, 2, b'n', 9, 0];
    let plain = [0, 2, 7, 0];
    let numbers = [1, 5, 2, 0, 0, 0, 3];
    let body = [&[4][..], &named, &plain, &numbers, &[1, 1, 1]].concat();
    let kept = everywhere::<OuterKept>(Mode::Lenient, 0, &body);
    let inner = InnerKept {
        number: 7,
        name: String::new(),
        unknown_tagged_fields: CapturedTaggedFields::new(),
    };
    assert_eq!(kept, Ok(OuterKept { inner, numbers: Vec::new() }));
    // Strict capture accepts the fields if they are in order and come once.
    let body = [&[2][..], &named, &numbers].concat();
    let kept = everywhere::<OuterKept>(Mode::Strict, 0, &body).unwrap();
    assert_eq!(
        (kept.inner.number, &*kept.inner.name, kept.inner.unknown_tagged_fields.len()),
        (1, "n", 1)
    );
    assert_eq!(kept.numbers, [3]);
    let mut again = [0xa5; 18];
    assert_eq!(kept.encode(0, &mut again), Ok(18));
    assert_eq!(again[..], body);
    // Strict capture refuses tagged fields at their defaults, even if it skips them.
    capture! {
        #[derive(Debug, PartialEq)]
        struct Neither: Outer {}
    }
    let body = [1, 0, 2, 0, 0];
    let error = Outer::decode_with_mode(Mode::Strict, 0, &body).unwrap_err();
    assert_eq!(error.kind, ErrorKind::TagAtDefault { tag: 0 });
    assert_eq!(everywhere::<Neither>(Mode::Strict, 0, &body), Err(error));
    assert_eq!(everywhere::<OuterKept>(Mode::Strict, 0, &body), Err(error));
}

#[test]
fn bytes_after_the_message_are_an_error_or_left() {
    let body = encode(&DescribeClusterResponse::default(), 0);
    capture! { #[derive(Debug, PartialEq)] struct Id: DescribeClusterResponse { controller_id: i32 } }
    let with_more = [&body[..], b"more"].concat();
    let kind = ErrorKind::TrailingBytes { remaining: 4 };
    let error = Error::new(kind, body.len() as u32);
    let mut capturing = Id::decoder(0, body.len()).unwrap();
    assert_eq!(capturing.push(&with_more), Err(error));
    assert_eq!(capturing.push(b""), Err(error));
    assert_eq!(Id::decode_with_mode(Mode::Strict, 0, &with_more), Err(error));

    let mut capturing = Id::decoder(0, body.len()).unwrap();
    let mut input = &with_more[..];
    assert_eq!(capturing.push_from(&mut input), Ok(()));
    assert_eq!(input, b"more");
    assert_eq!(capturing.push(b""), Ok(()));
    assert_eq!(capturing.captured(), Some(&Id { controller_id: -1 }));
    assert_eq!(
        Id::decoder(9, 0).err().map(|e| e.kind),
        Some(ErrorKind::UnsupportedVersion { version: 9 })
    );
    // An incomplete message returns an error with the position of its end.
    let mut capturing = Id::decoder(0, body.len()).unwrap();
    assert_eq!(capturing.push(&body[..5]), Ok(()));
    assert!(!capturing.is_done());
    let kind = ErrorKind::Truncated { need: body.len() as u32 - 5, remaining: 0 };
    assert_eq!(capturing.finish(), Err(Error::new(kind, 5)));
}

/// The message has no bytes, so programs may never push a piece.
#[test]
fn a_message_of_no_bytes_is_captured_from_the_beginning() {
    capture! {
        #[derive(Debug, PartialEq)]
        struct States: ListGroupsRequest { states_filter: Vec<String<8>, 2> }
    }
    for mode in [Mode::Strict, Mode::Lenient] {
        let none = States { states_filter: Vec::new() };
        let mut capturing = States::decoder_with_mode(mode, 0, 0).unwrap();
        assert_eq!(capturing.captured(), Some(&none));
        assert_eq!(capturing.push(b""), Ok(()));
        assert_eq!(capturing.captured(), Some(&none));
        assert_eq!(States::decoder_with_mode(mode, 0, 0).unwrap().finish(), Ok(none));
        // Later versions have fields.
        let error = ListGroupsRequest::decode_with_mode(mode, 4, b"").unwrap_err();
        let mut capturing = States::decoder_with_mode(mode, 4, 0).unwrap();
        assert_eq!(capturing.captured(), None);
        assert_eq!(capturing.push(b""), Err(error));
        let incomplete = Error::new(ErrorKind::Truncated { need: 1, remaining: 0 }, 0);
        assert_eq!(States::decoder_with_mode(mode, 4, 0).unwrap().finish(), Err(incomplete));
    }
}

/// The bytes of a string from a lenient decoder are copied unchecked. Strings that programs write must
/// be UTF-8.
#[test]
fn text_that_is_not_utf8_is_kept_and_copied() {
    capture! { #[derive(Debug, PartialEq)] struct Host: FindCoordinatorResponse { host: Vec<u8, 4> } }
    let mut body =
        encode(&FindCoordinatorResponse { host: "hi", port: 0, ..Default::default() }, 0);
    let at = body.iter().position(|byte| *byte == b'h').unwrap();
    body[at] = 0xff;
    let host = everywhere::<Host>(Mode::Lenient, 0, &body).unwrap();
    let mut again = vec![0xa5; body.len()];
    assert_eq!(host.encode(0, &mut again), Ok(body.len()));
    assert_eq!(again, body);
    for piece in 1..=body.len() {
        let (message, len) = (&FindCoordinatorResponse::SCHEMA, body.len());
        let mut copy = vec![0xa5; body.len()];
        let mut transcoder =
            Transcoder::with_mode(Mode::Lenient, message, 0, len, &mut copy).unwrap();
        body.chunks(piece).for_each(|piece| {
            transcoder.push(piece, |_| Edit::Keep).unwrap();
        });
        assert_eq!(transcoder.finish(), Ok(body.len()));
        assert_eq!(copy, body, "pieces of {piece}");
    }
}

proptest! {
    /// The result does not depend on the pieces in which the bytes come.
    #[test]
    fn pieces_do_not_matter(
        changes in prop::collection::vec((any::<prop::sample::Index>(), any::<u8>()), 0..4),
        sizes in prop::collection::vec(0..40_usize, 1..20),
        lenient: bool,
    ) {
        let mode = if lenient { Mode::Lenient } else { Mode::Strict };
        let mut body = with_apis(|response| encode(response, 3));
        for (index, byte) in changes {
            let place = index.index(body.len());
            body[place] = byte;
        }
        let whole = Apis::decode_with_mode(mode, 3, &body);
        let sizes = sizes.into_iter().chain([1]).cycle();
        match (in_pieces::<Apis>(mode, 3, &body, sizes), &whole) {
            // The string is too long and not UTF-8. In pieces, its length may come before the invalid
            // byte.
            (Err(Error { kind: ErrorKind::CaptureOverflow { .. }, .. }), Err(error))
                if error.kind == ErrorKind::InvalidUtf8 => {}
            (pieces, whole) => prop_assert_eq!(&pieces, whole),
        }
    }
}
