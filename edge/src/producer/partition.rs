//! A partition that the client produces to.

use crate::base::ids::{BacklogId, NodeId, TopicId};
use crate::base::time::Time;
use crate::producer::checkpoint::snapshot::Source;
use crate::producer::checkpoint::{Checkpoint, Event};
use crate::producer::flights::Flights;
use crate::producer::identity::{Identity, ProducerEpoch};
use crate::producer::isolation::Isolation;
use crate::producer::permit::Permit;
use crate::producer::queue::Queue;
use crate::producer::record::Target;
use crate::status::problems::Scope;
use core::num::NonZeroU32;
use core::ops::Range;

/// The time for which a broker surely remembers a producer, from the newest timestamp in its last batch.
pub(super) const PRODUCER_MEMORY: Time = 60 * 60_000;

/// A partition that has, or had, records to send.
///
/// It numbers its records from 0. A store has other numbers, which only the checkpoint uses.
#[derive(Clone, Copy)]
pub(crate) struct Partition {
    pub(super) topic: TopicId,
    /// The index, or what chooses it once the topic's metadata is known.
    pub(super) target: Target,
    /// `true` if this partition gets the topic's records without a key.
    pub(super) is_sticky: bool,
    /// `true` if a waiting record has asked for this index.
    pub(super) is_pinned: bool,
    /// `true` if the slot takes no more records, since it was redirected or migrated. Another one can have the same index.
    pub(super) is_closed: bool,
    /// `true` if the slot was added for a stored record, and has not seen metadata yet.
    pub(super) is_new: bool,
    pub(super) leader: Option<NodeId>,
    pub(super) leader_epoch: i32,

    pub(super) producer: ProducerEpoch,
    /// The sequence number of the oldest incomplete record.
    pub(super) sequence: i32,
    /// The number of the oldest record that is neither delivered nor refused.
    pub(super) completed: u64,
    /// The number for the next record.
    pub(super) appended: u64,
    /// The records from `completed` on. With a store, the newer ones may be missing.
    pub(super) queue: Queue,

    pub(super) pipeline: Pipeline,
    pub(super) isolation: Isolation,
    pub(super) flights: Flights,
    /// The number of sent records and the size of the others, while a request with the next batch is being written.
    pub(super) chosen_at: Option<(u32, NonZeroU32)>,
    /// `true` if a batch was sent on the current connection to the leader.
    pub(super) has_had_turn: bool,
    /// The number of consecutive batches, and connections to the leader, that have failed.
    pub(super) failures: u8,
    /// The number of times that an old broker has called a batch with a keyless record corrupt, since it last accepted one.
    pub(super) keyless_errors: u8,
    /// The size at which a batch is full.
    pub(super) batch_size: u32,
    /// The time until which the next batch waits for more records, once it has begun to wait.
    pub(super) linger_until: Option<Time>,
    /// The end of the backoff, for batches and for recovery.
    pub(super) retry_at: Time,
    /// The time until which the leader surely remembers the producer.
    pub(super) remembered_until: Time,
    /// `true` if a batch has failed in such a way that it may be in the log, without a store.
    pub(super) may_be_written: bool,
    /// The time until which the leader surely recognizes a retry of that batch.
    pub(super) recognized_until: Time,
    /// The age in minutes at which the most backdated batch was sent, since the log last surely had none of the waiting records.
    pub(super) batch_age: u8,

    /// `true` if the unacknowledged records were counted as uncertain, without a store.
    pub(super) is_uncertain: bool,
    /// The offset after the last acknowledged batch, or another one before all unacknowledged records that the leader has.
    pub(super) log_offset: i64,
    pub(super) permit: Permit,
    pub(super) checkpoint: Checkpoint,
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
    /// None, and all records will get a new epoch, since a broker that had forgotten the producer has taken a batch out of turn.
    Restarting,
}

impl Partition {
    /// Returns a partition whose first record gets the number `first`.
    pub(super) fn new(topic: TopicId, target: Target, first: u64, batch_size: u32) -> Self {
        Self {
            topic,
            target,
            is_sticky: target == Target::Any,
            is_pinned: false,
            is_closed: false,
            is_new: false,
            leader: None,
            leader_epoch: -1,
            producer: ProducerEpoch::default(),
            sequence: 0,
            completed: first,
            appended: first,
            queue: Queue::default(),
            pipeline: Pipeline::Open,
            isolation: Isolation::Off,
            flights: Flights::NONE,
            chosen_at: None,
            has_had_turn: false,
            failures: 0,
            keyless_errors: 0,
            batch_size,
            linger_until: None,
            retry_at: 0,
            remembered_until: 0,
            may_be_written: false,
            recognized_until: 0,
            batch_age: 0,
            is_uncertain: false,
            log_offset: 0,
            permit: Permit::Unlimited,
            checkpoint: Checkpoint::new(BacklogId::NONE, Source::Index(-1), 0),
        }
    }

    pub(super) fn set_checkpoint(&mut self, checkpoint: Checkpoint) {
        (self.permit, self.checkpoint) = (checkpoint.permit(), checkpoint);
    }

