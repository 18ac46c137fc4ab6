//! A topic: its name, id, settings and partitions.

use super::config::TopicConfig;
use super::partition::Partition;
use crate::brokers::Brokers;
use crate::error::Result;
use kafka_codec::{ErrorCode, Uuid};

#[derive(Clone, Debug)]
pub(crate) struct Topic {
    name: String,
    id: Uuid,
    config: TopicConfig,
    partitions: Vec<Partition>,
}

impl Topic {
    /// Returns a topic with one partition for each list of brokers in `replicas`.
    pub(crate) fn new(name: &str, id: Uuid, config: TopicConfig, replicas: &[Vec<i32>]) -> Self {
        let mut topic = Self { name: name.into(), id, config, partitions: Vec::new() };
        topic.add_partitions(replicas);
        topic
    }

    pub(crate) fn name(&self) -> &str {
        &self.name
    }

    pub(super) fn set_id(&mut self, id: Uuid) {
        self.id = id;
    }

    pub(crate) const fn id(&self) -> Uuid {
        self.id
    }

    pub(crate) fn key(&self) -> Key<'_> {
        Key { name: &self.name, id: self.id }
    }

    pub(crate) const fn config(&self) -> TopicConfig {
        self.config
    }

    pub(crate) fn partitions(&self) -> &[Partition] {
        &self.partitions
    }

    pub(crate) fn partition(&self, index: i32) -> Result<&Partition> {
        let partition = usize::try_from(index).ok().and_then(|index| self.partitions.get(index));
        partition.ok_or(ErrorCode::UnknownTopicOrPartition)
    }

    pub(super) fn partition_mut(&mut self, index: i32) -> &mut Partition {
        self.partitions.get_mut(index as usize).expect("the topic has the partition")
    }

    pub(super) fn partitions_mut(&mut self) -> impl Iterator<Item = &mut Partition> {
        self.partitions.iter_mut()
    }

    pub(super) fn add_partitions(&mut self, replicas: &[Vec<i32>]) {
        self.partitions.extend(replicas.iter().map(|nodes| Partition::new(nodes)));
    }

    pub(super) fn configure(&mut self, setting: &str, value: &str) -> Result {
        self.config.set(setting, Some(value))
    }

    pub(super) fn update(&mut self, brokers: &Brokers) {
        for partition in &mut self.partitions {
            partition.update(self.config.min_in_sync, brokers);
        }
    }
}

/// The name and the id of a topic in a request, which has only one of them in most versions.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Key<'a> {
    pub(crate) name: &'a str,
    pub(crate) id: Uuid,
}

impl<'a> Key<'a> {
    pub(crate) fn named(name: &'a str) -> Self {
        new!(Self { name })
    }
}

/// Returns `true` if Kafka allows a topic with this name.
pub(crate) fn is_valid_name(name: &str) -> bool {
    let is_legal = |byte: u8| byte.is_ascii_alphanumeric() || b"._-".contains(&byte);
    !matches!(name, "" | "." | "..") && name.len() <= 249 && name.bytes().all(is_legal)
}
