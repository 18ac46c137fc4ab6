//! A partition that the client produces to.
//!
//! This file has its state and its queue. [`batching`] chooses its next batch, [`results`] acts on the response, and the [`table`]
//! finds it.

mod batching;
mod results;
pub(crate) mod table;

use crate::base::ids::{NodeId, TopicId};
use crate::base::time::{NEVER, Time};
use crate::producer::buffer::RecordBuffer;
use crate::producer::entry::{Entry, Position};
use crate::producer::exposure::Exposure;
use crate::producer::flights::Flights;
use crate::producer::identity::{Identity, ProducerEpoch};
use crate::producer::isolation::Isolation;
use crate::producer::keyless::KeylessErrors;
use crate::producer::permit::Permit;
use crate::producer::queue::Queue;
use crate::producer::record::Target;
use crate::status::problems::Scope;
use core::num::NonZeroU32;

/// A partition that has, or had, records to send. It numbers them itself, without gaps.
#[derive(Clone, Copy)]
pub(crate) struct Partition {
    topic: TopicId,
    /// The index, or what chooses it once the topic's metadata is known.
    target: Target,
    /// `true` if this partition gets the topic's records without a key.
    is_sticky: bool,
    /// `true` if a waiting record has asked for this index.
    is_pinned: bool,
    /// `true` if the slot takes no more records. Another one can have the same index.
    is_closed: bool,
    /// `true` if the slot has no leader only because it has not seen metadata yet.
    is_new: bool,
    leader: Option<NodeId>,
    leader_epoch: i32,

    producer: ProducerEpoch,
    sequence: i32,
    /// The offset after the last acknowledged batch, or another one before all unacknowledged records that the leader has.
    log_offset: i64,
    /// The number of the oldest record that is neither delivered nor refused.
    completed: u64,
    /// The number for the next record.
    appended: u64,
    /// The records from `completed` on. The keeper may have announced newer ones, which it queues later.
    queue: Queue,
    permit: Permit,

    pipeline: Pipeline,
    isolation: Isolation,
    flights: Flights,
    exposure: Exposure,
    keyless_errors: KeylessErrors,
    /// The number of sent records and the size of the others, while a request with the next batch is being written.
    chosen_at: Option<(u32, NonZeroU32)>,
    has_had_turn: bool,
    /// `true` if the unacknowledged records were counted as uncertain, under an unlimited permit.
    is_uncertain: bool,
    /// The number of consecutive batches, and connections to the leader, that have failed.
    failures: u8,
    /// The size at which a batch is full.
    batch_size: u32,
    /// The time until which the next batch waits for more records, or [`NEVER`] until it has begun to wait.
    linger_until: Time,
    /// The end of the backoff, for all requests about this partition.
    retry_at: Time,
}

