//! Topics: their names, partitions and settings.

use crate::partition::Partition;
use crate::{Result, ensure};
use kafka_codec::{ErrorCode, Uuid};
use std::collections::BTreeMap;

/// The name and the id of a topic in a request, which has only one of them in most versions.
pub(crate) type Key<'a> = (&'a str, Uuid);

/// The topics of a cluster, by name.
#[derive(Clone, Debug, Default)]
pub(crate) struct Topics(pub(crate) BTreeMap<String, Topic>);

#[derive(Clone, Debug)]
pub(crate) struct Topic {
    pub(crate) name: String,
    pub(crate) id: Uuid,
    pub(crate) partitions: Vec<Partition>,
    pub(crate) config: TopicConfig,
    /// `false` if an ACL denies READ.
    pub(crate) is_readable: bool,
}

impl Topics {
    pub(crate) fn find(&self, by_id: bool, (name, id): Key<'_>) -> Result<&Topic> {
        if by_id {
            self.0.values().find(|topic| topic.id == id).ok_or(ErrorCode::UnknownTopicId)
        } else {
            self.0.get(name).ok_or(ErrorCode::UnknownTopicOrPartition)
        }
    }

    pub(crate) fn partition(&self, by_id: bool, key: Key<'_>, index: i32) -> Result<&Partition> {
        let topic = self.find(by_id, key)?;
        let partition = usize::try_from(index).ok().and_then(|index| topic.partitions.get(index));
        partition.ok_or(ErrorCode::UnknownTopicOrPartition)
    }

    /// Returns a partition for a request that needs the READ permission.
    pub(crate) fn readable(&self, by_id: bool, key: Key<'_>, index: i32) -> Result<&Partition> {
        ensure(self.find(by_id, key)?.is_readable, ErrorCode::TopicAuthorizationFailed)?;
        self.partition(by_id, key, index)
    }

    pub(crate) fn partitions_mut(&mut self) -> impl Iterator<Item = &mut Partition> {
        self.0.values_mut().flat_map(|topic| &mut topic.partitions)
    }
}

/// The settings of a topic that change how brokers treat its records.
#[derive(Clone, Copy, Debug)]
pub(crate) struct TopicConfig {
    /// `max.message.bytes`
    pub(crate) max_message_bytes: usize,
    /// `min.insync.replicas`
    pub(crate) min_in_sync: usize,
    /// `cleanup.policy`: records need a key. They are only removed on request.
    pub(crate) is_compact: bool,
    /// `message.timestamp.type`
    pub(crate) has_append_time: bool,
}

impl TopicConfig {
    pub(crate) const fn new(min_in_sync: usize) -> Self {
        let max_message_bytes = 1_048_588;
        Self { max_message_bytes, min_in_sync, is_compact: false, has_append_time: false }
    }

    /// Changes a setting by its name in Kafka. Most settings have no effect.
    pub(crate) fn set(&mut self, name: &str, value: Option<&str>) -> Result {
        const NUMBERS: [&str; 4] = [".ms", ".bytes", ".messages", ".level"];
        let value = value.ok_or(ErrorCode::InvalidConfig)?;
        let number = || value.parse().map_err(|_| ErrorCode::InvalidConfig);
        match (name, value) {
            ("max.message.bytes", _) => self.max_message_bytes = number()?,
            ("min.insync.replicas", _) => self.min_in_sync = number()?,
            ("cleanup.policy", "delete") => self.is_compact = false,
            ("cleanup.policy", "compact" | "compact,delete" | "delete,compact") => {
                self.is_compact = true;
            }
            ("message.timestamp.type", "LogAppendTime") => self.has_append_time = true,
            ("message.timestamp.type", "CreateTime") => self.has_append_time = false,
            ("compression.type" | "min.cleanable.dirty.ratio" | "preallocate", _) => {}
            ("unclean.leader.election.enable", _) => {}
            _ if NUMBERS.iter().any(|end| name.ends_with(end)) && value.parse::<i64>().is_ok() => {}
            _ => return Err(ErrorCode::InvalidConfig),
        }
        Ok(())
    }
}

/// Returns `true` if Kafka allows a topic with this name.
pub(crate) fn is_valid_name(name: &str) -> bool {
    let is_legal = |byte: u8| byte.is_ascii_alphanumeric() || b"._-".contains(&byte);
    !matches!(name, "" | "." | "..") && name.len() <= 249 && name.bytes().all(is_legal)
}
