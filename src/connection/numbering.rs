//! The first correlation id of a connection.
//!
//! A program can create a second connection on a socket while the response to the first one's request is still on its way. If
//! both counted from 0, the second would take that response for its own, and could report a refused record as stored. A global
//! counter would start again after a reset, while a modem keeps the socket. So the first id is a hash of the request.

use crate::frame::{SIZE, fixed};
use crate::record::hash_key;
use crate::schema::ApiKey;
use crate::session::in_flight::Slot;

/// The bit that is set in a hashed id. The ids after it have room for 2^30 requests before they begin at 0 again.
const HASHED: i32 = 1 << 29;

/// Gives the request in `frame` and its `slot` a hashed id, unless the connection has had one.
///
/// The requests of a negotiation or a login keep their ids. They are the same on each connection, so their hash would be too.
#[inline]
pub(super) fn number(slot: &mut Slot, frame: &mut [u8]) {
    let is_preamble = matches!(
        slot.api_key,
        ApiKey::API_VERSIONS | ApiKey::SASL_HANDSHAKE | ApiKey::SASL_AUTHENTICATE
    );
    if slot.correlation_id < HASHED && !is_preamble {
        slot.correlation_id = write_hash(frame);
    }
}

/// Replaces the correlation id in `frame` with a hash of the frame, and returns the new id.
fn write_hash(frame: &mut [u8]) -> i32 {
    let id = HASHED | (hash_key(frame) & (HASHED - 1));
    if let Some(front) = frame.first_chunk_mut::<{ SIZE.end + fixed::CORRELATION_ID.end }>()
        && let Some(bytes) = front.last_chunk_mut()
    {
        *bytes = id.to_be_bytes();
    }
    id
}
