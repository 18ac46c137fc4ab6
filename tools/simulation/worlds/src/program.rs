//! The program on the device: it sends and consumes records, and tells the oracle.
//!
//! Given a [`Task`], it uses the async methods of the client, and otherwise those that begin with `try_`.

mod reader;

pub use reader::{Consumed, Polled, Reader};

use crate::dice::Dice;
use crate::failure::{Verdict, ensure, fail};
use crate::feature::Feature;
use crate::oracle::Oracle;
use crate::oracle::ledger::{Draft, FUTURE, Route};
use crate::task::Task;
use crate::trace::{short, trace};
use crate::world::World;
use kafka_edge::{Kafka, Record, SendError};
use std::collections::VecDeque;

/// The records that the client has not taken yet, by topic. They survive power cuts.
pub struct Outbox<'w> {
    world: &'w World,
    dice: Dice,
    queues: Vec<VecDeque<Draft>>,
    next_id: usize,
}

impl<'w> Outbox<'w> {
    pub fn new(world: &'w World) -> Self {
        let queues = world.topics.iter().map(|_| VecDeque::new()).collect();
        Self { world, dice: Dice::new(world.seed, "outbox"), queues, next_id: 0 }
    }

    pub fn len(&self, topic: usize) -> usize {
        self.queues[topic].len()
    }

    /// Adds records with random routes, sizes and timestamps. `now` is the Unix time in milliseconds.
    pub fn add_random(&mut self, topic: usize, count: usize, now: i64) {
        let (spec, max_value) = (&self.world.topics[topic], self.world.firmware.max_value);
        // Other topics pass blocked records only while memory and slots remain.
        let is_blocked = spec.blocks_records();
        let (oversized, keyed) = (self.dice.pick(&[10, 50, 100]), self.dice.pick(&[40, 100]));
        let timed = self.dice.pick(&[30, 100]);
        for _ in 0..if is_blocked { count.min(2) } else { count } {
            let route = match (self.world.has(Feature::Keys), self.dice.percent(keyed)) {
                (true, true) => Route::Key(format!("k{}", self.dice.size(1..=50))),
                (true, false) if self.dice.percent(50) => {
                    Route::Partition(self.dice.below(spec.min_partitions))
                }
                _ => Route::Any,
            };
            let len = match spec.max_message_bytes {
                Some(limit) if self.dice.percent(oversized) => limit + 20,
                Some(limit) => self.dice.size(8..=limit - 120),
                None => self.dice.size(8..=if is_blocked { 20 } else { max_value }),
            };
            let lacks_key = self.world.has(Feature::MissingKeys) && self.dice.percent(15);
            let route = if lacks_key { route } else { self.add_needed_key(topic, route) };
            let timestamp = draw_timestamp(self.world, &mut self.dice, now)
                .filter(|_| self.dice.percent(timed));
            self.push(topic, route, len, timestamp);
        }
    }

    /// Adds a record that its topic accepts.
    pub fn add(&mut self, topic: usize, route: Route, len: usize) {
        let route = self.add_needed_key(topic, route);
        self.push(topic, route, len, None);
    }

    fn add_needed_key(&mut self, topic: usize, route: Route) -> Route {
        match route {
            _ if !self.world.topics[topic].is_compacted => route,
            Route::Any => Route::Key(format!("k{}", self.dice.size(1..=3))),
            Route::Partition(index) => Route::Pinned("p".into(), index),
            _ => route,
        }
    }

    fn push(&mut self, topic: usize, route: Route, len: usize, timestamp: Option<i64>) {
        let value = self.dice.pad(format!("#{}-", self.next_id), len);
        self.queues[topic].push_back(Draft { id: self.next_id, topic, route, value, timestamp });
        self.next_id += 1;
    }

    /// Sends records until the client is full. Returns `true` if it has taken any.
    pub fn send(
        &mut self,
        task: Option<&Task>,
        kafka: Kafka<'_>,
        oracle: &mut Oracle<'_>,
    ) -> Verdict<bool> {
        let mut has_sent = false;
        for (queue, topic) in self.queues.iter_mut().zip(&self.world.topics) {
            while let Some(Draft { id, route, value, timestamp, .. }) = queue.front() {
                let partition = if let Route::Partition(index) | Route::Pinned(_, index) = route {
                    Some(*index as i32)
                } else {
                    None
                };
                let record =
                    Record { key: route.key(), partition, ..Record::new(value.as_bytes()) };
                let sent = match (task, *timestamp) {
                    (Some(task), Some(time)) => task.poll(kafka.send_at(&topic.name, record, time)),
                    (Some(task), None) => task.poll(kafka.send(&topic.name, record)),
                    (None, Some(time)) => Some(kafka.try_send_at(&topic.name, record, time)),
                    (None, None) => Some(kafka.try_send(&topic.name, record)),
                };
                let ticket = match sent.unwrap_or(Err(SendError::Full)) {
                    Ok(ticket) => ticket,
                    Err(SendError::Full) => break,
                    // A topic that is, or was until a moment ago, missing or forbidden has used up its share.
                    Err(SendError::Topics)
                        if topic.blocks_records()
                            || self.world.destroys_records()
                            || self.world.has(Feature::AclChanges) =>
                    {
                        break;
                    }

                    Err(error) => fail!(
                        "progress: send refuses a record that fits",
                        "#{id} of {} B: {error}",
                        value.len()
                    ),
                };
                trace!(
                    "send",
                    "#{id} to {}, {route:?}, {} B at {timestamp:?}: {ticket:?}",
                    short(&topic.name),
                    value.len()
                );
                let draft = queue.pop_front().expect("it has a front");
                oracle.fates.take(&mut oracle.ledger, draft, ticket)?;
                has_sent = true;
            }
        }
        Ok(has_sent)
    }
}

/// Returns a timestamp for a record, if the world's program sets any. `now` is the Unix time in milliseconds.
pub fn draw_timestamp(world: &World, dice: &mut Dice, now: i64) -> Option<i64> {
    if world.has(Feature::FutureTimestamps) && dice.percent(15) {
        Some(FUTURE)
    } else if world.has(Feature::Backdated) {
        Some(now - 1_000 * dice.size(3_600..=3_000_000) as i64)
    } else {
        world.has(Feature::OwnTimestamps).then(|| now - dice.below(60_000) as i64)
    }
}

/// Checks that the client refuses a topic name at once.
pub fn send_invalid(kafka: Kafka<'_>, name: &str) -> Verdict {
    let result = kafka.try_send(name, Record::new(b"invalid"));
    ensure!(
        !matches!(result, Ok(_) | Err(SendError::Full)),
        "truth: an invalid topic name is not refused",
        "{:?}: {result:?}",
        short(name)
    );
    Ok(())
}
