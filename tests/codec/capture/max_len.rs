//! No value of a capture needs more than `MAX_LEN` and `MAX_FRAME_LEN`, and a full one needs exactly that.

#[cfg(feature = "embedded-io")]
mod connection;
mod defined;
mod full;
mod kafka;

use full::Full;
use kafka_codec::capture::{Capture, MaxLen};
use kafka_codec::frame::{RequestHeader, ResponseHeader, encode_request, encode_response};
use kafka_codec::{AsMessage, Message, Result};
use std::fmt::Debug;

const CLIENT_ID: &str = "meter-7";

/// Encodes a frame. Returns its size without the client id. The buffer has room for `len` bytes and the client id.
type Frame<C> = fn(value: &C, version: i16, len: usize) -> Result<usize>;

fn request<C: AsMessage<'static>>(value: &C, version: i16, len: usize) -> Result<usize> {
    let message = C::Message::SCHEMA;
    let header = RequestHeader::of(&message, version, 1, Some(CLIENT_ID));
    let id_len = if message.header_version(version) == Some(0) { 0 } else { CLIENT_ID.len() };
    Ok(encode_request(&header, value, &mut vec![0xa5; len + id_len])?.len() - id_len)
}

fn response<C: AsMessage<'static>>(value: &C, version: i16, len: usize) -> Result<usize> {
    Ok(encode_response(version, &ResponseHeader::default(), value, &mut vec![0xa5; len])?.len())
}

/// Checks that the largest full value fills buffers of both sizes, and that generated values fit and round trip.
#[track_caller]
fn exact<C>(frame: Frame<C>)
where
    C: Capture<Of: Message<'static>> + Full + Debug + PartialEq,
{
    let mut body = vec![0xa5; C::MAX_LEN];
    let mut largest = (0, 0);
    for version in C::Of::SCHEMA.versions.iter() {
        let full = C::full(version as u8);
        largest.0 = largest.0.max(full.encode(version, &mut body).unwrap());
        largest.1 = largest.1.max(frame(&full, version, C::MAX_FRAME_LEN).unwrap());
    }
    assert_eq!(largest, (C::MAX_LEN, C::MAX_FRAME_LEN));

    #[cfg(feature = "proptest")]
    for version in C::Of::SCHEMA.versions.iter() {
        // Long values take time, and add little to the full one.
        let count = if C::MAX_LEN < 10_000 { 40 } else { 3 };
        for (_, value) in super::generated::sample::<C>(version..=version, count) {
            let len = value.encode(version, &mut body).unwrap();
            frame(&value, version, C::MAX_FRAME_LEN).unwrap();
            assert_eq!(C::decode(version, &body[..len]), Ok(value));
        }
    }
}
