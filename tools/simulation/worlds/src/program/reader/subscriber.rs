//! The calls of a program that uses `subscribe`: it handles events, and commits by itself.

use crate::clock;
use crate::dice::Dice;
use crate::failure::{Verdict, fail};
use crate::feature::Feature;
use crate::oracle::readings::{Choice, Readings};
use crate::program::Polled;
use crate::task::Task;
use crate::trace::trace;
use crate::world::World;
use kafka_edge::{Cause, Consumer, Event, Kafka, Selection, Start};
use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::time::Duration;

/// A consumer, and the program's plans to commit its records. Without [`Feature::ManualCommits`], it commits only at `Revoked`.
pub struct Subscriber<'d> {
    topic: usize,
    subscribe: Box<dyn Fn() -> Consumer<'d> + 'd>,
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
}

/// A commit that has no result yet.
struct Commit {
    /// The argument of `commit_offsets`, or `None` for `commit`.
    offsets: Option<Vec<(i32, i64)>>,
    /// `true` if the program does not poll until it has the result.
    is_awaited: bool,
    has_begun: bool,
}

impl<'d> Subscriber<'d> {
    pub fn new(world: &World, kafka: Kafka<'d>, topic: usize, start: Start) -> Self {
        let (choice, name) = (Choice::draw(world, topic), world.topics[topic].name.clone());
        // Without commits, a key's former partition has no offset to return to.
        let may_drop = world.has(Feature::Store) || !matches!(choice, Choice::Key(_));
        let subscribe = move || {
            trace!("consume", "subscribe to topic {topic}: {choice:?}");
            let all = Selection::new().start(start);
            let selection = match &choice {
                Choice::All => all,
                Choice::Listed(list) => all.partitions(list),
                Choice::Key(key) => all.key(key.as_bytes()),
            };
            kafka.subscribe(&name, selection).expect("the memory has room for the selection")
        };
        let mut dice = Dice::new(world.seed, &format!("subscriber {topic} {:?}", clock::now()));
        let chance = dice.pick(&[100, 100, 30, 10]);
        Self {
            topic,
            consumer: Some(subscribe()),
            subscribe: Box::new(subscribe),
            drop_after: Some(dice.size(1..=100)).filter(|_| dice.percent(30) && may_drop),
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
        readings: &mut Readings<'_>,
    ) -> Verdict<Polled<'b>> {
        let consumer = self.consumer.get_or_insert_with(|| {
            readings.replace_consumer(self.topic);
            (self.subscribe)()
        });
        if self.commit.as_ref().is_some_and(|commit| commit.is_awaited) {
            return self.poll_commit(task, readings);
        }
        let event = match task {
            Some(task) => task.poll(consumer.poll(buffer)),
            None => consumer.try_poll(buffer),
        };
        match event {
            None => return self.poll_commit(task, readings),
            Some(Event::Record(begin)) => {
                return Ok(Polled::Record { begin, len: begin.value.len() });
            }
            Some(Event::Long { begin, length }) => {
                return Ok(Polled::Record { begin, len: length });
            }
            Some(Event::Missed { records }) => {
                self.forget_offsets();
                return Ok(Polled::Missed { records });
            }
            Some(Event::Assigned { partition }) => {
                let position = consumer.position(partition).map(|offset| offset as usize);
                readings.assign(self.topic, partition as usize, position)?;
            }
            Some(Event::Revoked { partition }) => {
                readings.revoke(self.topic, partition as usize)?;
                self.forget_offsets();
                // A commit that is not awaited follows the poll that gives the partition up.
                let is_awaited = self.commit_chance == 0 || self.dice.percent(70);
                self.commit = Some(Commit { offsets: None, is_awaited, has_begun: false });
            }
            Some(Event::Lost) => {
                readings.lose_partitions(self.topic)?;
                self.forget_offsets();
            }
            Some(other) => fail!("truth: an event has no reason", "{other:?}"),
        }
        Ok(Polled::Handled)
    }

    pub fn rest(&mut self, task: Option<&Task>, buffer: &mut [u8]) -> Option<usize> {
        let consumer = self.consumer.as_mut()?;
        match task {
            Some(task) => task.poll(consumer.rest(buffer)),
            None => consumer.try_rest(buffer),
        }
    }

    /// Notes that the program has processed a record, and may plan a commit or drop the consumer.
    pub fn finish(&mut self, partition: i32, offset: i64) {
        let first = self.polled.get(&partition).map_or(offset, |range| *range.start());
        self.polled.insert(partition, first.min(offset)..=offset + 1);
        if self.commit_at.is_none() && self.dice.percent(self.commit_chance) {
            let delay = self.dice.millis(1..=100_000) * u32::from(self.dice.percent(20));
            self.commit_at = Some(clock::now() + delay);
        }
        self.plan_commit();
        self.drop_after = self.drop_after.and_then(|records| records.checked_sub(1));
        if self.drop_after == Some(0) {
            (self.consumer, self.commit) = (None, None);
            self.polled.clear();
        }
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
        readings: &mut Readings<'_>,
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
        readings.commit(self.topic, offsets, result)?;
        let has_begun = std::mem::replace(&mut commit.has_begun, true);
        if !has_begun && result.is_none() {
            trace!("consume", "topic {}: the commit of {offsets:?} begins", self.topic);
        }
        // The program sometimes loses interest in the result, as with a timeout.
        let is_dropped = !has_begun && self.commit_chance > 0 && self.dice.percent(10);
        if result == Some(Err(Cause::PartitionLost)) {
            // docs/consuming.md#commit: poll again. The next partition of a key waits for this commit (#chosen-partitions).
            self.commit = Some(Commit { offsets: None, is_awaited: false, has_begun: false });
        } else if result.is_some() || is_dropped {
            self.commit = None;
        }
        Ok(if result.is_some() || !has_begun { Polled::Handled } else { Polled::Nothing })
    }
}
