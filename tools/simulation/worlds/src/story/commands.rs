//! The episodes around the commands of a sensor.

use crate::feature::Feature;
use crate::story::{Change, Episode, Event};
use kafka_sim::Effect;

/// A change of the topic of the commands.
#[derive(Clone, Copy, Debug)]
pub enum CommandChange {
    /// An operator sends this number of batches.
    Post(usize),
    DeleteRecords,
    Compact,
    ElectUnclean,
    DeleteTopic,
    CreateTopic,
    Allow(bool),
    StrikeLeader(Effect),
}

impl Episode<'_> {
    /// Adds a change that meets the device asleep, in the middle of some commands, or after them.
    pub(super) fn add_for_commands(&mut self, feature: Feature) {
        use CommandChange::*;
        self.post();
        match feature {
            Feature::Commands => {}
            Feature::CommandRetention => self.change(DeleteRecords),
            Feature::CommandCompaction => self.change(Compact),
            Feature::CommandElections => self.change(ElectUnclean),
            Feature::CommandsRecreated => {
                self.interval(Change::Commands(DeleteTopic), Change::Commands(CreateTopic))
            }
            Feature::CommandAcls => {
                self.interval(Change::Commands(Allow(false)), Change::Commands(Allow(true)))
            }
            Feature::CommandLeaders => self.move_command_leader(),
            Feature::ReplacedLeaders => self.change(StrikeLeader(Effect::Isolate)),
            _ => unreachable!("{feature:?} is no episode"),
        }
        if self.dice.percent(70) {
            self.post();
        }
    }

    /// Moves the partition. Its former leader may crash, or lag and so lack the next commands.
    fn move_command_leader(&mut self) {
        let effect = match self.dice.below(3) {
            0 if self.world.has(Feature::Crashes) => Effect::Crash,
            1 if self.world.has(Feature::Unreplicated) => Effect::Lag,
            _ => Effect::MoveLeaders,
        };
        self.change(CommandChange::StrikeLeader(effect));
        if effect == Effect::Lag {
            self.change(CommandChange::StrikeLeader(Effect::MoveLeaders));
        }
    }

    fn post(&mut self) {
        let count = self.dice.size(1..=8);
        self.change(CommandChange::Post(count));
        match self.dice.below(4) {
            0 => {}
            1 => self.work(),
            _ => self.events.push(Event::Polls(self.dice.size(1..=30))),
        }
        if self.dice.percent(30) && self.world.features.any(&[Feature::PowerCuts, Feature::Sleeps])
        {
            self.events.push(Event::PowerCut);
        }
    }

    fn change(&mut self, change: CommandChange) {
        self.events.push(Event::Change(Change::Commands(change)));
    }
}
