//! Keeps a copy of the cluster's logs, and compares the client's reports with it.
//!
//! For both clients, the [`ledger`] checks the records in the log, [`progress`] the deadlines, and [`cost`] the traffic. For
//! `kafka-edge`, [`fates`] checks the reports about produced records, [`readings`] the consumed ones, and [`problems`] the status. For
//! `kafka-sensor`, [`counts`], [`commands`] and [`causes`] check these three, and [`timestamps`] the times in the log. The
//! [`witness`] tells them what the brokers have responded. [`alerts`] checks the problems that a poll of `kafka-edge` returns.

pub mod alerts;
pub mod causes;
pub mod commands;
pub mod cost;
pub mod counts;
pub mod fates;
pub mod ledger;
pub mod problems;
pub mod progress;
pub mod readings;
pub mod timestamps;
pub mod witness;

use crate::failure::Verdict;
use crate::feature::Feature;
use crate::oracle::alerts::Alerts;
use crate::oracle::fates::Fates;
use crate::oracle::ledger::{Draft, Ledger};
use crate::oracle::readings::Readings;
use crate::oracle::timestamps::Timestamps;
use crate::program::Consumed;
use crate::site::{Loss, Site};
use crate::world::World;
use kafka_edge::{Cause, Kafka};
use kafka_sim::Record;

pub struct Oracle<'w> {
    world: &'w World,
    /// By topic and partition.
    logs: Vec<Vec<Log>>,
    pub ledger: Ledger<'w>,
    pub fates: Fates<'w>,
    pub readings: Readings<'w>,
    pub alerts: Alerts<'w>,
    /// `None` for `kafka-edge`, whose timestamps the ledger checks.
    pub timestamps: Option<Timestamps<'w>>,
}

/// All records that a partition has ever had below its high watermark.
#[derive(Clone, Default)]
pub struct Log {
    /// By offset.
    live: Vec<Record>,
    destroyed: Vec<Record>,
    /// The highest end of the log before an unclean election.
    former_end: usize,
}

/// An amount of records that were delivered, refused or consumed.
#[derive(Clone, Copy, Default)]
pub struct Work {
    pub records: usize,
    pub bytes: usize,
    /// The bytes that others have written to the produced topics, since the world began.
    pub foreign_bytes: usize,
}

impl Work {
    fn add(&mut self, bytes: usize) {
        self.records += 1;
        self.bytes += bytes;
    }

    pub fn plus(self, other: Self) -> Self {
        Self { records: self.records + other.records, bytes: self.bytes + other.bytes, ..self }
    }

    pub fn since(self, before: Self) -> Self {
        Self { records: self.records - before.records, bytes: self.bytes - before.bytes, ..self }
    }
}

impl<'w> Oracle<'w> {
    pub fn new(world: &'w World) -> Self {
        let logs =
            world.topics.iter().map(|topic| vec![Log::default(); topic.max_partitions]).collect();
        Self {
            world,
            logs,
            ledger: Ledger::new(world),
            fates: Fates::new(world),
            readings: Readings::new(world),
            alerts: Alerts::new(world),
            timestamps: world.sensor.as_ref().map(|setup| Timestamps::new(world, setup)),
        }
    }

    pub fn work(&self) -> Work {
        self.ledger.work().plus(self.readings.work())
    }

    /// Returns the records that `kafka-edge` still has to deliver or refuse.
    pub fn waiting(&self) -> impl Iterator<Item = &Draft> {
        self.fates.waiting(&self.ledger)
    }

    /// Copies the new records of all partitions.
    pub fn sync(&mut self, site: &Site<'_>) -> Verdict {
        for topic in 0..self.logs.len() {
            self.ledger.note_size(topic, site.partitions(topic));
            (0..site.partitions(topic))
                .try_for_each(|partition| self.sync_partition(site, topic, partition))?;
        }
        Ok(())
    }

