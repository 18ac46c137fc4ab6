//! The episodes in which a program moves its consumers, or stops polling them.

use crate::clock::SECOND;
use crate::dice::Dice;
use crate::feature::Feature;
use crate::story::{Change, Episode, Event};
use crate::world::World;

/// A decision of the program about one of its consumers.
#[derive(Clone, Copy, Debug)]
pub enum Call {
    /// It seeks in a partition.
    Seek,
    /// It chooses other partitions.
    Assign,
    /// It stops polling, also after a restart. If it `commits`, it waits for a last commit.
    Pause {
        commits: bool,
    },
    Resume,
}

impl Episode<'_> {
    /// Adds a call that meets the consumer at rest, or with records on their way.
    pub(super) fn call(&mut self, call: Call) {
        let topic = self.dice.pick(&consumed_topics(self.world));
        self.feed(topic);
        self.events.push(Event::Call(topic, call));
        if self.dice.percent(50) {
            self.events.push(Event::Polls(self.dice.size(1..=30)));
        }
        if self.dice.percent(30) && self.world.has(Feature::PowerCuts) {
            self.events.push(Event::PowerCut);
        }
    }

    /// Adds a time without polls of a topic, in which the group may rebalance. It can last until the end of the faults.
    pub(super) fn pause_polls(&mut self) {
        let topic = self.begin_pause();
        if self.dice.percent(60) {
            self.rebalance();
        }
        self.work();
        self.events.push(Event::Wait(self.dice.seconds(1..=400)));
        if self.dice.percent(80) {
            self.events.push(Event::Call(topic, Call::Resume));
        }
    }

    /// Stops the polls of a topic, which then gets records that compete for the fetch buffer. Returns that topic.
    fn begin_pause(&mut self) -> usize {
        let topic = self.dice.pick(&consumed_topics(self.world));
        self.feed(topic);
        self.events.push(Event::Call(topic, Call::Pause { commits: self.dice.percent(60) }));
        self.feed(topic);
        topic
    }

    fn feed(&mut self, topic: usize) {
        let records = Event::Records { topic, count: self.dice.size(1..=20) };
        self.events.extend([records, Event::Polls(self.dice.size(1..=60))]);
    }

    /// Adds a member or partitions, if the world has such changes.
    fn rebalance(&mut self) {
        if self.world.has(Feature::SecondMember) {
            self.events.push(Event::Change(Change::AddMember));
        } else if self.world.has(Feature::TopicGrows) {
            let topics = consumed_topics(self.world).into_iter();
            self.events.extend(topics.map(|topic| Event::Change(Change::GrowTopic(topic))));
        }
    }
}

/// Adds to an ending that one topic is not polled through a rebalance, and that the others have to be read all the same.
///
/// In some worlds, that topic is never polled again.
pub(super) fn add_last_pause(world: &World, ending: &mut Vec<Event>) {
    use Event::{Mend, Settle, Sweep, Wait};
    // A member that polls no topic leaves its group, and no longer meets the obstacles.
    let resumes = consumed_topics(world).into_iter().map(|topic| Event::Call(topic, Call::Resume));
    let mend = ending.iter().position(|event| matches!(event, Mend)).expect("each ending has it");
    ending.splice(mend..mend, resumes.chain([Settle]));

    let mut dice = Dice::new(world.seed, "last pause");
    let mut episode = Episode { world, dice: &mut dice, events: Vec::new() };
    let topic = episode.begin_pause();
    episode.rebalance();
    ending.append(&mut episode.events);
    // The next heartbeat tells the device of the rebalance.
    ending.extend([Wait(10 * SECOND + 4 * world.link.round_trip), Sweep, Settle]);
    if dice.percent(60) {
        ending.extend([Event::Call(topic, Call::Resume), Settle]);
    }
}

/// Returns the consumed topics without an obstacle.
fn consumed_topics(world: &World) -> Vec<usize> {
    let is_plain =
        |topic: &usize| world.topics[*topic].is_consumed && world.topics[*topic].obstacle.is_none();
    (0..world.topics.len()).filter(is_plain).collect()
}
