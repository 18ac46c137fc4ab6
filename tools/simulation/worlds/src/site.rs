//! The cluster of a world, and its changes.
//!
//! [`logs`] changes the partitions to which the device writes, and [`commands`] the one from which a sensor reads.
//! [`member`] is a second member of the device's group.

pub mod commands;
mod logs;
mod member;

use crate::clock::{self, SECOND};
use crate::dice::Dice;
use crate::feature::Feature;
use crate::site::commands::Mailbox;
use crate::story::Change;
use crate::trace::{short, trace};
use crate::world::World;
use crate::world::broker::{ALIAS, Broker};
use crate::world::firmware::{GROUP, USER};
use crate::world::topic::Obstacle;
use kafka_sim::{Cluster, Effect, Fault, Link, Mechanism, Release, Service, Settings};
use std::collections::BTreeMap;
use std::time::Duration;

pub struct Site<'w> {
    world: &'w World,
    dice: Dice,
    cluster: Cluster,
    /// The time at which the cluster was built.
    built_at: Duration,
    brokers: Vec<Broker>,
    /// The number of brokers and clusters that were drawn.
    serial: usize,
    /// The number of partitions of each topic, or 0 if it does not exist.
    partitions: Vec<usize>,
    is_online: bool,
    is_mended: bool,
    has_quotas: bool,
    appended: usize,
    /// The time until which a replaced leader may serve clients.
    isolated_until: BTreeMap<i32, Duration>,
    mailbox: Option<Mailbox<'w>>,
}

/// The records that a change has destroyed.
pub enum Loss {
    Cluster,
    Topic(usize),
    Tail { topic: usize, partition: usize, from: usize },
}

impl<'w> Site<'w> {
    pub fn new(world: &'w World) -> Self {
        let mut site =
            Self {
                world,
                dice: Dice::new(world.seed, "site"),
                cluster: Cluster::default(),
                built_at: Duration::ZERO,
                brokers: world.brokers.clone(),
                serial: world.brokers.len(),
                partitions: world
                    .topics
                    .iter()
                    .map(|topic| {
                        if topic.obstacle == Some(Obstacle::Missing) { 0 } else { topic.partitions }
                    })
                    .collect(),
                is_online: true,
                is_mended: false,
                has_quotas: true,
                appended: 0,
                isolated_until: BTreeMap::new(),
                mailbox: Mailbox::new(world),
            };
        site.build();
        site.open_mailbox();
        for (topic, spec) in world.topics.iter().enumerate() {
            for partition in 0..spec.partitions {
                (0..spec.history).for_each(|_| site.append(topic, Some(partition)));
            }
        }
        site
    }

    pub fn cluster(&self) -> &Cluster {
        &self.cluster
    }

    pub fn partitions(&self, topic: usize) -> usize {
        self.partitions[topic]
    }

    pub fn is_online(&self) -> bool {
        self.is_online
    }

    /// Returns `true` if the world has an obstacle that is not mended yet.
    pub fn suffers(&self, obstacles: &[Feature]) -> bool {
        !self.is_mended && self.world.features.any(obstacles)
    }

    pub fn obstacle(&self, topic: usize) -> Option<Obstacle> {
        self.world.topics[topic].obstacle.filter(|_| !self.is_mended)
    }

    pub fn can_write(&self, topic: usize) -> bool {
        !self.suffers(&[Feature::TlsScheme, Feature::WrongPassword, Feature::ForbiddenIdempotence])
            && !matches!(self.obstacle(topic), Some(Obstacle::Missing | Obstacle::Unwritable))
    }

    pub fn can_read(&self, topic: usize) -> bool {
        !self.suffers(&[Feature::TlsScheme, Feature::WrongPassword, Feature::ForbiddenGroup])
            && matches!(self.obstacle(topic), None | Some(Obstacle::Unwritable))
    }

    pub fn next_event(&self) -> Duration {
        self.built_at.saturating_add(self.cluster.next_event())
    }

    pub fn advance_to(&self, time: Duration) {
        self.cluster.advance(time - clock::now());
        clock::set(time);
    }

