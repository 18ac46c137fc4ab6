//! The events of a seed, in their order.
//!
//! [`incidents`] has the episodes that aim at the store and at batches in doubt, and [`commands`] those around a sensor's commands.
//! [`calls`] has those in which a program moves its consumers, or stops polling them.

pub mod calls;
pub mod commands;
pub mod incidents;

use crate::clock::{HOUR, MINUTE, SECOND};
use crate::dice::Dice;
use crate::feature::Feature;
use crate::story::calls::Call;
use crate::story::commands::CommandChange;
use crate::story::incidents::Incident;
use crate::world::World;
use crate::world::firmware::OTHER_MEMBERS;
use kafka_sim::Effect;
use std::time::Duration;

/// A step of a story. Topics are indexes into [`World::topics`].
#[derive(Clone, Copy, Debug)]
pub enum Event {
    /// The program sends records to a topic, and other producers append some if it consumes the topic. A sensor uses its own topic.
    Records {
        topic: usize,
        count: usize,
    },
    /// Every partition in use gets a record.
    Sweep,
    /// Topics that have changed their size get records with keys.
    Keys,
    InvalidName(&'static str),
    Wait(Duration),
    /// The device runs for this number of polls, so that the next event meets it at work.
    Polls(usize),
    PowerCut,
    /// The power stays off for this time. It follows a power cut.
    Off(Duration),
    Change(Change),
    Incident(Incident),
    /// The program changes how it consumes a topic.
    Call(usize, Call),
    /// The faults end.
    Calm,
    /// All work without an obstacle has to complete.
    Settle,
    /// The status has to name the obstacles. Then they are removed.
    Mend,
    /// The problems have to end.
    Clear,
    /// The client has no work for this time.
    Idle(Duration),
}

/// A change of the cluster or the link.
#[derive(Clone, Copy, Debug)]
pub enum Change {
    Online(bool),
    Crash,
    AddBroker,
    RetireBroker,
    MoveBroker,
    ReplaceCluster,
    GrowTopic(usize),
    DeleteTopic(usize),
    CreateTopic(usize),
    ElectUnclean(usize),
    AddProducers(usize),
    Allow(usize, bool),
    StrikeLeader(usize, Effect),
    SpoilProduce,
    /// The brokers refuse all producer ids that they have issued.
    InvalidateIds,
    /// A second member joins the group for a while.
    AddMember,
    Compact(usize),
    DeleteRecords(usize),
    Commands(CommandChange),
}

/// The features that are episodes of a story.
const EPISODES: [Feature; 45] = {
    use Feature::*;
    [
        InvalidNames,
        OtherProducers,
        Crashes,
        Pauses,
        Nat,
        Outages,
        PowerCuts,
        AclChanges,
        ClusterGrows,
        BrokersRetire,
        BrokersMove,
        ClusterReplaced,
        TopicGrows,
        TopicRecreated,
        UncleanElections,
        Sleeps,
        TornFlash,
        FlashGlitches,
        Damage,
        Doubts,
        Unreplicated,
        Compaction,
        Retention,
        BootstrapUpdates,
        TopicUpdates,
        Clones,
        Commands,
        CommandRetention,
        CommandCompaction,
        CommandElections,
        CommandsRecreated,
        CommandAcls,
        CommandLeaders,
        FullStore,
        FetchQuota,
        InvalidIds,
        ClockChanges,
        Misreads,
        FalseErrors,
        BusyChip,
        Seeks,
        Assigns,
        PollPauses,
        SecondMember,
        ReplacedLeaders,
    ]
};

/// Returns the story of a world: work, at least one episode for each feature, and the checks.
pub fn draw(world: &World) -> Vec<Event> {
    let mut episodes = Vec::new();
    let features = EPISODES.into_iter().filter(|feature| world.has(*feature));
    for feature in features.map(Some).chain([None]) {
        let mut dice = Dice::new(world.seed, &format!("{feature:?}"));
        for _ in 0..dice.size(1..=if feature.is_some() { 3 } else { 12 }) {
            let position = dice.below(1_000);
            let mut episode = Episode { world, dice: &mut dice, events: Vec::new() };
            episode.work();
            feature.into_iter().for_each(|feature| episode.add(feature));
            episodes.push((position, episode.events));
        }
    }
    for topic in (0..world.topics.len()).filter(|topic| world.topics[*topic].obstacle.is_some()) {
        let mut dice = Dice::new(world.seed, &world.topics[topic].name);
        let position = dice.size(1..=1_000);
        // A sensor has one topic at a time.
        let update = world.sensor.as_ref().map(|_| Event::Incident(Incident::NewTopic(topic)));
        let records = Event::Records { topic, count: dice.size(1..=100) };
        episodes.push((position, update.into_iter().chain([records]).collect()));
    }
    episodes.sort_by_key(|(position, _)| *position);
    let mut events: Vec<_> = episodes.into_iter().flat_map(|(_, events)| events).collect();
    // The ending can add one more.
    let mut members = 1..;
    events.retain(|event| {
        !matches!(event, Event::Change(Change::AddMember)) || members.next() < Some(OTHER_MEMBERS)
    });
    events.extend(ending(world));
    events
}

fn ending(world: &World) -> Vec<Event> {
    use Event::*;
    // New records could hide a client that has stalled, so it settles before the sweep too.
    let mut events = vec![Calm, Settle, Sweep, Settle, Mend, Settle];
    let is_resized = world.features.any(&[Feature::TopicGrows, Feature::TopicShrinks]);
    if is_resized && world.has(Feature::Keys) {
        events.splice(2..2, [Wait(6 * MINUTE + 20 * world.link.round_trip), Keys, Settle]);
    }
    if world.has(Feature::PollPauses) {
        calls::add_last_pause(world, &mut events);
    }
    events.extend([Clear, Idle(if world.has(Feature::Consumer) { 20 * SECOND } else { HOUR })]);
    events
}

struct Episode<'a> {
    world: &'a World,
    dice: &'a mut Dice,
    events: Vec<Event>,
}

