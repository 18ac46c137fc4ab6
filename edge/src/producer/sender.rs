//! Sends the queued records of each partition in batches, with sequence numbers.
//!
//! A record gets into the buffer and a queue ([`queueing`]), waits until its batch is due ([`readiness`]), is written to a
//! [`request`], gets its result from the [`response`], and leaves ([`delivery`]). [`leaders`] follows the cluster's metadata.

mod delivery;
mod leaders;
mod queueing;
pub(crate) mod readiness;
pub(crate) mod request;
pub(crate) mod response;

use crate::base::ids::TopicId;
use crate::base::index::IndexMemory;
use crate::base::managed::ManagedSlice;
use crate::base::slots::{SlotMemory, Slots};
use crate::base::time::Time;
use crate::base::wakers::Interest;
use crate::context::Context;
use crate::producer::buffer::RecordBuffer;
use crate::producer::compression::Compression;
use crate::producer::host::Host;
use crate::producer::identity::{Identity, ProducerEpoch};
use crate::producer::inbox::Inbox;
use crate::producer::outcomes::Outcomes;
use crate::producer::pace::Pace;
use crate::producer::partition::Partition;
use crate::producer::partition::table::Partitions;
use crate::producer::record::{PartitionId, Target};
use crate::producer::refusals::Refusal;
use crate::producer::topic::ProducedTopic;
use kafka_codec::record::BATCH_HEADER_LEN;

/// The size of a Produce request with one record, besides the record and the names of the client and the topic.
const REQUEST_OVERHEAD: usize = 60 + BATCH_HEADER_LEN;

/// The records in memory, and the partitions to which they go.
pub(crate) struct Sender<'d> {
    settings: ProducerSettings,
    identity: Identity,
    buffer: RecordBuffer<'d>,
    inbox: Inbox,
    partitions: Partitions<'d>,
    topics: Slots<'d, TopicId, ProducedTopic>,
    outcomes: Outcomes<'d>,
    pace: Pace,
    phase: Phase,
    /// `true` if the program waits for room or for all records, so that batches do not linger.
    is_flushing: bool,
    host: Option<Host>,
}

/// The way of a new record to its queue.
#[derive(Clone, Copy, PartialEq)]
enum Phase {
    /// No keeper has taken charge yet. The record waits without a partition.
    Waiting,
    /// The record stays where it is in the buffer, and joins a queue.
    Direct,
    /// The keeper takes the record out of the inbox, and queues a copy later.
    Inbox,
}

/// The settings of a producer.
pub(crate) struct ProducerSettings {
    pub(crate) linger: Time,
    pub(crate) batch_size: u32,
    pub(crate) compression: Compression,
    /// The size of the buffer for a request.
    pub(crate) request_size: usize,
    pub(crate) client_id_len: usize,
    /// `true` if records without a key go to all partitions in turn.
    pub(crate) spreads_keyless: bool,
}

/// The memory of a producer.
pub(crate) struct ProducerMemory<'d> {
    pub(crate) records: ManagedSlice<'d, u8>,
    pub(crate) partitions: SlotMemory<'d, Partition>,
    pub(crate) topics: SlotMemory<'d, ProducedTopic>,
    /// Each has a link for each partition slot.
    pub(crate) indexes: [IndexMemory<'d>; 2],
    pub(crate) refusals: ManagedSlice<'d, Refusal>,
}

impl<'d> Sender<'d> {
    pub(crate) fn new(mut settings: ProducerSettings, memory: ProducerMemory<'d>) -> Self {
        let room = settings.compression.limit(settings.request_size);
        settings.batch_size = settings.batch_size.min(room as u32);
        Self {
            settings,
            identity: Identity::default(),
            buffer: RecordBuffer::new(memory.records),
            inbox: Inbox::default(),
            partitions: Partitions::new(memory.partitions, memory.indexes),
            topics: Slots::new(memory.topics),
            outcomes: Outcomes::new(memory.refusals),
            pace: Pace::FIRST,
            phase: Phase::Waiting,
            is_flushing: false,
            host: None,
        }
    }

    /// Starts with a keeper that leaves records in the buffer.
    pub(super) fn start(&mut self) {
        self.phase = Phase::Direct;
    }

    /// Returns `true` once a keeper has taken charge of the records.
    pub(crate) fn is_started(&self) -> bool {
        self.phase != Phase::Waiting
    }

    /// Returns `true` if all records are delivered, refused or held.
    pub(crate) fn is_idle(&self) -> bool {
        self.outcomes.is_idle()
    }

