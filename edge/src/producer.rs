//! The idempotent producer.
//!
//! This file has its state. A record passes through [`accumulator`], [`durable`] if there is a store, [`sender`], [`request`],
//! [`response`] and [`delivery`].

mod accumulator;
mod ageing;
pub(crate) mod backlog;
mod buffer;
pub(crate) mod checkpoint;
pub(crate) mod compression;
mod delivery;
pub(crate) mod durable;
mod entry;
mod flights;
#[cfg(feature = "std")]
mod hosted;
pub(crate) mod identity;
pub(crate) mod indexes;
mod isolation;
mod keyless;
pub(crate) mod leaders;

mod lookup;
pub(crate) mod outcomes;
mod pace;
pub(crate) mod partition;
mod partitioner;

mod permit;
mod queue;
#[cfg(feature = "std")]
pub(crate) mod receipts;
pub(crate) mod record;
mod record_errors;
pub(crate) mod refusals;
mod rejection;
pub(crate) mod request;
pub(crate) mod response;
#[cfg(feature = "std")]
mod runs;
mod saved;
pub(crate) mod sender;
pub(crate) mod spool;
#[cfg(test)]
mod tests;
mod timestamp;
pub(crate) mod topic;

use crate::base::ids::TopicId;
use crate::base::index::IndexMemory;
use crate::base::managed::ManagedSlice;
use crate::base::slots::{SlotId, SlotMemory, Slots};
use crate::base::time::Time;
use crate::context::Context;
use crate::producer::backlog::Backlog;
use crate::producer::backlog::table::Backlogs;
use crate::producer::buffer::RecordBuffer;
use crate::producer::compression::Compression;
use crate::producer::identity::Identity;
use crate::producer::indexes::{INDEXES, Indexes};
use crate::producer::outcomes::Outcomes;
use crate::producer::pace::Pace;
use crate::producer::partition::Partition;
#[cfg(feature = "std")]
use crate::producer::receipts::Receipts;
use crate::producer::record::PartitionId;
use crate::producer::refusals::Refusal;
use crate::producer::spool::Spool;
use crate::producer::topic::ProducedTopic;
use crate::status::problems::Scope;
use crate::status::report::{Promise, Report};
use kafka_codec::record::BATCH_HEADER_LEN;

/// The size of a Produce request with one record, besides the record and the names of the client and the topic.
const REQUEST_OVERHEAD: usize = 60 + BATCH_HEADER_LEN;

/// The number of bytes by which a topic's name in a store needs more room than a record.
const NAME_OVERHEAD: usize = 31;

/// The number of further bytes that its value needs once records are dropped.
const DROP_OVERHEAD: usize = 12;

/// The records that the program has sent, until they are delivered or refused.
pub(crate) struct Producer<'d> {
    settings: ProducerSettings,
    mode: Mode,
    identity: Identity,
    buffer: RecordBuffer<'d>,
    partitions: Slots<'d, PartitionId, Partition>,
    /// The last slot that went to another partition, without a store.
    last_reclaimed: PartitionId,
    topics: Slots<'d, TopicId, ProducedTopic>,
    backlogs: Backlogs<'d>,
    indexes: Indexes<'d>,
    spool: Spool,
    pace: Pace,
    outcomes: Outcomes<'d>,
    /// `true` if the program waits for room or for all records, so that batches do not linger.
    is_flushing: bool,
    /// On a host, the bytes for the record buffer and the fetch buffer together, and the most for the latter.
    #[cfg(feature = "std")]
    heap: Option<(usize, usize)>,
    #[cfg(feature = "std")]
    receipts: Receipts,
    /// `true` once the log says that partitions take turns in their slots.
    #[cfg(feature = "std")]
    has_warned_of_slots: bool,
}

/// The settings of a producer.
pub(crate) struct ProducerSettings {
    pub(crate) linger: Time,
    pub(crate) batch_size: u32,
    pub(crate) compression: Compression,
    /// The size of the buffer for a request.
    pub(crate) request_size: usize,
    pub(crate) client_id_len: usize,
    /// The seconds for which brokers surely recognize a batch after its timestamp, or 0 if the program has not stated that.
    pub(crate) deduplication_window: u32,
    /// `true` if a full store drops its oldest records, so that new ones must not wait for the cluster.
    pub(crate) drops_oldest: bool,
    /// `true` if records without a key go to all partitions in turn.
    pub(crate) spreads_keyless: bool,
}

#[derive(Clone, Copy, PartialEq)]
enum Mode {
    /// It is not known yet whether there is a store, or what it contains.
    Starting,
    /// Records are in memory only.
    Volatile,
    /// Records are stored before they are sent. The store takes up to `max_record` bytes for each.
    Durable { max_record: usize },
}

/// The memory of a producer.
pub(crate) struct ProducerMemory<'d> {
    pub(crate) records: ManagedSlice<'d, u8>,
    pub(crate) partitions: SlotMemory<'d, Partition>,
    pub(crate) topics: SlotMemory<'d, ProducedTopic>,
    pub(crate) backlogs: SlotMemory<'d, Backlog>,
    /// The first two have a link for each partition slot, and the others one for each backlog slot.
    pub(crate) indexes: [IndexMemory<'d>; INDEXES],
    pub(crate) refusals: ManagedSlice<'d, Refusal>,
}

