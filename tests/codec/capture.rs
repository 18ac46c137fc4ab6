//! Bounded capture returns the same as typed decoding, for pieces of every size and for every fault.

mod faults;
#[cfg(feature = "proptest")]
mod generated;
mod max_len;
mod messages;
mod response;
mod splits;

use kafka_codec::capture::Capture;
use kafka_codec::{Error, Message, Mode};
use std::fmt::Debug;

fn encode<'a, B: Message<'a>>(body: &B, version: i16) -> Vec<u8> {
    let mut bytes = vec![0xa5; body.encoded_len(version).unwrap()];
    body.encode(version, &mut bytes).unwrap();
    bytes
}

/// Captures from a body that comes in pieces of these sizes.
fn in_pieces<C: Capture<Of: Message<'static>>>(
    mode: Mode,
    version: i16,
    body: &[u8],
    sizes: impl Iterator<Item = usize>,
) -> Result<C, Error> {
    let mut capturing = C::decoder_with_mode(mode, version, body.len())?;
    let mut rest = body;
    for size in sizes {
        let (piece, tail) = rest.split_at(size.min(rest.len()));
        if let Err(error) = capturing.push(piece) {
            assert_eq!(capturing.push(b"more"), Err(error));
            assert_eq!(capturing.push(b""), Err(error));
            assert_eq!(capturing.finish().err(), Some(error));
            return Err(error);
        }
        rest = tail;
        if rest.is_empty() {
            break;
        }
    }
    assert_eq!(capturing.remaining(), 0);
    capturing.finish()
}

/// Captures from the complete body and from pieces of every size. The result must always be the same.
fn everywhere<C>(mode: Mode, version: i16, body: &[u8]) -> Result<C, Error>
where
    C: Capture<Of: Message<'static>> + PartialEq + Debug,
{
    let whole = C::decode_with_mode(mode, version, body);
    for size in 1..=body.len() {
        let pieces = in_pieces::<C>(mode, version, body, std::iter::repeat(size));
        assert_eq!(pieces, whole, "pieces of {size}");
    }
    whole
}
