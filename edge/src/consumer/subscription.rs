//! A topic that the program subscribes to.

use crate::consumer::partition::{AssignmentId, EARLIEST, LATEST};

/// A topic that the program subscribes to.
#[derive(Clone, Copy)]
pub(crate) struct Subscription {
    pub(super) start: Start,
    /// `true` once the offsets that a store has in the topic are loaded.
    pub(super) is_restored: bool,
    /// The number of partitions when all of them last had a slot, or `None` before that. Not used in a group.
    pub(super) partition_count: Option<i32>,
    /// The partition of the last record that the program got, until it has processed it.
    pub(super) unprocessed: Option<AssignmentId>,
    /// The number of records that were skipped, until the program is told.
    pub(super) missed: Option<u64>,
}

/// The record from which a topic is read if there is no committed offset, like `auto.offset.reset`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum Start {
    /// The oldest record that the topic has.
    Oldest,
    /// The next record that is sent after the client has reached the cluster for the first time.
    Newest,
}

impl Subscription {
    pub(super) const fn new(start: Start) -> Self {
        Self { start, is_restored: false, partition_count: None, unprocessed: None, missed: None }
    }

    /// Returns the position of a partition without a committed offset.
    pub(super) fn initial_position(&self) -> i64 {
        // All records of a partition that was added later are new.
        if self.start == Start::Oldest || self.partition_count.is_some() {
            EARLIEST
        } else {
            LATEST
        }
    }
}
