//! A partition with its replicas and its leader.
//!
//! All replicas share one log, since a follower has the same batches as its leader up to some offset.
//! A new leader truncates the log to its own end, so batches that only the old leader had are lost.

use super::epochs::Epochs;
use super::log::Log;
use super::producers::Producers;
use crate::brokers::Brokers;
use crate::error::{Result, ensure};
use kafka_codec::ErrorCode;
use kafka_codec::record::{BatchHeader, RecordBatch};

#[derive(Clone, Debug, Default)]
pub(crate) struct Partition {
    log: Log,
    /// The replicas. The first one is the preferred leader.
    replicas: Vec<Replica>,
    leader: Option<i32>,
    /// The leader epoch.
    epoch: i32,
    epochs: Epochs,
    /// The offset up to which all in-sync replicas have the log, and up to which consumers read.
    high_watermark: i64,
    producers: Producers,
}

#[derive(Clone, Debug, Default)]
struct Replica {
    node: i32,
    /// The end of this replica's log.
    end: i64,
    is_in_sync: bool,
}

impl Partition {
    pub(crate) fn new(nodes: &[i32]) -> Self {
        let replicas = nodes.iter().map(|node| new!(Replica { node: *node, is_in_sync: true }));
        let mut epochs = Epochs::default();
        epochs.begin(0, 0);
        new!(Self { leader: nodes.first().copied(), replicas: replicas.collect(), epochs })
    }

    pub(crate) const fn log(&self) -> &Log {
        &self.log
    }

    pub(crate) const fn leader(&self) -> Option<i32> {
        self.leader
    }

    pub(crate) const fn epoch(&self) -> i32 {
        self.epoch
    }

    pub(crate) const fn epochs(&self) -> &Epochs {
        &self.epochs
    }

    pub(crate) const fn high_watermark(&self) -> i64 {
        self.high_watermark
    }

    pub(crate) const fn producers(&self) -> &Producers {
        &self.producers
    }

    /// Returns the end of the log on a broker, or an error if it has no replica.
    pub(crate) fn end_on(&self, node: i32) -> Result<i64> {
        self.replica(node).map(|replica| replica.end).ok_or(ErrorCode::NotLeaderOrFollower)
    }

    fn replica(&self, node: i32) -> Option<&Replica> {
        self.replicas.iter().find(|replica| replica.node == node)
    }

    /// Returns the brokers that have replicas.
    pub(crate) fn nodes(&self) -> impl Iterator<Item = i32> {
        self.replicas.iter().map(|replica| replica.node)
    }

    pub(crate) fn in_sync_nodes(&self) -> impl Iterator<Item = i32> {
        self.in_sync().map(|replica| replica.node)
    }

    fn in_sync(&self) -> impl Iterator<Item = &Replica> {
        self.replicas.iter().filter(|replica| replica.is_in_sync)
    }

    /// Returns `true` if `min_in_sync` replicas are in sync, or all if the partition has fewer.
    pub(crate) fn is_in_sync(&self, min_in_sync: usize) -> bool {
        self.in_sync().count() >= min_in_sync.min(self.replicas.len())
    }

    /// Elects a leader if there is none, and updates the followers, the in-sync replicas and the high watermark.
    pub(crate) fn update(&mut self, min_in_sync: usize, brokers: &Brokers) {
        for index in 0..self.replicas.len() {
            // The last in-sync replica stays in sync, even if its broker is down.
            let is_up = brokers.is_listed(self.replicas[index].node);
            self.replicas[index].is_in_sync &= is_up || self.in_sync().count() == 1;
        }
        if !self.leader.is_some_and(|leader| brokers.is_listed(leader)) {
            self.elect(brokers);
        }
        let Some(leader) = self.leader else { return };
        for replica in &mut self.replicas {
            if replica.node == leader
                || (brokers.replicates(leader) && brokers.replicates(replica.node))
            {
                (replica.end, replica.is_in_sync) = (self.log.end(), true);
            }
        }
        // The high watermark does not rise while there are too few in-sync replicas.
        if self.is_in_sync(min_in_sync) && !brokers.is_outdated() {
            let copied = self.in_sync().map(|replica| replica.end).min();
            self.high_watermark = self.high_watermark.max(copied.unwrap_or_default());
        }
    }

