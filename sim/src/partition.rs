//! A partition with its replicas, and the idempotent producers that its leader remembers (KIP-98).
//!
//! All replicas share one log, since a follower has the same batches as its leader up to some offset.
//! A new leader truncates the log to its own end, so batches that only the old leader had are lost.

use crate::log::Log;
use crate::state::Broker;
use crate::{Result, Time, ensure};
use kafka_codec::ErrorCode;
use kafka_codec::record::BatchHeader;
use std::collections::{BTreeMap, VecDeque};

#[derive(Clone, Debug, Default)]
pub(crate) struct Partition {
    pub(crate) log: Log,
    /// The replicas. The first one is the preferred leader.
    pub(crate) replicas: Vec<Replica>,
    pub(crate) leader: Option<i32>,
    /// The leader epoch.
    pub(crate) epoch: i32,
    /// The offset up to which all in-sync replicas have the log, and up to which consumers read.
    pub(crate) high_watermark: i64,
    pub(crate) producers: Producers,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Replica {
    pub(crate) node: i32,
    /// The end of this replica's log.
    pub(crate) end: i64,
    is_in_sync: bool,
}

impl Partition {
    pub(crate) fn new(nodes: &[i32]) -> Self {
        let replicas = nodes.iter().map(|node| new!(Replica { node: *node, is_in_sync: true }));
        new!(Self { leader: nodes.first().copied(), replicas: replicas.collect() })
    }

    /// Returns the replica of a broker.
    pub(crate) fn replica(&self, node: i32) -> Result<&Replica> {
        let found = self.replicas.iter().find(|replica| replica.node == node);
        found.ok_or(ErrorCode::NotLeaderOrFollower)
    }

    pub(crate) fn in_sync(&self) -> impl Iterator<Item = &Replica> {
        self.replicas.iter().filter(|replica| replica.is_in_sync)
    }

    /// Returns `true` if `min_in_sync` replicas are in sync, or all if the partition has fewer.
    pub(crate) fn is_in_sync(&self, min_in_sync: usize) -> bool {
        self.in_sync().count() >= min_in_sync.min(self.replicas.len())
    }

    /// Elects a leader if there is none, and updates the followers, the in-sync replicas and the high watermark.
    pub(crate) fn update(&mut self, now: Time, min_in_sync: usize, brokers: &[Broker]) {
        for index in 0..self.replicas.len() {
            // The last in-sync replica stays in sync, even if its broker is down.
            let is_up = is_listed(brokers, self.replicas[index].node);
            self.replicas[index].is_in_sync &= is_up || self.in_sync().count() == 1;
        }
        if !self.leader.is_some_and(|leader| is_listed(brokers, leader)) {
            self.elect(-1, brokers);
        }
        let Some(leader) = self.leader else { return };
        let copies = |node: i32| brokers.iter().any(|own| own.node == node && own.replicates(now));
        for replica in &mut self.replicas {
            if replica.node == leader || (copies(leader) && copies(replica.node)) {
                (replica.end, replica.is_in_sync) = (self.log.end(), true);
            }
        }
        // The high watermark does not rise while there are too few in-sync replicas.
        if self.is_in_sync(min_in_sync) {
            let copied = self.in_sync().map(|replica| replica.end).min();
            self.high_watermark = self.high_watermark.max(copied.unwrap_or_default());
        }
    }

    /// Makes an in-sync replica the leader in a new epoch. Chooses that of the broker `last` only if no other is up.
    pub(crate) fn elect(&mut self, last: i32, brokers: &[Broker]) {
        let candidates = self.in_sync().filter(|replica| is_listed(brokers, replica.node));
        let next = candidates.min_by_key(|replica| replica.node == last);
        let end = next.map_or(self.log.end(), |next| next.end);
        let next = next.map(|next| next.node);
        if next == self.leader {
            return;
        }
        (self.leader, self.epoch) = (next, self.epoch + 1);
        if end < self.log.end() {
            self.log.truncate(end);
            self.replicas.iter_mut().for_each(|replica| replica.end = replica.end.min(end));
            self.producers = Producers::default();
            self.log.headers_from(0).for_each(|batch| self.producers.add(batch));
        }
    }

