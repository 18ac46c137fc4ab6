//! Decides how long a response may wait for the program to read its records.
//!
//! The response blocks batches, heartbeats and commits, and the program may be waiting for one of them. So the connection closes, and
//! the rest is fetched again later.

use crate::base::time::{NEVER, Time};
use crate::client::Client;
use crate::client::session::Session;
use crate::schedule::Schedule;

/// The longest time for which a response waits at once.
const MAX_STALL: Time = 60_000;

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
    fn is_slow(&self, stalled_since: Time, turn: Time) -> bool {
        // The next response has to pass the records that were read, which takes about as long again.
        let download = stalled_since - self.began_at.unwrap_or(stalled_since) - self.stalled_for;
        self.stalled_for >= download.max(PATIENT_TURNS * turn)
    }
}

impl Session {
    /// Returns the time at which to give up a response that has waited `since` then.
    pub(super) fn give_way_at(&mut self, client: &mut Client<'_>, since: Time) -> Time {
        let turn = client.cx.timing.turn();
        // A program that keeps reading ends each stall within a turn, but can take minutes for a large batch.
        if self.backpressure.is_slow(since, turn) && self.blocks_request(client) {
            return 0;
        }
        let needed_at = if client.producer.is_idle() { self.needed_at(client) } else { 0 };
        let yield_at =
            self.connection.oldest().map_or(NEVER, |request| request.yield_at(client, since));
        needed_at.min(yield_at).max(since + turn).min(since + MAX_STALL)
    }

    /// Returns `true` if a batch or a priority request is due, and has no other connection. Other Fetch requests do not count, since
    /// they are always due.
    fn blocks_request(&self, client: &mut Client<'_>) -> bool {
        let now = client.cx.now();
        client.producer.begin_linger(now, None);
        let mut batches = Schedule::new(&client.cx, self.route.node());
        client.producer.schedule(&client.cx, &mut batches);
        batches.is_due_without_spare() || self.schedule(client).has_due_priority(now)
    }
}
