//! Reports about records and about the client.

use core::fmt;
use kafka_codec::ErrorCode;

/// The delivery report of a record.
#[doc(alias = "delivery report")]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[non_exhaustive]
pub enum Outcome {
    /// The cluster has acknowledged it.
    Delivered,
    /// The cluster will never store it.
    Refused(Reason),
    /// It was delivered or refused. A device remembers eight ranges of refused records, and merges the oldest if there are more.
    /// Likewise, any client remembers four ranges that its store has lost. The counts in the status stay exact.
    Unknown,
}

/// The reason why a record was given up.
///
/// A [`RefusalCause`] has more detail.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum Reason {
    /// It is larger than the topic accepts.
    TooLarge,
    /// The topic does not accept it. For example, compacted topics need a key. Also the reason for a record that the store has lost
    /// or dropped, or that has made room since its topic is missing or forbidden. A [`RefusalCause`] tells these apart.
    Invalid,
}

/// The cause for which a record was refused, in more detail than its [`Reason`].
/// [`Kafka::refusal_cause`](crate::Kafka::refusal_cause) returns it.
///
/// There is none for discarded records, since those are from earlier runs and have no tickets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[non_exhaustive]
pub enum RefusalCause {
    /// The record is larger than the topic or the store accepts.
    TooLarge,
    /// The broker has rejected the record as invalid, for example for its timestamp, or since a compacted topic needs a key.
    Invalid,
    /// The record's topic or partition is missing or forbidden, and other topics needed the room.
    TopicUnavailable,
    /// The record was [dropped](crate::Options::drop_oldest) from a full store.
    Dropped,
    /// The store has lost the record.
    Lost,
    /// The client no longer knows the cause. If the [`Outcome`] is unknown too, the record may have been delivered.
    Unknown,
}

impl RefusalCause {
    pub(crate) fn reason(self) -> Reason {
        if self == Self::TooLarge { Reason::TooLarge } else { Reason::Invalid }
    }
}

/// The work of a client so far, and its delivery guarantee: a summary of its [`Status`](crate::Status), which has more counts and
/// the whole problem.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub struct Report {
    /// The number of records [accepted](crate::Status::taken), since the store was first used.
    pub taken: u64,
    /// The number of records that [no loss of power can take away](crate::Status::stored).
    pub stored: u64,
    /// The number of records that were sent, and are not acknowledged yet.
    pub in_flight: u64,
    /// The number of records that [the cluster has stored](crate::Status::delivered).
    pub delivered: u64,
    /// The number of records that [the cluster will never store](crate::Status::refused).
    pub refused: u64,
    /// The delivery guarantee for records that the client accepts now.
    pub promise: Promise,
    /// The cause of the client's newest [`Problem`](crate::Problem), if there is any.
    pub trouble: Option<Trouble>,
}

impl Report {
    /// Returns the number of records that are neither delivered nor refused.
    pub const fn waiting(&self) -> u64 {
        // Another device with a copy of the store can have delivered more.
        self.taken.saturating_sub(self.delivered + self.refused)
    }
}

/// Shows the numbers of records that were accepted, delivered and refused, and the trouble.
impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} taken, {} delivered", self.taken, self.delivered)?;
        if self.refused > 0 {
            write!(f, ", {} refused", self.refused)?;
        }
        match self.trouble {
            Some(trouble) => write!(f, ": {trouble}"),
            None => Ok(()),
        }
    }
}

/// The delivery guarantee: the number of times that a record can be in its topic.
#[doc(alias("delivery guarantee", "exactly once", "idempotent"))]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum Promise {
    /// Exactly once, also if the power fails.
    Once,
    /// Exactly once, unless the power fails.
    OnceWhileRunning,
    /// At least once. The client cannot always find out whether an unacknowledged batch was written, or has had to resend one.
    AtLeastOnce,
}

/// The reason why a client cannot work: a summary of a [`Cause`](crate::Cause). The client tries again by itself.
///
/// Some reasons are usual for a moment, and go away: for example, a topic that is being created is unknown at first. A
/// [`Problem`](crate::Problem) also says what fails and where.
#[doc(alias = "error")]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[repr(u8)]
pub enum Trouble {
    /// No connection to a broker. The error is that of the transport. On hosts, the crate `log` gets its text.
    Unreachable(embedded_io_async::ErrorKind) = 1,
    /// An address in the settings is not a host and a port, such as `kafka-1:9092`.
    Address,
    /// No broker has responded in time.
    NoAnswer,
    /// A connection was closed, or a broker has sent something that is not a Kafka response. If this happens each time, the
    /// broker may expect TLS or SASL. [`Cause`](crate::Cause) tells more.
    Disconnected,
    /// A broker refuses requests with this error.
    Refused(ErrorCode),
    /// SASL authentication fails with this error: `SaslAuthenticationFailed` for a wrong name, password or token, or
    /// `UnsupportedSaslMechanism`. The first also means that the broker has not proved that it knows the password.
    /// `IllegalSaslState` means that this address expects no SASL.
    #[doc(alias = "SASL")]
    Login(ErrorCode),
    /// A broker does not support a request that the client needs, or its response to one
    /// [cannot be decoded](crate::Cause::Undecodable).
    Unsupported,
    /// A topic has more partitions than there are slots for in the program's [`Memory`](crate::Memory). Or the store has
    /// records of more partitions, from a program with more memory: they and new records wait.
    Partitions,
    /// Records were left out, since they cannot be read. If the reason is
    /// [`BufferTooSmall`](kafka_codec::ErrorKind::BufferTooSmall), they need more memory.
    Unreadable(kafka_codec::ErrorKind),
    /// A request or the SASL credentials do not fit into the client's memory. Give it more.
    Memory,
    /// The store fails, or has lost records, which the report counts as refused. While it fails, records wait in memory.
    Store,
}

impl fmt::Display for Trouble {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unreachable(kind) => write!(f, "no connection to a broker ({kind})"),
            Self::Address => {
                f.write_str("an address is not a host and a port, such as kafka-1:9092")
            }
            Self::NoAnswer => f.write_str("no broker has answered in time"),
            Self::Disconnected => {
                f.write_str("the connection was closed: if it always is, try TLS or a login")
            }
            Self::Refused(error) => write!(f, "a broker refuses requests: {error}"),
            Self::Login(error) => write!(f, "a broker refuses the login: {error}"),
            Self::Unsupported => f.write_str("a broker does not support a request"),
            Self::Partitions => {
                f.write_str("a topic has more partitions than the client's memory has places")
            }
            Self::Unreadable(kind) => write!(f, "records were left out: {kind}"),
            Self::Memory => f.write_str("a request does not fit: give the client more memory"),
            Self::Store => f.write_str("the store fails"),
        }
    }
}

/// The effect of a loss of power at this moment. [`Kafka::try_finish`](crate::Kafka::try_finish) returns it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum PowerOff {
    /// Records, acknowledgements or offsets are only in memory. With a store, this ends as soon as that has caught up, unless it
    /// is full or fails.
    Unsafe,
    /// Nothing is lost, and the next start continues the work.
    Safe,
    /// No work is left: all records are delivered or refused, the program has consumed its topics to their end, and the
    /// offsets are committed.
    Done,
}
