//! Measures how long a response has waited for the program to read its records.

use crate::base::time::Time;

/// The number of turns for which a response waits in all, before it gives way to a request that is due.
const PATIENT_TURNS: Time = 3;

/// The times for which the current response has waited.
#[derive(Default)]
pub(super) struct Backpressure {
    /// The time at which its first bytes have arrived.
    began_at: Option<Time>,
    stalled_since: Option<Time>,
    /// The sum of its earlier stalls.
    stalled_for: Time,
}

impl Backpressure {
    pub(super) fn stalled_since(&self) -> Option<Time> {
        self.stalled_since
    }

    pub(super) fn handle_input(&mut self, now: Time) {
        self.began_at.get_or_insert(now);
    }

    pub(super) fn stall(&mut self, now: Time) {
        self.stalled_since.get_or_insert(now);
    }

    pub(super) fn resume(&mut self, now: Time) {
        self.stalled_for += self.stalled_since.take().map_or(0, |since| now - since);
    }

    /// Returns `true` if the program has held the response up for so long that it is worth another download.
    pub(super) fn is_slow(&self, stalled_since: Time, turn: Time) -> bool {
        // The next response has to pass the records that were read, which takes about as long again.
        let download = stalled_since - self.began_at.unwrap_or(stalled_since) - self.stalled_for;
        self.stalled_for >= download.max(PATIENT_TURNS * turn)
    }
}
