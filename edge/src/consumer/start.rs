//! The records at which a consumer can begin.

/// The record from which a topic is read if there is no committed offset, like `auto.offset.reset`.
#[doc(alias = "auto.offset.reset")]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum Start {
    /// The oldest record that the topic has.
    #[doc(alias = "earliest")]
    Oldest,
    /// The next record of each partition once the client has reached its leader for the first time. It visits all leaders before
    /// it reads, which takes one connection setup each. Partitions that are added later are read from their oldest record.
    #[doc(alias = "latest")]
    Newest,
}

/// The record from which a partition is read. [`Consumer::seek`](crate::Consumer::seek) takes it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[non_exhaustive]
pub enum StartAt {
    /// The oldest record that the partition has.
    #[doc(alias = "seekToBeginning")]
    Oldest,
    /// The next record that is written, once the client has asked the leader.
    #[doc(alias = "seekToEnd")]
    Newest,
    /// The record with this offset. If the topic has deleted it, the consumer gets [`Event::Missed`](crate::Event::Missed) first. If the
    /// log ends before it, the client continues at the end, and reports `OffsetOutOfRange`.
    Offset(i64),
    /// The first record whose timestamp is at least this, in milliseconds since 1970. If there is none, the end of the log.
    Time(i64),
}

impl StartAt {
    pub(super) const fn of(start: Start) -> Self {
        match start {
            Start::Oldest => Self::Oldest,
            Start::Newest => Self::Newest,
        }
    }

    pub(super) fn is_negative(self) -> bool {
        matches!(self, Self::Offset(..0) | Self::Time(..0))
    }
}
