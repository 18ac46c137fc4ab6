//! Spaces out the logins at a broker after one has failed, since each attempt costs a handshake, and can lock the account.

use super::{Address, Brokers};

/// The time before which no connection logs in at a broker.
#[derive(Debug)]
pub(in crate::gateway) struct Backoff {
    /// The current distance between attempts, or 0 if the last login has succeeded.
    delay_ms: u32,
    until_ms: u64,
}

const MIN_DELAY_MS: u32 = 1_000;
const MAX_DELAY_MS: u32 = 30_000;

impl Backoff {
    pub(super) const NONE: Self = Self { delay_ms: 0, until_ms: 0 };

    pub(in crate::gateway) fn is_running(&self, now_ms: u64) -> bool {
        now_ms < self.until_ms
    }

    /// Returns `true` if a connection may log in. After a failure, that holds the others back for the next delay.
    pub(in crate::gateway) fn try_begin(&mut self, now_ms: u64) -> bool {
        let is_allowed = !self.is_running(now_ms);
        if is_allowed {
            // Doubling here counts several connections that are refused together as one attempt.
            self.wait((2 * self.delay_ms).min(MAX_DELAY_MS), now_ms);
        }
        is_allowed
    }

    pub(in crate::gateway) fn handle_failure(&mut self, now_ms: u64) {
        self.wait(self.delay_ms.max(MIN_DELAY_MS), now_ms);
    }

    pub(in crate::gateway) fn handle_success(&mut self) {
        *self = Self::NONE;
    }

    fn wait(&mut self, delay_ms: u32, now_ms: u64) {
        // Without a delay, a thread that has read the clock a moment earlier must not be held back.
        let until_ms = if delay_ms == 0 { 0 } else { now_ms.saturating_add(delay_ms.into()) };
        *self = Self { delay_ms, until_ms };
    }
}

impl<const N: usize> Brokers<'_, N> {
    /// Returns the backoff of an address. Each listed broker has its own, so one that refuses holds up no other.
    #[inline(never)] // It has many callers.
    pub(in crate::gateway) fn backoff(&mut self, address: &Address) -> &mut Backoff {
        let listed = self.known.iter_mut().find(|broker| broker.is_at(address));
        listed.map_or(&mut self.backoff, |broker| &mut broker.backoff)
    }

    pub(in crate::gateway) fn is_listed(&self, address: &Address) -> bool {
        self.known.iter().any(|broker| broker.is_at(address))
    }

    /// Returns `true` if `port` belongs to a broker whose backoff is running.
    pub(in crate::gateway) fn is_backing_off(&self, port: u16, now_ms: u64) -> bool {
        self.behind(port).is_some_and(|broker| broker.backoff.is_running(now_ms))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::vec::Vec;

    #[test]
    fn the_delay_doubles_up_to_its_limit_however_many_connections_try() {
        let (mut backoff, mut attempts) = (Backoff::NONE, Vec::new());
        for second in 0..100 {
            let count = (0..6).filter(|_| backoff.try_begin(second * 1_000)).count();
            (0..count).for_each(|_| backoff.handle_failure(second * 1_000));
            attempts.extend([second].repeat(count));
        }
        assert_eq!(attempts, [0, 0, 0, 0, 0, 0, 1, 3, 7, 15, 31, 61, 91]);
        backoff.handle_success();
        assert!(backoff.try_begin(100_000) && backoff.try_begin(99_999));
    }
}