    /// Appends a record of another producer, to any partition if none is given.
    pub fn append(&mut self, topic: usize, partition: Option<usize>) {
        let (spec, count) = (&self.world.topics[topic], self.partitions[topic]);
        if count == 0 {
            return;
        }
        let is_large = partition.is_none() && spec.max_message_bytes.is_none();
        let len =
            self.dice.size(8..=if is_large { self.world.firmware.max_foreign_value } else { 20 });
        let partition = partition.unwrap_or_else(|| self.dice.below(count));
        self.appended += 1;
        let value = self.dice.pad(format!("o{}-", self.appended), len);
        trace!("world", "append {} to {}/{partition}", short(&value), short(&spec.name));
        self.cluster.append(&spec.name, partition as i32, None, value.as_bytes());
    }

    /// Removes the obstacles in the cluster.
    pub fn mend(&mut self) {
        self.is_mended = true;
        self.set_cluster_acls();
        for (topic, spec) in self.world.topics.iter().enumerate() {
            if spec.obstacle == Some(Obstacle::Missing) {
                self.create_topic(topic, spec.partitions);
            }
            self.set_topic_acls(topic, true);
        }
        self.mend_mailbox();
    }

    /// Returns `true` if the world has a fetch quota that is not lifted yet.
    pub fn limits_fetches(&self) -> bool {
        self.has_quotas && self.world.quotas.fetch.is_some()
    }

    pub fn lift_quotas(&mut self) {
        self.has_quotas = false;
        self.set_quotas();
    }

    pub fn apply(&mut self, change: Change) -> Option<Loss> {
        match change {
            Change::Online(is_online) => {
                self.is_online = is_online;
                self.cluster.set_online(is_online);
            }
            Change::Crash => self.crash(),
            Change::AddBroker if self.brokers.len() < self.world.max_brokers => self.add_broker(),
            Change::AddBroker => self.cluster.rebalance(),
            Change::RetireBroker => self.retire_brokers(),
            Change::MoveBroker => self.move_broker(),
            Change::GrowTopic(topic) => self.grow_topic(topic),
            Change::AddProducers(topic) => self.add_producers(topic),
            Change::StrikeLeader(topic, effect) => self.strike_leader(topic, effect),
            Change::SpoilProduce => self.spoil_produce(),
            Change::InvalidateIds => self.cluster.invalidate_producer_ids(),
            Change::AddMember => self.add_member(),
            Change::Compact(topic) => self.compact(topic),
            Change::DeleteRecords(topic) => self.delete_records(topic),
            Change::Commands(change) => self.change_commands(change),
            Change::Allow(topic, is_allowed) => self.set_topic_acls(topic, is_allowed),
            Change::CreateTopic(topic) => {
                let count = self.draw_size(topic);
                self.create_topic(topic, count);
            }
            Change::DeleteTopic(topic) => return Some(self.delete_topic(topic)),
            Change::ElectUnclean(topic) => return Some(self.elect_unclean(topic)),
            Change::ReplaceCluster => return Some(self.replace()),
        }
        None
    }

