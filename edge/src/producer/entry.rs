//! The header of a record in the producer's buffer.

use crate::base::ids::TopicId;
use crate::base::slots::SlotId;
use crate::producer::record::{PartitionId, Target};
use core::num::NonZeroU32;

/// The header of a record in the buffer.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Entry {
    pub(super) state: State,
    /// The size of the record, with its timestamp.
    pub(super) len: u32,
    /// `true` if the record was the last of its batch. A broker recognizes a retry only if it has the same records.
    pub(super) ends_batch: bool,
    /// `true` if the record's ticket does not name its partition.
    pub(super) has_topic_ticket: bool,
    /// `true` if the record is followed by its number among all that were accepted.
    pub(super) is_numbered: bool,
    /// `true` if the record begins with its own timestamp.
    pub(super) has_timestamp: bool,
    /// `true` if the entry has filled a gap, so that older ones can follow it.
    pub(super) is_inserted: bool,
    /// `true` if a broker has named the record as invalid. It is refused once the records before it are complete.
    pub(super) is_invalid: bool,
}

/// The stages of a record, in their order. It can skip the first.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum State {
    /// It waits for its keeper, for the topic's metadata, or for a partition slot.
    Unpartitioned { topic: TopicId, target: Target },
    /// It is in the queue of its partition.
    Queued { partition: PartitionId, next: Option<Position> },
    /// It stands for this number of removed entries.
    Removed(u32),
    /// It is no record, but memory that a keeper has borrowed for a partition.
    Scratch { partition: PartitionId },
}

/// The state of room that is kept for later entries.
#[cfg(feature = "std")]
pub(super) const GAP: State = State::Removed(0);

/// The position of an entry in the buffer.
// Holds the offset plus 1, so that an `Option` packs into 4 bytes.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Position(NonZeroU32);

// The byte with the state and the flags.
const STATE: u8 = 0b11;
const UNPARTITIONED: u8 = 0;
const SCRATCH: u8 = 1;
const QUEUED: u8 = 2;
const REMOVED: u8 = 3;
const ENDS_BATCH: u8 = 0b100;
const TOPIC_TICKET: u8 = 0b1000;
const NUMBERED: u8 = 0b1_0000;
const TIMESTAMP: u8 = 0b10_0000;
const INSERTED: u8 = 0b100_0000;
const INVALID: u8 = 0b1000_0000;

impl Entry {
    /// The size of a packed entry. Unpacked, it takes 20 bytes, as much as a typical reading.
    pub(super) const SIZE: usize = 10;

    /// The size of the longest record. Its length is packed into three bytes.
    pub(super) const MAX_LEN: usize = 0xff_ffff;

    pub(super) fn new(state: State, len: usize) -> Self {
        Self {
            state,
            len: len as u32,
            ends_batch: false,
            has_topic_ticket: false,
            is_numbered: false,
            has_timestamp: false,
            is_inserted: false,
            is_invalid: false,
        }
    }

    /// Returns the size of the entry with its record.
    pub(super) fn size(&self) -> u32 {
        Self::SIZE as u32 + self.len + if self.is_numbered { size_of::<u64>() as u32 } else { 0 }
    }

    pub(super) fn is_removed(&self) -> bool {
        matches!(self.state, State::Removed(_))
    }

    /// Returns the number of appended entries that this one stands for.
    pub(super) fn count(&self) -> u64 {
        if let State::Removed(count) = self.state { count.into() } else { 1 }
    }

    /// Returns the next record in the queue of the partition.
    pub(super) fn next(&self) -> Option<Position> {
        match self.state {
            State::Queued { next, .. } => next,
            _ => None,
        }
    }

