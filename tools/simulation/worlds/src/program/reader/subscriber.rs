//! The calls of a program that uses `subscribe`: it handles events, and commits by itself.
//!
//! [`moves`] has its seeks and its changes of partitions.

mod moves;

use crate::clock;
use crate::dice::Dice;
use crate::failure::{Verdict, fail};
use crate::feature::Feature;
use crate::oracle::Oracle;
use crate::oracle::readings::{Choice, draw_start};
use crate::program::Polled;
use crate::program::reader::subscriber::moves::Plans;
use crate::site::Site;
use crate::task::Task;
use crate::trace::trace;
use crate::world::World;
use kafka_edge::{Cause, Consumer, Event, Kafka, Selection, Start, StartAt};
use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::time::Duration;

/// A consumer, and the program's plans to commit its records. Without [`Feature::ManualCommits`], it commits only at `Revoked`
/// and before a pause.
pub struct Subscriber<'w, 'd> {
    world: &'w World,
    kafka: Kafka<'d>,
    topic: usize,
    /// `None` from its drop until the next poll.
    consumer: Option<Consumer<'d>>,
    /// The number of records after which the program drops its consumer, once.
    drop_after: Option<usize>,
    dice: Dice,
    /// The chance in percent that a record leads to a commit.
    commit_chance: usize,
    /// For each partition, the offsets that the program may pass to `commit_offsets`.
    polled: BTreeMap<i32, RangeInclusive<i64>>,
    /// The time from which the next commit is due.
    commit_at: Option<Duration>,
    commit: Option<Commit>,
    plans: Plans,
}

/// A commit that has no result yet.
struct Commit {
    /// The argument of `commit_offsets`, or `None` for `commit`.
    offsets: Option<Vec<(i32, i64)>>,
    /// `true` if the program does not poll until it has the result.
    is_awaited: bool,
    has_begun: bool,
}

impl<'w, 'd> Subscriber<'w, 'd> {
    pub fn new(world: &'w World, kafka: Kafka<'d>, topic: usize, choice: &Choice) -> Self {
        // Without commits, a key's former partition has no offset to return to.
        let may_drop = world.has(Feature::Store) || !matches!(choice, Choice::Key(_));
        let mut dice = Dice::new(world.seed, &format!("subscriber {topic} {:?}", clock::now()));
        let chance = dice.pick(&[100, 100, 30, 10]);
        Self {
            world,
            kafka,
            topic,
            consumer: Some(subscribe(world, kafka, topic, choice)),
            drop_after: Some(dice.size(1..=100)).filter(|_| dice.percent(30) && may_drop),
            plans: Plans::draw(world, choice, &mut dice),
            dice,
            commit_chance: if world.has(Feature::ManualCommits) { chance } else { 0 },
            polled: BTreeMap::new(),
            commit_at: None,
            commit: None,
        }
    }

