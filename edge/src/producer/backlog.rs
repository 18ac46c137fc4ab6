//! Hands records to the store, and takes them back to send them.
//!
//! A record is sent only after the store has synced it. If it cannot be sent soon, it leaves memory then, and is reloaded
//! later.

use crate::base::bytes::copy;
use crate::base::wakers::Interest;
use crate::context::Context;
use crate::producer::Producer;
use crate::producer::entry::{Entry, Position, State};
use crate::producer::record::{PartitionId, Ticket, TicketKind};
use crate::schedule::Schedule;
use crate::status::cause::Cause;
use core::ops::ControlFlow;

/// A record as the store keeps it.
#[derive(Clone, Copy)]
pub(crate) struct StoredRecord<'r> {
    pub(crate) partition: PartitionId,
    pub(crate) number: u64,
    pub(crate) bytes: &'r [u8],
}

/// The other demands on the buffer, which decide how much of it stored records may use.
#[derive(Clone, Copy)]
pub(crate) enum Pressure {
    /// New records need room on their way to the store.
    Normal,
    /// New records wait until stored ones are delivered.
    StoreFull,
    /// The consumer waits for its share of the memory.
    ConsumerWaiting,
}

/// The progress of one pass through the store.
pub(crate) struct Reload {
    /// `true` once a record was passed over. From then on, a gap in the numbers does not mean that the store has lost any.
    has_skipped: bool,
    is_cut_short: bool,
}

