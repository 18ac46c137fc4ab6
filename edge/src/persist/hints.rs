//! The client's account of the hints in its store. [`caching`](crate::persist::caching) writes them, and
//! [`recall`](crate::persist::recall) reads them.

use crate::base::fingerprint::Fingerprint;
use crate::base::ids::{NodeId, TopicId, ValueKey};
use crate::persist::hint::Hint;
use kafka_codec::Uuid;

/// The number of partitions whose leaders a store remembers. A client that uses more asks for metadata after each start.
pub(super) const MAX_HINTS: usize = 8;

/// The hints in the store.
#[derive(Default)]
pub(crate) struct Hints {
    pub(super) stored: [Option<StoredHint>; MAX_HINTS],
    pub(super) saves: u8,
    /// The count of refreshed topics at which no hint was outdated.
    pub(super) checked_at: u32,
    pub(super) phase: Phase,
    /// `true` from the start of a run whose hints might lead nowhere unnoticed, until it has reached a broker.
    pub(super) is_distrusted: bool,
    /// `true` once this run has the seed that chooses its first broker.
    pub(super) has_seeded_turn: bool,
}

/// The progress of using the hints of the last run.
#[derive(Clone, Copy, Default, PartialEq)]
pub(super) enum Phase {
    /// They are read before the first connection.
    Unread,
    /// A connection waits for them.
    Wanted,
    /// It waits for the end of the store's round, in which records get their partitions.
    Read,
    #[default]
    Over,
}

/// The summary of a hint in the store.
#[derive(Clone, Copy)]
pub(super) struct StoredHint {
    pub(super) key: ValueKey,
    /// The low bits of its scope.
    pub(super) scope: u32,
    index: i32,
    is_consumed: bool,
    /// The [`shape`] of its topic.
    pub(super) shape: u32,
    pub(super) digest: u32,
    pub(super) host_len: u8,
    pub(super) is_read: bool,
    /// `true` if it is too old, so that it is saved again even if only its time changes.
    pub(super) is_expired: bool,
}

/// A partition in use, and its broker.
#[derive(Clone, Copy)]
pub(crate) struct Whereabouts {
    pub(super) topic: TopicId,
    pub(super) index: i32,
    pub(super) is_consumed: bool,
    pub(super) node: NodeId,
    pub(super) leader_epoch: i32,
}

impl StoredHint {
    pub(super) fn new(key: ValueKey, hint: &Hint, host: &[u8]) -> Self {
        Self {
            key,
            scope: hint.scope.pack() as u32,
            index: hint.index,
            is_consumed: hint.is_consumed,
            shape: shape(hint.topic_id, hint.partition_count),
            digest: hint.digest(host),
            host_len: host.len() as u8,
            is_read: false,
            is_expired: false,
        }
    }

    pub(super) fn is_about(&self, hint: &Hint) -> bool {
        (self.scope, self.index, self.is_consumed)
            == (hint.scope.pack() as u32, hint.index, hint.is_consumed)
    }
}

impl Hints {
    /// Notes a hint that the store has at the start.
    pub(super) fn restore(&mut self, key: ValueKey, hint: &Hint, host: &[u8]) {
        if let Some(free) = self.stored.iter_mut().find(|slot| slot.is_none()) {
            (*free, self.phase) = (Some(StoredHint::new(key, hint, host)), Phase::Unread);
        }
    }

    pub(super) fn has_key(&self, key: ValueKey) -> bool {
        self.stored.iter().flatten().any(|hint| hint.key == key)
    }
}

/// Returns a hash that changes when a topic grows or is recreated.
pub(super) fn shape(topic_id: Uuid, partition_count: i32) -> u32 {
    Fingerprint::of(&topic_id.0).extend(&partition_count.to_be_bytes()).pack() as u32
}
