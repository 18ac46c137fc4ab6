//! The part of the program that consumes records.

use crate::failure::Verdict;
use crate::feature::Feature;
use crate::oracle::Oracle;
use crate::site::Site;
use crate::task::Task;
use crate::trace::trace;
use crate::world::World;
use crate::world::topic::Obstacle;
use kafka_edge::{Follower, Kafka, Next, Start};

/// A subscription of the program.
pub struct Reader<'d> {
    topic: usize,
    follower: Follower<'d>,
    buffer: Vec<u8>,
    /// A record of which chunks may be missing, and the size of its value.
    partial: Option<(Consumed, usize)>,
}

/// A record as the program has received it.
pub struct Consumed {
    pub partition: usize,
    pub offset: usize,
    pub timestamp: i64,
    pub key: Option<Vec<u8>>,
    pub value: Vec<u8>,
}

impl<'d> Reader<'d> {
    pub fn subscribe_all(world: &World, kafka: Kafka<'d>) -> Vec<Self> {
        let start = if world.has(Feature::Newest) { Start::Newest } else { Start::Oldest };
        let consumed = world.topics.iter().enumerate().filter(|(_, spec)| spec.is_consumed);
        consumed
            .map(|(topic, spec)| Self {
                topic,
                follower: kafka.follow(&spec.name, start),
                buffer: vec![0; 1_024],
                partial: None,
            })
            .collect()
    }

    /// Reads all that has arrived. Returns `true` if there was anything.
    pub fn read(
        &mut self,
        task: Option<&Task>,
        site: &Site<'_>,
        oracle: &mut Oracle<'_>,
    ) -> Verdict<bool> {
        let mut has_read = false;
        while site.obstacle(self.topic) != Some(Obstacle::Unpolled)
            && self.read_chunk(task, oracle)?
        {
            if let Some((record, _)) =
                self.partial.take_if(|(record, len)| record.value.len() >= *len)
            {
                oracle.consume(site, self.topic, &record)?;
            }
            has_read = true;
        }
        Ok(has_read)
    }

    fn read_chunk(&mut self, task: Option<&Task>, oracle: &mut Oracle<'_>) -> Verdict<bool> {
        if let Some((record, _)) = &mut self.partial {
            let rest = match task {
                Some(task) => task.poll(self.follower.rest(&mut self.buffer)),
                None => self.follower.try_rest(&mut self.buffer),
            };
            match rest {
                None => return Ok(false),
                Some(0) => {
                    // If the log still has the record, the oracle expects it again.
                    trace!(
                        "consume",
                        "the record at {}@{} ends early", record.partition, record.offset
                    );
                    self.partial = None;
                }
                Some(len) => record.value.extend(&self.buffer[..len]),
            }
            return Ok(true);
        }
        let next = match task {
            Some(task) => task.poll(self.follower.next(&mut self.buffer)),
            None => self.follower.try_next(&mut self.buffer),
        };
        let (begin, len) = match next {
            None => return Ok(false),
            Some(Next::Missed { records }) => {
                return oracle.readings.miss(self.topic, records).map(|()| true);
            }
            Some(Next::Record(record)) => (record, record.value.len()),
            Some(Next::Long { begin, length }) => (begin, length),
        };
        let record = Consumed {
            partition: begin.partition as usize,
            offset: begin.offset as usize,
            timestamp: begin.timestamp,
            key: begin.key.map(Vec::from),
            value: begin.value.into(),
        };
        self.partial = Some((record, len));
        Ok(true)
    }
}
