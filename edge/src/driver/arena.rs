//! The memory of a client whose capacities are known only at run time.

use crate::base::index::Link;
use crate::base::slots::Slot;
use crate::client::Client;
use crate::client::options::Options;
use crate::client::setup::{Platform, Resources};
use crate::cluster::topics::{LEADERS_PER_SLOT, TopicMemory};
use crate::driver::memory::{ADDRESSES, REFUSALS, divide};
use crate::driver::runner::Runner;
use crate::handle::Kafka;
use crate::producer::ProducerMemory;
use crate::producer::refusals::Refusal;
use core::cell::RefCell;
use core::mem::MaybeUninit;

/// A block of memory that hands out parts of itself. Each call returns `None` if too little is left.
pub trait Arena<'d> {
    /// Returns room for a value, which is never dropped.
    fn reserve<T>(&mut self) -> Option<&'d mut MaybeUninit<T>>;

    /// Returns `len` copies of `value`.
    fn fill<T: Copy>(&mut self, len: usize, value: T) -> Option<&'d mut [T]>;

    /// Returns all bytes that are left.
    fn rest(&mut self) -> Option<&'d mut [u8]>;
}

/// Does the same as [`with_options`](crate::with_options) for a `Memory<N, partitions, followed>`, where `N` is what the tables
/// leave of the arena.
pub fn with_arena<'d>(
    arena: &mut impl Arena<'d>,
    partitions: u16,
    followed: u16,
    options: &Options<'_>,
) -> Option<(Kafka<'d>, Runner<'d>)> {
    let (partitions, followed) = (usize::from(partitions), usize::from(followed));
    let client = arena.reserve()?;
    let mut index = || arena.fill(partitions, Link::NONE).map(Into::into);
    let (topic_index, indexes) = (index()?, [index()?, index()?, index()?, index()?]);
    let topics = TopicMemory {
        slots: arena.fill(partitions, Slot::Free)?.into(),
        index: topic_index,
        leaders: arena.fill(partitions * LEADERS_PER_SLOT, None)?.into(),
    };
    let subscriptions = arena.fill(partitions, Slot::Free)?.into();
    let subscribers = arena.fill(partitions, Slot::Free)?.into();
    let consumed = arena.fill(followed, Slot::Free)?.into();
    let produced = arena.fill(partitions, Slot::Free)?.into();
    let produced_topics = arena.fill(partitions, Slot::Free)?.into();
    let backlogs = arena.fill(partitions, Slot::Free)?.into();
    let refusals = arena.fill(REFUSALS + 1, Refusal::NONE)?.into();
    let addresses = arena.fill(ADDRESSES, 0)?.into();
    let [request, strings, records] = divide(arena.rest()?, options);
    let resources = Resources {
        topics,
        subscriptions,
        subscribers,
        consumed,
        strings: strings.into(),
        addresses,
        producer: ProducerMemory {
            records: records.into(),
            partitions: produced,
            topics: produced_topics,
            backlogs,
            indexes,
            refusals,
        },
        request_size: request.len(),
    };
    let kafka =
        Kafka::new(client.write(RefCell::new(Client::new(options, &Platform::DEVICE, resources))));
    Some((kafka, Runner::new(kafka, request)))
}
