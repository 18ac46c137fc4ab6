//! Puts records into the buffer, and into the queues of their partitions.

use crate::base::bytes::copy;
use crate::base::ids::TopicId;
use crate::base::wakers::Interest;
use crate::context::Context;
use crate::producer::draft::Draft;
use crate::producer::entry::{Entry, Position, State};
use crate::producer::inbox::Inbox;
use crate::producer::partition::Partition;
use crate::producer::record::{PartitionId, Place, SendError, Target, Ticket};
use crate::producer::sender::{Phase, Sender};
use crate::producer::topic::ProducedTopic;
use crate::status::cause::Cause;
use crate::status::problems::Scope;

impl Sender<'_> {
    /// Returns the topic and the target of a new record. The topic gets a slot if it has none.
    pub(crate) fn route(
        &mut self,
        cx: &mut Context<'_>,
        topic: &str,
        draft: &Draft<'_>,
    ) -> Result<(TopicId, Target), SendError> {
        let id = cx.intern_topic(topic.as_bytes()).map_err(|limit| {
            cx.raise(Scope::Send, Cause::Limit(limit));
            SendError::Topics
        })?;
        if self.topics.get(id).is_none() {
            // Short runs must not all begin at the same partition.
            let next_hash =
                1 + if self.settings.spreads_keyless { cx.random.below(1 << 30) as i32 } else { 0 };
            self.topics.insert(id, ProducedTopic::new(next_hash));
        }
        Ok((
            id,
            if self.is_spread(draft) { self.topic(id).spread_target() } else { draft.target() },
        ))
    }

    fn is_spread(&self, draft: &Draft<'_>) -> bool {
        self.settings.spreads_keyless && draft.target() == Target::Any
    }

    /// Writes a new record to its entry, counts it, and returns the index of its ticket.
    ///
    /// If it `awaits_count` of its topic's partitions, the age of that count is checked first.
    pub(crate) fn admit(
        &mut self,
        cx: &mut Context<'_>,
        position: Position,
        topic: TopicId,
        draft: &Draft<'_>,
        awaits_count: bool,
    ) -> u64 {
        let index = self.outcomes.accepted_in_run();
        draft.write(self.buffer.room(position));
        self.buffer.set_number(position, index);
        let needs_check =
            awaits_count && self.may_be_old(cx, topic) && cx.topics.partition_count(topic) > 0;
        let is_spread = self.is_spread(draft);
        if let Some(topic) = self.topics.get_mut(topic) {
            if needs_check {
                topic.request_age_check();
            }
            if is_spread {
                topic.advance_spread();
            }
        }
        self.outcomes.count_accepted();
        cx.wake(Interest::Status);
        index
    }

    /// Accepts a new record into the inbox.
    pub(crate) fn admit_to_inbox(
        &mut self,
        cx: &mut Context<'_>,
        topic: TopicId,
        target: Target,
        draft: &Draft<'_>,
    ) -> Result<Ticket, SendError> {
        let entry = draft.entry(State::Unpartitioned { topic, target });
        let position = self.allocate(entry).ok_or(SendError::Full)?;
        let index = self.admit(cx, position, topic, draft, matches!(target, Target::Hash(_)));
        self.inbox.push(position, entry);
        if let Some(topic) = self.topics.get_mut(topic) {
            topic.add_unpartitioned(entry.len);
        }
        Ok(Ticket { index, topic, place: Place::Unpartitioned(target) })
    }

    /// Starts with a keeper that takes records out of the inbox. All records so far go there.
    pub(crate) fn start_with_inbox(&mut self) {
        self.topics.values_mut().for_each(ProducedTopic::hand_over);
        self.inbox = Inbox::with_all(&self.buffer);
        self.phase = Phase::Inbox;
    }

    /// Removes the oldest record from the inbox, and returns the memory that it has taken.
    pub(crate) fn pop_inbox(&mut self) -> usize {
        let Some(entry) = self.inbox.pop(&mut self.buffer) else { return 0 };
        if let State::Unpartitioned { topic, .. } = entry.state
            && let Some(topic) = self.topics.get_mut(topic)
        {
            topic.remove_unpartitioned(entry.len);
        }
        entry.size() as usize
    }

    /// Returns the memory that records take outside the inbox.
    pub(crate) fn queued_size(&self) -> usize {
        self.buffer.used() - self.inbox.size()
    }

    /// Appends the record at `position` to the queue of a partition, from where it is sent.
    pub(crate) fn enqueue(&mut self, cx: &mut Context<'_>, position: Position, id: PartitionId) {
        let Some((partition, entry)) = self.partitions.get_mut(id).zip(self.buffer.get(position))
        else {
            return;
        };
        self.buffer
            .set(position, Entry { state: State::Queued { partition: id, next: None }, ..entry });
        if partition.enqueue(&mut self.buffer, position, entry.len, self.settings.request_size) {
            cx.wake(Interest::Network);
        }
    }

    /// Copies a record that has this `number` to the queue of a partition. Returns the memory that it takes, or `None` if there is
    /// no room. Its `bytes` begin with its own timestamp if it `has_timestamp`.
    pub(crate) fn enqueue_copy(
        &mut self,
        cx: &mut Context<'_>,
        id: PartitionId,
        number: u64,
        has_timestamp: bool,
        bytes: &[u8],
    ) -> Option<usize> {
        let state = State::Queued { partition: id, next: None };
        let entry = Entry { is_numbered: true, has_timestamp, ..Entry::new(state, bytes.len()) };
        let position = self.insert_beside(id, entry).or_else(|| self.allocate(entry));
        self.buffer.set_exhausted(position.is_none());
        let position = position?;
        copy(bytes, self.buffer.room(position));
        self.buffer.set_number(position, number);
        self.enqueue(cx, position, id);
        Some(entry.size() as usize)
    }

    /// On a host, adds an entry beside the others of a partition, if that pays off.
    pub(crate) fn insert_beside(&mut self, id: PartitionId, entry: Entry) -> Option<Position> {
        self.host.as_ref()?.insert(&mut self.buffer, self.partitions.get(id)?.queue(), entry)
    }

    /// Appends an entry to the buffer, which is compacted if necessary. Returns `None` if there is no room.
    pub(crate) fn allocate(&mut self, entry: Entry) -> Option<Position> {
        // The first compaction can leave the entries in two parts.
        for _ in 0..3 {
            let position = self.buffer.append(entry);
            if position.is_some() || !self.buffer.is_sparse(entry.len as usize) {
                return position;
            }
            self.compact();
        }
        None
    }

    #[inline(never)]
    fn compact(&mut self) {
        self.partitions.values_mut().for_each(Partition::begin_compaction);
        // An entry that has a number needs no index, and neither does one in the inbox.
        let keeps_indexes = self.phase != Phase::Inbox && self.host.is_none();
        self.buffer.compact(keeps_indexes, |buffer, from, to| {
            self.inbox.relocate(from, to);
            if let Some(Entry { state: State::Queued { partition, .. }, .. }) = buffer.get(to)
                && let Some(partition) = self.partitions.get_mut(partition)
            {
                partition.relocate(buffer, from, to);
            }
        });
    }

    /// Sets up to `size` bytes of the buffer aside for work on a partition.
    pub(crate) fn borrow_scratch(&mut self, partition: PartitionId, size: usize) {
        (1..=4).rev().find_map(|quarters| {
            self.allocate(Entry::new(State::Scratch { partition }, size / 4 * quarters))
        });
    }

    pub(crate) fn scratch(&mut self, partition: PartitionId) -> Option<&mut [u8]> {
        Some(self.buffer.room(self.find_scratch(partition)?))
    }

    pub(crate) fn return_scratch(&mut self, partition: PartitionId) {
        if let Some(position) = self.find_scratch(partition) {
            self.buffer.remove(position);
        }
    }

    fn find_scratch(&self, partition: PartitionId) -> Option<Position> {
        let mut entries = self.buffer.entries(self.buffer.oldest());
        entries
            .find(|(_, entry)| entry.state == State::Scratch { partition })
            .map(|(position, _)| position)
    }
}
