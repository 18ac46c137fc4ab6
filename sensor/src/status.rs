//! The counts and causes that a sensor reports.

use core::fmt;
use kafka_codec::{ApiKey, ErrorCode};

/// The fate of all records that the store has ever taken. The counts survive restarts, as they were when a flush ended.
///
/// Each record counts in exactly one of `waiting`, `delivered`, `refused`, `dropped` and `lost`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[non_exhaustive]
pub struct Status {
    /// The number of records in flash that are yet to be delivered.
    pub waiting: u32,
    /// The number of records that the cluster has acknowledged.
    pub delivered: u32,
    /// The number of records that will never be accepted. `refusal` has the cause.
    pub refused: u32,
    /// The number of records that had to make room in a full store, by [`Config::drop_oldest`](crate::Config::drop_oldest),
    /// or that [`Sensor::reset`](crate::Sensor::reset) has dropped.
    pub dropped: u32,
    /// The number of records that were damaged in flash.
    pub lost: u32,
    /// The number of records that may be in the log more often than the other counts say. `doubt` has the cause.
    pub uncertain: u32,
    /// The reason why records wait. It is never `None` while they do. It is also [`Cause::Flash`] once the sensor has
    /// found a page that can no longer be erased. After a restart, that can take another `send`.
    pub cause: Option<Cause>,
    /// The reason for the newest refused record. It is `MessageTooLarge` also if the record no longer fits the buffer.
    pub refusal: Option<ErrorCode>,
    /// The reason for the newest uncertain records.
    pub doubt: Option<Doubt>,
}

/// The reason why a call has failed, or why records wait.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[non_exhaustive]
pub enum Cause {
    /// The bootstrap list is empty or malformed, or has a scheme that asks for TLS, such as `SSL://`. TLS is the modem's job.
    InvalidBootstrap,
    /// The topic's name is not 1 to 249 ASCII letters, digits, dots, underscores and hyphens.
    InvalidTopic,
    /// The region is not whole pages of the flash, or has too few. Or the flash has words above 32 bytes or pages below 128.
    InvalidRegion,
    /// The region holds other data, or a store whose range or page size was different. It is left untouched.
    ///
    /// The data may be the firmware. Check that the region is reserved for the store before you [`erase`](crate::erase) it.
    ForeignData,
    /// A later release has written the store. It is left untouched.
    NewerFormat,
    /// The flash reports errors, does not keep what is written to it, or has a page that can no longer be erased.
    Flash,
    /// The store has no room for the record.
    Full,
    /// The record is too large for the buffer, or for the whole store.
    TooLarge,
    /// The buffer is too small for the topic and the key, a SASL message or a host name.
    ///
    /// SCRAM with Redpanda needs more than the default of 512 bytes. Pass 640 to [`Sensor::open_with`](crate::Sensor::open_with).
    BufferTooSmall,
    /// Nothing has failed. The records wait for a flush, or for its end.
    Pending,
    /// The modem could not connect: the link is down, the name is unknown, or the address is silent or refuses.
    Unreachable,
    /// The connection has ended. Brokers also close it if they expect TLS or SASL.
    Disconnected,
    /// The broker did not respond in time, or the time of the wake has run out.
    TimedOut,
    /// The broker has asked for a pause, because of a quota.
    Throttled,
    /// The broker has responded with this error.
    Broker(ErrorCode),
    /// The broker has no version of this API that the sensor can use.
    Unsupported(ApiKey),
    /// The peer has sent bytes that are no valid response.
    Malformed,
    /// The SASL mechanism has rejected the broker's challenge.
    Sasl,
}

/// The reason why records are [uncertain](Status::uncertain).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[non_exhaustive]
pub enum Doubt {
    // The store saves these numbers.
    /// The search for a batch in doubt has reached [`Config::max_search_bytes`](crate::Config::max_search_bytes), or a
    /// quota has let it download nothing four times in a row.
    SearchLimit = 1,
    /// The sensor may not read the topic, so it could not search for a batch in doubt.
    Unreadable = 2,
    /// Retention or compaction has removed a part of the log in which a batch in doubt may have been.
    LogGap = 3,
    /// The cluster, the topic, the partition or the key has changed while a batch was in doubt.
    TargetChanged = 4,
    /// A batch in doubt could not be built again, after a drop, damage or a change of the buffer.
    BatchBroken = 5,
    /// The broker has rejected the sequence numbers, as it does after a restored backup or an unclean election.
    OutOfSequence = 6,
    /// The records were stored with another [device id](crate::Config::device_id).
    Inherited = 7,
    /// Both copies of the state in flash were damaged, and the counts have started again. Or a page of one can no longer be
    /// erased, and the counts may have gone back.
    StateLost = 8,
    /// The search has not found a batch in doubt, but the broker has the APIs of a Kafka before 2.8. Some of those, such as
    /// Redpanda, hide the records that are not replicated yet.
    OldBroker = 9,
}

impl Doubt {
    pub(crate) fn from_number(number: u8) -> Option<Self> {
        use Doubt::*;
        let all = [
            SearchLimit,
            Unreadable,
            LogGap,
            TargetChanged,
            BatchBroken,
            OutOfSequence,
            Inherited,
            StateLost,
            OldBroker,
        ];
        all.into_iter().find(|doubt| *doubt as u8 == number)
    }
}

impl fmt::Display for Cause {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::InvalidBootstrap => {
                "the bootstrap list needs entries such as host:9092, without a scheme for TLS"
            }
            Self::InvalidTopic => "the name of the topic is invalid",
            Self::InvalidRegion => {
                "the region is not whole pages of a supported flash, or has too few"
            }
            Self::ForeignData => {
                "the region holds other data, or a store with another range; check that it is reserved for the store before erasing it"
            }
            Self::NewerFormat => "a later release has written the store",
            Self::Flash => "the flash has failed",
            Self::Full => "the store is full",
            Self::TooLarge => "the record is too large for the buffer or the store",
            Self::BufferTooSmall => {
                "the buffer is too small for a request, a SASL message or a host name; SCRAM with Redpanda needs 640 bytes"
            }
            Self::Pending => "the records wait for a flush",
            Self::Unreachable => "the broker cannot be reached",
            Self::Disconnected => "the connection has ended; the broker may expect TLS or SASL",
            Self::TimedOut => "the time ran out before the broker responded",
            Self::Throttled => "the broker has asked for a pause",
            Self::Broker(code) => return write!(f, "the broker responds with {code}"),
            Self::Unsupported(api) => {
                return write!(f, "the broker lacks a usable version of {api}");
            }
            Self::Malformed => "the peer has sent no valid response",
            Self::Sasl => "the SASL mechanism has rejected the broker's challenge",
        })
    }
}

impl core::error::Error for Cause {}
