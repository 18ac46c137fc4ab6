//! Authenticates with SASL (KIP-43, KIP-152, KIP-368).

use super::{BufferedSession, Progress, Response, Sent, Task};
use crate::ErrorCode;
use crate::api::sasl_authenticate::{SaslAuthenticateRequest, SaslAuthenticateResponse};
use crate::api::sasl_handshake::{SaslHandshakeRequest, SaslHandshakeResponse};
use crate::error::{Error, ErrorKind, Result, SessionFault};
use crate::message::{Array, Message};
use crate::schema::{ApiKey, Versions};
use crate::session::sasl::{Mechanism, Step};
use core::fmt;

/// A task that authenticates with a SASL mechanism. Run it after [`Negotiate`](super::Negotiate) and before other
/// requests.
///
/// If the broker limits the [lifetime](Accepted::session_lifetime_ms) of sessions, authenticate again on the same
/// connection before it ends.
#[doc(alias("SASL", "authentication"))]
pub struct Login<'m> {
    mechanism: &'m mut dyn Mechanism,
    state: State,
}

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
        let body = bytes.get(..response.body_len)?;
        match response.api_key {
            ApiKey::SASL_AUTHENTICATE => {
                let response = SaslAuthenticateResponse::decode(response.version, body).ok()?;
                (response.error_code != 0)
                    .then_some(Self { message: response.error_message, mechanisms: Array::EMPTY })
            }
            ApiKey::SASL_HANDSHAKE => {
                let response = SaslHandshakeResponse::decode(response.version, body).ok()?;
                (response.error_code != 0)
                    .then_some(Self { message: None, mechanisms: response.mechanisms })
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

impl<'m> Login<'m> {
    /// Returns a task with this mechanism, which must not have been used yet.
    pub const fn new(mechanism: &'m mut dyn Mechanism) -> Self {
        Self { mechanism, state: State::Propose }
    }
}

impl Task for Login<'_> {
    type Output = Accepted;

    fn step<const N: usize>(
        &mut self,
        kafka: &mut BufferedSession<'_, N>,
    ) -> Result<Progress<Accepted>> {
        self.state.step(self.mechanism, kafka)
    }
}

impl State {
    /// Continues as far as possible without I/O.
    // The mechanism keeps its type, so that the future of `AsyncConnection::login` can be `Send`.
    pub(super) fn step<const N: usize>(
        &mut self,
        mechanism: &mut (impl Mechanism + ?Sized),
        kafka: &mut BufferedSession<'_, N>,
    ) -> Result<Progress<Accepted>> {
        let (Self::Handshake(correlation_id) | Self::Authenticate(correlation_id)) = *self else {
            // After version 0 of the handshake, tokens are sent without Kafka's headers. This crate does not
            // support that.
            kafka.session.check()?;
            let bounds = Versions { first: 1, last: u8::MAX };
            let message = const { &SaslHandshakeRequest::SCHEMA };
            let version = kafka.session.version_in(message, bounds)?;
            let mechanism = mechanism.name();
            let request = SaslHandshakeRequest { mechanism, ..Default::default() };
            if let Some(sent) = kafka.submit_soon_as(version, &request)? {
                *self = Self::Handshake(sent.correlation_id);
            }
            return Ok(Progress::Waiting);
        };
        if !kafka.has_arrived(correlation_id)? {
            return Ok(Progress::Waiting);
        }
        // Brokers close the connection after a failed authentication.
        self.answer(mechanism, kafka).map_err(|error| {
            kafka.wipe();
            kafka.session.fail(error)
        })
    }

    /// Replies to the response that has arrived. The response stays in the buffer until the reply is written, so
    /// that the mechanism can take several steps, and callers can read why the broker refuses the authentication.
    fn answer<const N: usize>(
        &mut self,
        mechanism: &mut (impl Mechanism + ?Sized),
        kafka: &mut BufferedSession<'_, N>,
    ) -> Result<Progress<Accepted>> {
        let BufferedSession { session, client_id, arrived, unsent, response, .. } = &mut *kafka;
        let Some(Response { version, body_len, body_offset, .. }) = *response else {
            return Ok(Progress::Waiting);
        };
        let body = arrived.bytes().get(..body_len).unwrap_or_default();
        let (code, field, challenge, session_lifetime_ms) = match *self {
            Self::Authenticate(_) => {
                let response = SaslAuthenticateResponse::decode(version, body)
                    .map_err(|error| error.at(body_offset))?;
                let field = SaslAuthenticateResponse::error_code.id();
                let challenge = Some(response.auth_bytes);
                (response.error_code, field, challenge, response.session_lifetime_ms)
            }
            _ => {
                let response = SaslHandshakeResponse::decode(version, body)
                    .map_err(|error| error.at(body_offset))?;
                (response.error_code, SaslHandshakeResponse::error_code.id(), None, 0)
            }
        };
        if code != 0 {
            let refused = SessionFault::Refused(ErrorCode::from_code(code));
            return Err(Error { kind: ErrorKind::Session(refused), offset: 0, field });
        }

        let message = const { &SaslAuthenticateRequest::SCHEMA };
        let version = session.version(message)?;
        let mut step = None;
        let sent = session.fill(message, version, *client_id, unsent.space(), |request| {
            request.fill_payload(SaslAuthenticateRequest::auth_bytes, |out| {
                match *step.insert(mechanism.respond(challenge, out)?) {
                    Step::Send(len) => Ok(len),
                    // There is nothing to send, so this abandons the request.
                    Step::Done | Step::Busy => Err(super::fault(SessionFault::Authentication)),
                }
            })
        });
        let sent =
            sent.map(|outgoing| (Sent::new(outgoing.correlation_id, true), outgoing.frame.len()));
        kafka.has_secret = true;
        match step {
            Some(Step::Busy) => return Ok(Progress::Busy),
            Some(Step::Done) => {
                kafka.skip();
                return Ok(Progress::Done(Accepted { session_lifetime_ms }));
            }
            Some(Step::Send(_)) | None => {}
        }
        let (sent, len) = sent?;
        kafka.submitted(message.api_key, sent, len);
        *self = Self::Authenticate(sent.correlation_id);
        kafka.skip();
        Ok(Progress::Waiting)
    }
}
