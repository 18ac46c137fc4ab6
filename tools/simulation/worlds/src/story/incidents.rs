//! The episodes that aim at the store of a device, and at its batches in doubt.

use crate::feature::Feature;
use crate::story::{Change, Episode, Event};
use kafka_sim::Effect;

/// Something that happens to a device. `kafka-edge` has only `Produce`, `Tear`, `Damage` and `Silence`.
#[derive(Clone, Copy, Debug)]
pub enum Incident {
    /// The device runs until it has sent a Produce request.
    Produce,
    /// The power will fail during a write or an erase, after this number of others.
    Tear(usize),
    /// Flash operations will fail without an effect, after this number of others.
    Glitch(usize),
    /// A bit of a stored record flips.
    Damage,
    /// The device restarts with the other bootstrap list.
    NewBootstrap,
    /// The device restarts with this topic.
    NewTopic(usize),
    /// A device with another id starts with a copy of the flash, after the original has sent more records.
    Clone,
    /// The same, but the copy is written back to the original.
    Restore,
    /// A wrong clock is set, or a right one goes wrong again.
    ClockChange,
    /// This number of reads will return wrong bytes without an error, at most one in each call of the sensor.
    Misreads(usize),
    /// This number of writes will land but report an error, at most one in each call of the sensor.
    FalseErrors(usize),
    /// The processor restarts while the chip is still busy.
    BusyReset,
    /// The chip of `kafka-edge` will soon stop responding for a while.
    Silence,
}

