//! The terms on which a partition sends its records.

/// The records of a partition that the sender may put into batches.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Permit {
    /// All that are queued. The sender gives them sequence numbers, and may have several batches in flight.
    Unlimited,
    /// Only the oldest `records`, which have sequence numbers already, and only in one batch at a time. Not all of them need
    /// to be queued yet. The log may have them from an earlier attempt if they `may_be_written`.
    Limited { records: u32, may_be_written: bool, gate: Gate },
}

/// The condition for the next batch under a [`Permit::Limited`].
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Gate {
    Closed,
    Open,
    /// All permitted records have to be queued.
    OpenIfWhole,
}

/// The oldest records of a partition, which have just completed.
#[derive(Clone, Copy, Default)]
pub(crate) struct Completed {
    pub(crate) delivered: u32,
    pub(crate) refused: u32,
    /// The number after that of the last one, if the records have numbers.
    pub(crate) end: u64,
}

impl Permit {
    /// Returns the number of records that have their sequence numbers before they are in a batch.
    pub(super) fn numbered(self) -> u32 {
        match self {
            Self::Unlimited => 0,
            Self::Limited { records, .. } => records,
        }
    }

    /// Returns `true` if a batch may leave once its records are queued.
    pub(crate) fn allows_batch(self) -> bool {
        !matches!(self, Self::Limited { records: 0, .. } | Self::Limited { gate: Gate::Closed, .. })
    }
}
