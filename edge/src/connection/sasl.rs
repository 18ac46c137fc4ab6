//! The SASL exchange on a new connection.

use crate::base::strings::{StringRef, Strings};
use crate::base::time::{NEVER, Time};
use crate::connection::request::{Api, RequestWriter};
#[cfg(feature = "scram")]
use crate::connection::scram;
use crate::context::Context;
use crate::status::cause::{Cause, Limit};
use core::str;
use kafka_codec::api::sasl_authenticate::{SaslAuthenticateRequest, SaslAuthenticateResponse};
use kafka_codec::api::sasl_handshake::{SaslHandshakeRequest, SaslHandshakeResponse};
use kafka_codec::session::sasl::{OauthBearer, Step};
use kafka_codec::{ErrorCode, EventKind, compose, pinned};

/// The size of the longest challenge. With SCRAM, Kafka sends about 100 bytes and Redpanda 350. The other mechanisms only
/// need to know whether a challenge is empty.
const MAX_CHALLENGE: usize = if cfg!(feature = "scram") { 384 } else { 1 };

static HANDSHAKE: Api<SaslHandshakeRequest<'_>, 1> =
    Api::new().error(SaslHandshakeResponse::error_code.id());

static AUTHENTICATE: Api<SaslAuthenticateRequest<'_>, 0, 1> =
    Api::new().error(SaslAuthenticateResponse::error_code.id());

/// The progress of an authentication.
#[derive(Default)]
pub(super) struct Exchange {
    /// `true` once the broker has accepted the mechanism.
    is_accepted: bool,
    /// `true` if no request waits for the response to the one before.
    is_pipelined: bool,
    pub(super) challenge: Option<heapless::Vec<u8, MAX_CHALLENGE>>,
    /// `true` if the end of the challenge did not fit.
    is_cut: bool,
    #[cfg(feature = "scram")]
    pub(super) scram: scram::Exchange,
    /// The lifetime of the session, or 0 if it is unlimited.
    lifetime_ms: u32,
}

/// The result of a step of the exchange.
pub(super) enum Progress {
    /// A request was written.
    Request,
    /// A request was written, and others may follow it at once.
    LastRequest,
    /// The mechanism is computing. Other tasks should run before the next step.
    Busy,
    Done,
    Failed(Cause),
}

/// A SASL mechanism. The functions are pointers, so that a program links only the mechanisms that it names.
pub(super) struct Mechanism {
    pub(super) name: &'static str,
    /// `true` if the program lends the secret anew for each connection.
    has_token: bool,
    respond: Respond,
    step: fn(
        &Self,
        &mut Exchange,
        &mut Context<'_>,
        &Credentials,
        &mut RequestWriter<'_>,
    ) -> Progress,
}

/// Writes the response to the challenge, or the first message if there is none.
type Respond =
    fn(&mut Exchange, &Secrets<'_>, &Credentials, &mut [u8]) -> kafka_codec::Result<Step>;

/// The input of a mechanism.
#[derive(Clone, Copy)]
pub(super) struct Secrets<'s> {
    pub(super) username: &'s str,
    pub(super) password: &'s str,
    pub(super) method: Method,
}

/// The part of [`Secrets`] that borrows nothing.
#[derive(Clone, Copy)]
pub(super) struct Method {
    /// `None` without SASL.
    pub(super) mechanism: Option<&'static Mechanism>,
    /// Random bytes for SCRAM's nonce.
    pub(super) random: [u8; 15],
    pub(super) token: TokenSource,
}

