//! Changes a partition according to the results of its batches.

use crate::base::time::Time;
use crate::context::Context;
use crate::producer::buffer::RecordBuffer;
use crate::producer::entry::{Entry, Marks};
use crate::producer::flights::RequestId;
use crate::producer::isolation::Isolation;
use crate::producer::partition::{Partition, Pipeline};
use crate::producer::permit::Permit;
use crate::producer::record::{Property, has_key};
use crate::producer::record_errors::RecordErrors;
use crate::status::report::RefusalCause;
use core::ops::Range;
use kafka_codec::ErrorCode;

impl Partition {
    /// Returns `true` if the oldest batch in flight is in this request.
    pub(crate) fn awaits(&self, request: RequestId) -> bool {
        self.flights.awaits(request)
    }

    /// Ends the flight of the oldest batch, which `may_be_written` without an acknowledgement. Returns the numbers of its records.
    pub(crate) fn land(&mut self, may_be_written: bool) -> Range<u64> {
        let records = self.oldest_batch();
        self.flights.pop();
        if may_be_written {
            self.exposure.set_may_be_written(true);
        }
        records
    }

    fn oldest_batch(&self) -> Range<u64> {
        let (oldest, all) = self.flights.records();
        let start = (self.completed + u64::from(self.queue.sent())).saturating_sub(all.into());
        start..start + u64::from(oldest)
    }

    /// Returns `true` if a record in the oldest batch in flight has a `property`.
    #[inline(never)]
    pub(crate) fn has_in_flight(&self, buffer: &RecordBuffer<'_>, property: Property) -> bool {
        let has_property = |position| {
            buffer.record(position).is_some_and(|(entry, bytes)| match property {
                Property::OwnTimestamp => entry.has_timestamp,
                Property::Keyless => !has_key(bytes, entry.has_timestamp),
            })
        };
        let records = self.oldest_batch();
        (self.completed..records.end)
            .zip(self.queue.positions(buffer))
            .any(|(number, position)| number >= records.start && has_property(position))
    }

    /// Counts an old broker's result for the oldest batch in flight. Returns `true` if `error` means that a record needs a key.
    pub(crate) fn lacks_key(&mut self, buffer: &RecordBuffer<'_>, error: ErrorCode) -> bool {
        // The batches after one that failed are no further attempts.
        let is_attempt = error == ErrorCode::None || !self.is_draining();
        is_attempt
            && self.has_in_flight(buffer, Property::Keyless)
            && self.keyless_errors.note(error)
    }

    /// Takes the next `index` in the `record_errors` of the oldest batch in flight, which has failed with `error`.
    pub(crate) fn handle_record_error(
        &mut self,
        buffer: &mut RecordBuffer<'_>,
        errors: &mut RecordErrors,
        error: ErrorCode,
        index: i32,
    ) {
        // A batch after one that has failed is sent again anyway.
        if self.pipeline == Pipeline::Open {
            errors.add(&mut self.queue, buffer, error, index);
        }
    }

    /// Takes back the marks of a response unless its batch was given up, since a retry must have the same records.
    pub(crate) fn review_record_errors(&self, buffer: &mut RecordBuffer<'_>, errors: RecordErrors) {
        if errors.has_marked() && self.pipeline != Pipeline::Renumbering {
            self.queue.unmark(buffer, Marks::INVALID, 0);
        }
    }

    /// Returns `true` if a broker has named the oldest record as invalid.
    pub(crate) fn is_first_invalid(&self, buffer: &RecordBuffer<'_>) -> bool {
        self.queue.first().and_then(|first| buffer.get(first)).is_some_and(|entry| entry.is_invalid)
    }

    pub(crate) fn failures(&self) -> u8 {
        self.failures
    }

    pub(crate) fn keeps_failing(&self) -> bool {
        self.failures >= 3
    }

    /// Returns `true` if a batch has failed, and those after it are still in flight.
    pub(crate) fn is_draining(&self) -> bool {
        matches!(self.pipeline, Pipeline::Draining | Pipeline::Renumbering | Pipeline::Restarting)
    }

    /// Returns `true` if the broker did not expect a batch, and no later one has been acknowledged.
    pub(crate) fn is_in_doubt(&self) -> bool {
        self.pipeline == Pipeline::InDoubt
    }

    /// Returns `true` if the records in flight will get other sequence numbers.
    pub(crate) fn is_renumbering(&self) -> bool {
        matches!(self.pipeline, Pipeline::Renumbering | Pipeline::Restarting)
    }

    /// Returns `true` if a batch was sent with the current sequence numbers, and may be in the log without an acknowledgement.
    pub(crate) fn has_attempt(&self) -> bool {
        let is_inherited =
            matches!(self.permit, Permit::Limited { records: 1.., may_be_written: true, .. });
        self.producer.is_valid() && (self.queue.tried() > 0 || is_inherited)
    }

    /// Returns `true` if a batch has failed in such a way that it may be in the log.
    pub(crate) fn may_be_written(&self) -> bool {
        self.exposure.may_be_written()
    }

    /// Returns `true` if the log surely has none of the waiting records, as far as this run's batches go.
    pub(crate) fn is_unwritten(&self) -> bool {
        self.flights.is_empty() && !self.may_be_written()
    }

    /// Returns `true` if the acknowledgement of a batch that begins with the record `first` shows that the log has all earlier ones.
    ///
    /// A broker that knows the producer takes no batch after a gap. One that has lost its records, as in a recreated topic, takes any.
    pub(crate) fn confirms_earlier(&self, first: u64, base_offset: i64) -> bool {
        let earlier = first.saturating_sub(self.completed);
        let has_room =
            base_offset < 0 || base_offset >= self.log_offset.saturating_add_unsigned(earlier);
        !self.is_renumbering() && (earlier == 0 || self.may_be_written() && has_room)
    }

