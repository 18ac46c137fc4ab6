//! Owns the fetch buffer.
//!
//! [`batches`] decides which of the arriving batches enter it, and [`records`] and [`long`] hand their records out. [`sharing`] and
//! [`pace`] have the rules for its room. [`skipped`] keeps damage from hiding a record behind one that the program has skipped.

mod batches;
mod long;
mod pace;
mod records;
mod sharing;
mod skipped;

use crate::base::ids::ConnectionId;
use crate::base::managed::ManagedSlice;
use crate::base::time::Time;
use crate::consumer::assignment::Assignment;
use crate::consumer::buffer::FetchBuffer;
use crate::consumer::collector::skipped::Skipped;
use crate::consumer::decompressor::Decompressor;
use crate::consumer::partition::{AssignmentId, Kind};
use crate::consumer::request::ConsumerRequest;
use crate::consumer::settings::ConsumerSettings;
use crate::context::Context;
use kafka_codec::record::BATCH_HEADER_LEN;

/// The size of the smallest fetch buffer: a batch header, and the most that a record without a key takes before its value.
const MIN_BUFFER_SIZE: usize = BATCH_HEADER_LEN + 31;

/// The records that have arrived, and the response that brings more. Only one response at a time writes to the buffer.
pub(super) struct Collector<'d> {
    buffer: FetchBuffer<'d>,
    /// The largest size of the buffer.
    buffer_size: u32,
    decompressor: Decompressor,
    /// The size of the largest batch that is decompressed.
    #[cfg(feature = "std")]
    max_decompressed: u32,
    /// The connection that is writing to the buffer.
    buffer_user: Option<ConnectionId>,
    /// The time until which its response may wait for the program, although the buffer has room.
    paced_until: Time,
    /// `true` if that response has given the program a batch.
    has_new_batches: bool,
    /// `true` if the program has read most of the last response while it arrived, and that was full.
    is_quick: bool,
    /// The number of times that the size of a response is halved, since a slow one has outlasted the group's session.
    halvings: u8,
    /// The partition whose batch the buffer has marks for, and the time until which they wait for its next pass.
    marked: Option<(AssignmentId, Time)>,
    skipped: Skipped,
}

impl<'d> Collector<'d> {
    pub(super) fn new(settings: &ConsumerSettings) -> Self {
        Self {
            buffer: FetchBuffer::default(),
            buffer_size: settings.buffer_size,
            decompressor: settings.decompressor,
            #[cfg(feature = "std")]
            max_decompressed: settings.max_decompressed,
            buffer_user: None,
            paced_until: 0,
            has_new_batches: false,
            is_quick: false,
            halvings: 0,
            marked: None,
            skipped: Skipped::default(),
        }
    }

    pub(super) fn buffer(&self) -> &FetchBuffer<'d> {
        &self.buffer
    }

    /// Returns the largest size for the buffer, as long as that has no memory.
    pub(super) fn wanted_memory(&self) -> Option<usize> {
        (self.buffer.capacity() == 0).then_some(MIN_BUFFER_SIZE.max(self.buffer_size as usize))
    }

    /// Returns `true` if a connection other than this one is writing to the buffer.
    pub(super) fn is_taken_by_other(&self, connection: ConnectionId) -> bool {
        self.buffer_user.is_some_and(|user| user != connection)
    }

    pub(super) fn set_memory(&mut self, memory: ManagedSlice<'d, u8>) {
        self.buffer = FetchBuffer::new(memory);
    }

    /// Empties the buffer, and reserves it for a connection. Returns `false` if it is not available.
    pub(super) fn reserve_scratch(
        &mut self,
        assignment: &mut Assignment<'_>,
        cx: &mut Context<'_>,
        connection: ConnectionId,
    ) -> bool {
        if self.buffer.capacity() == 0 || self.is_taken_by_other(connection) {
            // The response that has the buffer may wait for room.
            assignment
                .subscriptions
                .ids()
                .for_each(|topic| self.drop_records(assignment, cx, topic));
            return false;
        }
        self.buffer.reset();
        for subscription in assignment.subscriptions.values_mut() {
            (subscription.cursor, subscription.long_record) = (None, None);
        }
        self.buffer_user = Some(connection);
        true
    }

    pub(super) fn scratch(&mut self) -> &mut [u8] {
        self.buffer.memory()
    }

    pub(super) fn release_scratch(&mut self) {
        self.buffer_user = None;
    }

    /// Returns the number of bytes of a response that the consumer can take now.
    pub(super) fn poll_room(
        &mut self,
        assignment: &mut Assignment<'_>,
        cx: &mut Context<'_>,
        request: &mut ConsumerRequest,
    ) -> usize {
        // After a rebalance has begun, the response need not wait for the buffer, and hold up the batches after it.
        request.is_void |= self.is_taken_by_other(request.connection)
            && !assignment.partitions().any(|known| request.includes(known));
        if request.kind != Kind::Fetch || request.is_void {
            return usize::MAX;
        }
        match self.buffer_user {
            None => self.begin_response(assignment, cx, request),
            Some(user) if user != request.connection => return 0,
            Some(_) => {}
        }
        self.resume_batch(assignment, cx, request);
        self.buffer.room()
    }

    /// Notes that the response is at another partition.
    pub(super) fn begin_partition(&mut self) {
        self.buffer.forget_aborted();
    }

    /// Takes the first offset of an aborted transaction in the partition that a response is at.
    pub(super) fn handle_aborted(
        &mut self,
        assignment: &mut Assignment<'_>,
        cx: &Context<'_>,
        request: &mut ConsumerRequest,
        offset: i64,
    ) {
        while !self.buffer.has_room_for_aborted() && !self.buffer.is_clear() {
            if !self.make_room(assignment, cx, request.topic) {
                // The partition is fetched again once the buffer has room.
                request.partition = None;
                return;
            }
        }
        self.buffer.add_aborted(request.aborted_producer, offset)
    }

    /// Frees the buffer if the response on this connection has had it.
    pub(super) fn release(
        &mut self,
        assignment: &mut Assignment<'_>,
        cx: &mut Context<'_>,
        connection: ConnectionId,
    ) {
        if self.buffer_user.take_if(|user| *user == connection).is_some() {
            self.abandon_batch(assignment, cx);
            self.buffer.forget_aborted();
        }
    }
}