    /// Starts a new cluster with the current brokers and topics.
    fn build(&mut self) {
        let world = self.world;
        let has_sasl = world.features.any(&[Feature::Plain, Feature::Scram, Feature::Token]);
        self.built_at = clock::now();
        self.cluster = Cluster::new(Settings {
            release: if world.has(Feature::Kafka3_9) { Release::V3_9 } else { Release::V4_4 },
            brokers: 0,
            creates_topics: false,
            latency: Duration::ZERO,
            begins_at: self.cluster.timestamp(),
            users: Vec::from_iter(has_sasl.then(|| (USER.into(), world.firmware.secret.clone()))),
            ..Settings::default()
        });
        let cluster = &self.cluster;
        cluster.set_cluster_id(&format!("cluster-{}", self.serial));
        for (feature, service) in [
            (Feature::EventHubs, Service::EventHubs),
            (Feature::Redpanda, Service::Redpanda),
            (Feature::WarpStream, Service::WarpStream),
            (Feature::Kafka2_1, Service::Kafka2_1),
        ] {
            if world.has(feature) {
                cluster.imitate(service);
            }
        }
        for mechanism in [Mechanism::ScramSha256, Mechanism::ScramSha512, Mechanism::OauthBearer] {
            cluster.enable_sasl_mechanism(mechanism);
        }
        for broker in &self.brokers {
            cluster.add_broker(broker.node, &broker.host, broker.port);
        }
        cluster.add_alias(ALIAS);
        let link = Link::default().round_trip(world.link.round_trip);
        let link = world.link.bandwidth.map_or(link, |rate| link.bandwidth(rate as _));
        cluster.set_link(world.link.nat_timeout.map_or(link, |timeout| link.nat_timeout(timeout)));
        cluster.set_online(self.is_online);
        if world.has(Feature::Faults) {
            cluster.plan(Fault::of_seed(world.seed));
        }
        self.set_cluster_acls();
        self.set_quotas();
        for (topic, count) in
            self.partitions.clone().into_iter().enumerate().filter(|(_, count)| *count > 0)
        {
            self.create_topic(topic, count);
        }
        self.build_mailbox();
    }

    fn replace(&mut self) -> Loss {
        self.serial += 1;
        if self.dice.percent(50) {
            self.brokers =
                (0..self.dice.size(1..=self.brokers.len())).map(|_| self.draw_broker()).collect();
        }
        for topic in 0..self.partitions.len() {
            if self.partitions[topic] > 0 {
                self.partitions[topic] = self.draw_size(topic);
            }
        }
        self.build();
        Loss::Cluster
    }

    fn set_cluster_acls(&self) {
        self.cluster.set_group_allowed(GROUP, !self.suffers(&[Feature::ForbiddenGroup]));
        self.cluster.set_idempotence_allowed(!self.suffers(&[Feature::ForbiddenIdempotence]));
    }

    fn set_quotas(&self) {
        let quotas = &self.world.quotas;
        // Setting a quota counts as a change of the cluster, which lets waiting requests look again.
        if quotas.fetch.or(quotas.produce).is_some() {
            self.cluster.set_fetch_quota(quotas.fetch.filter(|_| self.has_quotas));
            self.cluster.set_produce_quota(quotas.produce.filter(|_| self.has_quotas));
        }
    }

    fn set_topic_acls(&self, topic: usize, is_allowed: bool) {
        let (spec, obstacle) = (&self.world.topics[topic], self.obstacle(topic));
        self.cluster.set_writable(&spec.name, is_allowed && obstacle != Some(Obstacle::Unwritable));
        self.cluster.set_readable(
            &spec.name,
            is_allowed && obstacle != Some(Obstacle::Unreadable) && !spec.is_write_only,
        );
    }

    fn draw_broker(&mut self) -> Broker {
        let broker = Broker::draw(self.world.seed, self.world.features, self.serial);
        self.serial += 1;
        broker
    }

    fn add_broker(&mut self) {
        let broker = self.draw_broker();
        trace!("world", "broker {} joins at {}", broker.node, short(&broker.address()));
        self.cluster.add_broker(broker.node, &broker.host, broker.port);
        self.cluster.rebalance();
        self.brokers.push(broker);
    }

    /// Retires up to five brokers, which may be all. Some get a successor.
    fn retire_brokers(&mut self) {
        let first = self.dice.below(self.brokers.len());
        self.brokers.rotate_left(first);
        for _ in 0..self.dice.size(1..=self.brokers.len().min(5)) {
            if self.brokers.len() == 1 || self.dice.percent(30) {
                self.add_broker();
            }
            let node = self.brokers.remove(0).node;
            trace!("world", "broker {node} retires");
            self.cluster.remove_broker(node);
        }
    }

    fn move_broker(&mut self) {
        let index = self.dice.below(self.brokers.len());
        let broker = Broker { node: self.brokers[index].node, ..self.draw_broker() };
        trace!("world", "broker {} moves to {}", broker.node, short(&broker.address()));
        self.cluster.move_broker(broker.node, &broker.host, broker.port);
        self.brokers[index] = broker;
    }

