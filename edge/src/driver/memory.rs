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

/// The memory of a client: `N` bytes of buffers, and tables of a fixed size for topics and partitions.
///
/// # Buffers
/// The `N` bytes are divided as follows. `settings` is the total length of the bootstrap list, the client id and the
/// credentials. In a consumer group, it also includes the group id and the member id. The last column assumes that
/// `settings` is at most 128.
///
/// | Buffer | Holds | Size in bytes | `N` = 4096 |
/// |---|---|---|---|
/// | `request` | The requests that are being sent, so it limits the size of a batch | `N / 4` | 1,024 |
/// | `strings` | The settings, and topic names in the rest | `max(min(settings, N / 8 * 3) + N / 32, N / 16)` | 256 |
/// | `records` | Records that wait to be sent or acknowledged | `N - request - strings` | 2,816 |
///
/// The first subscription takes the fetch buffer out of `records`: half of it, or [`Options::fetch_max_bytes`] if that is
/// less. With `N` = 4096, that leaves 1,408 bytes each for fetched records and for records to send.
///
/// A waiting record takes 10 to 20 bytes more than its key, value and headers. With a [`Store`](crate::Store), the records
/// that are not yet stored can fill half of `records`. The other half is for records that are read back to be sent.
///
/// # The largest record
/// The encoded key, value and headers of a record have to fit within each of these limits. `names` is the length of the
/// client id plus that of the topic's name. Each limit is 8 bytes lower if the program gives the record a timestamp.
/// [`SendError::TooLarge`](crate::SendError::TooLarge) reports the limit that applies. With [`Runner::run_on`], each
/// connection has only its share of `request`.
///
/// | Applies | Limit in bytes | `N` = 4096 |
/// |---|---|---|
/// | Always | `request - 121 - names` | `903 - names` |
/// | Without a store | `records - 10` | 2,806, or 1,398 after a subscription |
/// | With a store | `records / 4 - 10`, and the store's own limit | 694, or 342 after a subscription |
///
/// # Topics and partitions
/// Each row of the tables is called a *slot*. `docs/clients/device.md` in the repository has the sizes of the slots.
///
/// - `PARTITIONS` is the number of partitions that can have records to send at the same time. Further partitions wait for a
///   slot, so those without a leader can hold up the others.
/// - `PARTITIONS` is also the number of topics, counting both those that the program sends to and those that it consumes. A
///   store holds the records of at most that many topics, so a new topic may have to wait until the records that an earlier
///   firmware stored for other topics are delivered.
/// - `FOLLOWED` is the number of partitions that the program can consume. It can be 0 if the program consumes no topic.
///
/// # Example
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
