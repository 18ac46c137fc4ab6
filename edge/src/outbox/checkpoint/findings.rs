//! The findings of a recovery about the reserved records of a partition.

/// The leader's answers about a partition on the current connection.
#[derive(Clone, Copy, Default)]
pub(crate) struct Findings {
    /// The question whose answer is needed next.
    pub(crate) question: Question,
    /// `true` if the partition is in the requests that are under way.
    pub(crate) is_asked: bool,
    /// `true` if the log is read without asking for the list of producers.
    pub(crate) skips_listing: bool,
    /// The result of DescribeProducers, if it lists the producer.
    pub(crate) described: Option<Described>,
    /// The time of the producer's last batch, or -1.
    pub(crate) last_timestamp: i64,
    pub(crate) log_end: i64,
}

/// The meaning of the producer's last sequence number at the leader. The log may have to confirm `Has`.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Described {
    /// The log has exactly this number of reserved records.
    Has(u32),
    Behind,
    Foreign,
}

impl From<Described> for Verdict {
    fn from(described: Described) -> Self {
        match described {
            Described::Has(count) => Self::Has { count, is_exact: true },
            Described::Behind => Self::Behind,
            Described::Foreign => Self::Foreign,
        }
    }
}

/// The questions of a recovery, in their order.
#[derive(Clone, Copy, Default, PartialEq, PartialOrd)]
pub(crate) enum Question {
    /// Any offset. An answer proves that the broker is the leader, since a follower also answers the next question.
    #[default]
    Leadership,
    /// The producer's last sequence number.
    Producers,
    /// The end of the log, with the records that are not replicated yet.
    LogEnd,
    /// The high watermark, until it has reached that end. Without a batch in doubt, this is the only question.
    HighWatermark,
    /// The batches after the last one known to be acknowledged, if the leader has forgotten the producer, or what it says has to
    /// be confirmed.
    Log,
}

/// The progress of a recovery that outlasts its connection, and a restart. The log has been read up to the partition's log offset.
#[derive(Clone, Copy, Default, PartialEq)]
pub(crate) struct Search {
    /// The end of the log when the search began, or 0. The batch in doubt was sent before.
    pub(crate) end: i64,
    /// `true` if records that had to be read were deleted.
    pub(crate) has_hole: bool,
    pub(crate) listing: Listing,
}

/// The state of the leader's list of producers, in a recovery.
#[derive(Clone, Copy, Default, PartialEq)]
pub(crate) enum Listing {
    /// It is asked for next.
    #[default]
    Wanted = 0,
    /// It is long, and its end has not arrived. The next connection reads the log instead, since a search can be resumed.
    Unfinished = 1,
    /// It does not have the producer.
    Lacking = 2,
}

/// The result of a recovery.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Verdict {
    /// The log has the first `count` reserved records. It may have more, unless that `is_exact`.
    Has { count: u32, is_exact: bool },
    /// Stands for `Has`, provided that the stored records from `first` to `count` have this digest.
    HasIfEqual { first: u32, count: u32, digest: u32, is_exact: bool },
    /// The cluster has lost acknowledged records, so the leader expects an earlier sequence number.
    Behind,
    /// A copy of the store has used the producer id too.
    Foreign,
}

impl Verdict {
    /// Nothing is known.
    pub(crate) const UNKNOWN: Self = Self::Has { count: 0, is_exact: false };
}
