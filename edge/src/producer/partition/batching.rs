//! Decides when the next batch of a partition is due and which records it has, and builds it.

use crate::base::ids::ConnectionId;
use crate::base::time::{NEVER, Time};
use crate::context::Context;
use crate::producer::buffer::RecordBuffer;
use crate::producer::flights::RequestId;
use crate::producer::identity::ProducerEpoch;
use crate::producer::isolation::Isolation;
use crate::producer::partition::{Partition, Pipeline};
use crate::producer::permit::{Gate, Permit};
use crate::producer::timestamp::{MAX_RECORD_OVERHEAD, Stamper};
use core::num::NonZeroU32;
use kafka_codec::record::{BATCH_HEADER_LEN, BatchBuilder, BatchOptions};

impl Partition {
    pub(crate) fn retry_at(&self) -> Time {
        self.retry_at
    }

    /// Lets the next request go out at `time`, without lingering.
    pub(crate) fn schedule_retry(&mut self, time: Time) {
        (self.retry_at, self.linger_until) = (time, 0);
    }

    /// Lets the next batch wait for more records until `time`, unless it has begun to wait already.
    pub(crate) fn begin_linger(&mut self, time: Time) {
        if self.linger_until == NEVER {
            self.linger_until = time;
        }
    }

    /// Returns the time of the next batch. It does not linger if its records are fixed, if it fills `room`, or during a flush.
    pub(crate) fn batch_due_at(&self, is_flushing: bool, room: usize) -> Time {
        let is_ready = self.has_fixed_batch() || is_flushing || self.has_full_batch(room);
        if is_ready || self.linger_until == NEVER {
            self.retry_at
        } else {
            self.linger_until.max(self.retry_at)
        }
    }

    pub(super) fn has_full_batch(&self, room: usize) -> bool {
        self.queue.unsent_size() >= self.batch_size.min(room as u32)
    }

    /// Returns `true` if the records of the next batch have their sequence numbers already.
    fn has_fixed_batch(&self) -> bool {
        self.permit.numbered() > 0 || self.queue.is_retry()
    }

    /// Returns `true` if a batch was sent on the current connection to the leader.
    pub(crate) fn has_had_turn(&self) -> bool {
        self.has_had_turn
    }

    pub(crate) fn end_turn(&mut self) {
        self.has_had_turn = false;
    }

    /// Returns `true` if there are records to send, and neither an earlier batch nor the permit holds them back.
    pub(crate) fn is_open(&self, cx: &Context<'_>) -> bool {
        let is_open = match self.pipeline {
            Pipeline::Open => self.queue.has_unsent(),
            Pipeline::InDoubt => self.queue.is_retry(),
            Pipeline::Draining | Pipeline::Renumbering | Pipeline::Restarting => false,
        };
        is_open
            && match self.permit {
                Permit::Unlimited => self.flights.is_empty() || self.may_pipeline(cx),
                Permit::Limited { gate: Gate::Closed, .. } => false,
                Permit::Limited { gate: Gate::Open, .. } => self.flights.is_empty(),
                Permit::Limited { gate: Gate::OpenIfWhole, records, .. } => {
                    self.flights.is_empty() && self.queue.len() >= records
                }
            }
    }

    /// Returns `true` if another batch may follow those in flight.
    fn may_pipeline(&self, cx: &Context<'_>) -> bool {
        // After a failure, another one is likely, and would waste the later batches.
        self.failures == 0
            // A batch that leaves out invalid records must begin with the oldest one, since they get no sequence numbers.
            && self.isolation == Isolation::Off
            // A broker that does not know the producer accepts any batch as the first one.
            && self.exposure.is_remembered(cx)
    }

    /// Returns `true` if another batch may be sent on this connection.
    pub(crate) fn admits(&self, connection: ConnectionId) -> bool {
        self.flights.admits(connection)
    }

    /// Returns the most records that the next batch can have. No later ones join permitted records, or a retry.
    fn batch_len(&self) -> u32 {
        let end = match (self.permit.numbered(), self.queue.is_retry()) {
            (permitted @ 1.., _) => permitted.min(self.queue.len()),
            (0, true) => self.queue.tried(),
            (0, false) => self.queue.len(),
        };
        end.saturating_sub(self.queue.sent()).min(self.isolation.limit())
    }

    /// Returns the size at which the next batch is full. One whose records are fixed already cannot follow the `pace`.
    fn full_size(&self, pace: u32) -> u32 {
        self.batch_size.min(if self.has_fixed_batch() { u32::MAX } else { pace })
    }

    /// Returns a bound on the size of the next batch before compression, if there is enough room.
    pub(crate) fn longest_batch(&self, buffer: &RecordBuffer<'_>, pace: u32) -> usize {
        let (queue, count) = (&self.queue, self.batch_len());
        let size = match queue.sent() + count < queue.len() {
            true => queue.unsent_sizes(buffer).take(count as usize).sum(),
            false => queue.unsent_size(),
        };
        let all = size as usize + count as usize * MAX_RECORD_OVERHEAD;
        // The first record goes, however large it is.
        let full = queue.next_size(buffer).max(self.full_size(pace)) as usize;
        BATCH_HEADER_LEN + all.min(full + MAX_RECORD_OVERHEAD)
    }

    /// Puts the partition into the request that is about to be written.
    pub(crate) fn choose(&mut self) {
        self.chosen_at =
            NonZeroU32::new(self.queue.unsent_size()).map(|size| (self.queue.sent(), size));
    }

    pub(crate) fn is_chosen(&self) -> bool {
        self.chosen_at.is_some()
    }

    /// Builds the next batch at the start of `room`, and returns its size. It is full at `limit` bytes at the latest.
    ///
    /// A partition without sequence numbers begins at 0 with the `current` producer id and epoch.
    pub(crate) fn build_batch(
        &mut self,
        cx: &Context<'_>,
        buffer: &mut RecordBuffer<'_>,
        current: ProducerEpoch,
        (pace, limit): (u32, usize),
        room: &mut [u8],
    ) -> Option<usize> {
        if !self.producer.is_valid() {
            self.set_sequence(current, 0);
        }
        let mut stamper =
            Stamper::new(cx.clock.unix_time(), limit.min(self.full_size(pace) as usize));
        let options = BatchOptions {
            // The sequence number after 2^31 - 1 is 0.
            base_sequence: self.sequence.wrapping_add_unsigned(self.queue.sent()) & i32::MAX,
            ..BatchOptions::idempotent(self.producer.id, self.producer.epoch)
        };
        let mut batch = BatchBuilder::new(room, options).ok()?;
        // Under a limited permit, consecutive sequence numbers stand for consecutive records.
        let skips_invalid = self.permit == Permit::Unlimited;
        self.queue.take_batch(buffer, self.batch_len(), skips_invalid, |timestamp, record| {
            stamper.append(&mut batch, timestamp, record)
        });
        self.exposure.note_batch(cx, stamper.age(), self.is_in_flight());
        Some(batch.finish())
    }

    /// Counts the batch of a chosen partition as in flight, and returns the size of its records. That is 0 if none has fitted.
    pub(crate) fn launch(&mut self, request: RequestId) -> Option<u32> {
        let (sent, unsent_size) = self.chosen_at.take()?;
        if let count @ 1.. = self.queue.sent() - sent {
            self.flights.push(request, count);
            (self.has_had_turn, self.linger_until) = (true, NEVER);
        }
        Some(unsent_size.get() - self.queue.unsent_size())
    }
}
