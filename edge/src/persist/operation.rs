//! The operations that the journal asks of the store.

use crate::base::ids::{BacklogId, TopicId, ValueKey};
use crate::consumer::partition::AssignmentId;
use crate::outbox::census::Census;
use crate::outbox::eviction::Eviction;
use crate::outbox::format1::Comparison;
use crate::outbox::load::Load;
use crate::outbox::snapshot::Part;
use crate::persist::hints::Whereabouts;

/// An operation on the store.
pub(crate) enum StoreOp {
    /// Ask for room for values.
    ReserveRoom {
        needed: usize,
        wanted: usize,
    },
    /// Save a value. Without a key, it needs a free one.
    Save(Item, Option<ValueKey>),
    SaveMember,
    /// Find an offset in a partition that the program no longer reads.
    EvictOffset,
    /// Push the record with this number.
    Push(u64),
    Sync,
    /// Read the entries from this number on.
    Read(Pass, u64),
    /// Load the name of a backlog's topic.
    LoadName(BacklogId, ValueKey),
    LoadOffsets(TopicId),
    LoadHint(TopicId, ValueKey),
    /// Forget the entries before this number or, if it is 0, those before the first that is needed.
    Trim(u64),
    Compact,
}

/// Something that has a value in the store.
#[derive(Clone, Copy)]
pub(crate) enum Item {
    Producer(Part),
    Offset(AssignmentId),
    Hint(Whereabouts),
    /// An offset or a hint whose key becomes free.
    Evicted,
}

/// A pass through the entries.
pub(crate) enum Pass {
    Census(Census),
    Load(Load),
    Comparison(Comparison),
    Eviction(Eviction),
}