/// The batches that a partition may send after those in flight.
#[derive(Clone, Copy, PartialEq)]
enum Pipeline {
    Open,
    /// The broker did not expect a batch. Only retries follow, since a later one may show that the broker has both. This
    /// and `Restarting` need several batches in flight, and so an unlimited permit.
    InDoubt,
    /// A batch has failed. Wait for all responses, then resend from the oldest record.
    Draining,
    /// The broker has refused records. As with `Draining`, but the others get new sequence numbers or batches.
    Renumbering,
    /// A broker that had forgotten the producer has taken a batch out of turn. As with `Draining`, but in a new epoch.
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
            log_offset: 0,
            completed: first,
            appended: first,
            queue: Queue::default(),
            permit: Permit::Unlimited,
            pipeline: Pipeline::Open,
            isolation: Isolation::Off,
            flights: Flights::NONE,
            exposure: Exposure::default(),
            keyless_errors: KeylessErrors::default(),
            chosen_at: None,
            has_had_turn: false,
            is_uncertain: false,
            failures: 0,
            batch_size,
            linger_until: NEVER,
            retry_at: 0,
        }
    }

    pub(crate) fn topic(&self) -> TopicId {
        self.topic
    }

    pub(crate) fn target(&self) -> Target {
        self.target
    }

    /// Returns the index in the topic, or -1 until it is chosen.
    pub(crate) fn index(&self) -> i32 {
        match self.target {
            Target::Index(index) => index,
            Target::Any | Target::Hash(_) => -1,
        }
    }

    pub(crate) fn scope(&self) -> Scope {
        Scope::Produce(self.topic, self.index())
    }

    pub(super) fn is_sticky(&self) -> bool {
        self.is_sticky
    }

    pub(super) fn make_sticky(&mut self) {
        self.is_sticky = true;
    }

    pub(crate) fn is_pinned(&self) -> bool {
        self.is_pinned
    }

    pub(crate) fn set_pinned(&mut self, is_pinned: bool) {
        self.is_pinned = is_pinned;
    }

    pub(crate) fn is_closed(&self) -> bool {
        self.is_closed
    }

    pub(crate) fn close(&mut self) {
        self.is_closed = true;
    }

    /// Returns `true` if the records may go to another index.
    pub(super) fn may_redirect(&self) -> bool {
        self.flights.is_empty() && !(self.is_pinned && self.has_records())
    }

    pub(crate) fn leader(&self) -> Option<NodeId> {
        self.leader
    }

    /// Returns `true` if the leader is known, or the next metadata is expected to name it.
    pub(crate) fn expects_leader(&self) -> bool {
        self.leader.is_some() || self.is_new
    }

    /// Gives a new partition the leader that is known for it, if any, and the time from which it has waited for requests.
    pub(crate) fn begin(&mut self, leader: Option<NodeId>, since: Time) {
        (self.leader, self.is_new, self.retry_at) = (leader, leader.is_none(), since);
    }

    /// Returns `true` if the leader has changed.
    pub(crate) fn set_leader(&mut self, leader: Option<NodeId>) -> bool {
        let has_changed = core::mem::replace(&mut self.leader, leader) != leader;
        self.is_new = false;
        // The new leader gets no batches before the old one has responded. Otherwise, it could refuse one that follows
        // them, and the client would not know where they end.
        if has_changed && !self.flights.is_empty() && !self.is_draining() {
            self.pipeline = Pipeline::Draining;
        }
        has_changed
    }

    pub(crate) fn leader_epoch(&self) -> i32 {
        self.leader_epoch
    }

    pub(crate) fn set_leader_epoch(&mut self, epoch: i32) {
        self.leader_epoch = epoch;
    }

    /// Notes that the topic has `count` partitions, which is 0 after an error.
    pub(super) fn note_count(&mut self, count: i32, has_changed: bool) {
        self.is_new &= self.index() < count;
        if count > 0 && has_changed {
            // After an outage, it would look stuck, and its keeper would go on with the old count.
            self.failures = self.failures.min(1);
        }
    }

    /// Returns the producer id and epoch of the sequence numbers, which are invalid until there are some.
    pub(crate) fn producer(&self) -> ProducerEpoch {
        self.producer
    }

    /// Returns the sequence number of the oldest incomplete record.
    pub(crate) fn sequence(&self) -> i32 {
        self.sequence
    }

    /// Lets the oldest incomplete record have this sequence number.
    pub(crate) fn set_sequence(&mut self, producer: ProducerEpoch, sequence: i32) {
        (self.producer, self.sequence) = (producer, sequence);
    }

    /// Returns the distance from the oldest incomplete record to the one with a sequence number.
    pub(crate) fn distance_to(&self, sequence: i32) -> i32 {
        // Sequence numbers have 31 bits, and wrap around.
        sequence.wrapping_sub(self.sequence) << 1 >> 1
    }

    /// Gives up the sequence numbers, and returns `false` if there were none. The next batch begins at 0, in an epoch that the
    /// partition has not seen.
    pub(super) fn drop_sequence(&mut self, identity: &mut Identity) -> bool {
        let had_sequence = core::mem::take(&mut self.producer).is_valid();
        if had_sequence {
            self.sequence = 0;
            self.exposure.note_new_epoch();
            identity.bump();
        }
        had_sequence
    }

    pub(crate) fn log_offset(&self) -> i64 {
        self.log_offset
    }

    pub(crate) fn set_log_offset(&mut self, offset: i64) {
        self.log_offset = offset;
    }

    pub(crate) fn permit(&self) -> Permit {
        self.permit
    }

    pub(crate) fn set_permit(&mut self, permit: Permit) {
        self.permit = permit;
    }

    pub(crate) fn queue(&self) -> &Queue {
        &self.queue
    }

    /// Returns the number of records that have completed, which is also the number of the oldest incomplete one.
    pub(crate) fn completed(&self) -> u64 {
        self.completed
    }

    /// Returns the number of incomplete records.
    pub(crate) fn waiting(&self) -> u64 {
        self.appended - self.completed
    }

    /// Returns the number of records that are announced, and not queued yet.
    pub(crate) fn unqueued(&self) -> u64 {
        self.waiting().saturating_sub(self.queue.len().into())
    }

    /// Returns the memory that the queued records take, if they have numbers.
    pub(crate) fn queued_size(&self) -> usize {
        self.queue.size() as usize + self.queue.len() as usize * (Entry::SIZE + size_of::<u64>())
    }

    /// Returns `true` if there are incomplete records, or sequence numbers that stand for some.
    pub(crate) fn has_records(&self) -> bool {
        self.appended != self.completed || self.permit.numbered() > 0
    }

    pub(crate) fn is_in_flight(&self) -> bool {
        !self.flights.is_empty()
    }

    pub(crate) fn is_idle(&self) -> bool {
        !self.has_records() && self.flights.is_empty()
    }

    /// Counts a new record, which is queued now or later, and returns its number.
    pub(crate) fn announce(&mut self) -> u64 {
        self.appended += 1;
        self.appended - 1
    }

    /// Takes back the announcement of one record that is not queued.
    pub(crate) fn withdraw(&mut self) {
        debug_assert!(self.unqueued() > 0, "a queued record is withdrawn");
        self.appended -= 1;
    }

    /// Takes back the announcements of all records that are not queued.
    pub(crate) fn withdraw_all(&mut self) {
        self.appended = self.completed + u64::from(self.queue.len());
    }

    /// Appends a record of `len` bytes to the queue. Returns `true` if it begins a batch, or fills one in a request with `room`.
    pub(super) fn enqueue(
        &mut self,
        buffer: &mut RecordBuffer<'_>,
        position: Position,
        len: u32,
        room: usize,
    ) -> bool {
        let (begins_batch, was_full) = (!self.queue.has_unsent(), self.has_full_batch(room));
        self.queue.push(buffer, position, len);
        // In a draining partition, the record joins a retry.
        if begins_batch && !self.is_draining() {
            self.linger_until = NEVER;
        }
        begins_batch || !was_full && self.has_full_batch(room)
    }

    /// Removes all but the `len` oldest records from memory. They stay announced, and none may be in flight.
    pub(crate) fn unqueue_after(&mut self, buffer: &mut RecordBuffer<'_>, len: u32) {
        self.queue.truncate(buffer, len);
    }

    /// Prepares for a compaction of the buffer, which calls [`relocate`](Self::relocate) for each record in order.
    pub(super) fn begin_compaction(&mut self) {
        self.queue.begin_compaction();
    }

    pub(super) fn relocate(&mut self, buffer: &mut RecordBuffer<'_>, from: Position, to: Position) {
        self.queue.relocate(buffer, from, to);
    }

    /// Checks what must hold between two calls of the client.
    pub(super) fn assert_invariants(&self) {
        let (queue, (_, in_flight)) = (&self.queue, self.flights.records());
        debug_assert!(u64::from(queue.len()) <= self.waiting(), "a queued record is not announced");
        debug_assert!(
            queue.sent() <= queue.len() && queue.tried() <= queue.len(),
            "a sent record is not queued"
        );
        debug_assert!(in_flight <= queue.sent(), "a record in flight is not queued");
        debug_assert!(self.chosen_at.is_none(), "a chosen batch was not launched");
        debug_assert!(
            self.is_in_flight() || !self.is_draining(),
            "a partition drains without a batch in flight"
        );
        debug_assert!(
            self.permit == Permit::Unlimited || self.flights.len() <= 1,
            "a permit has several batches in flight"
        );
    }
}
