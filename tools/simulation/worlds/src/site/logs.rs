//! The changes that aim at the partitions to which the device writes.

use crate::clock::{self, SECOND};
use crate::site::Site;
use crate::trace::{short, trace};
use kafka_codec::{ApiKey, ErrorCode};
use kafka_sim::{Effect, Fault};
use std::time::Duration;

impl Site<'_> {
    /// Applies an effect to the leader of the busy partition.
    pub(super) fn strike_leader(&mut self, topic: usize, effect: Effect) {
        let partition = self.busy_partition(topic) as i32;
        if let Some(node) = self.cluster.leader(&self.world.topics[topic].name, partition) {
            let lasts = SECOND * self.dice.size(1..=40) as u32;
            self.strike_node(node, effect, lasts);
        }
    }

    pub(super) fn strike_node(&mut self, node: i32, effect: Effect, lasts: Duration) {
        trace!("world", "leader {node}: {effect:?} for {lasts:?}");
        self.cluster.strike(node, effect, lasts);
        if effect == Effect::Isolate {
            let until = self.isolated_until.entry(node).or_default();
            *until = (clock::now() + lasts).max(*until);
        }
    }

    pub fn has_replaced_leader(&self) -> bool {
        self.isolated_until.values().any(|until| clock::now() < *until)
    }

    /// Returns `true` if `address` may lead to a leader that was replaced. One that is no broker's can lead to any.
    pub fn is_replaced_leader(&self, address: &str) -> bool {
        self.has_replaced_leader()
            && self.cluster.brokers().iter().filter(|(_, own)| own == address).all(|(node, _)| {
                self.isolated_until.get(node).is_some_and(|until| clock::now() < *until)
            })
    }

    /// Plans a fault for the next Produce request, after which the client cannot know if the batch is written.
    pub(super) fn spoil_produce(&mut self) {
        let effect = self.dice.pick(&[
            Effect::CutRequest,
            Effect::CutResponse(0),
            Effect::Delay,
            Effect::Silence,
            Effect::Crash,
            Effect::Refuse(ErrorCode::RequestTimedOut),
        ]);
        let lasts = self.dice.seconds(1..=40);
        trace!("world", "the next Produce request meets {effect:?} for {lasts:?}");
        self.cluster.plan([Fault { lasts, ..Fault::at(ApiKey::PRODUCE, effect) }]);
    }

    /// Compacts a topic. A newer record with the same key can remove the device's last record too.
    pub(super) fn compact(&mut self, topic: usize) {
        let name = &self.world.topics[topic].name;
        for partition in self.used_partitions(topic) {
            let last = self.end_offset(topic, partition).saturating_sub(1);
            let key = match &self.world.sensor {
                Some(setup) => Some(setup.key.clone().into_bytes()),
                None => self
                    .cluster
                    .records(name, partition as i32, last as i64)
                    .pop()
                    .and_then(|record| record.key),
            };
            if let Some(key) = key.filter(|_| self.dice.percent(60)) {
                self.cluster.append(name, partition as i32, Some(&key), b"other");
            }
        }
        self.cluster.compact(name);
    }

    /// Deletes old records, or all of them, as retention does.
    pub(super) fn delete_records(&mut self, topic: usize) {
        let name = &self.world.topics[topic].name;
        for partition in self.used_partitions(topic) {
            let end = self.end_offset(topic, partition);
            let before = end - (self.dice.size(1..=end + 1) - 1);
            trace!("world", "{}/{partition} begins at {before} of {end}", short(name));
            self.cluster.delete_records(name, partition as i32, before as i64);
        }
    }

    /// Returns the partition of a sensor, or else all that have records.
    fn used_partitions(&mut self, topic: usize) -> Vec<usize> {
        if self.world.sensor.is_some() {
            return vec![self.busy_partition(topic)];
        }
        (0..self.partitions[topic])
            .filter(|partition| self.end_offset(topic, *partition) > 0)
            .collect()
    }
}
