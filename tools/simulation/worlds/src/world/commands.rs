//! The topic from which a sensor reads commands, and the settings for that.

use crate::dice::Dice;
use crate::feature::{Feature, Features};
use crate::trace::short;
use std::fmt;

/// The bytes of the buffer that a command takes besides its key and its value.
pub const COMMAND_OVERHEAD: usize = 13;

/// The size of the keys and values at which a batch takes no more commands.
pub const FULL_BATCH: usize = 2_000;

pub struct Subscription {
    pub topic: String,
    pub partitions: usize,
    pub buffer: usize,
    /// The argument of `Commands::set_max_batch_bytes`, if the program calls it.
    pub max_batch_bytes: Option<usize>,
}

impl Subscription {
    /// Returns `None` if the world has no commands.
    pub fn draw(seed: u64, features: Features, brokers: usize) -> Option<Self> {
        let mut dice = Dice::new(seed, "subscription");
        let (partitions, name_len) = (dice.size(1..=4), dice.size(30..=249));
        let (buffer, limit) = (dice.size(COMMAND_OVERHEAD + 1..=2_500), dice.size(80..=2_000));
        features.has(Feature::Commands).then(|| Self {
            topic: dice
                .pad("c".into(), name_len * usize::from(features.has(Feature::LongTopicNames))),
            // Each broker then leads a partition.
            partitions: if features.has(Feature::SharedLeader) { brokers } else { partitions },
            buffer,
            max_batch_bytes: features.has(Feature::BatchLimit).then_some(limit),
        })
    }

    /// Returns the size of the largest key and value that fit the buffer together.
    pub fn room(&self) -> usize {
        self.buffer - COMMAND_OVERHEAD
    }

    /// Returns an upper bound for the size of the records in a Fetch response.
    pub fn max_response(&self) -> usize {
        FULL_BATCH + 2 * self.buffer + 500
    }
}

impl fmt::Display for Subscription {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { topic, partitions, buffer, max_batch_bytes } = self;
        write!(f, "commands from {}: {partitions} partitions, buffer of {buffer} B", short(topic))?;
        max_batch_bytes.iter().try_for_each(|limit| write!(f, ", batches up to {limit} B"))
    }
}
