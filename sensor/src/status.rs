//! The counts and causes that a sensor reports.

use core::fmt;
use kafka_codec::{ApiKey, ErrorCode};

/// The counts of what has happened to all records that were ever stored.
///
/// The counts are saved at the end of each flush, so they survive restarts.
///
/// Each record counts in exactly one of `waiting`, `delivered`, `refused`, `dropped` and `lost`. So their sum is the number of
/// records that were ever stored, which tells a program with numbered records where to continue after a restart.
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
    /// The number of records that were dropped to free space in a full store (see
    /// [`Config::drop_oldest`](crate::Config::drop_oldest)), or by [`Sensor::reset`](crate::Sensor::reset).
    pub dropped: u32,
    /// The number of records that were damaged in flash.
    pub lost: u32,
    /// The number of records for which exactly-once delivery is not guaranteed. Such a record may be in the log twice,
    /// or may be in the log although it counts as refused, dropped or lost. `doubt` has the cause.
    pub uncertain: u32,
    /// The reason why records wait. It is never `None` while they do.
    ///
    /// Even if no record waits, it is [`Cause::Flash`] once the sensor has found a page that can no longer be erased.
    /// After a restart, the sensor may not notice such a page until the next `send`.
    pub cause: Option<Cause>,
    /// The reason for the newest refused record. It is `MessageTooLarge` also if the record no longer fits the buffer.
    pub refusal: Option<ErrorCode>,
    /// The reason for the newest uncertain records.
    pub doubt: Option<Doubt>,
}

/// The reason why a call has failed, or why records wait.
///
/// A failed `flush` or `receive` leaves the waiting records in flash for the next call. Where a variant says that the
/// sensor *retries*, those calls try again with a backoff, and return the cause only when their timeout ends. Where it
/// says that the call *returns early*, a retry cannot help until an operator has fixed the cause.
/// [`Sensor::poll`](crate::Sensor::poll) retries in both cases.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[non_exhaustive]
pub enum Cause {
    /// The bootstrap list is empty or malformed, or has a scheme that asks for TLS, such as `SSL://`.
    ///
    /// `open` fails. Write the list as `host:port,host:port`, and set up any TLS in the modem.
    InvalidBootstrap,
    /// The topic's name is not 1 to 249 ASCII letters, digits, dots, underscores and hyphens.
    ///
    /// `open` or `Commands::new` fails. Correct the name.
    InvalidTopic,
    /// The region is not aligned to pages, has too few pages, or extends past the end of the flash. This is also the
    /// cause if the flash is unsupported, because its words are above 32 bytes or its pages below 128 bytes.
    ///
    /// `open` or `erase` fails, and changes nothing. Choose a region that meets the requirements of
    /// [`Sensor::open`](crate::Sensor::open).
    InvalidRegion,
    /// The region holds other data, or a store that was created with another range or page size. Rarely, a chip that
    /// stops responding while a new store is created leaves such data too.
    ///
    /// The data is left untouched, and no record is stored. The data may be the firmware, so check that the region is
    /// reserved for the store before you [`erase`](crate::erase) it.
    ForeignData,
    /// A later release of this crate has written the store, in a format that this release cannot read.
    ///
    /// The store is left untouched, and no record is stored. Run the later release again, or [`erase`](crate::erase)
    /// the region, which loses its records.
    NewerFormat,
    /// The flash reports errors, does not respond, does not keep what is written to it, or has a page that can no
    /// longer be erased.
    ///
    /// If `send` returns this, the record may or may not have been stored, so sending it again can duplicate it.
    /// `flush` retries. If the error persists, flush the stored records, and then `erase` and `open` another region.
    Flash,
    /// The store has no space for the record, which was not stored.
    ///
    /// Flush, and then send the record again. To drop the oldest records instead, set
    /// [`Config::drop_oldest`](crate::Config::drop_oldest).
    Full,
    /// The record is too large for the buffer, or for the whole store, and was not stored.
    ///
    /// Send a smaller value, or use a larger buffer or region. [`Sensor::open_with`](crate::Sensor::open_with) has the
    /// formula for the buffer.
    TooLarge,
    /// The buffer is too small for the topic and the key, for a SASL message or for a broker's host name.
    ///
    /// `open` fails, or `flush` or `receive` returns early. Pass a larger buffer to
    /// [`Sensor::open_with`](crate::Sensor::open_with). SCRAM with Redpanda needs 640 bytes, which is more than the
    /// default of 512. If `Commands::new` returns this, the buffer for commands is the one that is too small.
    BufferTooSmall,
    /// Nothing has failed. The records have not been flushed yet, or the flush is still in progress.
    ///
    /// Call `flush`. If `flush` itself returns this, give it a longer timeout.
    Pending,
    /// The modem could not connect: the link is down, the host name is unknown, or the address does not respond or
    /// refuses the connection.
    ///
    /// The sensor retries with the next address. Flush again later. If the error persists, check the link, the
    /// bootstrap list and the brokers' `advertised.listeners`.
    Unreachable,
    /// The connection was closed or has failed.
    ///
    /// The sensor retries on a new connection. If the error persists, check whether the listener expects TLS or SASL,
    /// since brokers close a connection that lacks them.
    Disconnected,
    /// The broker did not respond within [`Config::request_timeout`](crate::Config::request_timeout), or the timeout of
    /// the call ran out before the work was done.
    ///
    /// The sensor retries while the call has time left. Flush again later, with longer timeouts if the link is slow.
    TimedOut,
    /// The broker has asked for a pause, because the client has exceeded a quota.
    ///
    /// The sensor waits as asked, for at most 10 minutes, and then continues. The pause can extend into the next call.
    /// Flush again later. If the error persists, raise the quota or send less.
    Throttled,
    /// The broker has responded with this error code.
    ///
    /// The sensor retries after most codes, such as `NotLeaderOrFollower`, so flush again later. After the following
    /// codes, the call returns early:
    ///
    /// - `SaslAuthenticationFailed`, `UnsupportedSaslMechanism` or `IllegalSaslState`: check the credentials, the
    ///   mechanism, and whether the listener expects SASL.
    /// - `TopicAuthorizationFailed` or `ClusterAuthorizationFailed`: grant the missing permission.
    /// - `UnknownTopicOrPartition`, if the topic or the partition is still missing after 6 seconds: create it, or
    ///   correct the settings.
    /// - `InvalidTopicException`, `InvalidRequiredAcks` or `UnsupportedForMessageFormat`: check the configuration of
    ///   the topic and the broker.
    ///
    /// `FencedLeaderEpoch` means that the brokers that respond have older metadata than the sensor has seen, and that it has yet to
    /// reach the others. If all of them agree, the cluster was restored from a backup, which the sensor reports as a skip.
    Broker(ErrorCode),
    /// The broker supports no version of this API that the sensor can use.
    ///
    /// The call returns early. Use a broker that is compatible with Kafka 2.1 or later.
    Unsupported(ApiKey),
    /// The peer has sent bytes that are not a valid Kafka response.
    ///
    /// The sensor retries on a new connection. If the error persists, check that the port belongs to a Kafka listener,
    /// whether that listener expects TLS, and that the modem's driver loses or changes no bytes.
    Malformed,
    /// The SASL mechanism on the device has failed, for example because it has rejected the broker's challenge. A
    /// password that the broker rejects is reported as [`Broker`](Self::Broker) instead.
    ///
    /// The call returns early. Check the settings of the mechanism, and that the peer is the intended broker.
    Sasl,
    /// A record will never be accepted, for this reason, and has left the store. Later records are delivered as usual.
    ///
    /// `flush` or `receive` returns this once, in place of any other result. The [`Status`] has the number of such records, and
    /// shows whether others still wait. Check the record's size, and the rules of the topic.
    Refused(ErrorCode),
}

