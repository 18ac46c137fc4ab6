//! The keeper of records that are in memory only.
//!
//! This file accepts them. The [`partitioner`] gives them their partitions, and [`delivery`] acts on the results of their batches.

mod delivery;
mod partitioner;

use crate::base::ids::TopicId;
use crate::base::slots::SlotId;
use crate::base::wakers::Interest;
use crate::context::Context;
use crate::producer::admission::{Amount, PATIENCE, Rejections};
use crate::producer::draft::Draft;
use crate::producer::entry::{Entry, Position, State};
use crate::producer::record::{PartitionId, Place, SendError, Target, Ticket};
use crate::producer::sender::Sender;
use crate::status::report::{Outcome, RefusalCause};

/// Keeps each record in the sender's buffer until it is complete. It also accepts the records that come before any keeper has started.
pub(crate) struct Accumulator {
    /// `true` once this keeper has started.
    is_active: bool,
    /// The last slot that went to another partition.
    last_reclaimed: PartitionId,
    uncertain: u64,
}

/// The partition of a record.
enum Choice {
    Slot(PartitionId),
    /// It needs a slot, and all are busy.
    NoSlot,
    /// It cannot be known yet.
    Unknown,
}

impl Accumulator {
    pub(crate) fn new() -> Self {
        Self { is_active: false, last_reclaimed: PartitionId::from_slot(0), uncertain: 0 }
    }

    /// Takes charge of the records, unless a keeper has started already.
    pub(crate) fn start(&mut self, sender: &mut Sender<'_>, cx: &mut Context<'_>) {
        if !sender.is_started() {
            self.is_active = true;
            sender.start();
        }
        self.assign_unpartitioned(sender, cx);
        cx.wake(Interest::Room);
        cx.wake(Interest::Progress);
    }

    pub(crate) fn is_active(&self) -> bool {
        self.is_active
    }

    /// Returns the number of records that may be in the log twice.
    pub(crate) fn uncertain(&self) -> u64 {
        self.uncertain
    }

    /// Accepts a record, and queues it if its partition is known.
    pub(crate) fn append(
        &mut self,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
        topic: &str,
        draft: &Draft<'_>,
    ) -> Result<Ticket, SendError> {
        draft
            .check_len(sender.buffer().longest(1).min(sender.room_in_request(topic.as_bytes())))?;
        let (topic, target) = sender.route(cx, topic, draft)?;
        let rejections = Rejections::new(sender, cx);
        rejections.check_share(topic, target, || {
            let Amount { count, size } = rejections.in_buffer(1);
            // Each has an entry, and may get a marker.
            rejections.has_working_topic()
                && size + count as usize * 2 * Entry::SIZE > sender.buffer().longest(2)
        })?;
        // Another keeper may still take over, and needs the other half.
        if !self.is_active && sender.buffer().is_above(4, draft.size()) {
            return Err(SendError::Full);
        }
        let is_numbered = self.is_active && sender.host().is_some();
        let entry = Entry { is_numbered, ..draft.entry(State::Unpartitioned { topic, target }) };
        let sure = is_numbered.then(|| sure_partition(sender, cx, topic, target)).flatten();
        let inserted = sure.and_then(|id| sender.insert_beside(id, entry));
        let position = inserted
            .or_else(|| sender.allocate(entry))
            .or_else(|| {
                self.evict_rejected(sender, cx, topic, entry).then(|| sender.allocate(entry))?
            })
            .ok_or(SendError::Full)?;
        let index = sender.admit(
            cx,
            position,
            topic,
            draft,
            sure.is_none() && matches!(target, Target::Hash(_)),
        );

        let choice = match sure {
            Some(id) => Choice::Slot(id),
            None if sender.topic(topic).unpartitioned() == 0 => {
                self.choose_partition(sender, cx, topic, target, true)
            }
            None => Choice::Unknown,
        };
        let place = match choice {
            Choice::Slot(partition) => {
                Place::Queued { partition, number: assign(sender, cx, position, target, partition) }
            }
            Choice::NoSlot | Choice::Unknown => {
                defer(sender, position, topic, target);
                cx.wake(Interest::Network);
                Place::Unpartitioned(target)
            }
        };
        Ok(Ticket { index, topic, place })
    }

