//! The settings of a topic.

use crate::error::Result;
use kafka_codec::ErrorCode;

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
