//! Identifiers that the parts of the client share.

use crate::base::slots::SlotId;
use core::num::{NonZeroU8, NonZeroU16, NonZeroU32};

/// A topic, by its slot in the client's memory. This is not the UUID that the cluster gives it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub(crate) struct TopicId(u16);

impl TopicId {
    /// No topic.
    pub(crate) const NONE: Self = Self(u16::MAX);

    /// The slot that only a store may use, so that its records drain although the program has taken all others.
    pub(crate) const SPARE: Self = Self(u16::MAX - 1);
}

impl SlotId for TopicId {
    fn from_slot(slot: u16) -> Self {
        Self(slot)
    }

    fn slot(self) -> u16 {
        self.0
    }
}

/// The stored records of a topic, by their slot in the client's memory.
#[derive(Clone, Copy, Default, PartialEq)]
pub(crate) struct BacklogId(u16);

impl BacklogId {
    /// No backlog.
    pub(crate) const NONE: Self = Self(u16::MAX);
}

impl SlotId for BacklogId {
    fn from_slot(slot: u16) -> Self {
        Self(slot)
    }

    fn slot(self) -> u16 {
        self.0
    }
}

/// The key of a value in the store. Key 0 has a fixed use.
pub(crate) type ValueKey = NonZeroU16;

/// The node id of a broker.
// Holds the id plus 1, so that an `Option` takes 4 bytes, as Kafka's -1 does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct NodeId(NonZeroU32);

impl NodeId {
    /// Returns `None` for a negative id, which stands for no broker.
    pub(crate) fn new(id: i32) -> Option<Self> {
        NonZeroU32::new(u32::try_from(id).ok()? + 1).map(Self)
    }

    pub(crate) fn get(self) -> i32 {
        (self.0.get() - 1) as i32
    }
}

/// One of the connections of a client, counted from 0.
// Holds the index plus 1, so that an `Option` takes one byte.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ConnectionId(NonZeroU8);

impl ConnectionId {
    /// The number of connections that a client can have.
    pub(crate) const COUNT: usize = 8;

    pub(crate) const fn new(index: u8) -> Self {
        Self(NonZeroU8::MIN.saturating_add(index))
    }

    pub(crate) fn index(self) -> usize {
        usize::from(self.0.get()) - 1
    }
}

/// The origin of an address that the client connects to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Endpoint {
    /// An entry of the bootstrap list, counted from 0.
    Bootstrap(u16),
    /// A broker that the cluster has named.
    Broker(NodeId),
}