    /// Makes an in-sync replica the leader. The current leader stays only if no other is up.
    pub(super) fn elect(&mut self, brokers: &Brokers) {
        let candidates = self.in_sync().filter(|replica| brokers.is_listed(replica.node));
        let next = candidates.min_by_key(|replica| Some(replica.node) == self.leader);
        let end = next.map_or(self.log.end(), |next| next.end);
        let next = next.map(|next| next.node);
        if next != self.leader {
            self.begin_epoch(next, end);
        }
    }

    /// Elects a leader that has only the batches before the offset `keep`.
    pub(super) fn elect_unclean(&mut self, keep: i64, brokers: &Brokers) {
        let rank = |node: &i32| (!brokers.is_running(*node), Some(*node) == self.leader);
        let next = self.nodes().min_by_key(rank);
        for replica in &mut self.replicas {
            replica.is_in_sync = Some(replica.node) == next;
            if replica.is_in_sync {
                replica.end = self.log.end();
            }
        }
        self.begin_epoch(next, keep);
    }

    /// Moves the partition to `nodes` with its whole log. The leader defaults to the first one that is running.
    pub(super) fn reassign(&mut self, nodes: &[i32], leader: Option<i32>, brokers: &Brokers) {
        let leader = leader.or(nodes.iter().copied().min_by_key(|node| !brokers.is_running(*node)));
        let end = self.log.end();
        self.replicas = nodes.iter().map(|&node| Replica { node, end, is_in_sync: true }).collect();
        if leader != self.leader {
            self.begin_epoch(leader, end);
        }
    }

    /// Changes the leader to one whose log ends at `end`.
    fn begin_epoch(&mut self, leader: Option<i32>, end: i64) {
        if end < self.log.end() {
            self.log.truncate(end);
            // Only whole batches remain.
            let end = self.log.end();
            self.replicas.iter_mut().for_each(|replica| replica.end = replica.end.min(end));
            self.high_watermark = self.high_watermark.min(end);
            self.producers = Producers::default();
            self.log.headers().for_each(|batch| self.producers.add(batch));
        }
        self.leader = leader;
        self.epoch += 1;
        self.epochs.begin(self.epoch, self.log.end());
    }

    pub(super) fn append(&mut self, batch: &RecordBatch, append_time: Option<i64>) -> BatchHeader {
        let header = self.log.add(batch, self.epoch, append_time);
        self.producers.add(&header);
        header
    }

    pub(super) fn delete_records(&mut self, before: i64) {
        self.log.delete_before(before.min(self.high_watermark));
        self.epochs.delete_before(self.log.start());
    }

    /// Forgets the producers with timestamps up to `oldest`. Returns the oldest timestamp of the others.
    pub(super) fn expire_producers(&mut self, oldest: i64) -> Option<i64> {
        self.producers.expire(oldest);
        self.producers.iter().map(|newest| newest.max_timestamp).min()
    }

    /// Loses what a broker keeps only in memory.
    pub(super) fn reload(&mut self) {
        self.producers.restart();
    }

    /// Compacts the log up to the high watermark.
    pub(crate) fn compact(&mut self) {
        self.log.compact(self.high_watermark, |batch| {
            self.producers.iter().any(|newest| newest.base_offset == batch.base_offset)
        });
    }

    /// Checks the leader epoch that a client expects, or -1 for any, and that the broker `node` may answer.
    pub(crate) fn check_epoch(&self, node: i32, epoch: i32, only_leader: bool) -> Result {
        ensure(epoch == -1 || epoch >= self.epoch, ErrorCode::FencedLeaderEpoch)?;
        ensure(epoch <= self.epoch, ErrorCode::UnknownLeaderEpoch)?;
        let may_answer = !only_leader && self.replica(node).is_some();
        ensure(self.leader == Some(node) || may_answer, ErrorCode::NotLeaderOrFollower)
    }
}
