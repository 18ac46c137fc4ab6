//! The settings of a client.

use crate::base::random::DEFAULT_SEED;
use crate::base::timing::TimingSettings;
use crate::client::membership::GroupSetting;
use crate::connection::login::Login;
use crate::consumer::decompressor::Decompressor;
use crate::group::Member;
use crate::persist::journal::DropHooks;
use crate::persist::overflow::DROP_OLDEST;
use crate::producer::compression::Compression;
use core::time::Duration;

/// The settings of a client, for [`with_options`](crate::with_options) on devices and `host::Client::builder` on hosts.
///
/// ```
/// use kafka_edge::{Compression, Memory, Options};
/// use std::time::Duration;
///
/// # #[cfg(feature = "lz4")] {
/// const OPTIONS: Options = Options::new("kafka-1:9092,kafka-2:9092")
///     .client_id("boiler-7")
///     .linger(Duration::from_secs(60))
///     .compression(Compression::LZ4);
///
/// # let serial_number = || 4711;
/// let mut memory: Memory<4096> = Memory::new();
/// let (kafka, runner) = kafka_edge::with_options(&mut memory, OPTIONS.seed(serial_number()));
/// # }
/// ```
///
/// The client copies the strings, so they need not outlive its start.
///
/// These settings are fixed: `acks=all`, `enable.idempotence=true`, `isolation.level=read_committed`, and
/// `allow.auto.create.topics=true` for the producer only. The client retries without a limit.
/// `docs/clients/reference.md` in the repository lists the other fixed settings of Java and librdkafka, and the unsupported ones.
///
/// A time is capped at 24 days, as in Kafka. Default timeouts and backoffs adapt to the link, but a value that the program sets
/// does not.
#[doc(alias(
    "ProducerConfig",
    "ConsumerConfig",
    "acks",
    "enable.idempotence",
    "idempotent",
    "retries",
    "delivery.timeout.ms",
    "max.in.flight.requests.per.connection",
    "isolation.level",
    "allow.auto.create.topics"
))]
#[derive(Clone, Copy, Debug)]
#[must_use]
pub struct Options<'o> {
    pub(super) bootstrap_servers: &'o str,
    pub(super) client_id: &'o str,
    pub(super) sasl: Login<'o>,
    /// In milliseconds.
    pub(super) linger: u32,
    pub(super) batch_size: u32,
    pub(super) compression: Compression,
    pub(super) decompressor: Decompressor,
    #[cfg(feature = "std")]
    pub(super) max_decompressed_size: u32,
    pub(super) group: GroupSetting<'o>,
    pub(super) fetch_max_bytes: u32,
    /// In milliseconds, or 0 for the platform's default.
    pub(super) fetch_max_wait: u32,
    /// In milliseconds.
    pub(super) max_poll_interval: u32,
    pub(super) timing: TimingSettings,
    pub(super) seed: u32,
    pub(super) device_id: &'o [u8],
    pub(super) drop_hooks: Option<&'static DropHooks>,
    pub(super) spreads_keyless: bool,
}

impl<'o> Options<'o> {
    /// Returns the default settings for a cluster, given `bootstrap.servers`: the addresses of some brokers, such as
    /// `kafka-1:9092,kafka-2:9092`. The client finds the others.
    ///
    /// Commas or white space separate the entries. The port defaults to 9092, and an IPv6 address is written as `[::1]:9092`. An
    /// entry may begin with a scheme, such as `PLAINTEXT://`. With `SSL://` or `SASL_SSL://`, the client connects only
    /// [with TLS](crate::Cause::TlsRequired).
    ///
    /// A malformed entry is reported as [`Cause::InvalidAddress`](crate::Cause::InvalidAddress), and the client tries the next. In
    /// an outage, it alternates between this list and the brokers that it knows. A list that contains `@` or `=` may hold a
    /// password, so its entries need a port, and problems do not show them.
    #[doc(alias = "bootstrap.servers")]
    pub const fn new(bootstrap_servers: &'o str) -> Self {
        Self {
            bootstrap_servers,
            client_id: "kafka-edge",
            sasl: Login::NONE,
            linger: 5,
            batch_size: u32::MAX,
            compression: Compression::NONE,
            decompressor: Decompressor::BuiltIn,
            #[cfg(feature = "std")]
            max_decompressed_size: 64 << 20,
            group: GroupSetting::NONE,
            fetch_max_bytes: u32::MAX,
            fetch_max_wait: 0,
            max_poll_interval: 5 * 60_000,
            timing: TimingSettings::DEFAULT,
            seed: DEFAULT_SEED,
            device_id: &[],
            drop_hooks: None,
            spreads_keyless: false,
        }
    }

