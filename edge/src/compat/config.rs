//! The basic settings as a struct.

use crate::base::random::DEFAULT_SEED;
use crate::client::membership::GroupSetting;
use crate::client::options::Options;
use crate::connection::login::Login;
use crate::driver::memory::{Memory, with_options};
use crate::driver::runner::Runner;
use crate::handle::Kafka;
use crate::producer::compression::Compression;
use core::fmt;
use core::time::Duration;

/// The basic settings of a client, as a struct. It converts into [`Options`].
#[deprecated(since = "0.1.2", note = "use `Options`")]
#[derive(Clone, Copy, Debug)]
pub struct Config<'d> {
    /// The [bootstrap list](Options::new), such as `kafka-1:9092,kafka-2:9092`.
    pub brokers: &'d str,
    /// The [name of the client](Options::client_id). Defaults to `kafka-edge`.
    pub client_id: &'d str,
    /// The [SASL mechanism and credentials](Options::sasl). Defaults to none.
    pub login: Login<'d>,
    /// The [time for which a batch waits](Options::linger) for more records. Defaults to 5 ms.
    pub linger: Duration,
    /// The [size of a batch](Options::batch_size) in bytes. Defaults to what the client's memory allows.
    pub batch: u32,
    /// The [size of the fetch buffer](Options::fetch_max_bytes) in bytes. Defaults to what the client's memory allows.
    pub inbox: u32,
    /// The [consumer group](Options::group_id). Defaults to none.
    pub group: Group<'d>,
    /// The [codec for batches](Options::compression). Defaults to none.
    pub compression: Compression,
    /// A [number that differs from device to device](Options::seed), such as a serial number.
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
            seed: DEFAULT_SEED,
        }
    }
}

impl<'d> From<Config<'d>> for Options<'d> {
    fn from(config: Config<'d>) -> Self {
        Self::new(config.brokers)
            .group(config.group.setting)
            .client_id(config.client_id)
            .sasl(config.login)
            .linger(config.linger)
            .batch_size(config.batch)
            .fetch_max_bytes(config.inbox)
            .compression(config.compression)
            .seed(config.seed)
    }
}

/// A consumer group. Its members share the partitions of the topics to which they subscribe.
#[deprecated(since = "0.1.2", note = "use `Options::group_id`")]
#[derive(Clone, Copy)]
pub struct Group<'c> {
    setting: GroupSetting<'c>,
}

impl<'c> Group<'c> {
    /// No group: the client reads all partitions.
    pub const NONE: Self = Self { setting: GroupSetting::NONE };

    /// Returns the group with this name. It need not exist.
    pub const fn new(name: &'c str) -> Self {
        Self { setting: GroupSetting::new(name) }
    }
}

impl fmt::Debug for Group<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.setting.fmt(f)
    }
}

/// Starts a client with the basic settings.
#[deprecated(since = "0.1.2", note = "use `with_options`")]
pub fn new<'d, const N: usize, const PARTITIONS: usize, const FOLLOWED: usize>(
    memory: &'d mut Memory<'d, N, PARTITIONS, FOLLOWED>,
    config: Config<'_>,
) -> (Kafka<'d>, Runner<'d>) {
    with_options(memory, config.into())
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::format;

    #[test]
    fn the_defaults_are_those_of_options() {
        let converted = Options::from(Config::new("broker:9092"));
        assert_eq!(format!("{converted:?}"), format!("{:?}", Options::new("broker:9092")));
    }
}
