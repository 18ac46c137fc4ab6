//! Keeps a connection from looking ready while its broker may only stand in for the port's own.

// A client keeps its records until it has the responses to ApiVersions and to its login. After that, records with acks 0
// are lost if the port's broker turns out to be unreachable. So the list comes before the last of these responses.

use super::{Address, List, Relay};
use crate::api::sasl_authenticate::SaslAuthenticateResponse;
use crate::gateway::Brokers;
use crate::gateway::serve::step::Exit;
use crate::stream::EventKind;

/// The progress in checking a broker that may not be the port's own, which takes its list of brokers.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum StandIn {
    /// The broker is the expected one, a list has confirmed it, or the gateway logs in and so always asks first.
    No,
    /// The gateway asks before any request of the client.
    AskFirst,
    /// The broker gives its list only after the client's login.
    AskAfterLogin,
    /// A response of that login is passing. Its token will show whether it is the last one.
    TokenAccepted,
    /// The last response of the login is passing.
    LoginEnding,
    /// The last byte of that response waits for the list.
    Withholding(u8),
}

impl StandIn {
    /// Looks for the end of the client's login. PLAIN and OAUTHBEARER end with an empty token, and SCRAM with `v=`.
    pub(super) fn observe(&mut self, event: &EventKind<'_>) {
        match (*self, event) {
            (Self::AskAfterLogin, EventKind::I16(SaslAuthenticateResponse::error_code, 0)) => {
                *self = Self::TokenAccepted;
            }
            (Self::TokenAccepted, EventKind::Bytes(_, token)) => match token.bytes {
                [] if !token.is_last() => {}
                [] | [b'v', ..] => *self = Self::LoginEnding,
                _ => *self = Self::AskAfterLogin,
            },
            _ => {}
        }
    }
}

impl<const N: usize, const B: usize> Relay<'_, '_, N, B> {
    /// Takes the next address of the search.
    pub(in super::super) fn handle_address(&mut self, brokers: &Brokers<'_, B>, address: &Address) {
        self.stand_in = if self.gateway.policy.has_login || brokers.expects(self.port, address) {
            StandIn::No
        } else if brokers.clients_log_in {
            StandIn::AskAfterLogin
        } else {
            StandIn::AskFirst
        };
    }

    /// Returns the exit from a broker that has refused its list, which it may give after the client's login.
    pub(super) fn retry_with_login(&mut self) -> Exit {
        self.stand_in = StandIn::AskAfterLogin;
        Exit::Reconnect
    }

    /// Takes the last byte of a login out of the client's output, once it is there.
    pub(super) fn withhold_login(&mut self) {
        if self.stand_in == StandIn::LoginEnding
            && self.gateway.response.is_none()
            && let Some(byte) = self.gateway.responses.take_last()
        {
            self.stand_in = StandIn::Withholding(byte);
            self.list = List::Wanted;
        }
    }

    /// Lets the client's login complete, since a list has confirmed the broker.
    pub(super) fn release_login(&mut self) {
        if let StandIn::Withholding(byte) = self.stand_in {
            self.gateway.responses.put_back(byte);
        }
        self.stand_in = StandIn::No;
    }
}