    fn sync_partition(&mut self, site: &Site<'_>, topic: usize, partition: usize) -> Verdict {
        let Log { live, former_end, .. } = &mut self.logs[topic][partition];
        if site.end_offset(topic, partition) > live.len() {
            for record in site.cluster().records(
                &self.world.topics[topic].name,
                partition as i32,
                live.len() as i64,
            ) {
                self.ledger.find(topic, partition, &record)?;
                let now = site.cluster().timestamp();
                match &self.timestamps {
                    Some(timestamps) => timestamps.check(&self.ledger, &record, now)?,
                    None => self.ledger.check_timestamp(&record, now)?,
                }
                if live.len() < *former_end {
                    self.ledger.note_reused_offset(&record);
                }
                live.push(record);
            }
        }
        Ok(())
    }

    /// Checks the fates and counts of `kafka-edge` against the logs as they are now.
    pub fn audit(&mut self, site: &Site<'_>, kafka: Kafka<'_>) -> Verdict {
        self.sync(site)?;
        self.fates.check(&mut self.ledger, kafka)
    }

    pub fn consume(&mut self, site: &Site<'_>, topic: usize, record: &Consumed) -> Verdict {
        self.sync_if_present(site, topic, record.partition)?;
        self.readings.consume(topic, record, &self.logs[topic][record.partition])
    }

    /// Notes an `Event::Assigned`, and the position that the consumer reports with it.
    pub fn assign(
        &mut self,
        site: &Site<'_>,
        topic: usize,
        partition: usize,
        position: Option<usize>,
    ) -> Verdict {
        self.sync_if_present(site, topic, partition)?;
        self.readings.assign(topic, partition, position, &self.logs[topic][partition])
    }

    /// Notes the position that the consumer reports after a seek.
    pub fn end_seek(
        &mut self,
        site: &Site<'_>,
        topic: usize,
        partition: usize,
        position: usize,
    ) -> Verdict {
        self.sync_if_present(site, topic, partition)?;
        self.readings.end_seek(topic, partition, position, &self.logs[topic][partition]);
        Ok(())
    }

    /// Notes a call that commits `offsets`, or else all polled records. Its `result` is `None` while the commit is under way.
    pub fn commit(
        &mut self,
        site: &Site<'_>,
        topic: usize,
        offsets: Option<&[(i32, i64)]>,
        result: Option<Result<(), Cause>>,
    ) -> Verdict {
        if result == Some(Ok(())) {
            // Only the group shows where a seek has ended in a partition that is revoked meanwhile.
            for partition in self.readings.seeking(topic) {
                self.sync_if_present(site, topic, partition)?;
                if let Some(offset) =
                    site.group_offset(topic, partition).filter(|_| offsets.is_none())
                {
                    self.end_seek(site, topic, partition, offset)?;
                }
            }
        }
        self.readings.commit(site, topic, offsets, result, &self.logs[topic])
    }

    /// Returns the timestamp of a record that the oracle has seen.
    pub fn timestamp(&self, topic: usize, partition: usize, offset: usize) -> Option<i64> {
        Some(self.logs[topic].get(partition)?.live.get(offset)?.timestamp)
    }

    fn sync_if_present(&mut self, site: &Site<'_>, topic: usize, partition: usize) -> Verdict {
        if partition < site.partitions(topic) {
            self.sync_partition(site, topic, partition)
        } else {
            Ok(())
        }
    }

    pub fn lose(&mut self, loss: &Loss) {
        use Feature::*;
        let has_topic_ids = self.world.has_topic_ids();
        for (topic, logs) in self.logs.iter_mut().enumerate() {
            for (partition, log) in logs.iter_mut().enumerate() {
                let (from, cause, is_detectable) = match *loss {
                    Loss::Cluster => (0, "a replaced cluster", true),
                    Loss::Topic(lost) if lost == topic => (0, "a recreated topic", has_topic_ids),
                    Loss::Tail { topic: t, partition: p, from } if (t, p) == (topic, partition) => {
                        (from, "a truncated log", !self.world.has(EventHubs))
                    }
                    _ => continue,
                };
                log.former_end = match loss {
                    Loss::Tail { .. } => log.former_end.max(log.live.len()),
                    _ => 0,
                };
                let lost = from.min(log.live.len())..log.live.len();
                self.readings.lose(topic, partition, lost.clone(), cause, is_detectable);
                log.destroyed
                    .extend(log.live.drain(lost).inspect(|record| self.ledger.destroy(record)));
            }
        }
    }
}
