//! Guesses when the program sends its next record.
//!
//! A Fetch request that waits blocks its connection, so a record then needs a new one. That costs less than short waits if records
//! are rare. If they are frequent, the wait ends in time for the next one.

use crate::base::time::{NEVER, Time};

/// The time for which a Fetch request may block a connection that has other uses.
pub(super) const SHARED_WAIT: Time = 500;
/// The longest pause between two records for which the client polls more often.
const FREQUENT: Time = 20_000;

/// The times at which the consumer has last seen new records of the program.
#[derive(Default)]
pub(super) struct Rhythm {
    accepted: u32,
    last_at: Option<Time>,
    expected_at: Option<Time>,
}

impl Rhythm {
    /// Notes the number of records that the program has sent.
    pub(super) fn observe(&mut self, now: Time, accepted: u64) {
        if core::mem::replace(&mut self.accepted, accepted as u32) != accepted as u32 {
            let pause = self.last_at.replace(now).map(|last| now - last);
            self.expected_at = pause.filter(|pause| *pause <= FREQUENT).map(|pause| now + pause);
        }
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
