//! A topic that the program sends to.

use crate::base::time::Time;

/// The producer's state of a topic to which the program has sent in this run.
#[derive(Clone, Copy, Default)]
pub(crate) struct ProducedTopic {
    /// The number of incomplete records whose tickets do not name their partition, without a store.
    pub(super) outstanding: u32,
    /// The number of those that still have none. Later records wait too, to keep their order.
    pub(super) unpartitioned: u32,
    pub(super) unpartitioned_size: u32,
    /// The number of records in memory that the store does not have yet.
    pub(super) unpushed: u32,
    /// The number of further records that a pass through the buffer may skip, since their partitions have no slot.
    pub(super) lookahead: u8,
    /// The size of the records that have come since the number of partitions was last current.
    pub(super) deferred_size: u32,
    /// The number of consecutive attempts at which a partition had no WRITE permission.
    pub(super) denials: u8,
    /// `true` if the topic has had fewer partitions than a slot needed.
    pub(super) has_shrunk: bool,
    pub(super) freshness: Freshness,
    /// The number that stands in for the hash of the next record without a key, if those are spread.
    pub(super) next_hash: i32,
}

impl ProducedTopic {
    pub(super) fn add_unpartitioned(&mut self, len: u32) {
        (self.unpartitioned, self.unpartitioned_size) =
            (self.unpartitioned + 1, self.unpartitioned_size + len);
    }

    pub(super) fn remove_unpartitioned(&mut self, len: u32) {
        (self.unpartitioned, self.unpartitioned_size) =
            (self.unpartitioned - 1, self.unpartitioned_size - len);
    }
}

/// The age of a topic's number of partitions. Records get no partition unless it is `Current`.
#[derive(Clone, Copy, Default, PartialEq)]
pub(super) enum Freshness {
    #[default]
    Current,
    /// A record with a key has come, and the driver has not told the time since then.
    Unchecked,
    /// It is too old. The metadata is refreshed when the records are due, and at this time at the latest.
    Expired { due_at: Time },
}
