//! Leads one client through the addresses of a search, and tells the table how each attempt has ended.

use super::departure::GAVE_UP;
use super::relay::Relay;
use super::step::Exit;
use super::{End, Site};
use crate::gateway::brokers::{Address, Brokers, Search};

/// The attempts to reach a broker for one client.
pub(super) struct Attempts {
    search: Search,
    /// The outcome of the last attempt, or `None` before the first.
    pub(super) exit: Option<Exit>,
    /// `true` until the first attempt has ended.
    is_first: bool,
    /// The address of the current attempt.
    pub(super) address: Address,
}

impl Attempts {
    pub(super) fn new() -> Self {
        Self { search: Search::Own, exit: None, is_first: true, address: Address::NONE }
    }

    /// Prepares the relay for another attempt. Returns `false` if there is none.
    pub(super) fn next<const N: usize, const B: usize>(
        &mut self,
        relay: &mut Relay<'_, '_, N, B>,
        site: &impl Site<B>,
    ) -> bool {
        let login_ms = relay.logs_in(site).then(|| site.now_ms());
        site.with_brokers(|brokers| {
            match self.exit {
                Some(Exit::Reconnect) => return true,
                Some(exit) => self.handle_exit(exit, relay.end(), brokers, login_ms),
                None if login_ms.is_some_and(|ms| brokers.is_backing_off(relay.port, ms)) => {
                    relay.handle_no_connection(End::LoginBackoff);
                    return false;
                }
                None => {}
            }
            while self.search.next(brokers, relay.port, &mut self.address) {
                if !login_ms.is_some_and(|ms| brokers.backoff(&self.address).is_running(ms)) {
                    relay.handle_address(brokers, &self.address);
                    return true;
                }
                relay.handle_no_connection(End::LoginBackoff);
                // The unlisted addresses share one backoff. This one keeps its turn, so that each is tried in the end.
                if !brokers.is_listed(&self.address) {
                    break;
                }
                brokers.handle_failure(&self.address);
            }
            if let (Some(ms), End::Login(_)) = (login_ms, relay.end()) {
                brokers.backoff(&self.address).handle_failure(ms);
            }
            false
        })
    }

    /// Takes the outcome of an attempt. `login_ms` is the current time, if the gateway logs in.
    fn handle_exit<const B: usize>(
        &mut self,
        exit: Exit,
        end: End,
        brokers: &mut Brokers<'_, B>,
        login_ms: Option<u64>,
    ) {
        let has_failed = match exit {
            Exit::Failed { .. } => true,
            // Otherwise, clients that give up before the gateway does would never get past a silent address. A later
            // address has had only the rest of the client's patience.
            Exit::Abandoned => self.is_first && matches!(end, End::Client(GAVE_UP)),
            _ => false,
        };
        if has_failed {
            brokers.handle_failure(&self.address);
        }
        // The shared backoff of an unlisted address would block the next one, so it begins only at the end of the search.
        if let (Some(ms), End::Login(_)) = (login_ms, end)
            && brokers.is_listed(&self.address)
        {
            brokers.backoff(&self.address).handle_failure(ms);
        }
        self.search = match exit {
            Exit::Failed { can_retry: true } => self.search,
            Exit::Redirect => self.search.redirected(),
            _ => Search::Over,
        };
        self.is_first = false;
    }
}