    fn crash(&mut self) {
        let effect = self.dice.pick(&[Effect::Crash, Effect::Restart, Effect::MoveLeaders]);
        let (node, lasts) =
            (self.dice.pick(&self.brokers).node, SECOND * self.dice.size(1..=40) as u32);
        trace!("world", "broker {node}: {effect:?} for {lasts:?}");
        self.cluster.strike(node, effect, lasts);
    }

    fn draw_size(&mut self, topic: usize) -> usize {
        let spec = &self.world.topics[topic];
        self.dice.pick(&[spec.min_partitions, spec.min_partitions, spec.max_partitions])
    }

    fn create_topic(&mut self, topic: usize, count: usize) {
        let spec = &self.world.topics[topic];
        trace!("world", "{} is created with {count} partitions", short(&spec.name));
        self.cluster.create_topic(&spec.name, count as i32);
        self.partitions[topic] = count;
        self.set_topic_acls(topic, true);
        if spec.is_compacted {
            self.cluster.configure_topic(&spec.name, "cleanup.policy", "compact,delete");
        }
        if let Some(limit) = spec.max_message_bytes {
            self.cluster.configure_topic(&spec.name, "max.message.bytes", &limit.to_string());
        }
        if let Some(age) = self.world.sensor.as_ref().and_then(|setup| setup.max_age_ms) {
            let setting = "message.timestamp.before.max.ms";
            self.cluster.configure_topic(&spec.name, setting, &age.to_string());
        }
    }

    fn grow_topic(&mut self, topic: usize) {
        let spec = &self.world.topics[topic];
        if let room @ 1.. = spec.max_partitions - self.partitions[topic] {
            let count = self.dice.below(room) + 1;
            self.cluster.add_partitions(&spec.name, count as i32);
            self.partitions[topic] += count;
            trace!("world", "{} has {} partitions", short(&spec.name), self.partitions[topic]);
        }
    }

    fn delete_topic(&mut self, topic: usize) -> Loss {
        self.cluster.delete_topic(&self.world.topics[topic].name);
        self.partitions[topic] = 0;
        Loss::Topic(topic)
    }

    fn add_producers(&mut self, topic: usize) {
        let spec = &self.world.topics[topic];
        let (partition, count) = (self.busy_partition(topic), self.dice.size(1..=300));
        trace!("world", "{count} producers write to {}/{partition}", short(&spec.name));
        self.cluster.add_producers(&spec.name, partition as i32, count as _);
    }

    fn elect_unclean(&mut self, topic: usize) -> Loss {
        let (name, partition) = (&self.world.topics[topic].name, self.busy_partition(topic));
        let end = self.end_offset(topic, partition);
        self.cluster.elect_unclean(name, partition as i32, self.dice.below(end.max(1)) as _);
        let from = self.end_offset(topic, partition);
        trace!("world", "{}/{partition} is truncated from {end} to {from}", short(name));
        Loss::Tail { topic, partition, from }
    }

    /// Returns a partition that has records, if any has. A sensor's own comes first.
    fn busy_partition(&mut self, topic: usize) -> usize {
        let (count, first) = (self.partitions[topic], self.dice.below(self.partitions[topic]));
        let own = self.world.sensor.as_ref().and_then(|setup| setup.route().partition(count));
        let first = own.unwrap_or(first);
        (first..count)
            .chain(0..first)
            .find(|partition| self.end_offset(topic, *partition) > 0)
            .unwrap_or(first)
    }

    pub fn group_offset(&self, topic: usize, partition: usize) -> Option<usize> {
        let name = &self.world.topics[topic].name;
        self.cluster.committed_offset(GROUP, name, partition as i32).map(|offset| offset as usize)
    }

    pub fn end_offset(&self, topic: usize, partition: usize) -> usize {
        self.cluster.end_offset(&self.world.topics[topic].name, partition as i32) as usize
    }
}
