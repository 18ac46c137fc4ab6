//! Requests in pieces of every size, with long client ids, and with hostile sizes and headers.
#![cfg(feature = "registry")]

use kafka_codec::api::controlled_shutdown::ControlledShutdownRequest;
use kafka_codec::api::heartbeat::{HeartbeatRequest, HeartbeatResponse};
use kafka_codec::api::metadata::MetadataRequest;
use kafka_codec::frame::{self, RequestDecoder, RequestHeader, RequestIds};
use kafka_codec::schema::{ApiSchema, FieldId};
use kafka_codec::{ApiKey, Error, ErrorKind, Message, Request, Result};
use proptest::prelude::*;

/// A request as a server sees it: ids, client id, and body.
type Seen = (RequestIds, Option<String>, Vec<u8>);

fn api(api_key: ApiKey) -> Option<ApiSchema> {
    match api_key {
        ApiKey::METADATA => Some(MetadataRequest::API),
        ApiKey::HEARTBEAT => Some(HeartbeatRequest::API),
        ApiKey::CONTROLLED_SHUTDOWN => Some(ControlledShutdownRequest::API),
        _ => None,
    }
}

/// Reads whole frames, up to the first error.
fn whole(mut stream: &[u8]) -> Vec<Result<Seen>> {
    let mut seen = vec![];
    while let Ok(Some(bytes)) = frame::next(&mut stream, 1_000) {
        let request = frame::decode_request_with(bytes, api);
        let failed = request.is_err();
        seen.push(request.map(|request| {
            let client_id = request.header.client_id.map(|id| id.chars().take(64).collect());
            (RequestIds::of(bytes).expect("has ids"), client_id, request.body.to_vec())
        }));
        if failed {
            break;
        }
    }
    seen
}

/// Reads the same frames in pieces.
fn pieces(stream: &[u8], size: usize) -> Vec<Result<Seen>> {
    let (mut incoming, mut seen) = (RequestDecoder::new(1_000), vec![]);
    let (mut ids, mut request, mut body) = (None, None, vec![]);
    for mut input in stream.chunks(size) {
        loop {
            if ids.is_none() {
                match incoming.front(&mut input) {
                    Ok(Some(next)) => ids = Some(next),
                    Ok(None) => break,
                    Err(error) => {
                        assert_eq!(incoming.front(&mut input), Err(error));
                        seen.push(Err(error));
                        return seen;
                    }
                }
            }
            let Some(known) = ids else { break };
            let Some(api) = api(known.api_key) else {
                let kind = ErrorKind::UnknownApi { api_key: known.api_key };
                seen.push(Err(Error {
                    kind,
                    offset: 0,
                    field: RequestHeader::request_api_key.id(),
                }));
                return seen;
            };
            if request.is_none() {
                assert!(incoming.body(&mut input).is_empty());
                match incoming.header(&mut input, api) {
                    Ok(Some(next)) => request = Some(next),
                    Ok(None) => break,
                    Err(error) => {
                        assert_eq!(incoming.header(&mut input, api).err(), Some(error));
                        assert!(incoming.body(&mut input).is_empty());
                        seen.push(Err(error));
                        return seen;
                    }
                }
            }
            body.extend(incoming.body(&mut input));
            if incoming.left() > 0 {
                break;
            }
            assert!(incoming.is_between());
            let client_id = incoming.client_id().map(str::to_owned);
            seen.push(Ok((known, client_id, std::mem::take(&mut body))));
            (ids, request) = (None, None);
        }
    }
    seen
}

fn encoded<R: Request<'static> + Default>(
    version: i16,
    id: i32,
    client_id: Option<&str>,
) -> Vec<u8> {
    let header = RequestHeader::of(&R::SCHEMA, version, id, client_id);
    let mut buffer = [0; 500];
    frame::encode_request(&header, &R::default(), &mut buffer).expect("fits").to_vec()
}

#[test]
fn pieces_of_any_size_give_the_same_requests() {
    let long = "x".repeat(300);
    let stream = [
        encoded::<HeartbeatRequest<'_>>(0, 1, None),
        encoded::<HeartbeatRequest<'_>>(4, 2, Some("")),
        encoded::<MetadataRequest<'_>>(12, 3, Some("client")),
        encoded::<MetadataRequest<'_>>(1, 4, Some(&long)),
        // Its header has no client id.
        encoded::<ControlledShutdownRequest<'_>>(0, 5, None),
        encoded::<HeartbeatRequest<'_>>(4, 6, Some(&long)),
    ]
    .concat();
    let expected = whole(&stream);
    assert_eq!(expected.iter().filter(|request| request.is_ok()).count(), 6);
    for size in 1..=stream.len() {
        let mut seen = pieces(&stream, size);
        // Without a field for it, the typed header has an empty client id.
        if let Some(Ok((_, client_id @ None, _))) = seen.get_mut(4) {
            *client_id = Some(String::new());
        }
        assert_eq!(seen, expected, "pieces of {size}");
    }
}

