//! Reserves sequence numbers for records, and decides what happens to those in doubt.
//!
//! Only the store's task reserves records and acts on verdicts, and only while all values are synced.

use crate::base::wakers::Interest;
use crate::cluster::topics::TopicTag;
use crate::context::Context;
use crate::outbox::Outbox;
use crate::outbox::checkpoint::findings::{Search, Verdict};
use crate::outbox::checkpoint::{Doubt, Event, State};
use crate::outbox::load_policy::LoadPolicy;
use crate::outbox::saved::Saved;
use crate::producer::record::PartitionId;
use crate::producer::sender::Sender;

impl Outbox<'_> {
    /// Makes the next change that needs all values to be synced. Returns `false` if there is none.
    ///
    /// The store has room for the values of `new_backlogs` further backlogs.
    pub(crate) fn advance(
        &mut self,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
        new_backlogs: usize,
    ) -> bool {
        debug_assert!(
            self.catalog.identity(sender) == Saved::Current
                && self.catalog.backlogs().values().all(|value| value.saved() == Saved::Current)
                && self.catalog.checkpoints().values().all(|value| value.saved() == Saved::Current),
            "a change would mix with one that is not synced"
        );
        self.advance_discard(sender, cx)
            || sender
                .partitions()
                .ids()
                .filter(|id| self.advance_partition(sender, cx, *id))
                .count()
                > 0
            || self.settle_inheritance(sender, cx)
            || self.router.advance(&mut self.catalog, sender, cx)
            || self.catalog.return_unneeded_topic(sender, cx)
            || self.intake.prepare(&mut self.catalog, sender, cx, new_backlogs)
    }

    /// Takes a partition a step closer to its next batch. Returns `false` if it has not moved.
    fn advance_partition(
        &mut self,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
        id: PartitionId,
    ) -> bool {
        let Some(partition) =
            self.catalog.get(sender, id).filter(|partition| !partition.is_in_flight())
        else {
            return false;
        };
        match *partition.checkpoint().state() {
            State::Idle | State::Reserved | State::Sent
                if partition.checkpoint().is_batch_due() =>
            {
                return self.reserve(sender, cx, id);
            }
            State::Decided(_, Verdict::Has { count, is_exact }) => {
                self.skip_delivered(sender, cx, id, count, is_exact)
            }
            State::Decided(_, Verdict::Behind) => self.end_recovery(sender, cx, id, true),
            State::Decided(_, Verdict::Foreign) => {
                sender.identity_mut().renounce();
                self.catalog.count_as_uncertain(sender, cx, id, 0);
                self.end_recovery(sender, cx, id, true)
            }
            State::Skipping(_, left) if !partition.skips_next() => {
                self.end_skipping(sender, cx, id, left)
            }
            _ => return false,
        }
        true
    }

    /// Gives sequence numbers to the oldest loaded records, which the next save makes durable. Returns `false` if it cannot.
    fn reserve(&mut self, sender: &mut Sender<'_>, cx: &Context<'_>, id: PartitionId) -> bool {
        let Some(partition) = self.catalog.get(sender, id) else { return false };
        let backlog = self.catalog.backlogs().get(partition.checkpoint().backlog());
        // The store must know an epoch before any batch has it. Otherwise, it could be used again after a restart.
        let current = sender.identity().current();
        if backlog.is_some_and(|backlog| backlog.is_discarded())
            || !current.is_valid()
            || self.catalog.identity(sender) != Saved::Current
        {
            return false;
        }
        let (count, queue) = (sender.records_to_permit(cx, &partition), partition.queue());
        let Some(last) =
            count.checked_sub(1).and_then(|index| queue.number_at(sender.buffer(), index))
        else {
            self.catalog.apply(sender, id, Event::BatchGone);
            return false;
        };
        let mut made_at = 0;
        if cx.timing.recognition_time().is_some() {
            // Brokers forget a producer by the timestamp of its last batch.
            let backdated = queue
                .oldest_timestamp(sender.buffer())
                .and_then(|millis| (millis as u64 / 1_000).try_into().ok());
            made_at = cx.clock.trusted_seconds().min(backdated.unwrap_or(u32::MAX));
        }
        let keeps_producer =
            partition.checkpoint().is_repeating() && partition.producer().is_valid();
        self.catalog.apply(sender, id, Event::Reserve { count, end: last + 1, made_at });
        // A partition keeps its epoch when another one raises the current epoch. Only a new producer id makes it begin at 0.
        if let Some(partition) = sender
            .partition_mut(id)
            .filter(|partition| !keeps_producer && partition.producer().id != current.id)
        {
            partition.set_sequence(current, 0);
        }
        true
    }

    /// Completes the records that have the first `found` reserved sequence numbers. The log may have more, unless that `is_exact`.
    fn skip_delivered(
        &mut self,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
        id: PartitionId,
        found: u32,
        is_exact: bool,
    ) {
        let Some(partition) = self.catalog.get(sender, id) else { return };
        let is_ambiguous =
            !is_exact && partition.doubt() != Doubt::None && found < partition.reserved();
        // Any of the sequence numbers may be those of the missing records.
        let sure = found.saturating_sub(partition.checkpoint().reservation().missing());
        let loaded = sure.min(partition.queue().len());
        self.catalog.apply(sender, id, Event::Skip { found, left: found - loaded });
        if is_ambiguous {
            self.catalog.count_as_uncertain(sender, cx, id, sure);
        }
        if loaded > 0 {
            let completed = sender.complete(cx, id, loaded, Ok(()));
            self.catalog.apply(sender, id, Event::Completed(completed));
        }
    }

    /// Ends a recovery once the records that the log has are complete. `left` is 0, unless the store has lost some of them.
    fn end_skipping(
        &mut self,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
        id: PartitionId,
        left: u32,
    ) {
        let Some(partition) = self.catalog.get(sender, id) else { return };
        let (reserved, missing) =
            (partition.reserved(), partition.checkpoint().reservation().missing());
        let must_renumber = left > 0
            || missing > 0
            || matches!(partition.doubt(), Doubt::OutOfSequence | Doubt::Migrated);
        if left > 0 && left == reserved && left == missing {
            self.catalog.apply(sender, id, Event::SkippedMissing);
        } else if left > 0 && reserved > missing {
            self.catalog.count_as_uncertain(sender, cx, id, 0);
        }
        self.end_recovery(sender, cx, id, must_renumber)
    }

    /// Ends the recovery of a partition, so that it sends again.
    fn end_recovery(
        &mut self,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
        id: PartitionId,
        must_renumber: bool,
    ) {
        let has_scan_progress =
            self.catalog.get(sender, id).is_some_and(|partition| partition.search().end > 0);
        self.catalog.apply(sender, id, Event::Cleared);
        let Some((partition, buffer)) = sender.queue_mut(id) else { return };
        partition.rewind();
        if has_scan_progress {
            // If the power fails before the next attempt, the reservation would cost another search. In a log that grows faster
            // than a wake can read, the batch would then never be sent.
            partition.forget_attempts(buffer);
            // A request from an earlier connection can still arrive, so a duplicate of the next batch is no sign of a clone.
            if let Some(checkpoint) = self.catalog.checkpoint_mut(id) {
                checkpoint.set_create_time(false);
                checkpoint.set_repeating();
            }
            self.catalog.apply(sender, id, Event::Cancel);
        }
        if must_renumber {
            self.catalog.drop_sequence(sender, cx, id);
        }
        if let Some(partition) =
            sender.partitions().get(id).filter(|partition| !partition.has_records())
        {
            // No acknowledgement will follow.
            cx.resolve(partition.scope());
        }
        cx.wake(Interest::Network);
    }

    /// Brings the doubts of all partitions up to date with the topic ids and the clock. `Session::poll` does this before each request.
    pub(crate) fn review_doubts(&mut self, sender: &mut Sender<'_>, cx: &mut Context<'_>) {
        let now = cx.clock.trusted_seconds();
        for id in sender.partitions().ids() {
            self.follow_topic_id(sender, cx, id);
            self.review_age(sender, cx, id, now);
        }
    }

    /// Begins anew in a topic that was recreated.
    fn follow_topic_id(&mut self, sender: &mut Sender<'_>, cx: &mut Context<'_>, id: PartitionId) {
        let Some(partition) =
            self.catalog.get(sender, id).filter(|partition| !partition.is_in_flight())
        else {
            return;
        };
        match (partition.checkpoint().topic_tag(), cx.topics.tag(partition.topic())) {
            (old, new) if new == old || new == TopicTag::NONE => {}
            (TopicTag::NONE, new) => self.catalog.apply(sender, id, Event::TopicIdentified(new)),
            (_, new) => self.catalog.begin_anew(sender, cx, id, new),
        }
    }

    /// Decides whether a batch in doubt can be resent without first querying the leader. `now` is the Unix time in seconds, or 0.
    fn review_age(
        &mut self,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
        id: PartitionId,
        now: u32,
    ) {
        let Some(partition) = self.catalog.get(sender, id) else { return };
        let (checkpoint, reservation) =
            (partition.checkpoint(), partition.checkpoint().reservation());
        if checkpoint.needs_leader_check() {
            let age = now.checked_sub(reservation.made_at()).filter(|_| reservation.made_at() != 0);
            let max_age = cx.timing.recognition_time().map_or(0, |millis| millis / 1_000);
            let is_recognizable = age.is_some_and(|age| age < max_age)
                && reservation.missing() == 0
                && checkpoint.search() == Search::default()
                && LoadPolicy::new(self, sender).gets_whole_batch(partition);
            self.catalog.apply(sender, id, Event::AgeChecked { is_recognizable });
        } else if checkpoint.is_cleared() && now == 0 && reservation.made_at() != 0 {
            self.catalog.apply(sender, id, Event::ClockLost);
            cx.wake(Interest::Store);
        }
    }
}
