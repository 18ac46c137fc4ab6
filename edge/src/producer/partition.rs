//! A partition that the client produces to.

use crate::base::ids::{NodeId, TopicId};
use crate::base::time::Time;
use crate::producer::queue::Queue;
use crate::producer::record::Target;
use crate::status::problems::Scope;

/// A partition that has, or had, records to send.
///
/// Its records are numbered from 0. A record's sequence number is its number less `sequence_base`.
#[derive(Clone, Copy)]
pub(crate) struct Partition {
    pub(super) topic: TopicId,
    /// The index, or what chooses it once the topic's metadata is known.
    pub(super) target: Target,
    /// `true` if this partition gets the topic's records without a key.
    pub(super) is_sticky: bool,
    pub(super) leader: Option<NodeId>,
    pub(super) leader_epoch: i32,

    /// The producer epoch in this partition.
    pub(super) epoch: i16,
    /// The number of the record with sequence number 0.
    pub(super) sequence_base: u64,
    /// The number of the oldest record that is neither delivered nor refused.
    pub(super) completed: u64,
    /// The number for the next record.
    pub(super) appended: u64,
    /// The number after the last record whose ticket names only the topic.
    pub(super) topic_tickets_end: u64,
    /// The records from `completed` on. With a store, the newer ones may be missing.
    pub(super) queue: Queue,

    pub(super) pipeline: Pipeline,
    /// The number of Produce requests in flight.
    pub(super) in_flight: u8,
    /// The number of consecutive batches that have failed.
    pub(super) failures: u8,
    /// The size at which a batch is full.
    pub(super) batch_size: u32,
    /// The time until which the next batch waits for more records, once it has begun to wait.
    pub(super) linger_until: Option<Time>,
    /// The end of the backoff, for batches and for recovery.
    pub(super) retry_at: Time,
    /// The time until which the leader surely remembers the producer.
    pub(super) remembered_until: Time,

    // The rest matters only with a store.
    pub(super) saved: Saved,
    /// `true` if it is known which records the leader has.
    pub(super) is_recovered: bool,
    /// The number of incomplete records in the store at the start, until the first recovery. The leader can have no others.
    pub(super) restored: Option<u32>,
    /// A log offset before all records from `completed` on that the leader has, or -1.
    pub(super) log_offset: i64,
}

/// The batches that a partition may send.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Pipeline {
    Open,
    /// Only retries. The broker did not expect a batch, and a later one may show that it has both.
    InDoubt,
    /// None, since a batch has failed. Once no request is in flight, all records are sent again.
    Draining,
    /// None, and the records in flight will get other sequence numbers or batches, since the broker has refused some.
    Renumbering,
}

/// The state of the partition's checkpoint in the store.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Saved {
    Current,
    /// Records have completed since. It must be saved before the store forgets them.
    Behind,
    /// It must be saved before the next batch is sent.
    Invalid,
}

impl Partition {
    /// Returns a partition whose first record gets the number `first`.
    pub(super) fn new(
        topic: TopicId,
        target: Target,
        epoch: i16,
        first: u64,
        batch_size: u32,
    ) -> Self {
        Self {
            topic,
            target,
            is_sticky: target == Target::Any,
            leader: None,
            leader_epoch: 0,
            epoch,
            sequence_base: first,
            completed: first,
            appended: first,
            topic_tickets_end: 0,
            queue: Queue::default(),
            pipeline: Pipeline::Open,
            in_flight: 0,
            failures: 0,
            batch_size,
            linger_until: None,
            retry_at: 0,
            remembered_until: 0,
            saved: Saved::Invalid,
            is_recovered: false,
            restored: Some(0),
            log_offset: -1,
        }
    }

    pub(crate) fn topic(&self) -> TopicId {
        self.topic
    }

    /// Returns the index in the topic, or -1 until it is chosen.
    pub(crate) fn index(&self) -> i32 {
        match self.target {
            Target::Index(index) => index,
            Target::Any | Target::Hash(_) => -1,
        }
    }

    pub(crate) fn leader_epoch(&self) -> i32 {
        self.leader_epoch
    }

