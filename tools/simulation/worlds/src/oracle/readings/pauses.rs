//! The topics that the program does not poll, and whether they may hold up a rebalance.

use crate::oracle::readings::Readings;

/// The program's use of a subscription.
#[derive(Clone, Copy, Default)]
pub(super) struct Polling {
    is_paused: bool,
    /// `true` from a record or a seek until a commit of all records succeeds.
    has_uncommitted: bool,
}

impl Readings<'_> {
    pub fn is_paused(&self, topic: usize) -> bool {
        self.pollings[topic].is_paused
    }

    pub fn set_paused(&mut self, topic: usize, is_paused: bool) {
        self.pollings[topic].is_paused = is_paused;
    }

    /// Returns `true` if the program may have records of a topic, or a seek, that it has not committed.
    pub fn has_uncommitted(&self, topic: usize) -> bool {
        self.pollings[topic].has_uncommitted
    }

    pub fn note_uncommitted(&mut self, topic: usize) {
        self.pollings[topic].has_uncommitted = true;
    }

    pub(super) fn note_committed(&mut self, topic: usize) {
        self.pollings[topic].has_uncommitted = false;
    }
}
