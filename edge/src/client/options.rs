//! The settings of a client.

use crate::client::membership::Group;
use crate::connection::login::Login;
use crate::consumer::decompressor::Decompressor;
use crate::producer::compression::Compression;
use core::time::Duration;

/// The settings of a client, for [`with_options`](crate::with_options) on devices and `host::Client::builder` on hosts.
///
/// ```
/// use kafka_edge::{Compression, Memory, Options};
/// use std::time::Duration;
///
/// const OPTIONS: Options = Options::new("kafka-1:9092,kafka-2:9092")
///     .client_id("boiler-7")
///     .linger(Duration::from_secs(60))
///     .compression(Compression::LZ4);
///
/// # let serial_number = || 4711;
/// let mut memory: Memory<4096> = Memory::new();
/// let (kafka, runner) = kafka_edge::with_options(&mut memory, OPTIONS.seed(serial_number()));
/// ```
///
/// The client copies the strings, so they need not outlive its start.
///
/// These settings are fixed: `acks=all`, `enable.idempotence=true`, `isolation.level=read_committed` and
/// `allow.auto.create.topics=true`.
#[derive(Clone, Copy, Debug)]
#[must_use]
pub struct Options<'o> {
    pub(super) bootstrap_servers: &'o str,
    pub(super) client_id: &'o str,
    pub(super) sasl: Login<'o>,
    pub(super) linger: Duration,
    pub(super) batch_size: u32,
    pub(super) compression: Compression,
    pub(super) decompressor: Decompressor,
    pub(super) group: Group<'o>,
    pub(super) fetch_max_bytes: u32,
    pub(super) seed: u32,
    pub(super) device_id: &'o [u8],
}

impl<'o> Options<'o> {
    /// Returns the default settings for a cluster, given `bootstrap.servers`: the addresses of some brokers, such as
    /// `kafka-1:9092,kafka-2:9092`. The client finds the others.
    #[doc(alias = "bootstrap.servers")]
    pub const fn new(bootstrap_servers: &'o str) -> Self {
        Self {
            bootstrap_servers,
            client_id: "kafka-edge",
            sasl: Login::NONE,
            linger: Duration::from_millis(5),
            batch_size: u32::MAX,
            compression: Compression::NONE,
            decompressor: Decompressor::BuiltIn,
            group: Group::NONE,
            fetch_max_bytes: u32::MAX,
            seed: 1,
            device_id: &[],
        }
    }

    /// Sets `client.id`, the name of the client in the logs, metrics and quotas of brokers. Defaults to `kafka-edge`.
    #[doc(alias = "client.id")]
    pub const fn client_id(self, client_id: &'o str) -> Self {
        Self { client_id, ..self }
    }

    /// Sets `sasl.mechanism` and its credentials. Defaults to no authentication.
    #[doc(alias("sasl.mechanism", "sasl.jaas.config", "login"))]
    pub const fn sasl(self, sasl: Login<'o>) -> Self {
        Self { sasl, ..self }
    }

    /// Sets `linger.ms`, the time for which a batch waits for more records, unless it is full or flushed. Defaults to 5 ms.
    ///
    /// A closed connection stays closed meanwhile, unless the client needs metadata, as for the first record of a partition.
    #[doc(alias = "linger.ms")]
    pub const fn linger(self, linger: Duration) -> Self {
        Self { linger, ..self }
    }

    /// Sets `batch.size`, the number of bytes at which a batch is full. Defaults to, and is limited by, what fits into a request.
    #[doc(alias = "batch.size")]
    pub const fn batch_size(self, bytes: u32) -> Self {
        Self { batch_size: bytes, ..self }
    }

    /// Sets `compression.type`, the codec for batches. Defaults to none.
    #[doc(alias = "compression.type")]
    pub const fn compression(self, compression: Compression) -> Self {
        Self { compression, ..self }
    }

    /// Decompresses Zstandard with the C library, which is faster than the built-in codec. To compress with it, choose
    /// [`Compression::LIBZSTD`].
    #[cfg(feature = "libzstd")]
    pub const fn decompress_with_libzstd(self) -> Self {
        Self { decompressor: Decompressor::Libzstd, ..self }
    }

    /// Sets `group.id`, the consumer group with which the client shares the partitions of its topics. By default, it is in no
    /// group, and reads all partitions.
    #[doc(alias = "group.id")]
    pub const fn group_id(self, group_id: &'o str) -> Self {
        Self { group: Group::new(group_id), ..self }
    }

    /// Sets `fetch.max.bytes`, the size of the buffer for fetched records. The first [`follow`](crate::Kafka::follow) takes it
    /// from the memory for records to send. Defaults to, and is limited by, half of that.
    #[doc(alias("fetch.max.bytes", "max.partition.fetch.bytes", "inbox"))]
    pub const fn fetch_max_bytes(self, bytes: u32) -> Self {
        Self { fetch_max_bytes: bytes, ..self }
    }

    /// Seeds the jitter of backoffs, and the choice of a partition for records without a key. Use a number that differs from
    /// device to device, such as a serial number. Defaults to 1.
    ///
    /// Kafka's clients have no such setting, since they get random numbers from the operating system. So does `host::Client`.
    pub const fn seed(self, seed: u32) -> Self {
        Self { seed, ..self }
    }

    /// Binds the store to this device, given bytes that no other device has, such as the chip's unique id or a MAC address. By
    /// default, a store is not bound, and devices with copies of one store can lose each other's records.
    ///
    /// A device that finds the store of another one takes its own producer id and member id. It holds the records in that store
    /// until the program calls [`send_inherited`](crate::Kafka::send_inherited) or
    /// [`discard_inherited`](crate::Kafka::discard_inherited). An unbound store becomes this device's, with its records.
    pub const fn device_id(self, device_id: &'o [u8]) -> Self {
        Self { device_id, ..self }
    }

    /// Mixes random numbers into the seed and into SCRAM's nonce.
    #[cfg(feature = "std")]
    pub(crate) fn add_random(self, random: [u64; 2]) -> Self {
        let sasl = self.sasl.add_random(random.map(u64::to_ne_bytes).as_flattened());
        self.sasl(sasl).seed(self.seed ^ random[0] as u32)
    }
}
