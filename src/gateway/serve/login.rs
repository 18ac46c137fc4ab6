//! The frames of the gateway's own login.

// A connection's login needs a session with its negotiation and its encoder, which would add 20 KB of flash. No ApiVersions
// request comes first, since a broker takes it as a reason to close a connection whose session has ended.

use crate::api::sasl_authenticate::{SaslAuthenticateRequest, SaslAuthenticateResponse};
use crate::api::sasl_handshake::{SaslHandshakeRequest, SaslHandshakeResponse};
use crate::compose;
use crate::error::{Error, ErrorCode, ErrorKind, Result, SessionFault};
use crate::message::Message;
use crate::pinned::{Pinned, in_place};
use crate::schema::{ApiKey, MessageSchema};
use crate::session::sasl::{Mechanism, Reply, Step};
use crate::stream::Decoder;

/// One login with its mechanism.
pub(super) struct Login<M> {
    mechanism: M,
    /// The schema of the response to the last request, or `None` before the first.
    awaited: Option<&'static MessageSchema>,
}

/// The result of [`Login::step`].
pub(super) enum Progress {
    /// The next request has this number of bytes.
    Send(usize),
    /// The mechanism needs more processor time, and then the same response again.
    Busy,
    /// The broker has accepted the login for this number of milliseconds, or without a limit if it is 0.
    Done(i64),
}

/// The first version of both APIs with headers around the tokens, and with the lifetime of the session.
pub(super) const VERSION: u8 = 1;
const HANDSHAKE: Pinned<SaslHandshakeRequest<'_>, VERSION> = Pinned::NEWEST;
const AUTHENTICATE: Pinned<SaslAuthenticateRequest<'_>, VERSION> = Pinned::NEWEST;

/// The error for a login that breaks the rules.
pub(super) const INVALID: Error = Error::new(ErrorKind::Session(SessionFault::Authentication), 0);

impl<M: Mechanism> Login<M> {
    pub(super) fn new(mechanism: M) -> Self {
        Self { mechanism, awaited: None }
    }

    /// Returns the schema of the response that the next step needs.
    pub(super) fn awaited(&self) -> Option<&'static MessageSchema> {
        self.awaited
    }

    pub(super) fn has_sent_token(&self) -> bool {
        self.awaited.is_some_and(|schema| schema.api_key == ApiKey::SASL_AUTHENTICATE)
    }

    /// Takes the awaited response without its size, and writes the next request to the start of `out`.
    pub(super) fn step(&mut self, response: &[u8], out: &mut [u8]) -> Result<Progress> {
        let Some(schema) = self.awaited else {
            self.awaited = Some(const { &SaslHandshakeResponse::SCHEMA });
            let request = compose!(SaslHandshakeRequest { mechanism: self.mechanism.name() });
            return Ok(Progress::Send(HANDSHAKE.encode_request(0, None, request, out)?.len()));
        };
        let (challenge, lifetime_ms) = read(schema, response)?;
        let mut instead = None;
        let token = in_place(|out| {
            instead = match self.mechanism.respond(challenge, out)? {
                Step::Send(len) => return Ok(len),
                Step::Busy => Some(Progress::Busy),
                Step::Done => Some(Progress::Done(lifetime_ms)),
            };
            Ok(0)
        });
        let request = compose!(SaslAuthenticateRequest { auth_bytes: token });
        let len = AUTHENTICATE.encode_request(0, None, request, out)?.len();
        Ok(instead.unwrap_or_else(|| {
            self.awaited = Some(const { &SaslAuthenticateResponse::SCHEMA });
            Progress::Send(len)
        }))
    }
}

/// Returns the challenge and the lifetime of the session in a response, or its error.
// Not inlined, so that the `Decoder` is off the stack while frames pass.
#[inline(never)]
fn read<'r>(schema: &MessageSchema, response: &'r [u8]) -> Result<(Option<&'r [u8]>, i64)> {
    let [0, 0, 0, 0, ref body @ ..] = *response else { return Err(INVALID) };
    let mut decoder = Decoder::new(schema, VERSION.into(), body.len())?;
    let reply = Reply::read(&mut decoder, body);
    if let Some((_, code)) = reply.refusal {
        let refused = SessionFault::Refused(ErrorCode::from_code(code));
        return Err(Error::new(ErrorKind::Session(refused), 0));
    }
    decoder.error().map_or(Ok((reply.challenge, reply.session_lifetime_ms)), Err)
}
