//! The partitions that a program chooses, and where it starts in them.

use crate::consumer::assignment::key::KeyReviewer;
use crate::consumer::start::{Start, StartAt};
use crate::status::cause::SelectionFault;

/// The partitions of a topic to read, and the record to start at. [`Kafka::subscribe`](crate::Kafka::subscribe) takes it.
///
/// It defaults to all partitions, from their oldest records on. A committed offset takes precedence over the start.
/// Only the selected partitions take slots, and a store forgets the offsets of the topic's other partitions.
///
/// ```
/// use kafka_edge::{Selection, Start};
///
/// let own_commands = Selection::new().key(b"sensor-7");
/// let live = Selection::new().start(Start::Newest);
/// let replay = Selection::new().partitions(&[0, 3]).start_time(1_790_000_000_000);
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[must_use]
pub struct Selection<'s> {
    pub(super) partitions: Partitions<'s>,
    pub(super) start: StartAt,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub(super) enum Partitions<'s> {
    All,
    Listed(&'s [i32]),
    OfKey(&'s [u8], KeyReviewer),
}

impl<'s> Selection<'s> {
    /// Returns all partitions, from their oldest records on.
    pub const fn new() -> Self {
        Self { partitions: Partitions::All, start: StartAt::Oldest }
    }

    /// Reads only these partitions, like `assign` in Java's consumer. Replaces a [`key`](Self::key).
    ///
    /// A partition that the topic lacks is reported, and read from its oldest record once it exists.
    #[doc(alias = "assign")]
    pub const fn partitions(self, partitions: &'s [i32]) -> Self {
        Self { partitions: Partitions::Listed(partitions), ..self }
    }

    /// Reads only the partition to which this client and Java's producer send the records with `key`. Replaces
    /// [`partitions`](Self::partitions).
    ///
    /// The consumer gets all records of that partition, so compare [their keys](crate::Received::key). If the topic grows and the
    /// key moves, the client finishes the old partition, and reads the new one from its oldest record. That needs no second slot.
    /// With a store, it returns [`Revoked`](crate::Event::Revoked) in between, and continues only after a successful commit.
    /// If the topic has gained several partitions, and a number in between would have led to a third one, the consumer gets
    /// [`Event::Missed`](crate::Event::Missed). To avoid that, add one partition at a time, and let the devices catch up.
    ///
    /// Producers with old metadata still write to the old partition, so the client returns to it until it has run for six minutes
    /// or restarted eight times. Such late records arrive out of order. If the key moves back to a partition that the client has given
    /// up, the consumer gets its records again.
    pub const fn key(self, key: &'s [u8]) -> Self {
        Self { partitions: Partitions::OfKey(key, KeyReviewer::NEW), ..self }
    }

    /// Starts at the oldest record, or after the newest one.
    pub const fn start(self, start: Start) -> Self {
        Self { start: StartAt::of(start), ..self }
    }

    /// Starts at this offset in each partition.
    ///
    /// If the topic has deleted the record, the consumer gets [`Event::Missed`](crate::Event::Missed) first. If the log ends before
    /// `offset`, the client starts at its end, and reports `OffsetOutOfRange`.
    pub const fn start_offset(self, offset: i64) -> Self {
        Self { start: StartAt::Offset(offset), ..self }
    }

    /// Starts at the first record of each partition whose timestamp is at least `unix_ms`, in milliseconds since 1970. If there is
    /// none, starts at the end of the log.
    #[doc(alias = "offsetsForTimes")]
    pub const fn start_time(self, unix_ms: i64) -> Self {
        Self { start: StartAt::Time(unix_ms), ..self }
    }

    fn list(&self) -> &'s [i32] {
        if let Partitions::Listed(list) = self.partitions { list } else { &[] }
    }

    pub(crate) fn check(&self, is_member: bool) -> Result<(), SelectionFault> {
        if self.start.is_negative() || self.list().iter().any(|index| *index < 0) {
            return Err(SelectionFault::Negative);
        }
        match self.partitions {
            Partitions::Listed([]) => Err(SelectionFault::Empty),
            Partitions::Listed(_) | Partitions::OfKey(..) if is_member => {
                Err(SelectionFault::InGroup)
            }
            _ => Ok(()),
        }
    }
}

impl Default for Selection<'_> {
    fn default() -> Self {
        Self::new()
    }
}

/// Selects all partitions.
impl From<Start> for Selection<'_> {
    fn from(start: Start) -> Self {
        Self::new().start(start)
    }
}
