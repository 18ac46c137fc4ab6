//! Hands out the value of a long record in chunks.
//!
//! The chunks of a streamed batch go out before a checksum has vouched for them, so that a value of any size is downloaded once.
//! Only the end of the value waits for that. If the record has to be fetched again meanwhile, the new copy has to begin with the
//! bytes that the program has.

use crate::base::bytes::copy;
use crate::base::ids::TopicId;
use crate::consumer::assignment::Assignment;
use crate::consumer::buffer::Arrival;
use crate::consumer::collector::Collector;
use crate::consumer::collector::records::{begin_record, cursor, needs_more};
use crate::consumer::subscription::LongRecord;
use crate::context::Context;
use kafka_codec::record::RecordStart;

impl Collector<'_> {
    /// Copies the next chunk of a topic's long record to `out`, and returns its size. Returns 0 once the record has ended or has
    /// been given up, and `None` until more has arrived.
    pub(in crate::consumer) fn read_chunk(
        &mut self,
        assignment: &mut Assignment<'_>,
        cx: &mut Context<'_>,
        topic: TopicId,
        out: &mut [u8],
    ) -> Option<usize> {
        loop {
            let Some(mut long) = assignment.subscriptions.get(topic)?.long_record else {
                return Some(0);
            };
            if long.needs_refetch {
                self.find_again(assignment, cx, topic, long)?;
                continue;
            }
            let (batch, bytes) = self.buffer.batch_at(cursor(assignment, topic)?)?;
            let (mut passed, given) = (long.passed, long.given);
            let is_known = passed.len < given.len;
            let end = if is_known { given.len } else { long.value_end };
            if passed.len >= end {
                // The record's headers are skipped.
                self.pass(assignment, cx, batch, (long.size - passed.len) as usize, 0);
                assignment.subscriptions.get_mut(topic)?.long_record.as_mut()?.passed.len =
                    long.size;
                self.await_intact(assignment, cx, topic, 0)?;
                self.end_long_record(assignment, cx, topic);
                return Some(0);
            }
            let mut bytes = bytes.get(..(end - passed.len) as usize).unwrap_or(bytes);
            if !is_known {
                bytes = bytes.get(..out.len()).unwrap_or(bytes);
                copy(bytes, out);
            }
            let len = Some(bytes.len()).filter(|len| *len > 0)?;
            passed.update(bytes);
            self.pass(assignment, cx, batch, len, 0);
            long.passed = passed;
            if !is_known {
                long.given = passed;
            }
            assignment.subscriptions.get_mut(topic)?.long_record = Some(long);
            if !is_known {
                return Some(len);
            } else if passed.len == given.len && passed != given {
                self.drop_records(assignment, cx, topic);
            }
        }
    }

    /// Finds a long record that is being fetched again, or gives it up if it or its partition is gone. Returns `None` until then.
    fn find_again(
        &mut self,
        assignment: &mut Assignment<'_>,
        cx: &mut Context<'_>,
        topic: TopicId,
        long: LongRecord,
    ) -> Option<()> {
        let partition =
            assignment.partitions.get(long.partition).filter(|known| !known.is_revoked());
        let has_passed = partition.is_none_or(|known| known.has_fetched(long.offset));
        let found = loop {
            let Some((batch, bytes)) =
                cursor(assignment, topic).and_then(|at| self.buffer.batch_at(at))
            else {
                break has_passed.then_some(None)?;
            };
            let is_streaming = self.buffer.arrival() == Arrival::Streaming;
            match begin_record(&batch, bytes) {
                Ok(RecordStart { record, len, .. }) if record.offset < long.offset => {
                    self.pass(assignment, cx, batch, len, 1);
                }
                Ok(start) => {
                    let again = LongRecord::new(long.partition, &start);
                    let is_same = start.record.offset == long.offset
                        && [again.size, again.value_end] == [long.size, long.value_end];
                    break is_same.then_some(LongRecord { given: long.given, ..again });
                }
                Err(error) if is_streaming && needs_more(&error, self.buffer.longest()) => {
                    return None;
                }
                Err(_) => break None,
            }
        };
        assignment.subscriptions.get_mut(topic)?.long_record = found;
        Some(())
    }

    /// Continues after the long record of a topic, if there is one, however much of it the program has.
    pub(in crate::consumer) fn end_long_record(
        &mut self,
        assignment: &mut Assignment<'_>,
        cx: &mut Context<'_>,
        topic: TopicId,
    ) -> Option<()> {
        let subscription = assignment.subscriptions.get_mut(topic)?;
        subscription.has_incomplete_value = false;
        let long = subscription.long_record.take()?;
        subscription.evictions = 0;
        if !long.needs_refetch {
            let (batch, _) = self.buffer.batch_at(cursor(assignment, topic)?)?;
            let len = (long.size - long.passed.len) as usize;
            let position = assignment.partitions.get(long.partition).and_then(|own| own.position());
            if let Some(position) = position.filter(|_| !self.buffer.is_intact(&batch, len)) {
                self.skipped.add(position, long.offset);
            }
            self.pass(assignment, cx, batch, len, 1);
        }
        assignment.partitions.get_mut(long.partition)?.pass_record(long.offset);
        Some(())
    }
}
