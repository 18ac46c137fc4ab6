//! The state of a cluster: its brokers and topics, and what happens as time passes.

use crate::classic::Classic;
use crate::complaints::Errors;
use crate::connection::Connection;
use crate::consumer::Consumer;
use crate::requests::Sessions;
use crate::topic::Topics;
use crate::{Complaint, Effect, Fault, Settings, Time};
use kafka_codec::ApiKey;
use std::collections::BTreeMap;

/// The time until the others notice that a broker has crashed (`broker.session.timeout.ms`).
const BROKER_SESSION: Time = Time::from_secs(9);
/// The age of its newest timestamp at which brokers forget a producer (`producer.id.expiration.ms`).
const PRODUCER_EXPIRATION_MS: i64 = 86_400_000;
/// The interval in which brokers look for such producers (`producer.id.expiration.check.interval.ms`).
const EXPIRY_INTERVAL: Time = Time::from_secs(600);

#[derive(Clone, Debug, Default)]
pub(crate) struct State {
    pub(crate) settings: Settings,
    pub(crate) cluster_id: String,
    pub(crate) disabled_apis: Vec<ApiKey>,
    pub(crate) now: Time,
    pub(crate) brokers: Vec<Broker>,
    pub(crate) topics: Topics,
    pub(crate) groups: BTreeMap<String, Group>,
    pub(crate) sessions: Sessions,
    pub(crate) connections: BTreeMap<u64, Connection>,
    /// The newest id of a connection, producer, topic or member.
    last_id: u64,
    pub(crate) faults: Vec<Fault>,
    pub(crate) complaints: Vec<Complaint>,
    pub(crate) errors: Errors,
}

/// A group of consumers, which has members of one protocol only.
#[derive(Clone, Debug, Default)]
pub(crate) struct Group {
    pub(crate) classic: Classic,
    /// The members of the protocol of KIP-848.
    pub(crate) consumer: Consumer,
    /// The committed offsets, by topic and partition. Each has its leader epoch and metadata.
    pub(crate) offsets: BTreeMap<(String, i32), (i64, i32, String)>,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Broker {
    pub(crate) node: i32,
    /// The time at which the others notice that the broker has crashed.
    noticed_at: Option<Time>,
    /// The time at which the broker starts again, if it is down.
    starts_at: Option<Time>,
    /// The time until which records are neither copied to this broker nor from it.
    lags_until: Time,
}

impl Broker {
    pub(crate) const fn is_down(&self) -> bool {
        self.starts_at.is_some()
    }

    /// Returns `true` if Metadata lists the broker. It does so for some time after a crash.
    pub(crate) const fn is_listed(&self) -> bool {
        !self.is_down() || self.noticed_at.is_some()
    }

    /// Returns `true` if records are copied to this broker and from it.
    pub(crate) fn replicates(&self, now: Time) -> bool {
        !self.is_down() && now >= self.lags_until
    }
}

impl State {
    pub(crate) fn new(settings: Settings) -> Self {
        let brokers = settings.nodes().map(|node| new!(Broker { node }));
        new!(Self { brokers: brokers.collect(), settings, cluster_id: "kafka-sim".into() })
    }

    pub(crate) const fn next_id(&mut self) -> u64 {
        self.last_id += 1;
        self.last_id
    }

    pub(crate) const fn timestamp(&self) -> i64 {
        self.settings.begins_at + self.now.as_millis() as i64
    }

    pub(crate) fn advance(&mut self, time: Time) {
        let end = self.now + time;
        while self.next_event() <= end {
            self.now = self.next_event();
            self.tick();
        }
        self.now = end;
    }

    pub(crate) fn next_event(&self) -> Time {
        let brokers = self.brokers.iter().flat_map(|broker| {
            [broker.noticed_at, broker.starts_at, Some(broker.lags_until)].into_iter().flatten()
        });
        let events = brokers.chain(self.connections.values().flat_map(Connection::events));
        // Everything else is checked once a second, such as the sessions of groups.
        let next_second = Time::from_secs(self.now.as_secs() + 1);
        events.filter(|time| *time > self.now).fold(next_second, Time::min)
    }

    /// Processes the events that are due.
    fn tick(&mut self) {
        let now = self.now;
        let is_due = |time: Option<Time>| time.is_some_and(|time| time <= now);
        for broker in &mut self.brokers {
            // The others also notice a crash when the broker is back.
            if is_due(broker.noticed_at) || is_due(broker.starts_at) {
                broker.noticed_at = None;
            }
        }
        self.update_partitions();
        for broker in self.brokers.iter_mut().filter(|broker| is_due(broker.starts_at)) {
            *broker = new!(Broker { node: broker.node });
            let without_leader = self.topics.partitions_mut().filter(|own| own.leader.is_none());
            without_leader.for_each(|own| own.producers.restart());
        }
        if now.as_nanos().is_multiple_of(EXPIRY_INTERVAL.as_nanos()) {
            let oldest = self.timestamp() - PRODUCER_EXPIRATION_MS;
            self.topics.partitions_mut().for_each(|own| own.producers.expire(oldest));
        }
        for group in self.groups.values_mut() {
            group.classic.tick(now);
            group.consumer.tick(now);
        }
        self.update_partitions();
        self.settle();
    }

    /// Processes new requests, and those that wait, until only requests are left that have to wait.
    pub(crate) fn settle(&mut self) {
        let mut has_new = true;
        while std::mem::take(&mut has_new) {
            for id in self.connections.keys().copied().collect::<Vec<_>>() {
                has_new |= self.serve(id);
            }
        }
    }

    fn update_partitions(&mut self) {
        for topic in self.topics.0.values_mut() {
            for partition in &mut topic.partitions {
                partition.update(self.now, topic.config.min_in_sync, &self.brokers);
            }
        }
    }

    /// Applies the effect of a fault to a broker, until `end`.
    pub(crate) fn strike(&mut self, node: i32, effect: Effect, end: Time) {
        let now = self.now;
        // The end has to be an event in the future.
        let end = end.max(now + Time::from_nanos(1));
        let broker = self.brokers.iter_mut().find(|own| own.node == node);
        let broker = broker.expect("the cluster has the broker");
        match effect {
            Effect::Crash | Effect::Restart => {
                let is_sudden = effect == Effect::Crash && !broker.is_down();
                broker.noticed_at = is_sudden.then_some(now + BROKER_SESSION);
                broker.starts_at = Some(end);
                let connections = self.connections.values_mut();
                connections.filter(|own| own.node == node).for_each(Connection::cut);
            }
            Effect::Lag => broker.lags_until = end,
            Effect::MoveLeaders => {
                let partitions = self.topics.partitions_mut();
                let own = partitions.filter(|partition| partition.leader == Some(node));
                own.for_each(|partition| partition.elect(node, &self.brokers));
            }
            _ => panic!("{effect:?} needs a request"),
        }
        self.update_partitions();
    }
}
