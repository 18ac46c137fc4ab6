//! Reserves sequence numbers for records, and acts on what the leader says about those in doubt.

use crate::base::ids::NodeId;
use crate::base::time::Time;
use crate::base::wakers::Interest;
use crate::context::Context;
use crate::producer::Producer;
use crate::producer::checkpoint::findings::{Findings, Search, Verdict};
use crate::producer::checkpoint::{Doubt, Event, State};
use crate::producer::identity::ProducerEpoch;
use crate::producer::partition::Partition;
use crate::producer::record::PartitionId;
use crate::producer::saved::Saved;
use crate::schedule::Schedule;

impl Partition {
    /// Returns the leader, if it has to be asked which records it has.
    pub(crate) fn recovers_at(&self) -> Option<NodeId> {
        self.leader.filter(|_| {
            self.has_records() && self.checkpoint.findings().is_some() && self.flights.is_empty()
        })
    }

    pub(crate) fn findings(&self) -> Findings {
        self.checkpoint.findings().copied().unwrap_or_default()
    }

    pub(crate) fn doubt(&self) -> Doubt {
        self.checkpoint.doubt()
    }

    pub(crate) fn reserved(&self) -> u32 {
        self.checkpoint.reservation().count()
    }

    pub(crate) fn log_offset(&self) -> i64 {
        self.log_offset
    }

    pub(crate) fn search(&self) -> Search {
        self.checkpoint.search()
    }

    /// Returns the distance from the oldest incomplete record to the one with a sequence number.
    pub(crate) fn distance_to(&self, sequence: i32) -> i32 {
        // Sequence numbers have 31 bits, and wrap around.
        sequence.wrapping_sub(self.sequence) << 1 >> 1
    }
}