/// The reason why records are [uncertain](Status::uncertain).
///
/// A batch is *in doubt* if it was sent but not acknowledged, so that the log may or may not have it. The sensor
/// normally searches the log for such a batch, and resends it only if it is absent.
///
/// Uncertain records that are still in the store are delivered as usual, so the program does not have to send them
/// again. Consumers may see them twice.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[non_exhaustive]
pub enum Doubt {
    // The store saves these numbers.
    /// The search for a batch in doubt has reached [`Config::max_search_bytes`](crate::Config::max_search_bytes), or a
    /// quota has let it download nothing four times in a row.
    ///
    /// Raise the limit or the quota, or avoid most searches with
    /// [`Config::producer_id_expiration`](crate::Config::producer_id_expiration).
    SearchLimit = 1,
    /// The sensor is not authorized to read the topic, so it could not search for a batch in doubt.
    ///
    /// Grant the device the READ permission on the topic.
    Unreadable = 2,
    /// Retention or compaction has removed a part of the log that may have held a batch in doubt.
    ///
    /// Keep the topic's retention, and any `min.compaction.lag.ms`, above the longest time that a device is offline.
    LogGap = 3,
    /// The cluster, the topic, the partition or the key has changed while a batch was in doubt.
    ///
    /// To avoid this, let a flush succeed before you change any of them.
    TargetChanged = 4,
    /// A batch in doubt could not be built again with the same records, because some were dropped or damaged in flash,
    /// or because the buffer has become smaller.
    ///
    /// To avoid this, flush before the store fills up, and before a `reset` or an update that shrinks the buffer.
    BatchBroken = 5,
    /// The broker has rejected the batch's sequence numbers, or has older records with them. That happens after an unclean
    /// leader election, and after the cluster or the flash was restored from a backup. The sensor gets a new producer id and
    /// resends the records.
    OutOfSequence = 6,
    /// The records were stored with another [device id](crate::Config::device_id), so the store may be a copy from a
    /// device that delivers them too.
    ///
    /// Do not copy a used store to other devices. If the key can change, set a device id that does not.
    Inherited = 7,
    /// The sensor's saved progress, of which the flash has two copies, is lost or may be outdated. If both copies were
    /// damaged, the counts have restarted at zero. If a page that holds one copy can no longer be erased, the counts
    /// may have returned to earlier values.
    ///
    /// If `send` also fails with [`Cause::Flash`], flush and then move the store to another region.
    StateLost = 8,
    /// The search has not found a batch in doubt, but the broker is Redpanda, or has the API versions of Kafka before 2.8.
    /// Such a broker may hide records that are not replicated yet, so the log may have the batch after all.
    ///
    /// Use Kafka 2.8 or later, or avoid most searches with
    /// [`Config::producer_id_expiration`](crate::Config::producer_id_expiration).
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
            Self::Refused(code) => return write!(f, "a record was refused for good with {code}"),
            Self::Unsupported(api) => {
                return write!(f, "the broker lacks a usable version of {api}");
            }
            Self::Malformed => "the peer has sent no valid response",
            Self::Sasl => "the SASL mechanism has rejected the broker's challenge",
        })
    }
}

impl core::error::Error for Cause {}