    pub(crate) fn log_offset(&self) -> i64 {
        self.log_offset
    }

    pub(crate) fn saved(&self) -> Saved {
        self.saved
    }

    pub(crate) fn scope(&self) -> Scope {
        Scope::Produce(self.topic, self.index())
    }

    /// Returns `true` if there are incomplete records, in memory or in the store.
    pub(super) fn has_records(&self) -> bool {
        self.appended != self.completed
    }

    pub(super) fn is_idle(&self) -> bool {
        !self.has_records() && self.in_flight == 0
    }

    pub(super) fn is_draining(&self) -> bool {
        matches!(self.pipeline, Pipeline::Draining | Pipeline::Renumbering)
    }

    /// Returns `true` if a broker leads the partition, and has to be asked which records it has.
    pub(crate) fn needs_recovery_at(&self, node: NodeId) -> bool {
        self.leader == Some(node) && self.has_records() && !self.is_recovered && self.in_flight == 0
    }

    /// Returns `true` if records may come back from the store. Of those that a broker keeps refusing, only one does, to find
    /// out when it accepts them.
    pub(super) fn accepts_reload(&self) -> bool {
        self.leader.is_some() && (self.failures < 3 || self.queue.is_empty())
    }

    pub(crate) fn retry_at(&self) -> Time {
        self.retry_at
    }

    /// Lets the next request go out at `time`, without lingering.
    pub(super) fn schedule_retry(&mut self, time: Time) {
        (self.retry_at, self.linger_until) = (time, Some(0));
    }

    /// Returns the time of the next batch. It does not linger if it is a retry, if it fills `room`, or during a flush.
    pub(super) fn batch_due_at(&self, is_flushing: bool, room: usize) -> Time {
        let lingers = !(self.queue.is_retry() || is_flushing || self.has_full_batch(room));
        self.linger_until.filter(|_| lingers).unwrap_or(0).max(self.retry_at)
    }

    pub(super) fn has_full_batch(&self, room: usize) -> bool {
        self.queue.unsent_size() >= self.batch_size.min(room as u32)
    }

    /// Returns the number of the next record to send.
    pub(super) fn next_to_send(&self) -> u64 {
        self.completed + u64::from(self.queue.sent())
    }

    /// Returns the number of the record that would continue the queue.
    pub(super) fn next_to_queue(&self) -> u64 {
        self.completed + u64::from(self.queue.len())
    }

    pub(super) fn next_sequence(&self) -> i32 {
        // The sequence number after 2^31 - 1 is 0.
        (self.next_to_send() - self.sequence_base) as i32 & i32::MAX
    }

    /// Returns the number of an incomplete record, given its lower half.
    pub(super) fn widen(&self, number: u32) -> u64 {
        self.completed + u64::from(number.wrapping_sub(self.completed as u32))
    }

    /// Returns the number after the record with this epoch and sequence number, or `None` if it is from another epoch.
    pub(crate) fn number_after(&self, epoch: i16, sequence: i32) -> Option<u64> {
        // Sequence numbers wrap around. The record is the one with this sequence number that is nearest to the newest.
        let newest = ((self.appended - self.sequence_base) as i32).wrapping_sub(1);
        let distance = sequence.wrapping_sub(newest) << 1 >> 1;
        (epoch == self.epoch && sequence >= 0)
            .then(|| self.appended.saturating_add_signed(distance.into()))
    }

    /// Begins again at sequence number 0.
    pub(super) fn begin_epoch(&mut self, epoch: i16) {
        (self.epoch, self.sequence_base, self.saved) = (epoch, self.completed, Saved::Invalid);
    }

    /// Skips records that the broker will never have. The next record gets the sequence number that the broker expects.
    pub(super) fn skip(&mut self, count: u64) {
        self.completed += count;
        self.sequence_base += count;
        // With the old base, a client that has lost its power would not know which records the broker has.
        self.saved = Saved::Invalid;
    }

    /// Goes back to the oldest record, so that all are sent again.
    pub(super) fn rewind(&mut self) {
        self.queue.rewind();
        self.pipeline = Pipeline::Open;
    }
}
