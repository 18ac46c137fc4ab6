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
use crate::outbox::catalog::OutboxMemory;
use crate::producer::refusals::Refusal;
use crate::producer::sender::ProducerMemory;
use core::array;
use core::cell::RefCell;
use core::mem::MaybeUninit;

/// A block of memory that hands out parts of itself. Once a part does not fit, no later one does.
pub trait Arena<'d> {
    /// Returns room for a value, which is never dropped.
    fn reserve<T>(&mut self) -> Option<&'d mut MaybeUninit<T>>;

    /// Returns `len` copies of `value`, or none if they do not fit.
    fn fill<T: Copy>(&mut self, len: usize, value: T) -> &'d mut [T];

    /// Returns all bytes that are left, unless they are too few.
    fn rest(&mut self) -> Option<&'d mut [u8]>;
}

/// Does the same as [`with_options`](crate::with_options) for a `Memory<N, partitions, followed>`, where `N` is what the tables
/// leave of the arena. Returns `None` if the arena is too small.
// The client is built on the stack, which the caller needs again.
#[inline(never)]
pub fn with_arena<'d>(
    arena: &mut impl Arena<'d>,
    partitions: u16,
    followed: u16,
    options: &Options<'_>,
) -> Option<Runner<'d>> {
    let (partitions, followed) = (usize::from(partitions), usize::from(followed));
    let client = arena.reserve()?;
    let mut resources = Resources {
        topics: TopicMemory {
            slots: arena.fill(partitions, Slot::Free).into(),
            index: arena.fill(partitions, Link::NONE).into(),
            leaders: arena.fill(partitions * LEADERS_PER_SLOT, None).into(),
        },
        subscriptions: arena.fill(partitions, Slot::Free).into(),
        subscribers: arena.fill(partitions, Slot::Free).into(),
        consumed: arena.fill(followed, Slot::Free).into(),
        strings: <&mut [u8]>::default().into(),
        addresses: arena.fill(ADDRESSES, 0).into(),
        producer: ProducerMemory {
            records: <&mut [u8]>::default().into(),
            partitions: arena.fill(partitions, Slot::Free).into(),
            topics: arena.fill(partitions, Slot::Free).into(),
            indexes: array::from_fn(|_| arena.fill(partitions, Link::NONE).into()),
            refusals: arena.fill(REFUSALS + 1, Refusal::NONE).into(),
        },
        outbox: OutboxMemory {
            checkpoints: arena.fill(partitions, Slot::Free).into(),
            backlogs: arena.fill(partitions, Slot::Free).into(),
            indexes: array::from_fn(|_| arena.fill(partitions, Link::NONE).into()),
        },
        request_size: 0,
    };
    let [request, strings, records] = divide(arena.rest()?, options);
    (resources.strings, resources.producer.records) = (strings.into(), records.into());
    resources.request_size = request.len();
    let client = client.write(RefCell::new(Client::new(options, &Platform::DEVICE, resources)));
    Some(Runner::new(Kafka::new(client), request))
}