#[test]
fn a_request_is_answered_without_its_body() {
    let stream = encoded::<HeartbeatRequest<'_>>(4, 7, Some("client"));
    let (mut incoming, mut input) = (RequestDecoder::new(100), &stream[..]);
    assert_eq!(incoming.header(&mut input, HeartbeatRequest::API).map(|r| r.is_none()), Ok(true));
    let ids = incoming.front(&mut input).expect("is valid").expect("has arrived");
    assert_eq!((ids.api_key, ids.api_version, ids.correlation_id), (ApiKey::HEARTBEAT, 4, 7));
    let request = incoming.header(&mut input, HeartbeatRequest::API).expect("is valid").unwrap();
    // `client_id` returns the id of the client.
    let header = RequestHeader::of(&HeartbeatRequest::SCHEMA, 4, 7, None);
    assert_eq!((request.header, incoming.client_id()), (header, Some("client")));
    assert!(!incoming.is_between());
    let mut buffer = [0; 50];
    let answer = request.respond(&HeartbeatResponse::default(), &mut buffer);
    assert_eq!(answer, Ok(&b"\0\0\0\x0c\0\0\0\x07\0\0\0\0\0\0\0\0"[..]));
    // The rest of the request is skipped.
    assert_eq!(incoming.front(&mut input), Ok(None));
    assert!(input.is_empty() && incoming.is_between());
}

#[test]
fn schemas_of_another_api_or_version_are_refused() {
    let mut stream = encoded::<HeartbeatRequest<'_>>(4, 7, None);
    let (mut incoming, mut input) = (RequestDecoder::new(100), &stream[..]);
    assert!(incoming.front(&mut input).is_ok_and(|ids| ids.is_some()));
    let error = incoming.header(&mut input, MetadataRequest::API).expect_err("is another API");
    assert_eq!(error.kind, ErrorKind::WrongMessage { api_key: ApiKey::HEARTBEAT });
    assert_eq!(incoming.front(&mut input), Err(error));

    stream[7] = 99;
    let (mut incoming, mut input) = (RequestDecoder::new(100), &stream[..]);
    assert!(incoming.front(&mut input).is_ok_and(|ids| ids.is_some()));
    let error = incoming.header(&mut input, HeartbeatRequest::API).expect_err("has no version 99");
    assert_eq!((error.kind, error.offset), (ErrorKind::UnsupportedVersion { version: 99 }, 2));
}

#[test]
fn sizes_are_bounded() {
    for (size, kind) in [
        (-1, ErrorKind::FrameSize { size: -1, limit: 100 }),
        (101, ErrorKind::FrameSize { size: 101, limit: 100 }),
        (3, ErrorKind::Truncated { need: 4, remaining: 3 }),
        (7, ErrorKind::Truncated { need: 8, remaining: 7 }),
    ] {
        let stream = [&i32::to_be_bytes(size)[..], &[0; 20]].concat();
        for piece in 1..stream.len() {
            let mut incoming = RequestDecoder::new(100);
            let mut results = stream.chunks(piece).map(|mut input| incoming.front(&mut input));
            assert_eq!(results.find(|ids| *ids != Ok(None)), Some(Err(Error::new(kind, 0))));
        }
    }
}

proptest! {
    /// Pieces and whole frames give the same result for any header, including errors.
    #[test]
    fn pieces_agree_with_whole_frames(
        version in prop_oneof![Just(0), Just(4), Just(9)],
        header in prop::collection::vec(prop_oneof![0..4_u8, Just(0x80), any::<u8>()], 0..20),
        piece in 1..9_usize,
    ) {
        let front = [0, 12, 0, version, 0, 0, 0, 7];
        let size = (front.len() + header.len()) as i32;
        let stream = [&size.to_be_bytes()[..], &front, &header].concat();
        let whole = whole(&stream);
        let strip = |seen: Vec<Result<Seen>>| -> Vec<Result<Seen>> {
            let strip = |error| Error { field: FieldId::NONE, ..error };
            seen.into_iter().map(|request| request.map_err(strip)).collect()
        };
        prop_assert_eq!(strip(pieces(&stream, piece)), strip(whole));
    }
}
