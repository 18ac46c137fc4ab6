//! Guesses when the program sends its next record, or the store provides one.
//!
//! A Fetch request that waits blocks its connection, so a record then needs a new one. That costs less than short waits if records
//! are rare. If they are frequent, the wait ends in time for the next one. With TLS, a new connection costs so much that a record
//! waits for the response instead, unless the program has chosen a long wait.

use crate::base::time::{NEVER, Time};

/// The time for which a Fetch request may block a connection that has other uses.
pub(super) const SHARED_WAIT: Time = 500;
/// The longest pause between two records for which the client polls more often.
const FREQUENT: Time = 20_000;

/// The times at which the consumer has last seen new records of the program.
pub(super) struct Rhythm {
    /// The platform's default for the wait of a Fetch request.
    default_wait: u16,
    /// The low bits of the time of the last Produce request.
    produced_at: u16,
    accepted: u32,
    last_at: Option<Time>,
    expected_at: Option<Time>,
}

impl Rhythm {
    pub(super) fn new(default_wait: u16) -> Self {
        Self { default_wait, produced_at: 0, accepted: 0, last_at: None, expected_at: None }
    }

    /// Returns `true` if a Fetch request with this `wait` is too short to be worth a TLS handshake.
    pub(super) fn is_brief(&self, wait: Time) -> bool {
        wait <= self.default_wait.into()
    }

    /// Notes the number of records that the program has sent.
    pub(super) fn observe(&mut self, now: Time, accepted: u64) {
        if core::mem::replace(&mut self.accepted, accepted as u32) != accepted as u32 {
            let pause = self.last_at.replace(now).map(|last| now - last);
            self.expected_at = pause.filter(|pause| *pause <= FREQUENT).map(|pause| now + pause);
        }
    }

    pub(super) fn note_produce(&mut self, now: Time) {
        self.produced_at = now as u16;
    }

    /// Returns a quarter of the time since the last Produce request, in which an overdue response is unlikely to come.
    ///
    /// That time wraps around after 65 s, which only makes a few Fetch requests wait less.
    pub(super) fn response_time(&self, now: Time) -> Time {
        ((now as u16).wrapping_sub(self.produced_at) / 4).into()
    }

    /// Returns the time in which no record is likely.
    pub(super) fn quiet_time(&self, now: Time) -> Time {
        match self.expected_at {
            None => NEVER,
            Some(time) if now < time => (time - now) / 2,
            Some(time) => (now - time).saturating_mul(3),
        }
    }
}
