//! The topics of a cluster. All changes to partitions go through [`Topics`].

mod config;
mod epochs;
mod log;
mod partition;
mod placement;
mod producers;
mod record;
mod topic;

pub(crate) use config::TopicConfig;
pub(crate) use log::{RECORD_OVERHEAD, for_each_record};
pub(crate) use partition::Partition;
pub(crate) use placement::place;
pub(crate) use producers::{REMEMBERED, next_sequence};
pub use record::Record;
pub(crate) use topic::{Key, Topic, is_valid_name};

use crate::brokers::Brokers;
use crate::error::{Result, ensure};
use kafka_codec::record::{BatchHeader, RecordBatch};
use kafka_codec::{ErrorCode, Uuid};
use std::collections::BTreeMap;

#[derive(Clone, Debug, Default)]
pub(crate) struct Topics {
    by_name: BTreeMap<String, Topic>,
    /// `true` if partitions were added or configured since the last [`update`](Self::update).
    needs_update: bool,
    /// The timestamp of the producer that expires next, or `None` if partitions have changed since it was found.
    oldest_producer: Option<i64>,
}

impl Topics {
    pub(crate) fn iter(&self) -> impl Iterator<Item = &Topic> {
        self.by_name.values()
    }

    pub(crate) fn get(&self, name: &str) -> Result<&Topic> {
        self.by_name.get(name).ok_or(ErrorCode::UnknownTopicOrPartition)
    }

    pub(crate) fn find(&self, by_id: bool, key: Key) -> Result<&Topic> {
        if by_id {
            self.iter().find(|topic| topic.id() == key.id).ok_or(ErrorCode::UnknownTopicId)
        } else {
            self.get(key.name)
        }
    }

    pub(crate) fn partition(&self, name: &str, index: i32) -> Result<&Partition> {
        self.get(name)?.partition(index)
    }

    fn topic_mut(&mut self, name: &str) -> &mut Topic {
        self.oldest_producer = None;
        self.by_name.get_mut(name).expect("the cluster has the topic")
    }

    fn partitions_mut(&mut self) -> impl Iterator<Item = &mut Partition> {
        self.oldest_producer = None;
        self.by_name.values_mut().flat_map(Topic::partitions_mut)
    }

    pub(crate) fn check_new_name(&self, name: &str) -> Result {
        ensure(!self.by_name.contains_key(name), ErrorCode::TopicAlreadyExists)?;
        let collides = |other: &String| other.replace('.', "_") == name.replace('.', "_");
        let is_valid = is_valid_name(name) && !self.by_name.keys().any(collides);
        ensure(is_valid, ErrorCode::InvalidTopicException)
    }

    pub(crate) fn insert(&mut self, topic: Topic) {
        self.by_name.insert(topic.name().into(), topic);
        self.needs_update = true;
    }

    pub(crate) fn remove(&mut self, name: &str) {
        self.by_name.remove(name).expect("the cluster has the topic");
    }

    pub(crate) fn set_id(&mut self, name: &str, id: Uuid) {
        self.topic_mut(name).set_id(id);
    }

    pub(crate) fn add_partitions(&mut self, name: &str, replicas: &[Vec<i32>]) {
        self.topic_mut(name).add_partitions(replicas);
        self.needs_update = true;
    }

    pub(crate) fn configure(&mut self, name: &str, setting: &str, value: &str) -> Result {
        self.needs_update = true;
        self.topic_mut(name).configure(setting, value)
    }

    /// Appends a batch that has been checked, and replicates it. Returns its header in the log.
    pub(crate) fn append(
        &mut self,
        name: &str,
        index: i32,
        batch: &RecordBatch,
        timestamp: i64,
        brokers: &Brokers,
    ) -> BatchHeader {
        let topic = self.topic_mut(name);
        let config = topic.config();
        let partition = topic.partition_mut(index);
        let header = partition.append(batch, config.has_append_time.then_some(timestamp));
        partition.update(config.min_in_sync, brokers);
        header
    }

    pub(crate) fn delete_records(&mut self, name: &str, index: i32, before: i64) {
        self.topic_mut(name).partition_mut(index).delete_records(before);
    }

    pub(crate) fn compact(&mut self, name: &str) {
        let topic = self.topic_mut(name);
        assert!(topic.config().is_compact, "the topic needs cleanup.policy=compact");
        topic.partitions_mut().for_each(Partition::compact);
    }

    /// Forgets producers whose newest batch has a timestamp of at most `oldest`.
    pub(crate) fn expire_producers(&mut self, oldest: i64) {
        if self.oldest_producer.is_none_or(|timestamp| timestamp <= oldest) {
            let remaining = self.partitions_mut().filter_map(|own| own.expire_producers(oldest));
            self.oldest_producer = Some(remaining.min().unwrap_or(i64::MAX));
        }
    }

    pub(crate) const fn needs_update(&self) -> bool {
        self.needs_update
    }

    /// Adapts leaders, in-sync replicas and high watermarks to the state of the brokers.
    pub(crate) fn update(&mut self, brokers: &Brokers) {
        self.needs_update = false;
        self.oldest_producer = None;
        self.by_name.values_mut().for_each(|topic| topic.update(brokers));
    }

    /// Updates the partitions after a broker has started.
    pub(crate) fn recover(&mut self, brokers: &Brokers) {
        self.partitions_mut().filter(|own| own.leader().is_none()).for_each(Partition::reload);
        self.update(brokers);
    }

    /// Gives the partitions that `node` leads to other in-sync replicas.
    pub(crate) fn move_leaders(&mut self, node: i32, brokers: &Brokers) {
        let led = self.partitions_mut().filter(|partition| partition.leader() == Some(node));
        led.for_each(|partition| partition.elect(brokers));
    }

    pub(crate) fn elect_unclean(&mut self, name: &str, index: i32, keep: i64, brokers: &Brokers) {
        let topic = self.topic_mut(name);
        topic.partition_mut(index).elect_unclean(keep, brokers);
        topic.update(brokers);
    }

    /// Moves the replicas of the broker `retired`, which `brokers` no longer has, to the others.
    pub(crate) fn evacuate(&mut self, retired: i32, brokers: &Brokers) {
        let affected = self.partitions_mut().filter(|own| own.nodes().any(|node| node == retired));
        for (turn, partition) in affected.enumerate() {
            let mut nodes: Vec<i32> = partition.nodes().filter(|node| *node != retired).collect();
            let all = brokers.place(turn, brokers.nodes().len());
            let spare = all.into_iter().filter(|node| !nodes.contains(node));
            nodes.extend(spare.min_by_key(|node| !brokers.is_running(*node)));
            let leader = partition.leader().filter(|leader| *leader != retired);
            partition.reassign(&nodes, leader, brokers);
        }
        self.update(brokers);
    }

    /// Spreads replicas and leaders evenly over the brokers.
    pub(crate) fn rebalance(&mut self, brokers: &Brokers) {
        for (turn, partition) in self.partitions_mut().enumerate() {
            let nodes = brokers.place(turn, partition.nodes().count());
            partition.reassign(&nodes, None, brokers);
        }
        self.update(brokers);
    }
}
