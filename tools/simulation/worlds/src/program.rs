//! The program on the device: it sends and consumes records, and tells the oracle.
//!
//! Given a [`Task`], it uses the async methods of the client, and otherwise those that begin with `try_`.

mod reader;

pub use reader::{Consumed, Reader};

use crate::dice::Dice;
use crate::failure::{Verdict, ensure, fail};
use crate::feature::Feature;
use crate::oracle::Oracle;
use crate::oracle::ledger::{Draft, Route};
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

    /// Adds records with random routes and sizes.
    pub fn add_random(&mut self, topic: usize, count: usize) {
        let (spec, max_value) = (&self.world.topics[topic], self.world.firmware.max_value);
        // Other topics pass blocked records only while memory and slots remain.
        let is_blocked = spec.blocks_records();
        let (oversized, keyed) = (self.dice.pick(&[10, 50, 100]), self.dice.pick(&[40, 100]));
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
            self.add(topic, route, len);
        }
    }

    pub fn add(&mut self, topic: usize, route: Route, len: usize) {
        let value = self.dice.pad(format!("#{}-", self.next_id), len);
        self.queues[topic].push_back(Draft {
            id: self.next_id,
            topic,
            route,
            value,
            timestamp: None,
        });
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
            while let Some(Draft { id, route, value, .. }) = queue.front() {
                let partition =
                    if let Route::Partition(index) = route { Some(*index as i32) } else { None };
                let record =
                    Record { key: route.key(), partition, ..Record::new(value.as_bytes()) };
                let sent = match task {
                    Some(task) => {
                        task.poll(kafka.send(&topic.name, record)).unwrap_or(Err(SendError::Full))
                    }
                    None => kafka.try_send(&topic.name, record),
                };
                let ticket = match sent {
                    Ok(ticket) => ticket,
                    Err(SendError::Full) => break,
                    // A topic that is, or was until a moment ago, missing or forbidden has used up its share.
                    Err(SendError::Topics)
                        if topic.blocks_records() || self.world.destroys_records() =>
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
                    "#{id} to {}, {route:?}, {} B: {ticket:?}",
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
