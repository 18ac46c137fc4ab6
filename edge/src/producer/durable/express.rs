//! Lets the records of short backlogs pass those of long ones, so that an alarm does not wait behind old readings.
//!
//! Short backlogs get passes through the store of their own, and memory beyond the usual limit. Such a pass begins where the last
//! one has ended, so it reads nothing twice.

use crate::base::ids::BacklogId;
use crate::context::Context;
use crate::producer::Producer;
use crate::producer::backlog::Backlog;
use crate::producer::partition::Partition;

/// The number of waiting records up to which a backlog or a partition is short. It bounds the extra passes, each of which begins at
/// the oldest entry in a store that does not know their numbers.
const SHORT: u64 = 64;

/// Records of short backlogs are loaded while they take less than one of this number of parts of the buffer.
const PARTS: usize = 8;

impl Backlog {
    pub(super) fn is_short(&self) -> bool {
        self.unassigned() <= SHORT
    }
}

impl Producer<'_> {
    pub(super) fn is_short(&self, partition: &Partition) -> bool {
        partition.appended - partition.completed <= SHORT
            && self.backlogs.get(partition.checkpoint.backlog()).is_some_and(Backlog::is_short)
    }

    /// Returns the number of bytes that short backlogs may load now, or `None` if they need no pass of their own.
    pub(super) fn express_allowance(&self, cx: &Context<'_>) -> Option<usize> {
        let has_long = self.backlogs.values().any(|known| !known.is_short())
            || self.partitions.values().any(|known| known.spilled() > SHORT);
        if !has_long || self.spool.lacks_room {
            return None;
        }
        let short = || self.partitions.values().filter(|known| self.is_short(known));
        let is_wanted = short().any(Partition::wants_load)
            || !self.awaits_metadata(cx)
                && self.backlogs.ids().any(|id| self.can_assign_early(cx, id));
        let used: usize = short().map(Partition::loaded_size).sum();
        self.buffer.longest(PARTS).checked_sub(used).filter(|left| is_wanted && *left > 0)
    }

    /// Returns `true` if the records of a backlog can get their partitions in a pass for short ones.
    pub(super) fn can_assign_early(&self, cx: &Context<'_>, id: BacklogId) -> bool {
        self.backlogs.get(id).is_some_and(Backlog::is_short)
            && self.can_assign(cx, id)
            && (!self.lacks_slot(id) || self.has_slots_for_short())
    }

    /// Returns `true` if a long backlog has to let its partitions drain, since a short one waits for its first slot.
    pub(super) fn yields_slot(&self, backlog: &Backlog) -> bool {
        let is_waiting = |(id, known): (_, &Backlog)| {
            known.awaits_slot() && known.is_short() && self.lacks_slot(id)
        };
        !backlog.is_short() && self.backlogs.iter().any(is_waiting) && self.has_slots_for_short()
    }

    pub(super) fn lacks_slot(&self, id: BacklogId) -> bool {
        self.backlogs.get(id).is_none_or(|known| !known.has_slot())
    }

    /// Returns `true` if long backlogs keep a slot even if each short one gets its first. Otherwise, the oldest record gets the next
    /// one, so that many small topics cannot starve a busy one.
    fn has_slots_for_short(&self) -> bool {
        let wanted = self.backlogs.iter().filter(|(id, known)| {
            known.unassigned() > 0 && known.is_short() && self.lacks_slot(*id)
        });
        let others = self.partitions.values().filter(|known| !self.is_short(known));
        self.free_slots() + others.count() > wanted.count()
    }
}
