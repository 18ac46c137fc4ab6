//! Accepts records, and queues them by partition.

use crate::base::bytes::copy;
use crate::base::ids::TopicId;
use crate::base::wakers::Interest;
use crate::context::Context;
use crate::producer::entry::{Entry, Position, State};
use crate::producer::partitioner::Choice;
use crate::producer::record::{
    PartitionId, Place, Record, SendError, TIMESTAMP_LEN, Target, Ticket,
};
use crate::producer::topic::ProducedTopic;
use crate::producer::{Mode, Producer};
use crate::status::cause::{Cause, StoreFault};
use crate::status::problems::Scope;
use kafka_codec::record;

impl Producer<'_> {
    /// Accepts a record, which may have its own `timestamp`. If there is no room, batches stop lingering.
    pub(crate) fn append(
        &mut self,
        cx: &mut Context<'_>,
        topic: &str,
        record: &Record<'_>,
        timestamp: Option<i64>,
    ) -> Result<Ticket, SendError> {
        let result = self.try_append(cx, topic, record, timestamp);
        if matches!(result, Err(SendError::Full)) {
            self.release_intake(cx);
            self.flush(cx);
        }
        result
    }

    fn try_append(
        &mut self,
        cx: &mut Context<'_>,
        topic: &str,
        record: &Record<'_>,
        timestamp: Option<i64>,
    ) -> Result<Ticket, SendError> {
        let (target, Record { key, value, headers, .. }) =
            (Target::of(record.partition, record.key), *record);
        let record = record::Record { key, value, headers: headers.into(), ..Default::default() };
        let timestamp = timestamp.filter(|time| *time >= 0);
        let prefix = if timestamp.is_some() { TIMESTAMP_LEN } else { 0 };
        let len = prefix + record.packed_len();
        self.admit(cx, topic, len, prefix)?;
        let topic = self.add_topic(cx, topic)?;
        let is_spread = self.settings.spreads_keyless && target == Target::Any;
        let target = if is_spread { self.topic(topic).spread_target() } else { target };
        self.check_share(cx, topic, target)?;
        if self.mode != Mode::Volatile && !self.has_intake_room(topic, Entry::SIZE + len) {
            return Err(SendError::Full);
        }
        let entry = Entry {
            has_timestamp: timestamp.is_some(),
            is_numbered: self.mode == Mode::Volatile && self.is_hosted(),
            ..Entry::new(State::Unpartitioned { topic, target }, len)
        };
        #[cfg(feature = "std")]
        let (position, partition) = self.insert_new(cx, topic, target, entry).unzip();
        #[cfg(not(feature = "std"))]
        let (position, partition) = (None, None);
        let position = position
            .or_else(|| self.allocate(entry))
            .or_else(|| self.evict_rejected(cx, topic, len).and_then(|()| self.allocate(entry)));
        let position = position.ok_or(SendError::Full)?;
        // The room has exactly the size that the record needs.
        let room = self.buffer.room(position);
        if let Some(timestamp) = timestamp {
            // The delta to a record without a timestamp, which is -1, has to fit into an `i64`.
            copy(&timestamp.min(i64::MAX - 1).to_le_bytes(), room);
        }
        let _ = record.pack(room.get_mut(prefix..).unwrap_or_default());
        if partition.is_none() && matches!(target, Target::Hash(_)) {
            self.question_metadata(cx, topic);
        }
        if is_spread && let Some(topic) = self.topics.get_mut(topic) {
            topic.advance_spread();
        }
        let index = self.accepted_in_run();
        if entry.is_numbered
            && let Some(number) = self.buffer.room(position).last_chunk_mut()
        {
            *number = index.to_ne_bytes();
        }
        self.outcomes.count_accepted();
        cx.wake(Interest::Status);

        let is_next = self.topic(topic).unpartitioned() == 0;
        let place = match partition
            .map(Choice::Slot)
            .or_else(|| is_next.then(|| self.choose_partition(cx, topic, target, true)))
        {
            Some(Choice::Slot(partition)) => {
                Place::Queued { partition, number: self.assign(cx, position, entry, partition) }
            }
            _ => {
                self.defer(cx, position, entry, topic);
                Place::Unpartitioned(target)
            }
        };
        Ok(Ticket { index, topic, place })
    }

    fn add_topic(&mut self, cx: &mut Context<'_>, name: &str) -> Result<TopicId, SendError> {
        let id = cx.intern_topic(name.as_bytes()).map_err(|limit| {
            cx.raise(Scope::Send, Cause::Limit(limit));
            SendError::Topics
        })?;
        if self.topics.get(id).is_none() {
            // Short runs must not all begin at the same partition.
            let next_hash =
                1 + if self.settings.spreads_keyless { cx.random.below(1 << 30) as i32 } else { 0 };
            self.topics.insert(id, ProducedTopic::new(next_hash));
        }
        Ok(id)
    }

    /// Lets a new record wait for the store, for metadata, or for a partition slot.
    fn defer(&mut self, cx: &mut Context<'_>, position: Position, entry: Entry, topic: TopicId) {
        let is_durable = self.is_durable();
        let Some(topic) = self.topics.get_mut(topic) else { return };
        topic.add_unpartitioned(entry.len);
        if !topic.is_current() {
            cx.wake(Interest::Network);
        }
        if !is_durable {
            self.buffer.set(position, Entry { has_topic_ticket: true, ..entry });
            topic.add_topic_ticket();
            cx.wake(Interest::Network);
        } else {
            // A topic's first record can end the wait of those before it for the store's reserve.
            if topic.unpartitioned() == 1 {
                cx.wake(Interest::Store);
            }
            self.spool.unpushed.get_or_insert(position);
            self.spool.unpushed_size += entry.size();
            if self.spool.unpushed_size as usize > self.buffer.capacity() / 8 {
                self.release_intake(cx);
            }
        }
    }

    /// Checks that a record of `len` bytes, of which its timestamp takes `prefix`, can be buffered, stored and sent.
    fn admit(
        &self,
        cx: &mut Context<'_>,
        topic: &str,
        len: usize,
        prefix: usize,
    ) -> Result<(), SendError> {
        // With a store, new records use half of the buffer, and none is larger than a quarter. So a loaded record finds
        // room even between gaps. Without that, the store would stay full.
        let longest = match self.mode {
            Mode::Durable { max_record } => self.buffer.longest(4).min(max_record),
            Mode::Starting | Mode::Volatile => self.buffer.longest(1),
        };
        let limit = longest.min(self.room_in_request(topic.as_bytes()));
        if !self.can_store_name(topic.as_bytes()) {
            cx.raise(Scope::Send, Cause::Store(StoreFault::BufferTooSmall));

            return Err(SendError::Topics);
        }
        if len > limit {
            return Err(SendError::TooLarge { limit: limit.saturating_sub(prefix) });
        }
        Ok(())
    }

    /// Gives a record to a partition, and returns its number there.
    fn assign(
        &mut self,
        cx: &mut Context<'_>,
        position: Position,
        entry: Entry,
        id: PartitionId,
    ) -> u64 {
        let Some(partition) = self.partitions.get_mut(id) else { return 0 };
        let is_pinned =
            matches!(entry.state, State::Unpartitioned { target: Target::Index(_), .. });
        partition.is_pinned = is_pinned || partition.is_pinned && partition.has_records();
        if partition.leader.is_none() {
            cx.topics.invalidate(partition.topic);
        }
        let number = partition.appended;
        partition.appended += 1;
        self.enqueue(cx, position, entry, id);
        number
    }

    /// Appends a record to the queue of its partition, from where it is sent.
    pub(super) fn enqueue(
        &mut self,
        cx: &mut Context<'_>,
        position: Position,
        entry: Entry,
        id: PartitionId,
    ) {
        let Some(partition) = self.partitions.get_mut(id) else { return };
        let room = self.settings.request_size;
        let (begins_batch, was_full) =
            (!partition.queue.has_unsent(), partition.has_full_batch(room));
        let is_inserted = self.buffer.get(position).is_some_and(|entry| entry.is_inserted);
        self.buffer.set(
            position,
            Entry { state: State::Queued { partition: id, next: None }, is_inserted, ..entry },
        );
        partition.queue.push(&mut self.buffer, position, entry.len);
        // In a draining partition, the record joins a retry.
        if begins_batch && !partition.is_draining() {
            partition.linger_until = None;
        }
        if begins_batch || !was_full && partition.has_full_batch(room) {
            cx.wake(Interest::Network);
        }
    }

    /// Starts without a store, unless the producer has started already.
    pub(crate) fn start(&mut self, cx: &mut Context<'_>) {
        if !self.is_started() {
            self.mode = Mode::Volatile;
        }
        self.assign_unpartitioned(cx);
        cx.wake(Interest::Room);
        cx.wake(Interest::Progress);
    }

    /// Stops batches from lingering, until the next records complete.
    pub(crate) fn flush(&mut self, cx: &mut Context<'_>) {
        if !self.is_idle() && !core::mem::replace(&mut self.is_flushing, true) {
            cx.wake(Interest::Network);
        }
    }

    /// Lets the store take all records so far, if it has to wait for that.
    pub(crate) fn release_intake(&mut self, cx: &mut Context<'_>) {
        let accepted = self.accepted_in_run();
        if let Some(released) =
            self.spool.released.as_mut().filter(|released| **released < accepted)
        {
            *released = accepted;
            cx.wake(Interest::Store);
        }
    }

    /// Gives partitions to the records that have none, as far as that is possible now.
    pub(crate) fn assign_unpartitioned(&mut self, cx: &mut Context<'_>) {
        // The number of topics that may have a record to assign.
        let mut left = 0;
        for id in self.topics.ids() {
            let Some(topic) = self.topics.get_mut(id) else { continue };
            let can_assign =
                topic.unpartitioned() > 0 && topic.is_current() && !cx.topics.is_refused(id);
            topic.set_lookahead(if can_assign { u8::MAX } else { 0 });
            left += u32::from(can_assign);
        }
        let mut next = self.buffer.oldest().filter(|_| self.mode == Mode::Volatile);
        while let Some(position) = next.filter(|_| left > 0)
            && let Some(entry) = self.buffer.get(position)
        {
            next = self.buffer.following(position);
            let State::Unpartitioned { topic: id, target } = entry.state else { continue };
            if self.topic(id).lookahead() == 0 {
                continue;
            }
            let may_add = self.topic(id).lookahead() == u8::MAX;
            let choice = match self.choose_partition(cx, id, target, may_add) {
                // Compaction needs each queue in the order of the buffer, so the newer records have to complete first.
                Choice::Slot(slot) if self.has_newer_record(slot, position) => Choice::Unknown,
                choice => choice,
            };
            let Some(topic) = self.topics.get_mut(id) else { continue };
            match choice {
                Choice::Slot(partition) => {
                    topic.remove_unpartitioned(entry.len);
                    self.assign(cx, position, entry, partition);
                }
                // No slot becomes free in this pass, so only records of other partitions overtake this one.
                Choice::NoSlot => topic.set_lookahead(topic.lookahead().saturating_sub(1)),
                Choice::Unknown => topic.set_lookahead(0),
            }
            let topic = self.topic(id);
            left -= u32::from(topic.lookahead() == 0 || topic.unpartitioned() == 0);
        }
    }

    /// Returns `true` if a partition has queued a record that was accepted after the one at `position`.
    fn has_newer_record(&self, id: PartitionId, position: Position) -> bool {
        let last = self.partitions.get(id).and_then(|known| known.queue.last());
        last.is_some_and(|last| self.buffer.is_older(position, last))
    }

    /// Appends an entry to the buffer, which is compacted if necessary. Returns `None` if there is no room.
    pub(super) fn allocate(&mut self, entry: Entry) -> Option<Position> {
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
        self.partitions.values_mut().for_each(|partition| partition.queue.begin_compaction());
        // Indexes are not needed with a store or on a host, where each entry carries its number.
        self.buffer.compact(!self.is_durable() && !self.is_hosted(), |buffer, from, to| {
            from.forward(&mut self.spool.unpushed, to);
            if let Some(Entry { state: State::Queued { partition, .. }, .. }) = buffer.get(to)
                && let Some(partition) = self.partitions.get_mut(partition)
            {
                partition.queue.relocate(buffer, from, to);
            }
        });
    }
}
