//! The basic settings as a struct.

use crate::client::membership::Group;
use crate::client::options::Options;
use crate::connection::login::Login;
use crate::producer::compression::Compression;
use core::time::Duration;

/// The basic settings of a client, as a struct.
///
/// New programs should prefer [`Options`], the only type that gets new settings. A `Config` converts into it.
///
/// ```
/// use kafka_edge::Config;
/// use std::time::Duration;
///
/// // Also works in a `const` or `static`.
/// let config = Config { linger: Duration::from_secs(60), ..Config::new("broker.local:9092") };
/// ```
#[derive(Clone, Copy, Debug)]
pub struct Config<'d> {
    /// The addresses of some brokers, such as `kafka-1:9092,kafka-2:9092`. The client finds the others.
    #[doc(alias = "bootstrap.servers")]
    pub brokers: &'d str,
    /// The name of the client in the logs and metrics of brokers. Defaults to `kafka-edge`.
    pub client_id: &'d str,
    /// The SASL mechanism and credentials. Defaults to none.
    #[doc(alias = "sasl")]
    pub login: Login<'d>,
    /// The time for which a batch waits for more records, unless it is full. Defaults to 5 ms.
    pub linger: Duration,
    /// The size at which a batch is sent without waiting, in bytes. Defaults to what the client's memory allows.
    #[doc(alias = "batch.size")]
    pub batch: u32,
    /// The size of the fetch buffer, in bytes. The first [subscription](crate::Kafka::subscribe) takes it from the
    /// memory for records to send. Defaults to, and is limited by, half of that.
    #[doc(alias = "fetch.max.bytes")]
    pub inbox: u32,
    /// The consumer group with which the client shares the partitions of its topics. Defaults to none.
    #[doc(alias = "group.id")]
    pub group: Group<'d>,
    /// The codec for batches. Defaults to none.
    pub compression: Compression,
    /// Any number that differs from device to device, such as a serial number. With it, devices choose different partitions
    /// for records without a key. If they lose their broker at the same time, they do not come back at the same time.
    pub seed: u32,
}

impl<'d> Config<'d> {
    /// Returns the usual settings for a cluster. `brokers` are addresses such as `kafka-1:9092,kafka-2:9092`.
    pub const fn new(brokers: &'d str) -> Self {
        let defaults = Options::new(brokers);
        Self {
            brokers,
            client_id: defaults.client_id,
            login: defaults.sasl,
            linger: Duration::from_millis(defaults.linger as u64),
            batch: defaults.batch_size,
            inbox: defaults.fetch_max_bytes,
            group: defaults.group,
            compression: defaults.compression,
            seed: defaults.seed,
        }
    }
}

impl<'d> From<Config<'d>> for Options<'d> {
    fn from(config: Config<'d>) -> Self {
        Self { group: config.group, ..Self::new(config.brokers) }
            .client_id(config.client_id)
            .sasl(config.login)
            .linger(config.linger)
            .batch_size(config.batch)
            .fetch_max_bytes(config.inbox)
            .compression(config.compression)
            .seed(config.seed)
    }
}