    /// Sets `client.id`, the name of the client in the logs, metrics and quotas of brokers. Defaults to `kafka-edge`.
    #[doc(alias = "client.id")]
    pub const fn client_id(self, client_id: &'o str) -> Self {
        Self { client_id, ..self }
    }

    /// Sets `sasl.mechanism` and its credentials. Defaults to no authentication.
    #[doc(alias(
        "sasl.mechanism",
        "sasl.jaas.config",
        "login",
        "sasl.username",
        "sasl.password",
        "security.protocol"
    ))]
    pub const fn sasl(self, sasl: Login<'o>) -> Self {
        Self { sasl, ..self }
    }

    /// Sets `linger.ms`, the time for which a batch waits for more records, unless it is full or flushed. Defaults to 5 ms.
    ///
    /// A closed connection stays closed meanwhile, unless the client needs metadata, as for the first record of a partition.
    #[doc(alias("linger.ms", "queue.buffering.max.ms"))]
    pub const fn linger(self, linger: Duration) -> Self {
        Self { linger: millis(linger), ..self }
    }

    /// Sets `batch.size`, the number of bytes at which a batch is full. Defaults to, and is limited by, what fits into a request.
    /// On a host, the default is at most 1 MiB.
    #[doc(alias = "batch.size")]
    pub const fn batch_size(self, bytes: u32) -> Self {
        Self { batch_size: bytes, ..self }
    }

    /// Spreads records without a key over all partitions of their topic, one after another. Defaults to `false`: they all go to one
    /// partition, so they keep their order, and a fleet spreads the load.
    ///
    /// Spread records have no order, and need a slot in the client's memory for each partition. Like records with a key, they wait
    /// while their partition is unavailable.
    #[doc(alias(
        "partitioner",
        "RoundRobinPartitioner",
        "sticky.partitioning.linger.ms",
        "partitioner.class"
    ))]
    pub const fn spread_keyless(self, spreads: bool) -> Self {
        Self { spreads_keyless: spreads, ..self }
    }

    /// Sets `compression.type`, the codec for batches. Defaults to none.
    #[doc(alias("compression.type", "compression.codec"))]
    pub const fn compression(self, compression: Compression) -> Self {
        Self { compression, ..self }
    }

    /// Decompresses Zstandard with the C library, which is faster than the built-in codec. To compress with it, choose
    /// [`Compression::LIBZSTD`].
    #[cfg(feature = "libzstd")]
    pub const fn decompress_with_libzstd(self) -> Self {
        Self { decompressor: Decompressor::Libzstd, ..self }
    }

    /// Sets the largest size to which a fetched batch may decompress. Defaults to 64 MiB, and is limited to 1,000 MB.
    ///
    /// If a batch does not fit into the [fetch buffer](Self::fetch_max_bytes), `host::Client` takes more memory until the program has
    /// read it. A batch above this size is skipped: the consumer gets [`Event::Missed`](crate::Event::Missed), and the client reports
    /// [`Cause::Unreadable`](crate::Cause::Unreadable) with the size that it needs.
    #[cfg(feature = "std")]
    pub const fn max_decompressed_size(self, bytes: u32) -> Self {
        // Both forms of a batch share a buffer, whose positions have 31 bits.
        const MOST: u32 = 1_000_000_000;
        Self { max_decompressed_size: if bytes < MOST { bytes } else { MOST }, ..self }
    }

    /// Sets `group.id`, the consumer group with which the client shares the partitions of its topics. By default, it is in no
    /// group, reads all partitions, and commits to its store.
    #[doc(alias("group.id", "consumer group", "group.protocol", "partition.assignment.strategy"))]
    pub const fn group_id(self, group_id: &'o str) -> Self {
        self.group(GroupSetting::new(group_id))
    }

    /// Sets `fetch.max.bytes`, the size of the buffer for fetched records. The first [subscription](crate::Kafka::subscribe) takes it
    /// from the memory for records to send. Defaults to, and is limited by, half of that. On a host, it can take up to half of
    /// the memory limit.
    ///
    /// A size below 92 bytes counts as 92, which holds a batch header and the beginning of a record with a short key.
    #[doc(alias("fetch.max.bytes", "max.partition.fetch.bytes", "inbox"))]
    pub const fn fetch_max_bytes(self, bytes: u32) -> Self {
        Self { fetch_max_bytes: bytes, ..self }
    }

    /// Sets `fetch.max.wait.ms`, the time for which a broker waits for new records. They arrive at once in any case, so a longer time
    /// only saves traffic. It has to be below the idle timeouts of NATs, load balancers and brokers. Defaults to 10 seconds on
    /// devices, and to 500 ms on hosts.
    ///
    /// A waiting request blocks its connection. So the client shortens the wait while the program sends often, and otherwise
    /// reconnects for a record. With TLS, that costs a handshake, so it does so only if the wait is longer than the default.
    /// A member of a group does not reconnect, since its heartbeats keep the waits short.
    #[doc(alias("fetch.max.wait.ms", "fetch.wait.max.ms", "long poll"))]
    pub const fn fetch_max_wait(self, time: Duration) -> Self {
        Self { fetch_max_wait: positive_millis(time), ..self }
    }

    /// States how long the cluster recognizes a batch: the brokers' `producer.id.expiration.ms`, which defaults to a day, and the
    /// shortest time for which the topics keep a record, by `retention.ms` and `retention.bytes`. By default, neither is known.
    ///
    /// If the power or the link fails before a batch is acknowledged, a client with a store asks the leader about it. That needs READ,
    /// and downloads the partition's producers. Within half of the shorter time, it sends the batch again instead, provided
    /// that the program has [set the time](crate::Kafka::set_time). If either time is overstated, or the clock is wrong by hours, records
    /// can be written twice unnoticed.
    ///
    /// A client without a store always sends the batch again. It counts the records as uncertain after that half, or after an hour if
    /// that is earlier.
    #[doc(alias("producer.id.expiration.ms"))]
    pub const fn producer_id_expiration(self, expiration: Duration, retention: Duration) -> Self {
        let (expiration, retention) = (millis(expiration), millis(retention));
        let deduplication_window = if expiration < retention { expiration } else { retention };
        Self { timing: TimingSettings { deduplication_window, ..self.timing }, ..self }
    }

    /// Sets `request.timeout.ms`, the time in which a broker has to begin a response, or to continue it. The time for which the
    /// client lets it wait on purpose, as for new records, does not count. After a timeout, the client reconnects and retries.
    ///
    /// Defaults to 15 seconds plus twice the longest recent wait. That doubles with each timeout, up to 10 minutes.
    /// Brokers get two thirds of this setting, or 10 seconds by default, to replicate a batch.
    #[doc(alias("request.timeout.ms", "socket.timeout.ms"))]
    pub const fn request_timeout(mut self, time: Duration) -> Self {
        self.timing.request_timeout = positive_millis(time);
        self
    }

    /// Sets `socket.connection.setup.timeout.ms`, the time in which the transport has to connect.
    ///
    /// Defaults to 30 seconds plus the time that the last connection took. That grows with each timeout, up to 135 seconds.
    #[doc(alias("socket.connection.setup.timeout.ms"))]
    pub const fn connect_timeout(mut self, time: Duration) -> Self {
        self.timing.connect_timeout = positive_millis(time);
        self
    }

    /// Sets `retry.backoff.ms` and `reconnect.backoff.ms`, the backoff after the first failure. It doubles with each further one, and
    /// jitter takes up to half of it away. Defaults to 100 ms, or to half a round trip if that is longer.
    #[doc(alias("retry.backoff.ms", "reconnect.backoff.ms"))]
    pub const fn retry_backoff(mut self, time: Duration) -> Self {
        self.timing.backoff = positive_millis(time);
        self
    }

    /// Sets `retry.backoff.max.ms` and `reconnect.backoff.max.ms`, the longest backoff. A longer one saves energy and traffic in an
    /// outage, and notices its end later. Defaults to 10 seconds, or to eight round trips if that is longer.
    #[doc(alias("retry.backoff.max.ms", "reconnect.backoff.max.ms"))]
    pub const fn retry_backoff_max(mut self, time: Duration) -> Self {
        self.timing.max_backoff = positive_millis(time);
        self
    }

    /// Sets `connections.max.idle.ms`, the time after which an idle connection is closed. It should be below the timeouts of NATs
    /// and load balancers. Defaults to 230 seconds. If a request times out after a long silence, the default becomes half of that.
    #[doc(alias("connections.max.idle.ms"))]
    pub const fn connections_max_idle(mut self, time: Duration) -> Self {
        self.timing.max_idle = positive_millis(time);
        self
    }

    /// Sets `metadata.max.age.ms`, the time after which the client looks for new partitions. A producer does so only when it has
    /// a record with a key to send, so this wakes no idle device. Defaults to 5 minutes, and for a consumer to at least six times
    /// [`fetch_max_wait`](Self::fetch_max_wait).
    ///
    /// A store keeps the metadata over a restart. If the device does not know the time, it is refreshed after 16 records.
    #[doc(alias("metadata.max.age.ms", "topic.metadata.refresh.interval.ms"))]
    pub const fn metadata_max_age(mut self, time: Duration) -> Self {
        self.timing.metadata_max_age = positive_millis(time);
        self
    }

    /// Sets `session.timeout.ms`, the time after which the group gives the partitions of a silent member to others. Defaults to
    /// 45 seconds, or to eight times what a connection takes to set up if that is longer.
    ///
    /// With any other time than 45 seconds, the client prefers the classic protocol, since only that lets a member choose. The
    /// client asks for at most 30 minutes, and for 5 once the coordinator has refused its time.
    #[doc(alias("session.timeout.ms", "heartbeat.interval.ms"))]
    pub const fn session_timeout(mut self, time: Duration) -> Self {
        self.timing.session_timeout = positive_millis(time);
        self
    }

    /// Sets `max.poll.interval.ms`, the time that the program has to finish its records in a rebalance. Defaults to 5 minutes.
    ///
    /// Once the program has [subscribed](crate::Kafka::subscribe), the client also leaves its group if no topic is polled for this
    /// time, and joins again at the next poll. A `poll` or `rest` that waits counts until it returns or is cancelled.
    #[doc(alias("max.poll.interval.ms", "rebalance.timeout.ms"))]
    pub const fn max_poll_interval(self, time: Duration) -> Self {
        Self { max_poll_interval: positive_millis(time), ..self }
    }

    /// Seeds the jitter of backoffs, and the choice of a partition for records without a key. Use a number that differs from
    /// device to device, such as a serial number. Defaults to 1. The client mixes in its [device id](Self::device_id) and its producer id,
    /// so a seed matters only until the first connection.
    ///
    /// Kafka's clients have no such setting, since they get random numbers from the operating system. So does `host::Client`.
    pub const fn seed(self, seed: u32) -> Self {
        Self { seed, ..self }
    }

    /// Binds the store to this device, given bytes that no other device has, such as the chip's unique id or a MAC address. The
    /// client then keeps its producer id over a restart, so its store must never be restored from a backup.
    ///
    /// By default, the store may be a copy, so the client takes a new producer id at each start. That takes more round trips, and a
    /// broker keeps each id in memory for a day. So set this on a device that sleeps or restarts often.
    ///
    /// A device that finds the store of another one takes its own producer id and member id. It holds the records in that store
    /// until the program calls [`send_inherited`](crate::Kafka::send_inherited) or
    /// [`discard_inherited`](crate::Kafka::discard_inherited). An unbound store becomes this device's, with its records.
    pub const fn device_id(self, device_id: &'o [u8]) -> Self {
        Self { device_id, ..self }
    }

    /// Drops the oldest records when the store is full, so that [`send`](crate::Kafka::send) does not wait for the cluster, and
    /// the newest records survive an outage. Defaults to `false`: nothing is dropped. Without a store, it has no effect.
    ///
    /// The topic with the most waiting records loses them first. [`Status::dropped`](crate::Status::dropped) counts them, and their
    /// reason is [`Reason::Invalid`](crate::Reason::Invalid). A batch that the log may have stays, unless nothing else makes room.
    #[inline]
    pub const fn drop_oldest(self, drops: bool) -> Self {
        Self { drop_hooks: if drops { Some(&DROP_OLDEST) } else { None }, ..self }
    }

    pub(crate) const fn group(self, group: GroupSetting<'o>) -> Self {
        Self { group, ..self }
    }

    /// Returns the number of bytes that the client's copies of the strings take.
    pub(crate) fn strings_len(&self) -> usize {
        let group =
            self.group.hooks.map_or(0, |_| Member::strings_len(self.group.id, self.client_id));
        self.bootstrap_servers.len() + self.client_id.len() + self.sasl.len() + group
    }

    /// Sets the size of a batch, unless the program has.
    #[cfg(feature = "std")]
    pub(crate) fn default_batch_size(self, bytes: u32) -> Self {
        if self.batch_size == u32::MAX { self.batch_size(bytes) } else { self }
    }

    /// Mixes random numbers into the seed and into SCRAM's nonce.
    #[cfg(feature = "std")]
    pub(crate) fn add_random(self, random: [u64; 2]) -> Self {
        let sasl = self.sasl.add_random(random.map(u64::to_ne_bytes).as_flattened());
        self.sasl(sasl).seed(self.seed ^ random[0] as u32)
    }
}

/// Converts a setting to milliseconds. Like Kafka's own, it can be up to 24 days.
const fn millis(time: Duration) -> u32 {
    if time.as_millis() > i32::MAX as u128 { i32::MAX as u32 } else { time.as_millis() as u32 }
}

const fn positive_millis(time: Duration) -> u32 {
    if millis(time) == 0 { 1 } else { millis(time) }
}
