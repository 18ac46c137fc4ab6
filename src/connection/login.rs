//! Authenticates with SASL (KIP-43, KIP-152, KIP-368).

use super::{BufferedSession, Turn};
use crate::ErrorCode;
use crate::api::sasl_authenticate::{SaslAuthenticateRequest, SaslAuthenticateResponse};
use crate::api::sasl_handshake::{SaslHandshakeRequest, SaslHandshakeResponse};
use crate::error::{Error, ErrorKind, Result, SessionFault};
use crate::message::{Array, Message};
use crate::pinned::{Pinned, in_place};
use crate::schema::ApiKey;
use crate::session::fault;
use crate::session::sasl::{Mechanism, Reply, Step};
use crate::session::{Response, Session};
use crate::stream::{Decoder, EventKind};
use core::{fmt, iter};

// After version 0 of the handshake, tokens are sent without Kafka's headers. This crate does not support that.
type Handshake = Pinned<SaslHandshakeRequest<'static>, 1>;
type Authenticate<const FIRST: u8, const LAST: u8> =
    Pinned<SaslAuthenticateRequest<'static>, FIRST, LAST>;
type AnyAuthenticate = Authenticate<0, { SaslAuthenticateRequest::SCHEMA.negotiated().last }>;

/// The next step. The numbers are the correlation ids of the requests whose responses it needs.
#[derive(Clone, Copy)]
pub(super) enum State {
    Propose,
    Handshake(i32),
    Authenticate(i32),
}

/// The broker's response to a successful SASL authentication.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub struct Accepted {
    /// The time in milliseconds after which the broker closes the connection unless the client authenticates
    /// again (KIP-368). If it is 0, there is no limit, and the broker refuses to authenticate again.
    #[doc(alias = "connections.max.reauth.ms")]
    pub session_lifetime_ms: i64,
}

/// The reasons why a broker has refused SASL authentication. [`BufferedSession::refusal`] returns them.
///
/// A response with an error code is a refusal even if a later field is malformed. A reason that cannot be read is left out.
#[derive(Clone, Copy, Debug, PartialEq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub struct Refusal<'r> {
    /// The text of the broker, such as "Authentication failed: Invalid username or password".
    pub message: Option<&'r str>,
    /// The mechanisms that the broker supports, if the client has proposed another one.
    pub mechanisms: Array<'r, &'r str>,
}

impl<'r> Refusal<'r> {
    /// Reads the reasons from the start of `bytes`, which is the body of `response`.
    pub(super) fn decode(response: &Response, bytes: &'r [u8]) -> Option<Self> {
        let mut body = bytes.get(..response.body_len)?;
        // Both responses begin with their error code.
        if i16::from_be_bytes(*body.first_chunk()?) == 0 {
            return None;
        }
        match response.api_key {
            ApiKey::SASL_AUTHENTICATE => {
                let schema = const { &SaslAuthenticateResponse::SCHEMA };
                let mut decoder = Decoder::new(schema, response.version, body.len()).ok()?;
                let message =
                    iter::from_fn(|| decoder.next_kind(&mut body)).find_map(|kind| match kind {
                        EventKind::Str(SaslAuthenticateResponse::error_message, text) => {
                            text.as_str()
                        }
                        _ => None,
                    });
                Some(Self { message, mechanisms: Array::EMPTY })
            }
            ApiKey::SASL_HANDSHAKE => {
                let response = SaslHandshakeResponse::decode(response.version, body);
                let mechanisms = response.map_or(Array::EMPTY, |response| response.mechanisms);
                Some(Self { message: None, mechanisms })
            }
            _ => None,
        }
    }
}

impl fmt::Display for Refusal<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.message.is_none() && self.mechanisms.is_empty() {
            return f.write_str("the broker gives no reason");
        }
        f.write_str(self.message.unwrap_or_default())?;
        for (at, mechanism) in self.mechanisms.iter().enumerate() {
            let before = if at == 0 { "the broker supports " } else { ", " };
            write!(f, "{before}{mechanism}")?;
        }
        Ok(())
    }
}

impl State {
    /// Continues as far as possible without I/O, in the newest versions that the broker supports.
    // The mechanism keeps its type, so that the future of `AsyncConnection::login` can be `Send`.
    pub(super) fn step<const N: usize>(
        &mut self,
        mechanism: &mut (impl Mechanism + ?Sized),
        kafka: &mut BufferedSession<'_, N>,
    ) -> Result<Turn<Accepted>> {
        if let Self::Propose = self {
            kafka.check()?;
            kafka.session.newest(ApiKey::SASL_HANDSHAKE, Handshake::VERSIONS)?;
        }
        self.step_with(mechanism, kafka, read, |session| {
            AnyAuthenticate::new(
                session.newest(ApiKey::SASL_AUTHENTICATE, AnyAuthenticate::VERSIONS)?,
            )
        })
    }

    /// Continues as [`step`](Self::step) does, but in the first version that has the lifetime of the session.
    pub(super) fn step_pinned<const N: usize>(
        &mut self,
        mechanism: &mut (impl Mechanism + ?Sized),
        kafka: &mut BufferedSession<'_, N>,
    ) -> Result<Turn<Accepted>> {
        self.step_with(mechanism, kafka, scan, |_| Ok(Authenticate::<1, 1>::NEWEST))
    }

