//! The partitions of a topic that the program selects.

use crate::dice::Dice;
use crate::feature::Feature;
use crate::oracle::ledger::Route;
use crate::world::World;
use kafka_edge::StartAt;
use kafka_sim::Settings;

/// The selection of a topic. The program remembers it over a restart.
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
            Self::Listed(Self::draw_list(&mut dice, count))
        }
    }

    /// Returns some of `count` partitions.
    pub fn draw_list(dice: &mut Dice, count: usize) -> Vec<i32> {
        (0..dice.size(1..=count)).map(|_| dice.below(count) as i32).collect()
    }

    /// Returns `true` if the client changes the partition by itself, when the topic grows.
    pub fn may_move(&self, world: &World) -> bool {
        matches!(self, Self::Key(_)) && world.has(Feature::TopicGrows)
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

/// Returns the start of a topic's partitions that have no offset. An offset or a time can be beyond the end of the log.
pub fn draw_start(world: &World, topic: usize) -> StartAt {
    let mut dice = Dice::new(world.seed, &format!("start {topic}"));
    if !world.has(Feature::Newest) {
        StartAt::Oldest
    } else if !world.has(Feature::ChosenStarts) || Choice::draw(world, topic).may_move(world) {
        StartAt::Newest
    } else if dice.percent(50) {
        StartAt::Offset(dice.below(world.topics[topic].history + 3) as i64)
    } else {
        let delay = if dice.percent(30) { 0 } else { dice.size(1..=100_000) };
        StartAt::Time(Settings::default().begins_at + delay as i64)
    }
}