impl Producer<'_> {
    /// Returns the oldest record that was not pushed to the store.
    pub(crate) fn next_unpushed(&self) -> Option<StoredRecord<'_>> {
        let (entry, bytes) = self.buffer.record(self.backlog.unpushed?)?;
        let State::Unsaved { partition, number } = entry.state else { return None };
        Some(StoredRecord {
            partition,
            number: self.partitions.get(partition)?.widen(number),
            bytes,
        })
    }

    /// Notes that the record of [`next_unpushed`](Self::next_unpushed) was pushed.
    pub(crate) fn handle_pushed(&mut self) {
        let Some(position) = self.backlog.unpushed else { return };
        self.backlog.unsynced.get_or_insert(position);
        self.backlog.unpushed = self.unsaved_after(position);
    }

    fn unsaved_after(&self, position: Position) -> Option<Position> {
        let mut entries = self.buffer.entries(self.buffer.following(position));
        entries
            .find(|(_, entry)| matches!(entry.state, State::Unsaved { .. }))
            .map(|(position, _)| position)
    }

    /// Notes that all pushed records survive a loss of power.
    pub(crate) fn handle_synced(&mut self, cx: &mut Context<'_>, pressure: Pressure) {
        let mut next = self.backlog.unsynced.take();
        while next != self.backlog.unpushed
            && let Some(position) = next
        {
            next = self.unsaved_after(position);
            self.queue_or_spill(cx, position, pressure);
        }
        self.backlog.lacks_room = false;
        self.assign_unpartitioned(cx);
        cx.wake(Interest::Room);
        cx.wake(Interest::Progress);
    }

    fn queue_or_spill(&mut self, cx: &mut Context<'_>, position: Position, pressure: Pressure) {
        let Some(entry) = self.buffer.get(position) else { return };
        let State::Unsaved { partition: id, number } = entry.state else { return };
        let Some(partition) = self.partitions.get(id) else { return };
        // A queue has no gaps, and is in the order of the buffer. So a record waits in the store if older ones do, or if
        // these were reloaded after it was appended.
        let continues_queue = partition.widen(number) == partition.next_to_queue()
            && partition.queue.last().is_none_or(|last| self.buffer.is_newer(position, last));
        let is_sendable = partition.accepts_reload();
        self.ledger.stored += 1;
        if entry.has_topic_ticket {
            self.settle_topic_ticket(partition.topic);
        }
        if continues_queue && is_sendable && self.has_room_for_stored(pressure) {
            self.enqueue(cx, position, Entry { has_topic_ticket: false, ..entry }, id);
        } else {
            self.buffer.remove(position);
            self.backlog.has_spilled |= is_sendable;
        }
    }

    /// Returns `true` if another stored record may wait in memory until it is sent.
    fn has_room_for_stored(&self, pressure: Pressure) -> bool {
        let eighths = match pressure {
            Pressure::StoreFull => 6,
            // They wait until stored records are delivered, and free a partition slot.
            _ if self.has_unpartitioned() => 6,
            Pressure::Normal => 2,
            Pressure::ConsumerWaiting => 1,
        };
        !self.buffer.is_above(eighths, 0)
    }

    /// Returns `true` if the store may have records to send, and there is room for them.
    pub(crate) fn wants_reload(&self, pressure: Pressure) -> bool {
        self.may_have_spilled() && !self.backlog.lacks_room && self.has_room_for_stored(pressure)
    }

    /// Schedules the recovery of restored partitions whose next record the store has lost. They have no batch that would lead a
    /// connection to their leader, and only recovery lets them skip the gap.
    pub(crate) fn schedule_recovery(&self, cx: &Context<'_>, schedule: &mut Schedule) {
        if self.may_have_spilled() {
            return;
        }
        for partition in self.partitions.values().filter(|known| known.leader.is_some()) {
            if matches!(partition.restored, Some(1..)) && partition.queue.is_empty() {
                schedule.add(cx, partition.leader, partition.retry_at);
            }
        }
    }

    fn may_have_spilled(&self) -> bool {
        self.backlog.has_spilled || self.backlog.is_reloading
    }

    /// Begins a pass through the store. Responses that arrive meanwhile can make another one necessary.
    pub(crate) fn begin_reload(&mut self) -> Reload {
        (self.backlog.has_spilled, self.backlog.is_reloading) = (false, true);
        Reload { has_skipped: false, is_cut_short: false }
    }

    /// Takes a record back from the store, if it continues the queue of its partition. Breaks if there is no room.
    pub(crate) fn reload(
        &mut self,
        cx: &mut Context<'_>,
        pass: &mut Reload,
        record: StoredRecord<'_>,
        pressure: Pressure,
    ) -> ControlFlow<()> {
        let id = record.partition;
        let Some(partition) = self.partitions.get_mut(id) else { return ControlFlow::Continue(()) };
        if !partition.accepts_reload() {
            pass.has_skipped = true;
            return ControlFlow::Continue(());
        }
        let expects_oldest =
            partition.queue.is_empty() && partition.is_recovered && !pass.has_skipped;
        if expects_oldest && let Some(lost @ 1..) = record.number.checked_sub(partition.completed) {
            partition.skip(lost);
            self.ledger.refused += lost;
            cx.raise(partition.scope(), Cause::RecordsLost);
        }
        if record.number != partition.next_to_queue() {
            return ControlFlow::Continue(());
        }
        if self.has_room_for_stored(pressure) {
            let entry = Entry::new(State::Queued { partition: id, next: None }, record.bytes.len());
            if let Some(position) = self.allocate(entry) {
                copy(record.bytes, self.buffer.room(position));
                self.enqueue(cx, position, entry, id);
                return ControlFlow::Continue(());
            }
            self.backlog.lacks_room = true;
        }
        pass.is_cut_short = true;
        ControlFlow::Break(())
    }

    pub(crate) fn end_reload(&mut self, pass: &Reload) {
        self.backlog.has_spilled |= pass.is_cut_short;
        self.backlog.is_reloading = false;
    }

    /// If stored records find no room, removes those from memory that cannot be sent at the moment.
    pub(crate) fn spill_stalled(&mut self, pressure: Pressure) {
        if !self.may_have_spilled() || self.wants_reload(pressure) {
            return;
        }
        for partition in self.partitions.values_mut() {
            // With a leader, one record would be reloaded at once, to find out when it accepts them again.
            let probes = u32::from(partition.leader.is_some());
            if !partition.accepts_reload()
                && partition.queue.len() > probes
                && partition.in_flight == 0
            {
                while partition.queue.pop(&mut self.buffer).is_some() {}
                partition.rewind();
                self.backlog.lacks_room = false;
            }
        }
    }

    /// Returns the number of records that have completed since [`begin_trim`](Self::begin_trim).
    pub(crate) fn trimmable(&self) -> u32 {
        self.backlog.trimmable
    }

    pub(crate) fn begin_trim(&mut self) {
        self.backlog.trimmable = 0;
    }

    /// Returns `true` if a stored record is no longer needed.
    pub(crate) fn is_complete(&self, record: StoredRecord<'_>) -> bool {
        self.partitions.get(record.partition).is_none_or(|known| record.number < known.completed)
    }

    /// Returns `true` if no loss of power can take a record away, since the store or the cluster has it, or if it was refused.
    pub(crate) fn is_stored(&self, ticket: Ticket) -> bool {
        match ticket.0 {
            _ if self.fate(ticket).is_some() => true,
            _ if !self.is_durable() => false,
            TicketKind::Topic(topic) => self.unpartitioned(topic).outstanding == 0,
            TicketKind::Record { partition, number } => {
                let unsaved = State::Unsaved { partition, number: number as u32 };
                !self.buffer.entries(self.buffer.oldest()).any(|(_, entry)| entry.state == unsaved)
            }
        }
    }
}
