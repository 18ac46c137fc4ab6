//! The stored records of one topic.

use crate::base::fingerprint::Fingerprint;
use crate::base::ids::{NodeId, TopicId, ValueKey};
use crate::producer::checkpoint::Saved;
use crate::producer::record::Target;

/// The stored records of a topic. They get their partitions in order, when they are about to be sent.
#[derive(Clone, Copy)]
pub(crate) struct Backlog {
    /// The topic's name is in the store. It is in memory only if the program uses it, or there are records to send.
    pub(super) name: Fingerprint,
    /// The topic, or [`TopicId::NONE`].
    pub(super) topic: TopicId,
    /// The version of the table of topics in which the topic was last looked for.
    pub(super) looked_up: Option<u16>,
    pub(super) origin: Origin,
    pub(super) key: Option<ValueKey>,
    pub(super) saved: Saved,
    /// `true` if the program has discarded the records. The backlog retires once no batch is in flight.
    pub(super) is_discarded: bool,
    /// `true` if the slot is freed once the store knows that.
    pub(super) is_retired: bool,
    /// Each record before this one is complete, or belongs to a partition that has a slot.
    pub(super) cursor: u64,
    /// Each record before this one is complete or dropped, unless it is before the `reserved_end` of its partition.
    pub(super) floor: u64,
    /// The number of records from the cursor on.
    pub(super) unassigned: u64,
    pub(super) routing: Routing,
    /// The number of partition slots that it has.
    pub(super) slots: u16,
    /// A partition that could take the records without a key, and its leader, as long as the topic's metadata is current.
    pub(super) candidate: Option<(i32, NodeId)>,
    /// `true` if the record at the cursor needs a partition slot.
    pub(super) awaits_slot: bool,
    /// `true` if a partition may have another index than the one that its records are routed to.
    pub(super) has_redirected: bool,
    /// `true` while a pass through the store has assigned each of the backlog's records that it has met.
    pub(super) is_loading: bool,
}

/// The device that has stored the records.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Origin {
    Own = 0,
    /// Another one. The program has to decide on them.
    Held = 1,
    /// Another one, and the program wants them sent; or this one, and they are about to be discarded. The backlog takes no new records.
    Released = 2,
}

/// The rule that gives a stored record its partition. It changes only while no record depends on it.
#[derive(Clone, Copy)]
pub(crate) struct Routing {
    /// The number of partitions, or 0 until it is known.
    pub(crate) count: i32,
    /// The partition for records without a key, or -1.
    pub(crate) sticky: i32,
}

impl Routing {
    pub(crate) const UNKNOWN: Self = Self { count: 0, sticky: -1 };

    pub(super) fn index(self, target: Target) -> i32 {
        match target.resolve(self.count) {
            Target::Index(index) => index,
            Target::Any | Target::Hash(_) => self.sticky,
        }
    }
}

impl Backlog {
    pub(super) fn new(name: &[u8], cursor: u64) -> Self {
        Self {
            name: Fingerprint::of(name),
            topic: TopicId::NONE,
            looked_up: None,
            origin: Origin::Own,
            key: None,
            saved: Saved::Current,
            is_discarded: false,
            is_retired: false,
            cursor,
            floor: 0,
            unassigned: 0,
            routing: Routing::UNKNOWN,
            slots: 0,
            candidate: None,
            awaits_slot: false,
            has_redirected: false,
            is_loading: false,
        }
    }
}
