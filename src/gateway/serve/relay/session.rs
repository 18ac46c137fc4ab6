//! Decides the steps of a login, and when the next one is due.

// Nothing is in flight during a login, so both its requests and its responses use the pipe for responses. All code here is
// generic over the mechanism, so a program without one links none of it.

use super::{Address, Broker, Delivery, End, Phase, Relay, Site};
use crate::error::{Error, ErrorKind};
use crate::gateway::editor::max_growth;
use crate::gateway::serve::login::{Login, Progress, VERSION};
use crate::gateway::serve::step::{Peer, Step};
use crate::gateway::{Stop, StopReason, frame_size};
use crate::schema::Role;
use crate::session::sasl::Mechanism;

/// Kafka refuses a renewal within a second of the previous one.
const MIN_RENEWAL_MS: u64 = 1_000;

impl<const N: usize, const B: usize> Relay<'_, '_, N, B> {
    /// Returns `true` if the gateway logs in for this client.
    pub(in super::super) fn logs_in(&self, site: &impl Site<B>) -> bool {
        // The default mechanism has no values, so this is a constant, and such a program links no backoff.
        fn can_be_some<M>(_: impl FnOnce() -> Option<M>) -> bool {
            size_of::<Option<M>>() > 0
        }
        can_be_some(|| site.login()) && self.gateway.policy.has_login
    }

    /// Returns the next step of a login, or `None` if it is over.
    pub(in super::super) fn next_of_login(
        &mut self,
        login: &mut Login<impl Mechanism>,
        site: &impl Site<B>,
        address: &Address,
    ) -> Option<Step> {
        if !self.is_logging_in && !self.may_log_in(site, address) {
            return None;
        }
        self.is_logging_in = true;
        if self.broker == Broker::Usable {
            if !self.output(Peer::Broker).is_empty() {
                return Some(Step::Write(Peer::Broker));
            }
            if !self.is_broker_flushed {
                // The request may have had the password.
                self.gateway.responses.wipe();
                return Some(Step::Flush(Peer::Broker));
            }
            match self.continue_login(login) {
                Ok(Some(Progress::Send(len))) => {
                    self.gateway.responses.answer(len);
                    return Some(Step::Write(Peer::Broker));
                }
                Ok(None) => return Some(Step::Read(self.wait_for_response())),
                Ok(Some(Progress::Busy)) => return Some(Step::Yield),
                Ok(Some(Progress::Done(lifetime_ms))) => {
                    self.begin_session(lifetime_ms, site, address)
                }
                Err(end) => {
                    // Another address would refuse the same password, but can take over after a failed handshake.
                    if login.has_sent_token() {
                        self.phase = self.phase.max(Phase::LoginBegun);
                    }
                    self.lose_broker(end);
                }
            }
        }
        self.gateway.responses.wipe();
        self.is_logging_in = false;
        None
    }

    /// Asks the broker's backoff. If it forbids a login, the connection ends within its current session.
    fn may_log_in(&mut self, site: &impl Site<B>, address: &Address) -> bool {
        let now_ms = site.now_ms();
        let is_allowed = site.with_brokers(|brokers| brokers.backoff(address).try_begin(now_ms));
        if !is_allowed {
            self.login_due_ms = u64::MAX;
            self.close(End::LoginBackoff);
        }
        is_allowed
    }

    /// Gives the login its response. Returns `None` if that has not arrived.
    fn continue_login(
        &mut self,
        login: &mut Login<impl Mechanism>,
    ) -> Result<Option<Progress>, End> {
        let (input, space) = self.gateway.responses.input_and_space();
        let taken = input.len() + max_growth(self.gateway.policy.host);
        let mut response = input;
        if let Some(schema) = login.awaited() {
            let Some((size, start)) = input.split_first_chunk() else { return Ok(None) };
            let (api_key, version, role) = (schema.api_key, VERSION.into(), Role::Response);
            let stop = |reason| End::Stopped(Stop { api_key, version, role, reason });
            let len = match frame_size(*size) {
                // No broker has such a long list of mechanisms.
                Ok(len) if len > start.len() + space.len() => Err(match login.has_sent_token() {
                    true => StopReason::BufferTooSmall,
                    false => StopReason::UnexpectedResponse,
                }),
                len => len,
            };
            let len = len.map_err(stop)?;
            let Some(whole) = start.get(..len) else { return Ok(None) };
            response = whole;
        }
        login
            .step(response, space)
            .map(Some)
            .map_err(|error| End::Login(for_whole_buffer(error, taken)))
    }

    fn begin_session(&mut self, lifetime_ms: i64, site: &impl Site<B>, address: &Address) {
        site.with_brokers(|brokers| brokers.backoff(address).handle_success());
        self.login_due_ms = match lifetime_ms {
            ..=0 => u64::MAX,
            _ => site.now_ms().saturating_add((lifetime_ms as u64 / 2).max(MIN_RENEWAL_MS)),
        };
        self.delivery = Delivery::Confirmed;
    }
}

/// Turns the size that a request of the login needs into a size for the gateway's buffer. Half of that buffer is always
/// free for the request and the `taken` bytes.
fn for_whole_buffer(mut error: Error, taken: usize) -> Error {
    if let ErrorKind::BufferTooSmall { need } = &mut error.kind {
        *need = need.saturating_add(taken as u32).saturating_mul(2);
    }
    error
}
