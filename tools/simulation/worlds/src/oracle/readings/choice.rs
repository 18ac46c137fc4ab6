//! The partitions of a topic that the program selects.

use crate::dice::Dice;
use crate::feature::Feature;
use crate::oracle::ledger::Route;
use crate::world::World;

/// The selection of a topic. It is the same after each restart.
#[derive(Clone, Debug)]
pub enum Choice {
    All,
    /// Partitions that the topic has at each of its sizes. The list is unsorted, and can name a partition twice.
    Listed(Vec<i32>),
    Key(String),
}

impl Choice {
    pub fn draw(world: &World, topic: usize) -> Self {
        let mut dice = Dice::new(world.seed, &format!("choice {topic}"));
        let count = world.topics[topic].min_partitions;
        if !world.has(Feature::Selections) {
            Self::All
        } else if dice.percent(60) {
            Self::Key(format!("k{}", dice.size(1..=50)))
        } else {
            Self::Listed((0..dice.size(1..=count)).map(|_| dice.below(count) as i32).collect())
        }
    }

    /// Returns the partition of the key in a topic with `count` partitions.
    pub(super) fn home(&self, count: usize) -> Option<usize> {
        match self {
            Self::Key(key) if count > 0 => Route::Key(key.clone()).partition(count),
            _ => None,
        }
    }

    /// Returns `true` if `partition` is selected whatever the size of the topic is.
    pub(super) fn names(&self, partition: usize) -> bool {
        match self {
            Self::All => true,
            Self::Listed(list) => list.contains(&(partition as i32)),
            Self::Key(_) => false,
        }
    }
}
