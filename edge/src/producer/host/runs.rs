//! Keeps the records of a long queue together, in a buffer that is larger than the processor's caches.
//!
//! If each record of a batch were somewhere else, waiting for memory would take more time than all other work. So the last record
//! of a long queue is followed by a gap, into which the next ones are inserted. All entries must have numbers then, since their
//! order no longer tells their indexes.

use crate::producer::buffer::RecordBuffer;
use crate::producer::entry::{Entry, GAP, Position};

/// The size of the largest gap. Each jump to another gap waits for memory, but a gap should stay in a cache while it fills.
const MAX_GAP: u32 = 16 << 10;

/// A gap has at most one of this number of parts of its queue's size, which bounds the memory that is left unused.
const PARTS: u32 = 4;

impl RecordBuffer<'_> {
    /// Adds an entry for a queue of `queue_size` bytes that ends at `last`. Returns `None` if that has no advantage over
    /// [`append`](Self::append), or if there is no room.
    pub(super) fn insert_after(
        &mut self,
        last: Position,
        queue_size: u32,
        entry: Entry,
    ) -> Option<Position> {
        let fits = |gap: Entry| gap.state == GAP && gap.len >= entry.size();
        if let Some(position) =
            self.following(last).filter(|position| self.get(*position).is_some_and(fits))
        {
            return self.fill_gap(position, Entry { is_inserted: true, ..entry });
        }
        let len = Some((queue_size / PARTS).min(MAX_GAP)).filter(|len| *len >= 3 * entry.size())?;
        let position = self.append_gap(len as usize)?;
        // This gets the memory into the cache in one go.
        self.room(position).fill(0);
        self.fill_gap(position, entry)
    }

    /// Returns `true` if the entry with this number has not been removed.
    pub(super) fn contains_number(&self, wanted: u64) -> bool {
        let mut numbers = self
            .entries(self.oldest())
            .map(|(position, entry)| (self.number(position), entry.is_inserted));
        // An entry that was appended is older than all after it.
        let found = numbers.find(|(number, is_inserted)| {
            *number == Some(wanted) || *number > Some(wanted) && !is_inserted
        });
        found.is_some_and(|(number, _)| number == Some(wanted))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::slots::SlotId;
    use crate::producer::entry::State;
    use std::collections::VecDeque;

    /// Adds to some queues and removes from them at random, and compares the buffer with lists.
    #[test]
    fn queues_keep_their_order_and_content() {
        let mut inserted = 0;
        for seed in 0..20 {
            let mut random = fastrand::Rng::with_seed(seed);
            let mut buffer = RecordBuffer::new(vec![0; random.usize(2_000..6_000)].into());
            let mut queues = vec![VecDeque::<(Position, u64)>::new(); random.usize(1..5)];
            for number in 0..600_u64 {
                let slot = random.usize(..queues.len());
                let state = State::Scratch { partition: SlotId::from_slot(slot as u16) };
                let entry = Entry { is_numbered: true, ..Entry::new(state, random.usize(..40)) };
                let size = 40 * queues[slot].len() as u32;
                let position = queues[slot]
                    .back()
                    .and_then(|(last, _)| buffer.insert_after(*last, size, entry));
                if let Some(position) = position.or_else(|| buffer.append(entry)) {
                    buffer.room(position).fill(number as u8);
                    *buffer.room(position).last_chunk_mut().unwrap() = number.to_ne_bytes();
                    inserted += u32::from(buffer.get(position).unwrap().is_inserted);
                    queues[slot].push_back((position, number));
                } else {
                    let count = random.usize(..=queues[slot].len());
                    queues[slot]
                        .drain(..count)
                        .for_each(|(position, _)| _ = buffer.remove(position));
                    if buffer.is_sparse(0) {
                        buffer.compact(false, |_, from, to| {
                            queues
                                .iter_mut()
                                .flatten()
                                .find(|(position, _)| *position == from)
                                .unwrap()
                                .0 = to;
                        });
                    }
                    check(&buffer, &queues, random.u64(..=number));
                }
            }
        }
        assert!(inserted > 1_000, "{inserted}");
    }

    fn check(buffer: &RecordBuffer<'_>, queues: &[VecDeque<(Position, u64)>], number: u64) {
        for (slot, queue) in (0..).zip(queues) {
            let state = State::Scratch { partition: SlotId::from_slot(slot) };
            let entries = buffer.entries(buffer.oldest()).filter(|(_, entry)| entry.state == state);
            let found = entries.map(|(position, _)| (position, buffer.number(position).unwrap()));
            assert_eq!(VecDeque::from_iter(found), *queue);
            for (position, number) in queue {
                assert!(
                    buffer.record(*position).unwrap().1.iter().all(|byte| *byte == *number as u8)
                );
            }
        }
        let sizes = buffer.entries(buffer.oldest()).map(|(_, entry)| entry.size() as usize);
        assert_eq!(sizes.sum::<usize>(), buffer.used());
        assert_eq!(
            buffer.contains_number(number),
            queues.iter().flatten().any(|(_, known)| *known == number)
        );
    }
}