    /// Makes a transition of the checkpoint, if there is a store.
    pub(super) fn apply(&mut self, event: Event) {
        if self.permit != Permit::Unlimited {
            self.checkpoint.apply(event);
            self.permit = self.checkpoint.permit();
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

    pub(crate) fn leader(&self) -> Option<NodeId> {
        self.leader
    }

    pub(crate) fn leader_epoch(&self) -> i32 {
        self.leader_epoch
    }

    pub(crate) fn scope(&self) -> Scope {
        Scope::Produce(self.topic, self.index())
    }

    /// Returns `true` if there are incomplete records, in memory or in the store.
    pub(super) fn has_records(&self) -> bool {
        self.appended != self.completed || self.permit.numbered() > 0
    }

    pub(super) fn is_idle(&self) -> bool {
        !self.has_records() && self.flights.is_empty()
    }

    /// Returns `true` if the log surely has none of the waiting records, without a store.
    pub(super) fn is_unwritten(&self) -> bool {
        self.flights.is_empty() && !self.may_be_written
    }

    pub(super) fn is_draining(&self) -> bool {
        matches!(self.pipeline, Pipeline::Draining | Pipeline::Renumbering | Pipeline::Restarting)
    }

    /// Returns `true` if the acknowledgement of a batch that begins with the record `first` shows that the log has all earlier ones.
    ///
    /// A broker that knows the producer takes no batch after a gap. One that has lost its records, as in a recreated topic, takes any.
    pub(super) fn confirms_earlier(&self, first: u64, base_offset: i64) -> bool {
        let earlier = first.saturating_sub(self.completed);
        let has_room =
            base_offset < 0 || base_offset >= self.log_offset.saturating_add_unsigned(earlier);
        !matches!(self.pipeline, Pipeline::Renumbering | Pipeline::Restarting)
            && (earlier == 0 || self.may_be_written && has_room)
    }

    pub(super) fn keeps_failing(&self) -> bool {
        self.failures >= 3
    }

    /// Returns `true` if a batch was sent, and may be in the log without an acknowledgement.
    pub(super) fn has_attempt(&self) -> bool {
        self.producer.is_valid()
            && (self.queue.tried() > 0
                || matches!(
                    self.permit,
                    Permit::Limited { records: 1.., may_be_written: true, .. }
                ))
    }

    pub(super) fn set_leader(&mut self, leader: Option<NodeId>) {
        if core::mem::replace(&mut self.leader, leader) != leader {
            self.apply(Event::Interrupted);
            // The new leader gets no batches before the old one has responded. Otherwise, it could refuse one that follows
            // them, and the client would not know where they end.
            if !self.flights.is_empty() && !self.is_draining() {
                self.pipeline = Pipeline::Draining;
            }
        }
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
        let lingers = !(self.queue.is_retry()
            || self.permit.numbered() > 0
            || is_flushing
            || self.has_full_batch(room));
        self.linger_until.filter(|_| lingers).unwrap_or(0).max(self.retry_at)
    }

    pub(super) fn has_full_batch(&self, room: usize) -> bool {
        self.queue.unsent_size() >= self.batch_size.min(room as u32)
    }

    /// Returns the number of the next record to send.
    pub(super) fn next_to_send(&self) -> u64 {
        self.completed + u64::from(self.queue.sent())
    }

    /// Returns the most records that the next batch can have. No later ones join reserved records, or a retry.
    pub(super) fn batch_len(&self) -> u32 {
        let end = match (self.permit.numbered(), self.queue.is_retry()) {
            (reserved @ 1.., _) => reserved.min(self.queue.len()),
            (0, true) => self.queue.tried(),
            (0, false) => self.queue.len(),
        };
        end.saturating_sub(self.queue.sent()).min(self.isolation.limit())
    }

    /// Returns the numbers of the records in the oldest batch in flight.
    pub(super) fn oldest_batch(&self) -> Range<u64> {
        let (oldest, all) = self.flights.records();
        let start = self.next_to_send().saturating_sub(all.into());
        start..start + u64::from(oldest)
    }

    /// Returns the number of the record that would continue the queue.
    pub(super) fn next_to_queue(&self) -> u64 {
        self.completed + u64::from(self.queue.len())
    }

    pub(super) fn next_sequence(&self) -> i32 {
        // The sequence number after 2^31 - 1 is 0.
        self.sequence.wrapping_add_unsigned(self.queue.sent()) & i32::MAX
    }

    /// Moves past the oldest record. After a refused one, the broker still expects its sequence number.
    pub(super) fn advance(&mut self, is_delivered: bool) {
        self.completed += 1;
        self.sequence = self.sequence.wrapping_add(is_delivered.into()) & i32::MAX;
    }

    /// Gives up the sequence numbers. The next batch begins at 0, in an epoch that the partition has not seen.
    pub(super) fn drop_producer(&mut self, identity: &mut Identity) {
        if core::mem::take(&mut self.producer).is_valid() {
            (self.sequence, self.remembered_until) = (0, 0);
            self.apply(Event::Cancel);
            identity.bump();
        }
    }

    /// Goes back to the oldest record, so that all are sent again.
    pub(super) fn rewind(&mut self) {
        self.queue.rewind();
        self.pipeline = Pipeline::Open;
    }
}