impl<'d> Producer<'d> {
    pub(crate) fn new(mut settings: ProducerSettings, memory: ProducerMemory<'d>) -> Self {
        let [first, second, third, fourth] = memory.indexes;
        let room = settings.compression.limit(settings.request_size);
        settings.batch_size = settings.batch_size.min(room as u32);
        Self {
            settings,
            mode: Mode::Starting,

            identity: Identity::default(),
            buffer: RecordBuffer::new(memory.records),
            partitions: Slots::new(memory.partitions),
            last_reclaimed: PartitionId::from_slot(0),
            topics: Slots::new(memory.topics),
            backlogs: Backlogs::new(memory.backlogs, [third, fourth]),
            indexes: Indexes::new([first, second]),

            spool: Spool::default(),
            pace: Pace::FIRST,
            outcomes: Outcomes::new(memory.refusals),
            is_flushing: false,
            #[cfg(feature = "std")]
            heap: None,
            #[cfg(feature = "std")]
            receipts: Receipts::default(),
            #[cfg(feature = "std")]
            has_warned_of_slots: false,
        }
    }

    /// Returns `true` once it is known whether there is a store, and what it contains.
    pub(crate) fn is_started(&self) -> bool {
        self.mode != Mode::Starting
    }

    pub(crate) fn is_durable(&self) -> bool {
        matches!(self.mode, Mode::Durable { .. })
    }

    /// Returns `true` if all records that the producer knows are delivered, refused or held.
    pub(crate) fn is_idle(&self) -> bool {
        self.outcomes.is_idle()
    }

    pub(crate) fn identity(&mut self) -> &mut Identity {
        &mut self.identity
    }

    pub(crate) fn accepted(&self) -> u64 {
        self.outcomes.accepted()
    }

    pub(crate) fn held(&self) -> u64 {
        self.outcomes.held()
    }

    pub(crate) fn dropped(&self) -> u64 {
        self.spool.synced_drops
    }

    /// Returns the number of records that the program has sent since the start.
    pub(crate) fn accepted_in_run(&self) -> u64 {
        self.outcomes.accepted_in_run()
    }

    /// Returns `true` if a loss of power would take away a record, or an acknowledgement.
    pub(crate) fn has_unstored(&self) -> bool {
        self.spool.synced_end < self.outcomes.accepted() || self.next_unsaved().is_some()
    }

    pub(crate) fn buffer_size(&self) -> usize {
        self.buffer.capacity()
    }

    pub(crate) fn linger(&self) -> Time {
        self.settings.linger
    }

    pub(crate) fn partitions(&self) -> &Slots<'d, PartitionId, Partition> {
        &self.partitions
    }

    /// Returns the producer's part of the report, which is all but the trouble.
    pub(crate) fn report(&self, cx: &Context<'_>) -> Report {
        let (accepted, stored, delivered, refused) = (
            self.outcomes.accepted(),
            self.spool.synced_end,
            self.outcomes.delivered(),
            self.outcomes.refused(),
        );
        let in_flight = self.partitions.values().map(|known| u64::from(known.queue.sent())).sum();
        let promise = if self.outcomes.may_duplicate() {
            Promise::AtLeastOnce
        } else if self.is_durable()
            && !self.spool.lacks_backlog
            && !cx.problems.contains(Scope::Store)
        {
            Promise::Once
        } else {
            Promise::OnceWhileRunning
        };
        Report { taken: accepted, stored, in_flight, delivered, refused, promise, trouble: None }
    }

    /// Gives up to `len` bytes of the record buffer away for good, but at most half. Returns `None` while records need them.
    pub(crate) fn cede_memory(&mut self, len: usize) -> Option<ManagedSlice<'d, u8>> {
        // Loaded records would fill what is left, and new ones could not get into the store.
        if self.is_durable() && self.buffer.is_above(1, 0) {
            return None;
        }
        #[cfg(feature = "std")]
        if let Some((total, fetch)) = self.heap {
            let len = len.min(fetch);
            return self.buffer.shrink(total.saturating_sub(len)).map(|()| vec![0; len].into());
        }
        self.buffer.split(len)
    }

    /// Sets the size of the buffer for a request, which limits new records.
    pub(crate) fn set_request_size(&mut self, size: usize) {
        self.settings.request_size = size;
    }

    /// Returns `true` if the next record of a partition was accepted for a larger request size.
    pub(crate) fn has_oversized_record(&self, cx: &Context<'_>) -> bool {
        self.partitions.values().any(|known| {
            let next = known.queue.unsent().and_then(|position| self.buffer.get(position));
            next.is_some_and(|entry| {
                entry.len as usize > self.room_in_request(cx.topic_name(known.topic))
            })
        })
    }

    /// Returns `true` if a batch was sent, and may have to be sent again.
    pub(crate) fn has_unacknowledged_batch(&self) -> bool {
        self.partitions.values().any(|known| known.queue.sent() > 0 || known.queue.is_retry())
    }

    /// Returns the size of the longest record that fits into a request for a topic.
    fn room_in_request(&self, topic: &[u8]) -> usize {
        let overhead = REQUEST_OVERHEAD + self.settings.client_id_len + topic.len();
        self.settings.request_size.saturating_sub(overhead)
    }

    /// Returns `false` if the values of the store have no room for the name of a topic.
    fn can_store_name(&self, topic: &[u8]) -> bool {
        let overhead = NAME_OVERHEAD + if self.settings.drops_oldest { DROP_OVERHEAD } else { 0 };
        !matches!(self.mode, Mode::Durable { max_record } if topic.len() + overhead > max_record)
    }

    /// Returns `true` if all records in memory have numbers, even without a store.
    fn is_hosted(&self) -> bool {
        #[cfg(feature = "std")]
        return self.heap.is_some();
        #[cfg(not(feature = "std"))]
        false
    }

    fn topic(&self, id: TopicId) -> ProducedTopic {
        self.topics.get(id).copied().unwrap_or_default()
    }
}
