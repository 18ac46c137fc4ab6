//! Requests with arbitrary bodies that a server refuses. The response must be valid, and must fit into a buffer of the
//! size that the error for a smaller one names. The request must be the same if it arrives in pieces.
#![no_main]

use kafka_codec::api::find_api;
use kafka_codec::frame::{self, RequestDecoder, RequestHeader};
use kafka_codec::schema::Role;
use kafka_codec::{Decoder, ErrorCode, Message};
use kafka_codec_fuzz::select;
use libfuzzer_sys::fuzz_target;

fuzz_target!(|input: &[u8]| {
    let [message, version, body @ ..] = input else { return };
    let (_, schema, version) = select(*message, *version);
    let Role::Request = schema.role else { return };
    let mut received = vec![0; 64];
    let header = RequestHeader::of(schema, version, 7, Some("fuzz"));
    let header_version = schema.header_version(version).expect("is a request");
    let len = header.encode(header_version, &mut received).expect("fits");
    received.truncate(len);
    received.extend(body);

    let request = frame::decode_request_with(&received, find_api).expect("has a valid header");
    // Produce requests with acks 0 get no response.
    if request.is_answered()
        && let Err(error) = request.refuse(ErrorCode::UnknownServerError, &mut [])
        && let Some(need) = error.needed()
    {
        let mut buffer = vec![0; need];
        let answer = request.refuse(ErrorCode::UnknownServerError, &mut buffer).expect("fits");
        let response = find_api(schema.api_key).expect("is known").response;
        let mut answer =
            frame::decode_response(response, version, &answer[4..]).expect("is valid").body;
        let mut decoder = Decoder::new(response, version, answer.len()).expect("has the version");
        while decoder.next(&mut answer).expect("is valid").is_some() {}
        decoder.finish().expect("is complete");
    }

    let size = (received.len() as u32).to_be_bytes();
    let (mut incoming, mut seen, mut in_pieces) = (RequestDecoder::new(1 << 20), None, vec![]);
    for mut piece in [&size[..], &received].concat().chunks(3) {
        if seen.is_none() {
            seen = incoming.front(&mut piece).expect("has a valid size");
        }
        if let Some(ids) = seen {
            let api = find_api(ids.api_key).expect("is known");
            _ = incoming.header(&mut piece, api).expect("has a valid header");
            in_pieces.extend(incoming.body(&mut piece));
        }
    }
    // The header of one old request has no client id, which is then null in pieces, and empty otherwise.
    assert_eq!(
        (in_pieces.as_slice(), incoming.client_id().unwrap_or_default()),
        (request.body, request.header.client_id.unwrap_or_default())
    );
});
