//! Everything that a seed decides before the client starts.
//!
//! That is each [`broker`] and [`topic`], the [`link`], and the [`firmware`] or the [`sensor`] with its [`commands`] and
//! [`quotas`]. Only worlds in which a client can work are drawn: its memory has a slot for each consumed partition, and a member
//! of a group has a link that is fast enough for its session.

pub mod broker;
pub mod commands;
pub mod firmware;
pub mod link;
pub mod quotas;
pub mod sensor;
pub mod topic;

use crate::client::Client;
use crate::dice::Dice;
use crate::feature::{Feature, Features};
use crate::trace::short;
use crate::world::broker::Broker;
use crate::world::commands::Subscription;
use crate::world::firmware::Firmware;
use crate::world::link::Link;
use crate::world::quotas::Quotas;
use crate::world::sensor::Setup;
use crate::world::topic::Topic;
use std::fmt;

/// A cluster, a link and a device whose memory fits them.
pub struct World {
    pub seed: u64,
    pub features: Features,
    /// The brokers at the start.
    pub brokers: Vec<Broker>,
    /// The number of brokers to which the cluster can grow.
    pub max_brokers: usize,
    pub topics: Vec<Topic>,
    /// An upper bound for the size of a Metadata response.
    pub metadata_size: usize,
    pub link: Link,
    pub firmware: Firmware,
    /// The further settings, if the client is `kafka-sensor`.
    pub sensor: Option<Setup>,
    pub commands: Option<Subscription>,
    pub quotas: Quotas,
}

impl World {
    pub fn draw(client: Client, seed: u64, allowed: Features) -> Self {
        let features = Features::draw(seed, allowed, client.given());
        let count = if features.has(Feature::Brokers) {
            Dice::new(seed, "brokers").size(1..=29) + 1
        } else {
            1
        };
        let brokers: Vec<_> =
            (0..count).map(|serial| Broker::draw(seed, features, serial)).collect();
        let max_brokers =
            if features.has(Feature::ClusterGrows) { (count + 4).min(30) } else { count };
        let topics = Topic::draw_all(seed, features);
        let topic_size = |topic: &Topic| 40 + topic.name.len() + 50 * topic.max_partitions;
        let commands = Subscription::draw(seed, features, count);
        let metadata_size = 60
            + commands.as_ref().map_or(0, |own| 40 + own.topic.len() + 50 * own.partitions)
            + max_brokers * (20 + brokers[0].host.len())
            + topics.iter().map(topic_size).sum::<usize>();
        let firmware = Firmware::draw(seed, features, &brokers, &topics);
        let largest_message = metadata_size + firmware.secret.len() + firmware.max_foreign_value;
        let link = Link::draw(seed, features, largest_message, max_brokers > firmware.connections);
        let sensor = (client == Client::Sensor)
            .then(|| Setup::draw(seed, features, &brokers, &topics, &firmware));
        let quotas = sensor.as_ref().map_or_else(Quotas::default, |setup| {
            let commands = commands.as_ref().map_or(0, Subscription::max_response);
            Quotas::draw(seed, features, setup.buffer.max(commands))
        });
        Self {
            seed,
            features,
            brokers,
            max_brokers,
            topics,
            metadata_size,
            link,
            firmware,
            sensor,
            commands,
            quotas,
        }
    }

    pub fn has(&self, feature: Feature) -> bool {
        self.features.has(feature)
    }

    /// Returns `true` if records and the producer's state survive a power cut.
    pub fn has_store(&self) -> bool {
        self.has(Feature::Store) || self.sensor.is_some()
    }

    pub fn has_topic_ids(&self) -> bool {
        !self.features.any(&[Feature::EventHubs, Feature::Kafka2_1])
    }

    /// Returns `true` if `kafka-edge` never learns the time.
    pub fn lacks_time(&self) -> bool {
        self.features.any(&[Feature::NoClock, Feature::UnsetClock])
    }

    /// Returns `true` if a Fetch response tells where the logs diverge after an unclean election.
    pub fn tells_divergence(&self) -> bool {
        self.has_topic_ids() && !self.features.any(&[Feature::Redpanda, Feature::WarpStream])
    }

    /// Returns `true` if the cluster may destroy acknowledged records.
    pub fn destroys_records(&self) -> bool {
        self.features.any(&[
            Feature::TopicRecreated,
            Feature::ClusterReplaced,
            Feature::UncleanElections,
        ])
    }

    /// Returns a measure of how hard the world is to understand.
    pub fn size(&self) -> usize {
        10 * self.features.iter().count() + 2 * self.brokers.len() + self.partitions()
    }

    pub fn partitions(&self) -> usize {
        self.topics.iter().map(|topic| topic.partitions).sum()
    }
}

/// Shows one line, or with `#` all details.
impl fmt::Display for World {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { seed, features, link, firmware, quotas, .. } = self;
        let (brokers, partitions) = (self.brokers.len(), self.partitions());
        let client = if self.sensor.is_some() { " --sensor" } else { "" };
        write!(
            f,
            "{seed}{client} --only {features}: {brokers} brokers, {partitions} partitions, {link}{quotas}"
        )?;
        if f.alternate() {
            for broker in &self.brokers {
                write!(f, "\n  broker {} at {}", broker.node, short(&broker.address()))?;
            }
            self.topics.iter().try_for_each(|topic| write!(f, "\n  {topic}"))?;
            match &self.sensor {
                Some(setup) => write!(f, "\n  {setup}")?,
                None => write!(f, "\n  {firmware}")?,
            }
            self.commands.iter().try_for_each(|commands| write!(f, "\n  {commands}"))?;
        }
        Ok(())
    }
}