impl Producer<'_> {
    /// Returns the producer id and epoch that a partition has, or would get.
    pub(crate) fn producer_of(&self, partition: &Partition) -> ProducerEpoch {
        if partition.producer.is_valid() { partition.producer } else { self.identity.current() }
    }

    /// Schedules the recovery of partitions that have no batch that would lead a connection to their leader.
    pub(crate) fn schedule_recovery(&self, cx: &Context<'_>, schedule: &mut Schedule) {
        for partition in self.partitions.values().filter(|known| known.recovers_at().is_some()) {
            if partition.reserved() > 0 && partition.queue.is_empty() {
                schedule.add(cx, partition.leader, partition.retry_at);
            }
        }
    }

    /// Notes the end of a partition's log. Unless a batch is in doubt, its records will come after that.
    pub(crate) fn observe_log_end(&mut self, id: PartitionId, offset: i64) {
        if let Some(partition) =
            self.partitions.get_mut(id).filter(|known| known.doubt() == Doubt::None)
        {
            partition.log_offset = offset;
        }
    }

    /// Holds the next request of a partition back until `time`.
    pub(crate) fn postpone(&mut self, id: PartitionId, time: Time) {
        if let Some(partition) = self.partitions.get_mut(id) {
            partition.schedule_retry(time);
        }
    }

    /// Counts a failure of a partition, and holds its next request back accordingly.
    pub(crate) fn back_off(&mut self, cx: &mut Context<'_>, id: PartitionId) {
        if let Some(partition) = self.partitions.get_mut(id) {
            partition.failures = partition.failures.saturating_add(1);
            partition.schedule_retry(cx.retry_at(partition.failures));
        }
    }

    /// Takes the result of a recovery. The store's task acts on it.
    pub(crate) fn handle_verdict(
        &mut self,
        cx: &mut Context<'_>,
        id: PartitionId,
        verdict: Verdict,
    ) {
        if let Some(partition) = self.partitions.get_mut(id) {
            partition.apply(Event::Answered(verdict));
            cx.wake(Interest::Store);
        }
    }

    pub(crate) fn set_findings(&mut self, id: PartitionId, findings: Findings) {
        if let Some(partition) = self.partitions.get_mut(id) {
            partition.checkpoint.set_findings(findings);
        }
    }

    /// Notes the progress of a recovery: the log has none of the reserved records before `offset`, unless there is a hole.
    pub(crate) fn set_search(&mut self, id: PartitionId, offset: i64, search: Search) {
        if let Some(partition) = self.partitions.get_mut(id) {
            partition.log_offset = offset;
            partition.checkpoint.set_search(search);
        }
    }

    /// Has the store save that progress.
    pub(crate) fn save_search(&mut self, cx: &mut Context<'_>, id: PartitionId) {
        if let Some(partition) = self.partitions.get_mut(id) {
            partition.apply(Event::SearchAdvanced);
            cx.wake(Interest::Store);
        }
    }

    /// Takes each partition a step closer to its next batch. Returns `false` if none has moved.
    pub(super) fn advance_reservations(&mut self, cx: &mut Context<'_>) -> bool {
        self.partitions.ids().filter_map(|id| self.advance_reservation(cx, id)).count() > 0
    }

    fn advance_reservation(&mut self, cx: &mut Context<'_>, id: PartitionId) -> Option<()> {
        let partition = self.partitions.get_mut(id).filter(|known| known.flights.is_empty())?;
        match *partition.checkpoint.state() {
            State::Idle | State::Reserved | State::Sent if partition.checkpoint.is_batch_due() => {
                self.reserve(cx, id)
            }
            State::Answered(_, Verdict::Has { count, is_exact }) => {
                self.skip_delivered(cx, id, count, is_exact)
            }
            State::Answered(_, Verdict::Behind) => self.pass_check(cx, id, true),
            State::Answered(_, Verdict::Foreign) => {
                self.identity.renounce();
                self.distrust(cx, id, 0);
                self.pass_check(cx, id, true)
            }
            State::Skipping(_, count) if !partition.skips_next() => {
                self.end_skipping(cx, id, count)
            }
            _ => None,
        }
    }

    /// Reserves records in memory. Their batches end at the same records after a restart.
    fn reserve(&mut self, cx: &Context<'_>, id: PartitionId) -> Option<()> {
        let count = self.records_to_reserve(cx, self.partitions.get(id)?);
        let (partition, current) = (self.partitions.get_mut(id)?, self.identity.current());
        let is_discarded = self
            .backlogs
            .get(partition.checkpoint.backlog())
            .is_some_and(|known| known.is_discarded());
        if is_discarded
            || !current.is_valid()
            || self.identity.has_changed()
            || self.spool.identity != Saved::Current
        {
            return None;
        }
        partition.apply(Event::BatchGone);
        let last = match count < partition.queue.len() {
            true => partition.queue.positions(&self.buffer).nth(count as usize - 1),
            false => partition.queue.last(),
        };
        let (end, mut made_at) = (self.buffer.number(last?)? + 1, 0);
        if self.settings.deduplication_window > 0 {
            // Brokers forget a producer by the timestamp of its last batch.
            let backdated = partition
                .queue
                .positions(&self.buffer)
                .filter_map(|position| self.buffer.timestamp(position));
            let oldest = backdated.min().and_then(|millis| (millis as u64 / 1_000).try_into().ok());
            made_at = cx.clock.trusted_seconds().min(oldest.unwrap_or(u32::MAX));
        }
        partition.apply(Event::Reserve { count, end, made_at });
        if partition.producer.id != current.id {
            (partition.producer, partition.sequence) = (current, 0);
        }
        Some(())
    }

    /// Completes the records that have the first `count` reserved sequence numbers.
    fn skip_delivered(
        &mut self,
        cx: &mut Context<'_>,
        id: PartitionId,
        count: u32,
        is_exact: bool,
    ) -> Option<()> {
        let partition = self.partitions.get_mut(id)?;
        let reservation = *partition.checkpoint.reservation();
        let is_ambiguous =
            !is_exact && partition.doubt() != Doubt::None && count < reservation.count();
        let sure = count.saturating_sub(reservation.missing());
        let loaded = sure.min(partition.queue.len());
        partition.apply(Event::Skip { found: count, left: count - loaded });
        let end = partition.completed + u64::from(loaded);
        if is_ambiguous {
            self.distrust(cx, id, sure);
        }
        if loaded > 0 {
            self.complete(cx, id, end, Ok(()));
        }
        Some(())
    }

    /// Deals with the last `count` sequence numbers in the log, which may be those of missing records.
    fn end_skipping(&mut self, cx: &mut Context<'_>, id: PartitionId, count: u32) -> Option<()> {
        let partition = self.partitions.get_mut(id)?;
        let (reserved, missing) =
            (partition.reserved(), partition.checkpoint.reservation().missing());
        let must_renumber = count > 0
            || missing > 0
            || matches!(partition.doubt(), Doubt::Rejected | Doubt::Migrated);
        if count > 0 && count == reserved && count == missing {
            partition.apply(Event::SkippedMissing);
        } else if count > 0 && reserved > missing {
            self.distrust(cx, id, 0);
        }
        self.pass_check(cx, id, must_renumber)
    }

    /// Lets a partition send again.
    fn pass_check(
        &mut self,
        cx: &mut Context<'_>,
        id: PartitionId,
        must_renumber: bool,
    ) -> Option<()> {
        let partition = self.partitions.get_mut(id)?;
        let search = partition.search();
        partition.apply(Event::Settled);
        partition.rewind();
        if search.end > 0 {
            // If the power fails before the next attempt, the reservation would cost another search.
            partition.queue.forget_attempts(&mut self.buffer);
            partition.apply(Event::Cancel);
        }
        if must_renumber {
            partition.drop_producer(&mut self.identity);
        }
        if !partition.has_records() {
            // No acknowledgement will follow.
            cx.resolve(partition.scope());
        }
        cx.wake(Interest::Network);
        Some(())
    }
}
