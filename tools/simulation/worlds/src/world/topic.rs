//! The topics of a world, and what the program does with them.

use crate::dice::Dice;
use crate::feature::{Feature, Features};
use crate::trace::short;
use std::fmt;

pub struct Topic {
    pub name: String,
    /// The number of partitions at the start.
    pub partitions: usize,
    pub min_partitions: usize,
    pub max_partitions: usize,
    /// The number of records that each partition has before the device starts.
    pub history: usize,
    pub is_produced: bool,
    pub is_consumed: bool,
    pub is_write_only: bool,
    /// `true` if the cleanup policy includes compaction, so that records need a key.
    pub is_compacted: bool,
    pub max_message_bytes: Option<usize>,
    pub obstacle: Option<Obstacle>,
}

/// A reason why a topic does not flow until it is mended.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Obstacle {
    Missing,
    Unwritable,
    Unreadable,
    Unpolled,
}

impl Topic {
    /// Returns `true` if the cluster rejects the topic's records until it is mended.
    pub fn blocks_records(&self) -> bool {
        matches!(self.obstacle, Some(Obstacle::Missing | Obstacle::Unwritable))
    }

    /// Returns up to eight topics. Those without an obstacle come first.
    pub fn draw_all(seed: u64, features: Features) -> Vec<Self> {
        let count =
            if features.has(Feature::Topics) { Dice::new(seed, "topics").size(2..=4) } else { 1 };
        let count = count + usize::from(features.has(Feature::TopicUpdates));
        // One topic is polled while another one is not.
        let count = if features.has(Feature::PollPauses) { count.max(2) } else { count };
        let healthy = (0..count).map(|index| Self::draw(seed, features, format!("t{index}"), None));
        let obstacles = [
            (Feature::MissingTopic, Obstacle::Missing),
            (Feature::UnwritableTopic, Obstacle::Unwritable),
            (Feature::UnreadableTopic, Obstacle::Unreadable),
            (Feature::UnpolledTopic, Obstacle::Unpolled),
        ];
        let blocked = obstacles.into_iter().filter(|(feature, _)| features.has(*feature)).map(
            |(_, obstacle)| {
                Self::draw(seed, features, format!("{obstacle:?}").to_lowercase(), Some(obstacle))
            },
        );
        healthy.chain(blocked).collect()
    }

    fn draw(seed: u64, features: Features, name: String, obstacle: Option<Obstacle>) -> Self {
        let (mut dice, is_first) = (Dice::new(seed, &name), name == "t0");
        let most = if is_first { dice.pick(&[12, 30, 300]) } else { 6 };
        let drawn = dice.size(1..=most - 1) + usize::from(is_first);
        let partitions = if features.has(Feature::Partitions) { drawn } else { 1 };
        let (fewer, more) = (dice.size(1..=partitions), (partitions + dice.size(1..=8)).min(300));
        let (consumes, produces) = (dice.percent(50) || is_first, dice.percent(60));
        let consumes = consumes || name == "t1" && features.has(Feature::PollPauses);
        let is_consumed = match obstacle {
            Some(Obstacle::Unreadable | Obstacle::Unpolled) => true,
            _ => consumes && features.has(Feature::Consumer),
        };
        let (limit, name_len) = (dice.size(200..=300), dice.size(30..=249));
        let has_history = features.has(Feature::ChosenStarts)
            && is_consumed
            && obstacle != Some(Obstacle::Missing);
        Self {
            name: if features.has(Feature::LongTopicNames) {
                dice.pad(name + "._-", name_len)
            } else {
                name
            },
            partitions,
            min_partitions: if features.has(Feature::TopicShrinks) { fewer } else { partitions },
            max_partitions: if features.has(Feature::TopicGrows) { more } else { partitions },
            history: if has_history { (40 / partitions).clamp(1, 10) } else { 0 },
            is_produced: produces || !is_consumed || obstacle == Some(Obstacle::Unwritable),
            is_consumed,
            is_write_only: features.has(Feature::WriteOnly) && !is_consumed,
            is_compacted: features.has(Feature::Compaction) && !is_consumed,
            max_message_bytes: (features.has(Feature::Oversized) && is_first).then_some(limit),
            obstacle,
        }
    }
}

impl fmt::Display for Topic {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "topic {}: {} partitions", short(&self.name), self.partitions)?;
        let uses = [
            (self.is_produced, "produced"),
            (self.is_consumed, "consumed"),
            (self.is_write_only, "WRITE only"),
            (self.is_compacted, "compacted"),
        ];
        uses.iter()
            .filter(|(applies, _)| *applies)
            .try_for_each(|(_, text)| write!(f, ", {text}"))?;
        self.max_message_bytes.iter().try_for_each(|limit| write!(f, ", max.message.bytes={limit}"))
    }
}