    /// Returns the newest stored batch of the producer of `batch` in its epoch, even if compaction has removed it.
    pub(crate) fn newest(&self, batch: &BatchHeader) -> Option<&BatchHeader> {
        let producer = |batch: &BatchHeader| (batch.producer_id, batch.producer_epoch);
        let stored = self.log.headers_from(0).chain(&self.log.compacted);
        stored.filter(|old| producer(old) == producer(batch)).max_by_key(|old| old.base_offset)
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
        let may_answer = !only_leader && self.replica(node).is_ok();
        ensure(self.leader == Some(node) || may_answer, ErrorCode::NotLeaderOrFollower)
    }
}

/// Returns `true` if the cluster believes that a broker is up.
pub(crate) fn is_listed(brokers: &[Broker], node: i32) -> bool {
    brokers.iter().any(|broker| broker.node == node && broker.is_listed())
}

/// The number of newest batches of a producer that a broker recognizes if they are sent again.
pub(crate) const REMEMBERED: usize = 5;

/// The newest batches of each producer, by producer id. The newest one comes first, and there is always one.
#[derive(Clone, Debug, Default)]
pub(crate) struct Producers(BTreeMap<i64, VecDeque<BatchHeader>>);

impl Producers {
    /// Checks if a batch may be appended. Returns its header in the log if it is already there.
    pub(crate) fn check(&self, batch: &BatchHeader) -> Result<Option<BatchHeader>> {
        // A forgotten producer may begin with any sequence number.
        let Some(batches) = self.0.get(&batch.producer_id) else { return Ok(None) };
        let epoch = batches[0].producer_epoch;
        ensure(batch.producer_epoch >= epoch, ErrorCode::InvalidProducerEpoch)?;
        let is_same = |known: &&BatchHeader| {
            (known.producer_epoch, known.base_sequence, known.last_offset_delta)
                == (batch.producer_epoch, batch.base_sequence, batch.last_offset_delta)
        };
        let known = batches.iter().find(is_same).copied();
        let next = if batch.producer_epoch == epoch { next_sequence(&batches[0]) } else { 0 };
        let is_right = known.is_some() || batch.base_sequence == next;
        ensure(is_right, ErrorCode::OutOfOrderSequenceNumber)?;
        Ok(known)
    }

    /// Remembers a batch that has been appended.
    pub(crate) fn add(&mut self, batch: &BatchHeader) {
        if batch.producer_id >= 0 {
            let batches = self.0.entry(batch.producer_id).or_default();
            batches.retain(|old| old.producer_epoch == batch.producer_epoch);
            batches.truncate(REMEMBERED - 1);
            batches.push_front(*batch);
        }
    }

    /// Forgets producers whose newest batch has a timestamp of at most `oldest`.
    pub(crate) fn expire(&mut self, oldest: i64) {
        self.0.retain(|_, batches| batches[0].max_timestamp > oldest);
    }

    /// Forgets all but the newest batch of each producer, as a broker does when it restarts.
    pub(crate) fn restart(&mut self) {
        self.0.values_mut().for_each(|batches| batches.truncate(1));
    }

    pub(crate) fn knows(&self, producer_id: i64) -> bool {
        self.0.contains_key(&producer_id)
    }

    /// Returns the newest batch of each producer.
    pub(crate) fn iter(&self) -> impl Iterator<Item = &BatchHeader> {
        self.0.values().map(|batches| &batches[0])
    }
}

/// Returns the sequence number after a batch. After the highest number comes 0.
pub(crate) const fn next_sequence(batch: &BatchHeader) -> i32 {
    batch.base_sequence.wrapping_add(batch.last_offset_delta).wrapping_add(1) & i32::MAX
}