impl Episode<'_> {
    fn add(&mut self, feature: Feature) {
        let topic = self.topic();
        let event = match feature {
            Feature::InvalidNames => {
                const TOO_LONG: &[u8] = &[b'x'; 250];
                let too_long = str::from_utf8(TOO_LONG).expect("it is ASCII");
                Event::InvalidName(self.dice.pick(&[
                    "site/1/alarms",
                    "",
                    ".",
                    "..",
                    "a b",
                    "zähler",
                    too_long,
                ]))
            }
            // A consumer keeps fetching, which takes real time.
            Feature::Pauses if self.world.has(Feature::Consumer) => {
                Event::Wait(self.dice.seconds(10..=400))
            }
            Feature::Nat if self.world.has(Feature::Consumer) => return,
            Feature::Pauses => Event::Wait(self.dice.seconds(60..=4_000)),
            Feature::Nat => Event::Wait(
                self.world.link.nat_timeout.unwrap_or_default() + self.dice.seconds(1..=100),
            ),
            Feature::PowerCuts => Event::PowerCut,
            Feature::Outages => return self.outage(),
            Feature::Sleeps => return self.wakes(topic),
            Feature::AclChanges => {
                return self.interval(Change::Allow(topic, false), Change::Allow(topic, true));
            }
            Feature::TopicRecreated => {
                return self.interval(Change::DeleteTopic(topic), Change::CreateTopic(topic));
            }
            Feature::OtherProducers => Event::Change(Change::AddProducers(topic)),
            Feature::Crashes if self.world.sensor.is_some() && self.dice.percent(70) => {
                let effect = self.dice.pick(&[Effect::Crash, Effect::Restart, Effect::MoveLeaders]);
                Event::Change(Change::StrikeLeader(topic, effect))
            }
            Feature::Crashes => Event::Change(Change::Crash),
            Feature::ClusterGrows => Event::Change(Change::AddBroker),
            Feature::BrokersRetire => Event::Change(Change::RetireBroker),
            Feature::BrokersMove => Event::Change(Change::MoveBroker),
            Feature::ClusterReplaced => Event::Change(Change::ReplaceCluster),
            Feature::TopicGrows => Event::Change(Change::GrowTopic(topic)),
            Feature::UncleanElections => Event::Change(Change::ElectUnclean(topic)),
            Feature::SecondMember => Event::Change(Change::AddMember),
            Feature::Seeks => return self.call(Call::Seek),
            Feature::Assigns => return self.call(Call::Assign),
            Feature::PollPauses => return self.pause_polls(),
            _ => return self.add_incident(feature, topic),
        };
        self.events.push(event);
    }

    /// Returns a topic without an obstacle.
    fn topic(&mut self) -> usize {
        self.dice.below(self.world.topics.iter().filter(|topic| topic.obstacle.is_none()).count())
    }

    /// Adds records, and some time for them.
    fn work(&mut self) {
        // A sensor checks each record in flash several times, which takes real time.
        let most = if self.world.sensor.is_some() { 16 } else { 30 };
        let records = Event::Records { topic: self.topic(), count: self.dice.size(1..=most) };
        let time = (self.world.link.round_trip + SECOND / 10) * self.dice.size(1..=40) as u32;
        let pauses = [Event::Wait(time), Event::Polls(self.dice.size(1..=60))];
        self.events.extend([records, self.dice.pick(&pauses)]);
    }

    fn interval(&mut self, begin: Change, end: Change) {
        self.events.push(Event::Change(begin));
        if self.dice.percent(60) {
            self.work();
        }
        self.events.push(Event::Change(end));
    }

    /// Adds wakes with a record or two each. The cluster changes in between, and some are cut short.
    fn wakes(&mut self, topic: usize) {
        use Feature::*;
        let enough = Event::Wait(20 * (self.world.link.round_trip + SECOND / 10));
        for _ in 0..self.dice.size(2..=8) {
            let times = [self.dice.seconds(1..=1_200), self.dice.seconds(40_000..=200_000)];
            self.events
                .extend([Event::PowerCut, Event::Off(times[usize::from(self.dice.percent(20))])]);
            for feature in [
                Crashes,
                OtherProducers,
                ClusterGrows,
                BrokersRetire,
                BrokersMove,
                ClusterReplaced,
                TopicGrows,
                TopicRecreated,
                UncleanElections,
            ] {
                if self.dice.percent(15) && self.world.has(feature) {
                    self.add(feature);
                }
            }
            let ends = [enough, Event::Polls(self.dice.size(1..=12))];
            self.events.extend([
                Event::Records { topic, count: self.dice.size(1..=2) },
                self.dice.pick(&ends),
            ]);
        }
    }

    fn outage(&mut self) {
        use Feature::*;
        self.events.push(Event::Change(Change::Online(false)));
        let (short, long) = (self.dice.seconds(1..=7_200), self.dice.seconds(80_000..=260_000));
        let is_long = self.dice.percent(70) && self.world.has(Days);
        self.work();
        for feature in [
            BrokersRetire,
            BrokersMove,
            ClusterReplaced,
            TopicGrows,
            TopicRecreated,
            UncleanElections,
            PowerCuts,
        ] {
            if self.dice.percent(50) && self.world.has(feature) {
                self.add(feature);
            }
        }
        self.events.extend([
            Event::Wait(if is_long { long } else { short }),
            Event::Change(Change::Online(true)),
        ]);
    }
}
