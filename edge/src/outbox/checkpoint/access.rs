//! Reads a checkpoint, and makes the changes that neither are transitions nor need a save.

use crate::base::ids::{BacklogId, ValueKey};
use crate::cluster::topics::TopicTag;
use crate::outbox::checkpoint::findings::{Findings, Search};
use crate::outbox::checkpoint::progress::Progress;
use crate::outbox::checkpoint::reservation::Reservation;
use crate::outbox::checkpoint::snapshot::Source;
use crate::outbox::checkpoint::{Checkpoint, Doubt, State};
use crate::outbox::saved::Saved;

impl Checkpoint {
    pub(crate) fn state(&self) -> &State {
        &self.state
    }

    pub(crate) fn doubt(&self) -> Doubt {
        match self.state {
            State::Locating(_) | State::Idle | State::Reserved | State::Retired => Doubt::None,
            State::Sent | State::Resendable => Doubt::Unacknowledged,
            State::Querying(doubt, _) | State::Decided(doubt, _) | State::Skipping(doubt, _) => {
                doubt
            }
        }
    }

    /// Returns `true` if the partition may send without asking its leader.
    pub(crate) fn is_cleared(&self) -> bool {
        matches!(self.state, State::Idle | State::Reserved | State::Sent)
    }

    /// Returns `true` if the leader has yet to say what it has, in a recovery or in the response to a resent batch.
    pub(crate) fn needs_leader_check(&self) -> bool {
        matches!(self.state, State::Locating(_) | State::Resendable | State::Querying(..))
    }

    pub(crate) fn is_retired(&self) -> bool {
        matches!(self.state, State::Retired)
    }

    /// Returns the number of records that the log has, and that have yet to be read from the store.
    pub(crate) fn left_to_skip(&self) -> u32 {
        if let State::Skipping(_, left) = self.state { left } else { 0 }
    }

    /// Returns the leader's answers so far, if it is being asked.
    pub(crate) fn findings(&self) -> Option<&Findings> {
        match &self.state {
            State::Locating(findings) | State::Querying(_, findings) => Some(findings),
            _ => None,
        }
    }

    pub(crate) fn saved(&self) -> Saved {
        self.saved
    }

    pub(crate) fn backlog(&self) -> BacklogId {
        self.backlog
    }

    pub(crate) fn source(&self) -> Source {
        self.source
    }

    pub(crate) fn is_format_1(&self) -> bool {
        self.source == Source::Format1
    }

    pub(crate) fn key(&self) -> Option<ValueKey> {
        self.key
    }

    pub(crate) fn progress(&self) -> &Progress {
        &self.progress
    }

    pub(crate) fn reservation(&self) -> &Reservation {
        &self.reservation
    }

    pub(crate) fn search(&self) -> Search {
        self.search
    }

    pub(crate) fn topic_tag(&self) -> TopicTag {
        self.topic_tag
    }

    /// Returns `true` if the log may have had the reserved records before the batch in flight.
    pub(crate) fn is_resent(&self) -> bool {
        self.earlier_doubt != Doubt::None
    }

    pub(crate) fn is_batch_due(&self) -> bool {
        self.is_batch_due
    }

    pub(crate) fn is_uncertain(&self) -> bool {
        self.is_uncertain
    }

    /// Returns `true` if the log may have reserved records that are not counted as uncertain.
    pub(crate) fn has_uncounted_doubt(&self) -> bool {
        self.reservation.count() > 0 && self.doubt() != Doubt::None && !self.is_uncertain
    }

    pub(crate) fn has_create_time(&self) -> bool {
        self.has_create_time
    }

    pub(crate) fn progress_mut(&mut self) -> &mut Progress {
        &mut self.progress
    }

    /// Keeps the leader's answers so far, unless it is no longer being asked.
    pub(crate) fn set_findings(&mut self, new: Findings) {
        if let State::Locating(findings) | State::Querying(_, findings) = &mut self.state {
            *findings = new;
        }
    }

    pub(crate) fn set_search(&mut self, search: Search) {
        self.search = search;
    }

    pub(crate) fn is_repeating(&self) -> bool {
        self.is_repeating
    }

    pub(crate) fn set_repeating(&mut self) {
        self.is_repeating = true;
    }

    pub(crate) fn set_create_time(&mut self, has_create_time: bool) {
        self.has_create_time = has_create_time;
    }

    /// Goes on with the record that has this number. The partition has no incomplete record before it.
    ///
    /// This needs no save, since a restart finds the same from the routing and the floor of the backlog.
    pub(crate) fn continue_at(&mut self, number: u64) {
        self.progress.set_done(number);
        if self.saved == Saved::Current {
            self.progress.report();
        }
    }

    /// Moves past the dropped records before the `floor` of the backlog.
    pub(crate) fn skip_dropped(&mut self, floor: u64) {
        self.continue_at(floor.max(self.progress.done()));
    }

    /// Notes that a record has been dropped, whose reservation was cancelled.
    pub(crate) fn drop_cancelled(&mut self) {
        debug_assert!(self.reservation.count() == 0, "a reserved record is dropped");
        self.reservation.release(1);
    }

    /// Returns the numbers of delivered and of refused records that the next save adds to the totals.
    pub(crate) fn take_unsaved(&mut self) -> (u32, u16) {
        self.progress.take_unsaved()
    }

    /// Begins to count the reserved records. `loaded` records before the end of the reservation are in memory.
    pub(crate) fn begin_census(&mut self, loaded: u32) {
        self.reservation.begin_census(loaded);
    }

    /// Counts a record that the census has found. Returns `false` if it was missing when the sequence numbers were given out.
    pub(crate) fn count_record(&mut self, number: u64) -> bool {
        self.reservation.count_record(number)
    }

    /// Returns the number of reserved records that the census has not found.
    pub(crate) fn end_census(&mut self) -> u32 {
        if self.reservation.count() == 0 {
            // If a reservation was cancelled during the pass, its records were counted like any others.
            self.reservation.take_missing();
        }
        self.reservation.missing()
    }
}