    /// Returns what became of a record, or `None` while it waits.
    pub(crate) fn outcome(&self, sender: &Sender<'_>, ticket: Ticket) -> Option<Outcome> {
        // Nothing completes before the start. A host could not find these records below, since they have no numbers yet.
        if !self.is_active {
            return None;
        }
        let is_queued = match ticket.place {
            Place::Queued { partition, number } => {
                number >= sender.partitions().get(partition)?.completed()
            }
            Place::Unpartitioned(_) => false,
        };
        let is_buffered = || match sender.host() {
            Some(host) => host.is_buffered(sender.buffer(), ticket.index),
            None => sender.buffer().contains(ticket.index),
        };
        let is_waiting =
            is_queued || sender.topics().get(ticket.topic)?.has_topic_tickets() && is_buffered();
        (!is_waiting).then(|| sender.outcomes().outcome(ticket.index))
    }

    /// Refuses the oldest records until a quarter of the memory is free, and an `entry` fits. Returns `false` if that is not possible.
    ///
    /// This is the last resort if rejected topics have filled the memory before the client knew, and a `topic` that works finds no room.
    fn evict_rejected(
        &self,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
        topic: TopicId,
        entry: Entry,
    ) -> bool {
        let (rejections, outcomes) = (Rejections::new(sender, cx), sender.outcomes());
        let waiting = outcomes.accepted() - outcomes.delivered() - outcomes.refused();
        if !self.is_active
            || rejections.of_topic(topic) > 0
            || rejections.in_buffer(PATIENCE).count < waiting
        {
            return false;
        }
        while !sender.buffer().is_sparse(entry.len as usize) {
            if refuse_oldest(sender, cx).is_none() {
                return false;
            }
        }
        true
    }
}

/// Returns the partition of a new record, if it gets that one at once in any case.
fn sure_partition(
    sender: &Sender<'_>,
    cx: &Context<'_>,
    topic: TopicId,
    target: Target,
) -> Option<PartitionId> {
    let state = sender.topics().get(topic)?;
    let is_settled = state.unpartitioned() == 0 && state.is_current() && !state.has_shrunk();
    if !is_settled || target == Target::Any || sender.may_be_old(cx, topic) {
        return None;
    }
    sender.partitions().open_at(topic, target.resolve(cx.topics.partition_count(topic)))
}

/// Gives a record that has asked for `target` to the partition `id`, and returns its number there.
fn assign(
    sender: &mut Sender<'_>,
    cx: &mut Context<'_>,
    position: Position,
    target: Target,
    id: PartitionId,
) -> u64 {
    let Some(partition) = sender.partition_mut(id) else { return 0 };
    partition.set_pinned(target.is_resolved() || partition.is_pinned() && partition.has_records());
    if partition.leader().is_none() {
        cx.topics.invalidate(partition.topic());
    }
    let number = partition.announce();
    sender.enqueue(cx, position, id);
    number
}

/// Lets a record wait without a partition, for metadata or for a slot.
fn defer(sender: &mut Sender<'_>, position: Position, topic: TopicId, target: Target) {
    let Some(old) = sender.buffer().get(position) else { return };
    let state = State::Unpartitioned { topic, target };
    sender
        .buffer_mut()
        .set(position, Entry { state, has_topic_ticket: true, ends_batch: false, ..old });
    if let Some(topic) = sender.topic_mut(topic) {
        topic.add_unpartitioned(old.len);
        if !old.has_topic_ticket {
            topic.add_topic_ticket();
        }
    }
}

/// Refuses the oldest record in the buffer. Returns `None` if it may be in the log, or may still get there.
fn refuse_oldest(sender: &mut Sender<'_>, cx: &mut Context<'_>) -> Option<()> {
    let position = sender.buffer().oldest()?;
    match sender.buffer().get(position)? {
        Entry { state: State::Queued { partition: id, .. }, .. } => {
            sender.partitions().get(id).filter(|partition| partition.is_unwritten())?;
            sender.complete(cx, id, 1, Err(RefusalCause::TopicUnavailable));
        }
        Entry { state: State::Unpartitioned { topic, target }, len, .. }
            if Rejections::new(sender, cx).of(topic, target) >= PATIENCE =>
        {
            let topic = sender.topic_mut(topic)?;
            topic.remove_unpartitioned(len);
            topic.remove_topic_ticket();
            let buffer = sender.buffer_mut();
            let index = buffer.number(position).or_else(|| buffer.index_of(position))?;
            buffer.remove(position);
            sender.outcomes_mut().note_refusal(index, RefusalCause::TopicUnavailable, false);
            cx.wake(Interest::Progress);
        }
        _ => return None,
    }
    sender.outcomes_mut().count_completed(0, 1);
    Some(())
}
