//! Compares records of store format 1 with those that the log has under their sequence numbers.
//!
//! Format 1 has no cluster id, so its producer id may belong to somebody else.

use crate::base::fingerprint::Fingerprint;
use crate::base::ids::ValueKey;
use crate::context::Context;
use crate::producer::Producer;
use crate::producer::checkpoint::findings::Verdict;
use crate::producer::checkpoint::{Event, State};
use crate::producer::entry::{self, Entry, Position};
use crate::producer::record::PartitionId;
use crate::producer::spool::{CensusState, StoredRecord};
use core::ops::{ControlFlow, Range};

/// The progress of a pass through the store that computes the digest of some records.
pub(crate) struct Comparison {
    partition: PartitionId,
    key: Option<ValueKey>,
    /// The records that are left.
    numbers: Range<u64>,
    digest: Fingerprint,
}

impl Comparison {
    pub(crate) fn add(&mut self, entry: Option<&StoredRecord<'_>>) -> ControlFlow<()> {
        if let Some(record) =
            entry.filter(|record| record.target.is_none() && Some(record.owner) == self.key)
            && record.number == self.numbers.start
        {
            self.digest = self.digest.extend(record.bytes);
            self.numbers.start += 1;
        }
        if self.numbers.is_empty() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    }
}

impl Producer<'_> {
    /// Returns the comparison that a verdict waits for.
    pub(crate) fn next_comparison(&self) -> Option<Comparison> {
        self.partitions.iter().find_map(|(partition, known)| {
            let checkpoint = &known.checkpoint;
            let State::Answered(_, Verdict::HasIfEqual { first, count, .. }) = *checkpoint.state()
            else {
                return None;
            };
            let numbers = checkpoint.progress().done() + u64::from(first)
                ..checkpoint.progress().done() + u64::from(count);
            Some(Comparison {
                partition,
                key: checkpoint.key(),
                numbers,
                digest: Fingerprint::default(),
            })
        })
    }

    pub(crate) fn end_comparison(
        &mut self,
        cx: &mut Context<'_>,
        comparison: &Comparison,
    ) -> Option<()> {
        let id = comparison.partition;
        let checkpoint = &self.partitions.get(id)?.checkpoint;
        let State::Answered(_, Verdict::HasIfEqual { count, digest, is_exact, .. }) =
            *checkpoint.state()
        else {
            return None;
        };
        let is_equal = comparison.numbers.is_empty() && comparison.digest.pack() as u32 == digest;
        let verdict = if is_equal { Verdict::Has { count, is_exact } } else { Verdict::UNKNOWN };
        if is_equal && is_exact {
            // The later records were never sent, so it does not matter if some of them are missing.
            let partition = self.partitions.get_mut(id)?;
            partition.apply(Event::Shorten { count, end: comparison.numbers.end });
            if partition.checkpoint.reservation().missing() > 0 {
                self.spool.census = CensusState::Needed;
            }
        }
        self.handle_verdict(cx, id, verdict);
        Some(())
    }

    /// Sets memory aside for a compressed batch of a partition and its records. They once fitted into a request together.
    pub(crate) fn reserve_scratch(&mut self, partition: PartitionId) {
        let size = self.settings.request_size;
        (1..=4).rev().find_map(|quarters| {
            self.allocate(Entry::new(entry::State::Scratch { partition }, size / 4 * quarters))
        });
    }

    pub(crate) fn scratch(&mut self, partition: PartitionId) -> Option<&mut [u8]> {
        self.buffer.record_mut(self.find_scratch(partition)?)
    }

    pub(crate) fn release_scratch(&mut self, partition: PartitionId) {
        if let Some(position) = self.find_scratch(partition) {
            self.buffer.remove(position);
            self.spool.lacks_room = false;
        }
    }

    fn find_scratch(&self, partition: PartitionId) -> Option<Position> {
        let mut entries = self.buffer.entries(self.buffer.oldest());
        entries
            .find(|(_, entry)| entry.state == entry::State::Scratch { partition })
            .map(|(position, _)| position)
    }
}