    /// Stops batches from lingering, until the next records complete.
    pub(crate) fn flush(&mut self, cx: &mut Context<'_>) {
        if !self.is_idle() && !core::mem::replace(&mut self.is_flushing, true) {
            cx.wake(Interest::Network);
        }
    }

    /// Lets no batch linger, since a record waits for a partition slot.
    pub(crate) fn handle_lack_of_slots(&mut self, cx: &mut Context<'_>) {
        if let Some(host) = &mut self.host {
            host.warn_of_slots(self.partitions.capacity());
        }
        self.flush(cx);
    }

    pub(crate) fn linger(&self) -> Time {
        self.settings.linger
    }

    pub(crate) fn request_size(&self) -> usize {
        self.settings.request_size
    }

    /// Sets the size of the buffer for a request, which limits new records.
    pub(crate) fn set_request_size(&mut self, size: usize) {
        self.settings.request_size = size;
    }

    /// Returns the size of the longest record that fits into a request for a topic.
    pub(crate) fn room_in_request(&self, topic: &[u8]) -> usize {
        let overhead = REQUEST_OVERHEAD + self.settings.client_id_len + topic.len();
        self.settings.request_size.saturating_sub(overhead)
    }

    pub(crate) fn identity(&self) -> &Identity {
        &self.identity
    }

    pub(crate) fn identity_mut(&mut self) -> &mut Identity {
        &mut self.identity
    }

    /// Returns the producer id and epoch that a partition has, or would get.
    pub(crate) fn producer_of(&self, partition: &Partition) -> ProducerEpoch {
        if partition.producer().is_valid() { partition.producer() } else { self.identity.current() }
    }

    pub(crate) fn outcomes(&self) -> &Outcomes<'d> {
        &self.outcomes
    }

    pub(crate) fn outcomes_mut(&mut self) -> &mut Outcomes<'d> {
        &mut self.outcomes
    }

    pub(crate) fn buffer(&self) -> &RecordBuffer<'d> {
        &self.buffer
    }

    pub(super) fn buffer_mut(&mut self) -> &mut RecordBuffer<'d> {
        &mut self.buffer
    }

    pub(crate) fn inbox(&self) -> &Inbox {
        &self.inbox
    }

    pub(crate) fn partitions(&self) -> &Partitions<'d> {
        &self.partitions
    }

    pub(crate) fn partitions_mut(&mut self) -> &mut Partitions<'d> {
        &mut self.partitions
    }

    pub(crate) fn partition_mut(&mut self, id: PartitionId) -> Option<&mut Partition> {
        self.partitions.get_mut(id)
    }

    /// Returns a partition and the buffer with its queued records.
    pub(crate) fn queue_mut(
        &mut self,
        id: PartitionId,
    ) -> Option<(&mut Partition, &mut RecordBuffer<'d>)> {
        Some((self.partitions.get_mut(id)?, &mut self.buffer))
    }

    /// Returns a partition that has no slot yet. Its first record gets the number `first`.
    pub(crate) fn new_partition(&self, topic: TopicId, target: Target, first: u64) -> Partition {
        Partition::new(topic, target, first, self.settings.batch_size)
    }

    /// Returns the topics to which the program has sent in this run.
    pub(crate) fn topics(&self) -> &Slots<'d, TopicId, ProducedTopic> {
        &self.topics
    }

    pub(crate) fn topic(&self, id: TopicId) -> ProducedTopic {
        self.topics.get(id).copied().unwrap_or_default()
    }

    pub(super) fn topic_mut(&mut self, id: TopicId) -> Option<&mut ProducedTopic> {
        self.topics.get_mut(id)
    }

    pub(crate) fn host(&self) -> Option<&Host> {
        self.host.as_ref()
    }

    #[cfg(feature = "std")]
    pub(crate) fn set_host(&mut self, host: Host) {
        self.host = Some(host);
    }

    /// Gives up to `len` bytes of the record buffer away for good, but at most half. Returns `None` while records need them.
    pub(crate) fn cede_memory(&mut self, len: usize) -> Option<ManagedSlice<'d, u8>> {
        match &self.host {
            Some(host) => host.cede_memory(&mut self.buffer, len),
            None => self.buffer.split(len),
        }
    }

    /// Checks what must hold between two calls of the client.
    pub(crate) fn assert_invariants(&self) {
        self.partitions.values().for_each(Partition::assert_invariants);
        let outcomes = &self.outcomes;
        debug_assert!(
            outcomes.delivered() + outcomes.refused() <= outcomes.accepted(),
            "more records complete than were accepted"
        );
    }
}
