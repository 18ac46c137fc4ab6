//! The settings of a topic.

use crate::error::Result;
use crate::settings::Release;
use kafka_codec::ErrorCode;
use std::ops::RangeInclusive;

const HOUR_MS: i64 = 3_600_000;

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
    /// `message.timestamp.before.max.ms`
    max_behind_ms: i64,
    /// `message.timestamp.after.max.ms`, whose default depends on the release.
    max_ahead_ms: Option<i64>,
}

impl TopicConfig {
    pub(crate) const fn new(min_in_sync: usize) -> Self {
        let max_message_bytes = 1_048_588;
        Self {
            max_message_bytes,
            min_in_sync,
            is_compact: false,
            has_append_time: false,
            max_behind_ms: i64::MAX,
            max_ahead_ms: None,
        }
    }

    /// Returns the timestamps that a broker accepts at the time `now`.
    pub(crate) fn timestamps(&self, now: i64, release: Release) -> RangeInclusive<i64> {
        if self.has_append_time {
            return i64::MIN..=i64::MAX;
        }
        let default = if release == Release::V4_4 { HOUR_MS } else { i64::MAX };
        now.saturating_sub(self.max_behind_ms)
            ..=now.saturating_add(self.max_ahead_ms.unwrap_or(default))
    }

    /// Changes a setting by its name in Kafka. Most settings have no effect.
    pub(crate) fn set(&mut self, name: &str, value: Option<&str>) -> Result {
        const NUMBERS: [&str; 4] = [".ms", ".bytes", ".messages", ".level"];
        let value = value.ok_or(ErrorCode::InvalidConfig)?;
        let number = || value.parse().map_err(|_| ErrorCode::InvalidConfig);
        let millis =
            || value.parse().ok().filter(|time| *time >= 0).ok_or(ErrorCode::InvalidConfig);
        match (name, value) {
            ("max.message.bytes", _) => self.max_message_bytes = number()?,
            ("min.insync.replicas", _) => self.min_in_sync = number()?,
            ("cleanup.policy", "delete") => self.is_compact = false,
            ("cleanup.policy", "compact" | "compact,delete" | "delete,compact") => {
                self.is_compact = true;
            }
            ("message.timestamp.type", "LogAppendTime") => self.has_append_time = true,
            ("message.timestamp.type", "CreateTime") => self.has_append_time = false,
            ("message.timestamp.before.max.ms", _) => self.max_behind_ms = millis()?,
            ("message.timestamp.after.max.ms", _) => self.max_ahead_ms = Some(millis()?),
            ("compression.type" | "min.cleanable.dirty.ratio" | "preallocate", _) => {}
            ("unclean.leader.election.enable", _) => {}
            _ if NUMBERS.iter().any(|end| name.ends_with(end)) && value.parse::<i64>().is_ok() => {}
            _ => return Err(ErrorCode::InvalidConfig),
        }
        Ok(())
    }
}