    pub fn poll<'b>(
        &mut self,
        task: Option<&Task>,
        buffer: &'b mut [u8],
        site: &Site<'_>,
        oracle: &mut Oracle<'_>,
    ) -> Verdict<Polled<'b>> {
        if self.consumer.is_none() {
            oracle.readings.replace_consumer(self.topic);
            oracle.alerts.replace_consumer(self.topic);
            let choice = oracle.readings.choice(self.topic);
            self.consumer = Some(subscribe(self.world, self.kafka, self.topic, choice));
        }
        self.watch_seeks(site, oracle)?;
        if self.is_committing() {
            return self.poll_commit(task, site, oracle);
        }
        let consumer = self.consumer.as_mut().expect("it was just replaced");
        let event = match task {
            Some(task) => task.poll(consumer.poll(buffer)),
            None => consumer.try_poll(buffer),
        };
        match event {
            None => {
                if !self.make_move(task, site, oracle)? {
                    return self.poll_commit(task, site, oracle);
                }
            }
            Some(Event::Record(record)) => return Ok(Polled::Record(record)),
            Some(Event::Long { head, value_len }) => {
                return Ok(Polled::Long { head, value_len });
            }
            Some(Event::Missed { records }) => {
                self.forget_offsets();
                return Ok(Polled::Missed { records });
            }
            Some(Event::Assigned { partition }) => {
                let position = consumer.position(partition).map(|offset| offset as usize);
                oracle.assign(site, self.topic, partition as usize, position)?;
                self.seek_at_start(task, partition as usize, site, oracle)?;
            }
            Some(Event::Revoked { partition }) => {
                oracle.readings.revoke(self.topic, partition as usize)?;
                self.forget_offsets();
                // A commit that is not awaited follows the poll that gives the partition up.
                let is_awaited = self.commit_chance == 0 || self.dice.percent(70);
                self.commit = Some(Commit { offsets: None, is_awaited, has_begun: false });
            }
            Some(Event::Lost) => {
                oracle.readings.lose_partitions(self.topic)?;
                self.forget_offsets();
            }
            Some(Event::Problem(cause)) => oracle.alerts.receive(self.kafka, self.topic, cause)?,
            Some(other) => fail!("truth: an event has no reason", "{other:?}"),
        }
        Ok(Polled::Handled)
    }

    pub fn rest(&mut self, task: Option<&Task>, buffer: &mut [u8]) -> Option<Result<usize, Cause>> {
        let consumer = self.consumer.as_mut()?;
        match task {
            Some(task) => task.poll(consumer.rest(buffer)),
            None => consumer.try_rest(buffer),
        }
    }

    /// Notes that the program has processed a record, and may plan a commit or a move, or drop the consumer.
    pub fn finish(&mut self, partition: i32, offset: i64) {
        let first = self.polled.get(&partition).map_or(offset, |range| *range.start());
        self.polled.insert(partition, first.min(offset)..=offset + 1);
        if self.commit_at.is_none() && self.dice.percent(self.commit_chance) {
            let delay = self.dice.millis(1..=100_000) * u32::from(self.dice.percent(20));
            self.commit_at = Some(clock::now() + delay);
        }
        self.plan_commit();
        self.plans.note_record(&mut self.dice);
        self.drop_after = self.drop_after.and_then(|records| records.checked_sub(1));
        if self.drop_after == Some(0) {
            (self.consumer, self.commit) = (None, None);
            self.polled.clear();
        }
    }

    /// Plans a commit of all records, for which the program waits although it no longer polls.
    pub fn plan_last_commit(&mut self) {
        self.commit = Some(Commit { offsets: None, is_awaited: true, has_begun: false });
    }

    /// Continues a commit that the program waits for, without a poll. Returns `true` if it has begun or ended.
    pub fn await_commit(
        &mut self,
        task: Option<&Task>,
        site: &Site<'_>,
        oracle: &mut Oracle<'_>,
    ) -> Verdict<bool> {
        if !self.is_committing() {
            return Ok(false);
        }
        self.watch_seeks(site, oracle)?;
        Ok(matches!(self.poll_commit(task, site, oracle)?, Polled::Handled))
    }

    fn is_committing(&self) -> bool {
        self.commit.as_ref().is_some_and(|commit| commit.is_awaited)
    }

    /// Chooses the kind of the next commit, if one is due.
    fn plan_commit(&mut self) {
        if self.commit.is_some() || self.commit_at.take_if(|time| *time <= clock::now()).is_none() {
            return;
        }
        let offsets = self.dice.percent(40).then(|| self.draw_offsets());
        self.commit = Some(Commit { offsets, is_awaited: self.dice.percent(50), has_begun: false });
    }

    /// Returns offsets for some partitions. They can be before the position, and before an earlier commit.
    fn draw_offsets(&mut self) -> Vec<(i32, i64)> {
        let mut offsets = Vec::new();
        for (partition, range) in &self.polled {
            let lag = self.dice.size(1..=range.clone().count()) - 1;
            if self.dice.percent(80) {
                offsets.push((*partition, range.end() - lag as i64));
            }
        }
        offsets
    }

    /// Forgets the polled offsets, since their partition is gone or has another log.
    fn forget_offsets(&mut self) {
        self.polled.clear();
        self.commit.take_if(|commit| commit.offsets.is_some());
    }

    /// Begins or continues the commit that is due.
    fn poll_commit<'b>(
        &mut self,
        task: Option<&Task>,
        site: &Site<'_>,
        oracle: &mut Oracle<'_>,
    ) -> Verdict<Polled<'b>> {
        self.plan_commit();
        let (Some(commit), Some(consumer)) = (&mut self.commit, &mut self.consumer) else {
            return Ok(Polled::Nothing);
        };
        let offsets = commit.offsets.as_deref();
        let result = match (task, offsets) {
            (Some(task), Some(offsets)) => task.poll(consumer.commit_offsets(offsets)),
            (Some(task), None) => task.poll(consumer.commit()),
            (None, Some(offsets)) => consumer.try_commit_offsets(offsets),
            (None, None) => consumer.try_commit(),
        };
        oracle.commit(site, self.topic, offsets, result)?;
        let has_begun = std::mem::replace(&mut commit.has_begun, true);
        if !has_begun && result.is_none() {
            trace!("consume", "topic {}: the commit of {offsets:?} begins", self.topic);
        }
        // The program sometimes loses interest in the result, as with a timeout.
        let is_dropped = !has_begun && self.commit_chance > 0 && self.dice.percent(10);
        if result == Some(Err(Cause::PartitionLost)) {
            // docs/clients/consuming.md#commit: poll again. The next partition of a key waits for this commit (#chosen-partitions).
            self.commit = Some(Commit { offsets: None, is_awaited: false, has_begun: false });
        } else if result.is_some() || is_dropped {
            self.commit = None;
        }
        Ok(if result.is_some() || !has_begun { Polled::Handled } else { Polled::Nothing })
    }
}

fn subscribe<'d>(world: &World, kafka: Kafka<'d>, topic: usize, choice: &Choice) -> Consumer<'d> {
    let start = draw_start(world, topic);
    trace!("consume", "subscribe to topic {topic}: {choice:?} from {start:?}");
    let all = match start {
        StartAt::Offset(offset) => Selection::new().start_offset(offset),
        StartAt::Time(time) => Selection::new().start_time(time),
        StartAt::Newest => Selection::new().start(Start::Newest),
        _ => Selection::new(),
    };
    let selection = match choice {
        Choice::All => all,
        Choice::Listed(list) => all.partitions(list),
        Choice::Key(key) => all.key(key.as_bytes()),
    };
    let name = &world.topics[topic].name;
    kafka.subscribe(name, selection).expect("the memory has room for the selection")
}