    // Most callers use few of the fields. Inlining this, `unpack` and their callers in the buffer lets a host skip the others.
    #[cfg_attr(feature = "std", inline(always))]
    pub(super) fn pack(self) -> [u8; Self::SIZE] {
        let (state, slot, value) = match self.state {
            State::Unpartitioned { topic, target } => {
                (UNPARTITIONED, topic.slot(), target.pack() as u32)
            }
            State::Scratch { partition } => (SCRATCH, partition.slot(), 0),
            State::Queued { partition, next } => {
                (QUEUED, partition.slot(), next.map_or(0, |next| next.0.get()))
            }
            State::Removed(count) => (REMOVED, 0, count),
        };
        let flag = |is_set, bit| if is_set { bit } else { 0 };
        let flags = state
            | flag(self.ends_batch, ENDS_BATCH)
            | flag(self.has_topic_ticket, TOPIC_TICKET)
            | flag(self.is_numbered, NUMBERED)
            | flag(self.has_timestamp, TIMESTAMP)
            | flag(self.is_inserted, INSERTED)
            | flag(self.is_invalid, INVALID);
        let ([a, b, c, d], [e, f, g, _]) = (value.to_le_bytes(), self.len.to_le_bytes());
        let [h, i] = slot.to_le_bytes();
        [a, b, c, d, e, f, g, flags, h, i]
    }

    #[cfg_attr(feature = "std", inline(always))]
    pub(super) fn unpack(bytes: &[u8; Self::SIZE]) -> Self {
        let [a, b, c, d, e, f, g, flags, h, i] = *bytes;
        let (value, slot) = (u32::from_le_bytes([a, b, c, d]), u16::from_le_bytes([h, i]));
        let (topic, partition) = (TopicId::from_slot(slot), PartitionId::from_slot(slot));
        let state = match flags & STATE {
            UNPARTITIONED => State::Unpartitioned { topic, target: Target::unpack(value as i32) },
            SCRATCH => State::Scratch { partition },
            QUEUED => State::Queued { partition, next: NonZeroU32::new(value).map(Position) },
            _ => State::Removed(value),
        };
        Self {
            state,
            len: u32::from_le_bytes([e, f, g, 0]),
            ends_batch: flags & ENDS_BATCH != 0,
            has_topic_ticket: flags & TOPIC_TICKET != 0,
            is_numbered: flags & NUMBERED != 0,
            has_timestamp: flags & TIMESTAMP != 0,
            is_inserted: flags & INSERTED != 0,
            is_invalid: flags & INVALID != 0,
        }
    }
}

/// A set of the flags of an entry that its batches change. Setting them in place takes less code than packing the entry again.
#[derive(Clone, Copy)]
pub(super) struct Marks(u8);

impl Marks {
    pub(super) const ENDS_BATCH: Self = Self(ENDS_BATCH);
    pub(super) const INVALID: Self = Self(INVALID);
    pub(super) const ALL: Self = Self(ENDS_BATCH | INVALID);

    /// Sets or clears these flags in a packed entry.
    pub(super) fn apply(self, [.., flags, _, _]: &mut [u8; Entry::SIZE], is_set: bool) {
        *flags = if is_set { *flags | self.0 } else { *flags & !self.0 };
    }
}

impl Position {
    pub(super) fn new(offset: u32) -> Self {
        Self(NonZeroU32::MIN.saturating_add(offset))
    }

    pub(super) fn offset(self) -> u32 {
        self.0.get() - 1
    }

    /// Updates a cursor that points to this entry, which has moved to `to`.
    pub(super) fn forward(self, cursor: &mut Option<Self>, to: Self) {
        if *cursor == Some(self) {
            *cursor = Some(to);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_entry_survives_packing() {
        let (topic, partition) = (TopicId::from_slot(0xf012), PartitionId::from_slot(0xe034));
        let targets = [Target::Any, Target::Hash(1), Target::Hash(i32::MAX), Target::Index(0)];
        let others = [
            State::Scratch { partition },
            State::Queued { partition, next: None },
            State::Queued { partition, next: Some(Position::new(0)) },
            State::Removed(7),
        ];
        for state in [targets.map(|target| State::Unpartitioned { topic, target }), others].concat()
        {
            for ends_batch in [false, true] {
                let entry = Entry {
                    state,
                    len: 0x9a_bcde,
                    ends_batch,
                    has_topic_ticket: !ends_batch,
                    is_numbered: ends_batch,
                    has_timestamp: !ends_batch,
                    is_inserted: ends_batch,
                    is_invalid: !ends_batch,
                };
                assert_eq!(Entry::unpack(&entry.pack()), entry);
            }
        }
    }
}
