//! The memory of a client.

use crate::base::ids::NodeId;
use crate::base::index::Link;
use crate::base::slots::Slot;
use crate::client::Client;
use crate::client::options::Options;
use crate::client::setup::{Platform, Resources};
use crate::cluster::directory::MAX_ENTRY;
use crate::cluster::topics::{LEADERS_PER_SLOT, Topic, TopicMemory};
use crate::consumer::subscription::Subscription;
use crate::consumer::table::TableRow;
use crate::driver::runner::Runner;
use crate::group::assignor::Subscribers;
use crate::handle::Kafka;
use crate::outbox::backlog::Backlog;
use crate::outbox::catalog::OutboxMemory;
use crate::outbox::checkpoint::Checkpoint;
use crate::producer::partition::Partition;
use crate::producer::refusals::Refusal;
use crate::producer::sender::ProducerMemory;
use crate::producer::topic::ProducedTopic;
use core::cell::RefCell;
use core::mem::ManuallyDrop;

/// The room for the addresses of brokers. Even with the longest names, there is a second one to turn to.
pub(super) const ADDRESSES: usize = 2 * MAX_ENTRY;

/// The number of ranges of refused records that a device tells apart.
pub(super) const REFUSALS: usize = 8;

/// The memory of a client: `N` bytes for records and messages, slots for the partitions to which it sends records, and
/// slots for those that it consumes.
///
/// A quarter of the bytes is for the messages on their way to and from brokers, which limits the size of a batch. The
/// rest is for records that wait, each with 10 to 20 bytes besides its value, and for names. Until a [`Store`](crate::Store) has
/// taken them, records can use half of that.
///
/// There are as many slots for topics as `PARTITIONS`: for those that get records, and for those that the program consumes. A store
/// has records of that many topics, so a new topic may have to wait until those of an earlier firmware are delivered.
///
/// Only partitions that have records to send at the same time need a slot each. If the program consumes no topic, `FOLLOWED` can be 0.
/// `docs/device.md` in the repository has the sizes of the slots.
///
/// An empty memory is all zeros. So in a `static`, it takes no flash:
///
/// ```
/// use kafka_edge::{Memory, Options};
/// use static_cell::ConstStaticCell;
///
/// static MEMORY: ConstStaticCell<Memory<4096>> = ConstStaticCell::new(Memory::new());
///
/// let (kafka, runner) = kafka_edge::with_options(MEMORY.take(), Options::new("broker.local:9092"));
/// ```
#[doc(alias = "buffer.memory")]
pub struct Memory<'d, const N: usize, const PARTITIONS: usize = 8, const FOLLOWED: usize = 8> {
    // Without a destructor, a client can borrow memory that is on the stack.
    client: Slot<ManuallyDrop<RefCell<Client<'d>>>>,
    topics: [Slot<Topic>; PARTITIONS],
    produced_topics: [Slot<ProducedTopic>; PARTITIONS],
    subscriptions: [Slot<Subscription>; PARTITIONS],
    subscribers: [Slot<Subscribers>; PARTITIONS],
    backlogs: [Slot<Backlog>; PARTITIONS],
    produced: [Slot<Partition>; PARTITIONS],
    checkpoints: [Slot<Checkpoint>; PARTITIONS],
    consumed: [Slot<TableRow>; FOLLOWED],
    topic_index: [Link; PARTITIONS],
    producer_indexes: [[Link; PARTITIONS]; 2],
    outbox_indexes: [[Link; PARTITIONS]; 2],
    leaders: [[Option<NodeId>; LEADERS_PER_SLOT]; PARTITIONS],
    refusals: [Refusal; REFUSALS + 1],
    addresses: [u8; ADDRESSES],
    bytes: [u8; N],
}

impl<const N: usize, const PARTITIONS: usize, const FOLLOWED: usize>
    Memory<'_, N, PARTITIONS, FOLLOWED>
{
    /// Returns the memory of a client that has not started.
    pub const fn new() -> Self {
        Self {
            client: Slot::Free,
            topics: [Slot::Free; PARTITIONS],
            produced_topics: [Slot::Free; PARTITIONS],
            subscriptions: [Slot::Free; PARTITIONS],
            subscribers: [Slot::Free; PARTITIONS],
            backlogs: [Slot::Free; PARTITIONS],
            produced: [Slot::Free; PARTITIONS],
            checkpoints: [Slot::Free; PARTITIONS],
            consumed: [Slot::Free; FOLLOWED],
            topic_index: [Link::NONE; _],
            producer_indexes: [[Link::NONE; _]; _],
            outbox_indexes: [[Link::NONE; _]; _],
            leaders: [[None; _]; _],
            refusals: [Refusal::NONE; REFUSALS + 1],
            addresses: [0; ADDRESSES],
            bytes: [0; N],
        }
    }
}

impl<const N: usize, const PARTITIONS: usize, const FOLLOWED: usize> Default
    for Memory<'_, N, PARTITIONS, FOLLOWED>
{
    fn default() -> Self {
        Self::new()
    }
}

/// Starts a client in this memory. Returns the handle that tasks use to send records, and the runner that does the work.
pub fn with_options<'d, const N: usize, const PARTITIONS: usize, const FOLLOWED: usize>(
    memory: &'d mut Memory<'d, N, PARTITIONS, FOLLOWED>,
    options: Options<'_>,
) -> (Kafka<'d>, Runner<'d>) {
    let [request, strings, records] = divide(&mut memory.bytes, &options);
    let resources = Resources {
        topics: TopicMemory {
            slots: memory.topics.as_mut_slice().into(),
            index: memory.topic_index.as_mut_slice().into(),
            leaders: memory.leaders.as_flattened_mut().into(),
        },
        subscriptions: memory.subscriptions.as_mut_slice().into(),
        subscribers: memory.subscribers.as_mut_slice().into(),
        consumed: memory.consumed.as_mut_slice().into(),
        strings: strings.into(),
        addresses: memory.addresses.as_mut_slice().into(),
        producer: ProducerMemory {
            records: records.into(),
            partitions: memory.produced.as_mut_slice().into(),
            topics: memory.produced_topics.as_mut_slice().into(),
            indexes: memory.producer_indexes.each_mut().map(|links| links.as_mut_slice().into()),
            refusals: memory.refusals.as_mut_slice().into(),
        },
        outbox: OutboxMemory {
            checkpoints: memory.checkpoints.as_mut_slice().into(),
            backlogs: memory.backlogs.as_mut_slice().into(),
            indexes: memory.outbox_indexes.each_mut().map(|links| links.as_mut_slice().into()),
        },
        request_size: request.len(),
    };
    let client = Client::new(&options, &Platform::DEVICE, resources);
    memory.client = Slot::Used(ManuallyDrop::new(RefCell::new(client)));
    let Slot::Used(client) = &memory.client else { unreachable!("it was just set") };
    let kafka = Kafka::new(client);
    (kafka, Runner::new(kafka, request))
}

/// Divides bytes into the buffers for a request, for strings and for records.
pub(super) fn divide<'d>(bytes: &'d mut [u8], options: &Options<'_>) -> [&'d mut [u8]; 3] {
    let len = bytes.len();
    let strings_len = (options.strings_len().min(len / 8 * 3) + len / 32).max(len / 16);
    let (request, bytes) = bytes.split_at_mut(len / 4);
    let (strings, records) = bytes.split_at_mut(strings_len.min(bytes.len()));
    [request, strings, records]
}
