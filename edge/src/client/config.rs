//! The settings of a client.

use crate::client::membership::Group;
use crate::connection::login::Login;
use crate::producer::compression::Compression;
use core::time::Duration;

/// The settings of a client.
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
    pub brokers: &'d str,
    /// The name of the client in the logs and metrics of brokers. At first, it is `kafka-edge`.
    pub client_id: &'d str,
    /// The login. At first, there is none.
    pub login: Login<'d>,
    /// The time for which a batch waits for more records, unless it is full. At first, it is 5 ms.
    pub linger: Duration,
    /// The size at which a batch is sent without waiting, in bytes. At first, it is what the client's memory allows.
    pub batch: u32,
    /// The memory for records that have arrived, in bytes. The first [`follow`](crate::Kafka::follow) takes it from the
    /// memory for records to send. At first, it is what it can be at most, which is half of that.
    pub inbox: u32,
    /// The group with which the client shares the partitions that it follows. At first, there is none.
    pub group: Group<'d>,
    /// The codec for batches. At first, they are not compressed.
    pub compression: Compression,
    /// Any number that differs from device to device, such as a serial number. With it, devices choose different partitions
    /// for records without a key. If they lose their broker at the same time, they do not come back at the same time.
    pub seed: u32,
}

impl<'d> Config<'d> {
    /// Returns the usual settings for a cluster. `brokers` are addresses such as `kafka-1:9092,kafka-2:9092`.
    pub const fn new(brokers: &'d str) -> Self {
        Self {
            brokers,
            client_id: "kafka-edge",
            login: Login::NONE,
            linger: Duration::from_millis(5),
            batch: u32::MAX,
            inbox: u32::MAX,
            group: Group::NONE,
            compression: Compression::NONE,
            seed: 1,
        }
    }
}
