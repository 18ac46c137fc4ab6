//! Typed decoding and encoding of messages that are known only at run time.
//!
//! This is a library so that the typed code of all messages is only compiled once, and not again for the
//! tests of the program.

use kafka_codec::api::kip_179;
use kafka_codec::schema::{MessageSchema, StructId};
use kafka_codec::{Error, Message, Mode, for_each_message};

/// The result of decoding a body.
pub struct Typed {
    /// The size of the body in bytes. Other bytes may follow it.
    pub consumed: usize,
    /// `true` if decoding accepts the body together with the bytes after it.
    pub is_accepted: bool,
    /// The number of bytes that encoding the body again writes, and the number that `encoded_len` returns.
    pub encoded: Result<(usize, usize), Error>,
}

/// Decodes a body and encodes it again, to the start of a buffer.
pub type RoundTrip = fn(Mode, i16, &[u8], &mut [u8]) -> Result<Typed, Error>;

/// Returns the function for a message, or `None` if the message has no typed form.
pub fn round_trip_of(message: &MessageSchema) -> Option<RoundTrip> {
    macro_rules! table { ($($key:literal, $role:ident, $body:path;)*) => { &[$((
        <$body as Message<'static>>::SCHEMA.body.id(),
        |mode, version, bytes, out| round_trip::<$body>(mode, version, bytes, out),
    )),*] } }
    static REGISTRY: &[(StructId, RoundTrip)] = for_each_message!(table);
    static KIP_179: &[(StructId, RoundTrip)] = table! {
        -1, Request, kip_179::alter_topics::AlterTopicsRequest;
        -1, Response, kip_179::alter_topics::AlterTopicsResponse;
        -1, Request, kip_179::replica_status::ReplicaStatusRequest;
        -1, Response, kip_179::replica_status::ReplicaStatusResponse;
    };
    let mut all = REGISTRY.iter().chain(KIP_179);
    all.find(|(id, _)| *id == message.body.id()).map(|(_, round_trip)| *round_trip)
}

fn round_trip<'a, B: Message<'a>>(
    mode: Mode,
    version: i16,
    bytes: &'a [u8],
    out: &mut [u8],
) -> Result<Typed, Error> {
    let (body, rest) = B::decode_prefix(mode, version, bytes)?;
    let encoded = match (body.encode(version, out), body.encoded_len(version)) {
        (Ok(len), Ok(need)) => Ok((len, need)),
        (Err(error), _) | (_, Err(error)) => Err(error),
    };
    let is_accepted = rest.is_empty() || B::decode_with_mode(mode, version, bytes).is_ok();
    Ok(Typed { consumed: bytes.len() - rest.len(), is_accepted, encoded })
}
