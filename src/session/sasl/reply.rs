//! Reads the responses of a login, for connections and for the gateway.

use crate::api::sasl_authenticate::SaslAuthenticateResponse;
use crate::api::sasl_handshake::SaslHandshakeResponse;
use crate::schema::FieldId;
use crate::stream::{Decoder, EventKind};

/// The fields of a SaslHandshake or SaslAuthenticate response that a login needs.
pub(crate) struct Reply<'b> {
    /// The field and the value of the error code, unless that is 0.
    pub(crate) refusal: Option<(FieldId, i16)>,
    pub(crate) challenge: Option<&'b [u8]>,
    pub(crate) session_lifetime_ms: i64,
}

impl<'b> Reply<'b> {
    /// Reads a whole body. If it is malformed, `decoder` has the error afterwards.
    // Most programs link the `Decoder` anyway, so typed code would take more flash.
    pub(crate) fn read(decoder: &mut Decoder, mut body: &'b [u8]) -> Self {
        let (mut refusal, mut challenge, mut session_lifetime_ms) = (None, None, 0);
        while let Some(kind) = decoder.next_kind(&mut body) {
            match kind {
                EventKind::I16(
                    field @ (SaslHandshakeResponse::error_code
                    | SaslAuthenticateResponse::error_code),
                    code,
                ) if code != 0 => refusal = Some((field.id(), code)),
                EventKind::Bytes(SaslAuthenticateResponse::auth_bytes, chunk) => {
                    challenge = Some(chunk.bytes)
                }
                EventKind::I64(SaslAuthenticateResponse::session_lifetime_ms, ms) => {
                    session_lifetime_ms = ms
                }
                _ => {}
            }
        }
        Self { refusal, challenge, session_lifetime_ms }
    }
}
