//! A topic that the program sends to.

use crate::base::time::Time;
use crate::producer::record::Target;

/// The producer's state of a topic to which the program has sent in this run.
#[derive(Clone, Copy, Default)]
pub(crate) struct ProducedTopic {
    /// The number of incomplete records whose tickets name only the topic, so that only a search of the buffer finds them.
    topic_tickets: u32,
    /// The number of records in the buffer that have no partition. Later records wait too, to keep their order.
    unpartitioned: u32,
    unpartitioned_size: u32,
    /// The number of further records that the current pass through the buffer may skip, since their partitions have no slot.
    lookahead: u8,
    freshness: Freshness,
    /// The size of the records that were accepted since the partition count was last current.
    deferred_size: u32,
    /// The number of consecutive attempts at which a partition had no WRITE permission.
    denials: u8,
    /// `true` if the topic has had fewer partitions than a slot needed.
    has_shrunk: bool,
    /// The number that stands in for the hash of the next record without a key, if those are spread.
    next_hash: i32,
}

/// The age of a topic's partition count. Records get no partition unless it is `Current`.
///
/// Metadata expires only when a record with a key needs it, so an idle device stays asleep.
#[derive(Clone, Copy, Default, PartialEq)]
enum Freshness {
    #[default]
    Current,
    /// A record with a key was accepted, and the driver has not told the time since then.
    Unchecked,
    /// The count is too old. The metadata is refreshed when the records are due, and at `due_at` at the latest.
    Expired { due_at: Time },
}

impl ProducedTopic {
    pub(super) fn new(next_hash: i32) -> Self {
        Self { next_hash, ..Self::default() }
    }

    /// Forgets all but the records that have no partition, since another keeper takes them over.
    pub(super) fn hand_over(&mut self) {
        let Self { unpartitioned, unpartitioned_size, next_hash, .. } = *self;
        *self = Self { unpartitioned, unpartitioned_size, ..Self::new(next_hash) };
    }

    pub(crate) fn unpartitioned(&self) -> u32 {
        self.unpartitioned
    }

    pub(super) fn unpartitioned_size(&self) -> u32 {
        self.unpartitioned_size
    }

    /// Counts a record of `len` bytes that waits without a partition.
    pub(super) fn add_unpartitioned(&mut self, len: u32) {
        self.unpartitioned += 1;
        self.unpartitioned_size += len;
        if !self.is_current() {
            self.deferred_size = self.deferred_size.saturating_add(len);
        }
    }

    pub(super) fn remove_unpartitioned(&mut self, len: u32) {
        self.unpartitioned -= 1;
        self.unpartitioned_size -= len;
    }

    pub(super) fn has_topic_tickets(&self) -> bool {
        self.topic_tickets > 0
    }

    pub(super) fn add_topic_ticket(&mut self) {
        self.topic_tickets += 1;
    }

    pub(super) fn remove_topic_ticket(&mut self) {
        self.topic_tickets -= 1;
    }

    pub(super) fn lookahead(&self) -> u8 {
        self.lookahead
    }

    pub(super) fn set_lookahead(&mut self, records: u8) {
        self.lookahead = records;
    }

    /// Returns `true` if records may get their partitions by the known partition count.
    pub(crate) fn is_current(&self) -> bool {
        self.freshness == Freshness::Current
    }

    /// Holds records back until [`check_age`](Self::check_age) has been called.
    pub(super) fn request_age_check(&mut self) {
        if self.is_current() {
            (self.freshness, self.deferred_size) = (Freshness::Unchecked, 0);
        }
    }

    /// Ends a requested check. Records wait until `due_at` if the metadata `is_expired`. Returns `true` if they may go on now.
    pub(super) fn check_age(&mut self, is_expired: impl FnOnce() -> bool, due_at: Time) -> bool {
        if self.freshness != Freshness::Unchecked {
            return false;
        }
        self.freshness =
            if is_expired() { Freshness::Expired { due_at } } else { Freshness::Current };
        self.is_current()
    }

    /// Returns the latest time for a refresh of the metadata, if it has expired.
    pub(super) fn refresh_at(&self) -> Option<Time> {
        match self.freshness {
            Freshness::Expired { due_at } => Some(due_at),
            Freshness::Current | Freshness::Unchecked => None,
        }
    }

    /// Returns the size of the records that wait for a current partition count.
    pub(super) fn deferred_size(&self) -> u32 {
        self.deferred_size
    }

    /// Notes that the partition count is current. Returns `true` if it had expired.
    pub(super) fn handle_refreshed(&mut self) -> bool {
        matches!(core::mem::take(&mut self.freshness), Freshness::Expired { .. })
    }

    pub(super) fn denials(&self) -> u8 {
        self.denials
    }

    /// Notes whether a batch `is_denied` for lack of permission. Its partition has had `failures` before.
    pub(super) fn note_result(&mut self, is_denied: bool, failures: u8) {
        // Other errors count as failures too, and several partitions can be denied in one round.
        let rounds = failures.min(self.denials).saturating_add(1);
        self.denials = if is_denied { self.denials.max(rounds) } else { 0 };
    }

    pub(super) fn has_shrunk(&self) -> bool {
        self.has_shrunk
    }

    /// Notes that a slot has the partition `index`, while the topic has `count` partitions.
    pub(super) fn note_index(&mut self, index: i32, count: i32) {
        self.has_shrunk |= (1..=index).contains(&count);
    }

    /// Returns the target of the next record without a key, if those are spread over all partitions.
    pub(super) fn spread_target(&self) -> Target {
        Target::Hash(self.next_hash)
    }

    pub(super) fn advance_spread(&mut self) {
        self.next_hash = self.next_hash % i32::MAX + 1;
    }
}
