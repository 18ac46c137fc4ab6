//! Divides the room that a store has for values.
//!
//! A store drains only if it can save the identity, the backlogs and one partition. So a new backlog or offset waits unless it
//! leaves room for those, and partitions take turns in the rest.

use kafka_codec::session::MAX_TOPIC_NAME_LEN;

// The sizes that values reach after millions of records.
/// The identity or a partition.
const UNNAMED_LEN: usize = 48;
/// A backlog, an offset or the member id, without the name.
const NAMED_LEN: usize = 28;
/// The fields of a partition that it can do without.
const PARTITION_EXTRAS_LEN: usize = 15;
const TYPICAL_NAME_LEN: usize = 20;

/// The room for values, and its use. All sizes include the store's overhead.
#[derive(Default)]
pub(super) struct Budget {
    overhead: usize,
    room: usize,
    /// The number of bytes that were needed when the store reported its room, unless that is out of date.
    reserved_for: Option<usize>,
    pub(super) backlog_bytes: usize,
    pub(super) offset_bytes: usize,
}

/// The values that the client has or wants, besides the stored backlogs and offsets.
pub(super) struct Demand {
    pub(super) partitions: usize,
    pub(super) member_id_len: Option<usize>,
    /// The sizes of the names in the next new backlog and in the next new offset.
    pub(super) new_backlog: Option<usize>,
    pub(super) new_offset: Option<usize>,
}

impl Budget {
    pub(super) fn new(overhead: usize) -> Self {
        Self { overhead, ..Self::default() }
    }

    pub(super) fn overhead(&self) -> usize {
        self.overhead
    }

    /// Returns the size of a backlog or an offset.
    pub(super) fn named_size(&self, name_len: usize) -> usize {
        self.overhead + NAMED_LEN + name_len
    }

    fn optional_size(&self, name_len: Option<usize>) -> usize {
        name_len.map_or(0, |len| self.named_size(len))
    }

    fn unnamed_size(&self) -> usize {
        self.overhead + UNNAMED_LEN
    }

    /// Returns the size of the stored values, with the identity and `partitions` partitions, but at least one.
    fn used(&self, demand: &Demand, partitions: usize) -> usize {
        // Offsets leave room for the first backlog.
        self.backlog_bytes.max(self.named_size(TYPICAL_NAME_LEN))
            + self.offset_bytes
            + self.optional_size(demand.member_id_len)
            + (1 + partitions.max(1)) * self.unnamed_size()
    }

    /// Returns the size of the stored and the new values, with a single partition.
    fn needed(&self, demand: &Demand) -> usize {
        let backlog = demand.new_backlog.filter(|_| self.backlog_bytes > 0);
        self.used(demand, 1) + self.optional_size(backlog) + self.optional_size(demand.new_offset)
    }

    /// Returns the needed and the wanted room for a client with these numbers of slots, if the store has to be asked.
    pub(super) fn next_request(
        &self,
        demand: &Demand,
        produced: usize,
        consumed: usize,
    ) -> Option<(usize, usize)> {
        let needed = self.needed(demand);
        let typical = (2 + produced + consumed) * self.named_size(TYPICAL_NAME_LEN);
        let partitions = produced * self.unnamed_size();
        // Partitions get none of the last eighth.
        let wanted = (typical + partitions).max((needed + partitions) / 7 * 8);
        (self.reserved_for != Some(needed)).then_some((needed, wanted))
    }

    pub(super) fn handle_reserved(&mut self, needed: usize, room: usize) {
        (self.reserved_for, self.room) = (Some(needed), room);
    }

    /// Notes that the store's room may have changed.
    pub(super) fn invalidate(&mut self) {
        self.reserved_for = None;
    }

    /// Returns `true` if the new values would not fit even beside a single partition.
    pub(super) fn is_exceeded(&self, demand: &Demand) -> bool {
        self.needed(demand) > self.room
    }

    /// Returns the number of new backlogs that may be added: the next one if it fits, and others if there is plenty of room.
    pub(super) fn new_backlogs(&self, demand: &Demand) -> usize {
        if self.backlog_bytes > 0 && !self.admits(demand, demand.new_backlog) {
            return 0;
        }
        let plenty = (self.room / 2)
            .saturating_sub(self.needed(demand) + demand.partitions * self.unnamed_size());
        1 + plenty / (self.named_size(MAX_TOPIC_NAME_LEN) + self.unnamed_size())
    }

    pub(super) fn admits_offset(&self, demand: &Demand) -> bool {
        self.admits(demand, demand.new_offset)
    }

    fn admits(&self, demand: &Demand, name_len: Option<usize>) -> bool {
        name_len.is_none_or(|len| {
            self.used(demand, demand.partitions) + self.named_size(len) <= self.room
        })
    }

    /// Returns `true` if `bytes` that only save round trips leave room for all other values, and for another partition.
    pub(super) fn has_spare(&self, demand: &Demand, bytes: usize) -> bool {
        let partitions = demand.partitions * (self.unnamed_size() + PARTITION_EXTRAS_LEN);
        self.needed(demand) + partitions + bytes <= self.room - self.room / 4
    }

    /// Returns the number of partitions that may have a value.
    pub(super) fn max_partitions(&self, demand: &Demand) -> usize {
        // An eighth stays free, so that flash is not erased for each save.
        let spare = (self.room - self.room / 8).saturating_sub(self.needed(demand));
        1 + spare / self.unnamed_size()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_wanted_room_gives_each_slot_a_value_however_large_the_offsets_are() {
        let demand =
            Demand { partitions: 0, member_id_len: None, new_backlog: None, new_offset: None };
        for offset_bytes in [0, 1_000, 30_000, 1_000_000] {
            let mut budget = Budget { offset_bytes, ..Budget::new(8) };
            let (needed, wanted) = budget.next_request(&demand, 8, 400).unwrap();
            budget.handle_reserved(needed, wanted);
            assert!(budget.max_partitions(&demand) >= 8, "{offset_bytes} bytes");
        }
    }
}
