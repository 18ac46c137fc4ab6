//! The consumer.
//!
//! This file has its state. [`assignment`] decides which partitions it reads. Their records pass through [`fetch`],
//! [`batches`] and [`poll`], and [`offsets`] tracks how far the program has processed them.

mod assignment;
mod batches;
mod buffer;
pub(crate) mod decompressor;
pub(crate) mod fetch;
mod offsets;
pub(crate) mod partition;
mod poll;
pub(crate) mod received;
pub(crate) mod subscription;

use crate::base::ids::{ConnectionId, TopicId};
use crate::base::managed::ManagedSlice;
use crate::base::slots::{SlotMemory, Slots};
use crate::base::time::Time;
use crate::consumer::buffer::FetchBuffer;
use crate::consumer::decompressor::Decompressor;
use crate::consumer::partition::{AssignedPartition, AssignedPartitions, AssignmentId};
use crate::consumer::subscription::Subscription;

/// The topics that the program subscribes to, its positions in their partitions, and the records that have arrived.
pub(crate) struct Consumer<'d> {
    settings: ConsumerSettings,
    /// `None` until it is known whether there is a store.
    offset_store: Option<OffsetStore>,
    subscriptions: Slots<'d, TopicId, Subscription>,
    partitions: AssignedPartitions<'d>,
    buffer: FetchBuffer<'d>,
    /// The connection that is writing to the buffer.
    buffer_user: Option<ConnectionId>,
    /// The slot of the partition with which the next Fetch request begins.
    first_slot: u16,
    /// The record at the front of the buffer, if the program reads it in chunks. Only its subscription can read or end it.
    long_record: Option<LongRecord>,
}

/// The settings of a consumer.
pub(crate) struct ConsumerSettings {
    /// The largest size of the fetch buffer.
    pub(crate) buffer_size: u32,
    /// The longest time for which a broker may wait for records.
    pub(crate) max_wait: Time,
    /// The time between two automatic commits to a store.
    pub(crate) commit_interval: Time,
    pub(crate) decompressor: Decompressor,
}

/// The place to which offsets are committed.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum OffsetStore {
    Nowhere,
    Store,
    /// The group, which also assigns the partitions.
    Group,
}

/// A record that the program reads in chunks.
#[derive(Clone, Copy)]
struct LongRecord {
    topic: TopicId,
    partition: AssignmentId,
    offset: i64,
    /// The number of bytes of the value that the program has.
    given: usize,
    /// The number of bytes of the record that follow.
    left: usize,
    /// The number of bytes among them that come after the value.
    tail: usize,
    /// `true` if the record has to be fetched again, since the connection was lost.
    needs_refetch: bool,
}

impl<'d> Consumer<'d> {
    pub(crate) fn new(
        settings: ConsumerSettings,
        subscriptions: SlotMemory<'d, Subscription>,
        partitions: SlotMemory<'d, AssignedPartition>,
    ) -> Self {
        Self {
            settings,
            offset_store: None,
            subscriptions: Slots::new(subscriptions),
            partitions: AssignedPartitions::new(partitions),
            buffer: FetchBuffer::default(),
            buffer_user: None,
            first_slot: 0,
            long_record: None,
        }
    }

    /// Starts the consumer, unless it has started already.
    pub(crate) fn start(&mut self, offset_store: OffsetStore) {
        self.offset_store.get_or_insert(offset_store);
    }

    pub(crate) fn is_started(&self) -> bool {
        self.offset_store.is_some()
    }

    pub(crate) fn max_wait(&self) -> Time {
        self.settings.max_wait
    }

    pub(crate) fn is_subscribed(&self, topic: TopicId) -> bool {
        self.subscriptions.get(topic).is_some()
    }

    pub(crate) fn topics(&self) -> impl Iterator<Item = TopicId> {
        self.subscriptions.iter().map(|(topic, _)| topic)
    }

    pub(crate) fn partitions(&self) -> impl Iterator<Item = &AssignedPartition> {
        self.partitions.values()
    }

    /// Returns the largest size for the fetch buffer, as long as the consumer needs one and has none.
    pub(crate) fn wanted_memory(&self) -> Option<usize> {
        let is_waiting = self.buffer.capacity() == 0 && self.topics().next().is_some();
        is_waiting.then_some(self.settings.buffer_size as usize)
    }

    pub(crate) fn set_memory(&mut self, memory: ManagedSlice<'d, u8>) {
        self.buffer = FetchBuffer::new(memory);
    }

    /// Empties the fetch buffer, and reserves it as scratch memory for a connection. Returns `false` if it is not available.
    /// The consumer must have no partitions.
    pub(crate) fn reserve_scratch(&mut self, connection: ConnectionId) -> bool {
        if self.buffer.capacity() == 0 || self.buffer_user.is_some_and(|user| user != connection) {
            return false;
        }
        self.buffer.reset();
        self.long_record = None;
        (self.buffer_user, self.first_slot) = (Some(connection), 0);
        true
    }

    pub(crate) fn scratch(&mut self) -> &mut [u8] {
        self.buffer.memory()
    }

    /// Lends the scratch memory to a function that also changes the consumer.
    pub(crate) fn with_scratch(&mut self, f: impl FnOnce(&mut Self, &[u8])) {
        let mut buffer = core::mem::take(&mut self.buffer);
        f(self, buffer.memory());
        self.buffer = buffer;
    }

    pub(crate) fn release_scratch(&mut self) {
        self.buffer_user = None;
    }

    /// Returns `true` if records of a partition may arrive next. A long record that broke off has to come first.
    fn may_arrive(&self, id: AssignmentId) -> bool {
        self.long_record.is_none_or(|long| !long.needs_refetch || long.partition == id)
    }
}