    /// Returns `true` if a batch that the broker has put at `base_offset` may be the second copy of its records.
    pub(crate) fn may_be_copy(&self, now: Time, base_offset: i64) -> bool {
        // A batch that follows the last acknowledged one without a gap is no copy.
        self.exposure.may_be_unrecognized(now) && base_offset != self.log_offset
    }

    /// Notes that the leader will not recognize the retry of a batch that may be written.
    pub(crate) fn end_recognition(&mut self) {
        self.exposure.end_recognition();
    }

    /// Notes that the unacknowledged records are counted as uncertain. Returns `false` if they already are.
    pub(crate) fn mark_uncertain(&mut self) -> bool {
        !core::mem::replace(&mut self.is_uncertain, true)
    }

    /// Notes that the broker has the `count` oldest records, the last batch of which begins at `base_offset`.
    pub(crate) fn handle_accepted(&mut self, cx: &Context<'_>, count: u32, base_offset: i64) {
        self.log_offset = base_offset.saturating_add(count.into());
        self.exposure.note_acknowledgement(cx);
        self.isolation.handle_accepted(count);
        self.failures = 0;
        if self.pipeline == Pipeline::InDoubt {
            self.pipeline = Pipeline::Open;
        }
    }

    /// Notes that the broker refuses one of the `count` oldest records. It has named the invalid ones among the first `checked`.
    pub(crate) fn handle_refused(
        &mut self,
        buffer: &mut RecordBuffer<'_>,
        now: Time,
        cause: RefusalCause,
        count: u32,
        checked: u32,
    ) {
        // The partition works, so a run of bad records must not make it look stuck.
        (self.failures, self.pipeline) = (1, Pipeline::Renumbering);
        self.schedule_retry(now);
        if cause != RefusalCause::TooLarge {
            self.isolation.handle_refused(count, checked);
        }
        if count != 1 && checked == 0 {
            // Smaller batches find the record at fault.
            let size = self.queue.unmark(buffer, Marks::ALL, count);
            if cause == RefusalCause::TooLarge {
                self.batch_size = (size / 2).max(1);
            }
        }
    }

    /// Counts a failure, and holds the next request back accordingly.
    pub(crate) fn back_off(&mut self, cx: &mut Context<'_>) {
        self.count_failure(cx);
        self.linger_until = 0;
    }

    /// Counts a failure, and holds the next request back accordingly. The next batch may still linger.
    pub(crate) fn count_failure(&mut self, cx: &mut Context<'_>) {
        self.failures = self.failures.saturating_add(1);
        self.retry_at = cx.retry_at(self.failures);
    }

    /// Sends no further batch until those in flight have their results.
    pub(crate) fn drain(&mut self) {
        self.pipeline = Pipeline::Draining;
    }

    /// Sends only retries, until the acknowledgement of a later batch shows that the broker has the earlier ones.
    pub(crate) fn doubt_earlier(&mut self) {
        self.pipeline = Pipeline::InDoubt;
    }

    /// Sends all records again in a new epoch, once those in flight have their results.
    pub(crate) fn restart(&mut self) {
        self.pipeline = Pipeline::Restarting;
    }

    /// Prepares to send what is left, once no batch is in flight. Returns `true` if that needs new sequence numbers.
    pub(crate) fn resume(&mut self, now: Time) -> bool {
        let needs_epoch = match self.pipeline {
            // After an invalid batch, the others are no longer those that the broker may have.
            Pipeline::InDoubt if self.queue.is_retry() && self.isolation == Isolation::Off => {
                return false;
            }
            // The broker expects none of the batches, so it has lost some that it had acknowledged.
            Pipeline::InDoubt | Pipeline::Restarting => true,
            Pipeline::Open | Pipeline::Draining | Pipeline::Renumbering => false,
        };
        self.rewind();
        if needs_epoch {
            self.schedule_retry(now);
        }
        needs_epoch
    }

    /// Goes back to the oldest record, so that all are sent again.
    pub(crate) fn rewind(&mut self) {
        self.queue.rewind();
        self.pipeline = Pipeline::Open;
    }

    /// Forgets that any record has been sent, so that the next batch may have other records.
    pub(crate) fn forget_attempts(&mut self, buffer: &mut RecordBuffer<'_>) {
        self.queue.forget_attempts(buffer);
    }

    /// Moves past the oldest record, without looking at the queue. After a refused one, the broker still expects its sequence number.
    pub(crate) fn advance(&mut self, is_delivered: bool) {
        self.completed += 1;
        self.sequence = self.sequence.wrapping_add(is_delivered.into()) & i32::MAX;
    }

    /// Moves past the oldest record, and removes it from the queue and from the buffer.
    pub(crate) fn complete_first(
        &mut self,
        buffer: &mut RecordBuffer<'_>,
        is_delivered: bool,
    ) -> Option<Entry> {
        self.advance(is_delivered);
        self.queue.pop(buffer)
    }

    /// Ends the special treatment of the records that have just completed.
    pub(crate) fn end_completion(&mut self) {
        if !self.queue.is_retry() {
            self.exposure.set_may_be_written(false);
        }
        if self.queue.tried() == 0 {
            (self.isolation, self.is_uncertain) = (Isolation::Off, false);
            self.keyless_errors.carry_over();
        }
    }
}