/// The program's function that lends the token for OAUTHBEARER.
#[derive(Clone, Copy)]
pub(super) enum TokenSource {
    Function(fn(&mut dyn FnMut(OauthBearer<'_>))),
    WithContext(fn(usize, &mut dyn FnMut(OauthBearer<'_>)), usize),
}

/// The client's copy of its [`Secrets`], which all connections use.
pub(crate) struct Credentials {
    method: Method,
    /// `None` if there was no room.
    username: Option<StringRef>,
    password: Option<StringRef>,
    #[cfg(feature = "scram")]
    pub(super) scram_key: scram::SharedKey,
}

impl Exchange {
    /// Writes the next request. `is_known` is `true` if the broker has accepted a connection of this client before.
    pub(super) fn poll_request(
        &mut self,
        cx: &mut Context<'_>,
        credentials: &Credentials,
        is_known: bool,
        out: &mut RequestWriter<'_>,
    ) -> Progress {
        match credentials.method.mechanism {
            Some(mechanism) => {
                self.is_pipelined |= is_known && !self.is_accepted && credentials.is_plain();
                (mechanism.step)(mechanism, self, cx, credentials, out)
            }
            None => Progress::Done,
        }
    }

    pub(super) fn is_pipelined(&self) -> bool {
        self.is_pipelined
    }

    pub(super) fn handle_field(&mut self, field: &EventKind<'_>) {
        match *field {
            EventKind::I64(SaslAuthenticateResponse::session_lifetime_ms, lifetime) => {
                self.lifetime_ms = lifetime.try_into().unwrap_or(0);
            }
            EventKind::Bytes(SaslAuthenticateResponse::auth_bytes, chunk) => {
                if let Some(challenge) = &mut self.challenge {
                    self.is_cut |= chunk.bytes.iter().any(|byte| challenge.push(*byte).is_err());
                }
            }
            _ => {}
        }
    }

    /// Ends a response without an error. Returns the time at which the connection must be replaced, shortly before the broker
    /// would close it.
    pub(super) fn handle_success(&mut self, now: Time) -> Time {
        self.is_accepted = true;
        match self.lifetime_ms {
            0 => NEVER,
            lifetime => now + Time::from(lifetime / 10 * 9),
        }
    }
}

impl Mechanism {
    pub(super) const fn new(name: &'static str, respond: Respond) -> Self {
        Self { name, has_token: false, respond, step: Self::step }
    }

    pub(super) const fn with_token(self) -> Self {
        Self { has_token: true, ..self }
    }

    fn step(
        &self,
        exchange: &mut Exchange,
        cx: &mut Context<'_>,
        credentials: &Credentials,
        out: &mut RequestWriter<'_>,
    ) -> Progress {
        if !exchange.is_accepted {
            out.write(cx, &HANDSHAKE, compose!(SaslHandshakeRequest { mechanism: self.name }));
            exchange.is_accepted = exchange.is_pipelined;
            return Progress::Request;
        }
        let Some(mut secrets) = credentials.secrets(&cx.strings) else {
            return Progress::Failed(Cause::Limit(Limit::Credentials));
        };
        // Each login has another nonce.
        secrets.method.add_random(&cx.random.below(u32::MAX).to_le_bytes());
        if exchange.is_cut && self.name.starts_with("SCRAM") {
            return Progress::Failed(Cause::Limit(Limit::SaslChallenge));
        }
        // The request is sent only if the mechanism has a message.
        let mut step = Ok(Step::Busy);
        let auth_bytes = pinned::in_place(|room| {
            step = (self.respond)(exchange, &secrets, credentials, room);
            Ok(if let Ok(Step::Send(len)) = step { len } else { 0 })
        });
        out.write(cx, &AUTHENTICATE, compose!(SaslAuthenticateRequest { auth_bytes }));
        match step {
            Ok(Step::Busy) => Progress::Busy,
            Ok(Step::Done) => Progress::Done,
            Ok(Step::Send(_)) if exchange.is_pipelined => Progress::LastRequest,
            Ok(Step::Send(_)) => {
                exchange.challenge = Some(heapless::Vec::new());
                Progress::Request
            }
            Err(error) if error.needed().is_some() => {
                Progress::Failed(Cause::Limit(Limit::SaslMessage))
            }
            Err(_) => Progress::Failed(Cause::Authentication(ErrorCode::SaslAuthenticationFailed)),
        }
    }
}

impl Method {
    pub(super) fn add_random(&mut self, random: &[u8]) {
        self.random.iter_mut().zip(random).for_each(|(byte, mask)| *byte ^= mask);
    }
}

impl TokenSource {
    pub(super) fn lend(self, log_in: &mut dyn FnMut(OauthBearer<'_>)) {
        match self {
            Self::Function(lend) => lend(log_in),
            Self::WithContext(lend, context) => lend(context, log_in),
        }
    }
}

impl Credentials {
    pub(super) fn new(strings: &mut Strings<'_>, secrets: &Secrets<'_>) -> Self {
        Self {
            method: secrets.method,
            username: strings.add(secrets.username.as_bytes()),
            password: strings.add(secrets.password.as_bytes()),
            #[cfg(feature = "scram")]
            scram_key: scram::SharedKey::default(),
        }
    }

    pub(super) fn replace(&mut self, strings: &mut Strings<'_>, secrets: &Secrets<'_>) {
        self.method = secrets.method;
        #[cfg(feature = "scram")]
        self.scram_key.erase();
        self.username =
            strings.replace(self.username.unwrap_or_default(), secrets.username.as_bytes());
        self.password =
            strings.replace(self.password.unwrap_or_default(), secrets.password.as_bytes());
    }

    /// Returns the size of the user name and the password.
    pub(crate) fn len(&self) -> usize {
        [self.username, self.password].iter().flatten().map(|string| string.capacity()).sum()
    }

    /// Returns `true` for the only mechanism that never has to answer a challenge.
    pub(crate) fn is_plain(&self) -> bool {
        self.method.mechanism.is_some_and(|mechanism| mechanism.name == "PLAIN")
    }

    /// Returns `true` if the credentials can change without a call to the client.
    pub(crate) fn has_token(&self) -> bool {
        self.method.mechanism.is_some_and(|mechanism| mechanism.has_token)
    }

    pub(super) fn uses_sasl(&self) -> bool {
        self.method.mechanism.is_some()
    }

    fn secrets<'s>(&self, strings: &'s Strings<'_>) -> Option<Secrets<'s>> {
        let text = |string| str::from_utf8(strings.get(string)).ok();
        Some(Secrets {
            username: text(self.username?)?,
            password: text(self.password?)?,
            method: self.method,
        })
    }
}