    /// Does a step in which `choose` returns the version of SaslAuthenticate.
    fn step_with<const N: usize, const FIRST: u8, const LAST: u8>(
        &mut self,
        mechanism: &mut (impl Mechanism + ?Sized),
        kafka: &mut BufferedSession<'_, N>,
        read: impl for<'b> FnOnce(ApiKey, i16, &'b [u8], u32) -> Result<Answer<'b>>,
        choose: impl FnOnce(&Session<N>) -> Result<Authenticate<FIRST, LAST>>,
    ) -> Result<Turn<Accepted>> {
        let (Self::Handshake(correlation_id) | Self::Authenticate(correlation_id)) = *self else {
            let mechanism = mechanism.name();
            let request = crate::compose!(SaslHandshakeRequest { mechanism });
            let request = kafka.encode_pinned(Handshake::NEWEST, request)?;
            *self = Self::Handshake(request.slot.correlation_id);
            return Ok(Turn::Send(request));
        };
        if !kafka.has_arrived(correlation_id)? {
            return Ok(Turn::Waiting);
        }
        // Brokers close the connection after a failed authentication.
        self.answer(mechanism, kafka, read, choose).map_err(|error| kafka.session.fail(error))
    }

    /// Replies to the response that has arrived. The response stays in the buffer until the reply is written, so
    /// that the mechanism can take several steps, and callers can read why the broker refuses the authentication.
    #[inline(never)]
    fn answer<const N: usize, const FIRST: u8, const LAST: u8>(
        &mut self,
        mechanism: &mut (impl Mechanism + ?Sized),
        kafka: &mut BufferedSession<'_, N>,
        read: impl for<'b> FnOnce(ApiKey, i16, &'b [u8], u32) -> Result<Answer<'b>>,
        choose: impl FnOnce(&Session<N>) -> Result<Authenticate<FIRST, LAST>>,
    ) -> Result<Turn<Accepted>> {
        let Some(Response { version, body_len, body_offset, .. }) = kafka.response else {
            return Ok(Turn::Waiting);
        };
        let api_key = match *self {
            Self::Authenticate(_) => ApiKey::SASL_AUTHENTICATE,
            _ => ApiKey::SASL_HANDSHAKE,
        };
        let body = kafka.arrived.bytes().get(..body_len).unwrap_or_default();
        let (challenge, accepted) = read(api_key, version, body, body_offset)?;

        let pinned = choose(&kafka.session)?;
        let message = const { &SaslAuthenticateRequest::SCHEMA };
        let header = kafka.session.header(message, pinned.version(), kafka.client_id);
        let mut step = None;
        let auth_bytes = in_place(|out| match *step.insert(mechanism.respond(challenge, out)?) {
            Step::Send(len) => Ok(len),
            // There is nothing to send, so this abandons the request.
            Step::Done | Step::Busy => Err(fault(SessionFault::Authentication)),
        });
        let request = crate::compose!(SaslAuthenticateRequest { auth_bytes });
        let written = pinned.write_request(&header, request, kafka.unsent.whole());
        match step {
            Some(Step::Busy) => return Ok(Turn::Busy),
            Some(Step::Done) => {
                kafka.skip();
                return Ok(Turn::Done(accepted));
            }
            Some(Step::Send(_)) | None => {}
        }
        // An error of the mechanism is not about a field of the request.
        let written = written.map_err(|error| Error::new(error.kind, error.offset));
        let request = kafka.encoded(message, &header, written)?;
        *self = Self::Authenticate(header.correlation_id);
        kafka.skip();
        Ok(Turn::Send(request))
    }
}

/// The challenge in a response, and the result if the login ends with it.
type Answer<'b> = (Option<&'b [u8]>, Accepted);

/// Reads version 1 of a response without the [`Decoder`], which a program with only a connection's calls does not link.
/// It has the results of [`read`].
fn scan(api_key: ApiKey, _: i16, mut body: &[u8], body_offset: u32) -> Result<Answer<'_>> {
    use crate::stream::{Scan, outline};
    let mut scan = Scan::new(match api_key {
        ApiKey::SASL_AUTHENTICATE => outline!(SaslAuthenticateResponse<'_>, 1),
        _ => outline!(SaslHandshakeResponse<'_>, 1),
    });
    let (end, mut challenge, mut session_lifetime_ms) = (body_offset + body.len() as u32, None, 0);
    while let Some(field) = scan.next(&mut body, end, 0)? {
        if field == SaslAuthenticateResponse::auth_bytes {
            challenge = body.get(..scan.payload() as usize);
        } else if field == SaslAuthenticateResponse::session_lifetime_ms {
            session_lifetime_ms = scan.value();
        } else if field == SaslHandshakeResponse::error_code
            || field == SaslAuthenticateResponse::error_code
        {
            ErrorCode::check(scan.value() as i16).map_err(|code| Error { field, ..code.into() })?;
        }
    }
    Ok((challenge, Accepted { session_lifetime_ms }))
}

/// Reads a SaslHandshake or SaslAuthenticate response.
fn read(api_key: ApiKey, version: i16, body: &[u8], body_offset: u32) -> Result<Answer<'_>> {
    let message = match api_key {
        ApiKey::SASL_AUTHENTICATE => const { &SaslAuthenticateResponse::SCHEMA },
        _ => const { &SaslHandshakeResponse::SCHEMA },
    };
    let mut decoder = Decoder::new(message, version, body.len())?;
    let Reply { refusal, challenge, session_lifetime_ms } = Reply::read(&mut decoder, body);
    // A fault in a later field must not hide a refusal. Event Hubs is reported to refuse with null for `auth_bytes`.
    if let Some((field, code)) = refusal {
        let refused = SessionFault::Refused(ErrorCode::from_code(code));
        return Err(Error { kind: ErrorKind::Session(refused), offset: 0, field });
    }
    if let Some(error) = decoder.error() {
        return Err(error.at(body_offset));
    }
    Ok((challenge, Accepted { session_lifetime_ms }))
}