impl Episode<'_> {
    pub(super) fn add_incident(&mut self, feature: Feature, topic: usize) {
        let event = match feature {
            Feature::Doubts => return self.doubt(topic),
            Feature::Unreplicated => return self.lag(topic),
            Feature::ReplacedLeaders if self.world.commands.is_none() || self.dice.percent(50) => {
                return self.isolate(topic);
            }
            Feature::FullStore => return self.fill(topic),
            // The oracle for consumed records expects a log without gaps.
            Feature::Compaction | Feature::Retention if self.world.topics[topic].is_consumed => {
                return;
            }
            Feature::Compaction => Event::Change(Change::Compact(topic)),
            Feature::Retention => Event::Change(Change::DeleteRecords(topic)),
            Feature::TornFlash => Event::Incident(Incident::Tear(self.dice.size(1..=60) - 1)),
            Feature::FlashGlitches => {
                Event::Incident(Incident::Glitch(self.dice.size(1..=500) - 1))
            }
            Feature::Damage => Event::Incident(Incident::Damage),
            Feature::BootstrapUpdates => Event::Incident(Incident::NewBootstrap),
            Feature::TopicUpdates => Event::Incident(Incident::NewTopic(topic)),
            Feature::Clones => {
                Event::Incident(self.dice.pick(&[Incident::Clone, Incident::Restore]))
            }
            Feature::ClockChanges => Event::Incident(Incident::ClockChange),
            Feature::Misreads => Event::Incident(Incident::Misreads(self.dice.size(1..=40))),
            Feature::FalseErrors => {
                // The records fill a small flash, so that a write can land in its last room.
                let counts = if self.world.has(Feature::SmallFlash) { 60..=150 } else { 1..=40 };
                let count = self.dice.size(counts);
                self.events.push(Event::Incident(Incident::FalseErrors(count)));
                Event::Records { topic, count }
            }
            Feature::BusyChip if self.world.sensor.is_none() => return self.silence(topic),
            Feature::BusyChip => Event::Incident(Incident::BusyReset),
            // Only a search fetches readings.
            Feature::FetchQuota if self.world.has(Feature::Doubts) => return self.doubt(topic),
            Feature::FetchQuota => return self.interrupt(topic),
            Feature::InvalidIds => {
                if self.dice.percent(50) {
                    self.interrupt(topic);
                }
                Event::Change(Change::InvalidateIds)
            }
            _ => return self.add_for_commands(feature),
        };
        self.events.push(event);
    }

    /// Leaves a batch in doubt, and changes the world before the device can find out about it.
    fn doubt(&mut self, topic: usize) {
        use Feature::*;
        if self.dice.percent(40) {
            self.events.push(Event::Change(Change::SpoilProduce));
        }
        self.produce(topic);
        // Without a store, only an outage keeps the batch in doubt.
        let is_outage =
            self.world.sensor.is_none() && (self.dice.percent(30) || !self.world.has_store());
        if is_outage {
            let time = self.dice.seconds(1..=7_200);
            self.events.extend([Event::Change(Change::Online(false)), Event::Wait(time)]);
        } else {
            self.sleep();
        }
        for feature in [
            OtherProducers,
            Compaction,
            Retention,
            Crashes,
            BrokersRetire,
            ClusterReplaced,
            TopicGrows,
            TopicRecreated,
            UncleanElections,
            Damage,
            TornFlash,
            FlashGlitches,
            BootstrapUpdates,
            TopicUpdates,
            Clones,
        ] {
            if self.dice.percent(40) && self.world.has(feature) {
                self.add(feature);
            }
        }
        if is_outage {
            self.events.push(Event::Change(Change::Online(true)));
        }
    }

    /// Leaves a batch in doubt by cutting the power.
    fn interrupt(&mut self, topic: usize) {
        self.produce(topic);
        self.sleep();
    }

    /// Lets the chip fall silent while records wait, often as the store is opened.
    fn silence(&mut self, topic: usize) {
        self.produce(topic);
        self.events.push(Event::Incident(Incident::Silence));
        if self.dice.percent(60) {
            self.sleep();
        }
    }

    /// Sends more records in an outage than the store has room for. A batch may be in doubt meanwhile.
    fn fill(&mut self, topic: usize) {
        use Feature::*;
        if self.dice.percent(50) {
            self.produce(topic);
        }
        self.events.push(Event::Change(Change::Online(false)));
        let firmware = &self.world.firmware;
        // The rest of a larger flash is for the offsets of a consumer.
        let capacity = firmware.flash_size.min(16_384) / (firmware.max_value / 3 + 30);
        for _ in 0..self.dice.size(2..=3) {
            let topics = [topic, self.topic()];
            let (topic, count) =
                (self.dice.pick(&topics), self.dice.size(capacity / 4..=capacity / 2));
            self.events.push(Event::Records { topic, count });
            let pauses =
                [Event::Wait(self.dice.seconds(1..=600)), Event::Polls(self.dice.size(50..=2_000))];
            self.events.push(self.dice.pick(&pauses));
            for feature in [PowerCuts, TornFlash, Damage, TopicGrows] {
                if self.dice.percent(40) && self.world.has(feature) {
                    self.add(feature);
                }
            }
        }
        self.events.push(Event::Change(Change::Online(true)));
    }

    /// Lets the leader take a batch that its followers do not get. Then it may lose its partition.
    fn lag(&mut self, topic: usize) {
        self.events.push(Event::Change(Change::StrikeLeader(topic, Effect::Lag)));
        self.produce(topic);
        let delay = self.world.link.round_trip + self.dice.millis(1..=5_000);
        let pauses = [[Event::PowerCut, Event::Off(delay)], [Event::Polls(1), Event::Wait(delay)]];
        self.events.extend(self.dice.pick(&pauses));
        if self.dice.percent(30) {
            self.work();
        }
        if self.dice.percent(60) {
            let effect = self.dice.pick(&[Effect::Crash, Effect::MoveLeaders]);
            self.events.push(Event::Change(Change::StrikeLeader(topic, effect)));
        }
    }

    /// Replaces the leader without its knowledge, while the device still reaches it.
    fn isolate(&mut self, topic: usize) {
        self.events.push(Event::Change(Change::StrikeLeader(topic, Effect::Isolate)));
        self.produce(topic);
        self.events.push(Event::Wait(self.dice.seconds(1..=40)));
        if self.dice.percent(30) && self.world.has(Feature::PowerCuts) {
            self.events.push(Event::PowerCut);
        }
    }

    fn produce(&mut self, topic: usize) {
        let count = self.dice.size(1..=5);
        self.events.extend([Event::Records { topic, count }, Event::Incident(Incident::Produce)]);
    }

    /// Cuts the power for a moment, for the minutes in which a broker forgets old timestamps, or for days.
    fn sleep(&mut self) {
        let times = [50..=10_000, 600_000..=50_000_000, 80_000_000..=700_000_000];
        let times = self.dice.pick(&times);
        self.events.extend([Event::PowerCut, Event::Off(self.dice.millis(times))]);
    }
}
