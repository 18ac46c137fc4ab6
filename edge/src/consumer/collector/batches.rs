//! Decides which of the arriving batches the program gets.

use crate::base::wakers::Interest;
use crate::consumer::assignment::Assignment;
use crate::consumer::batch::{Origin, end_offset, size_of_batch};
use crate::consumer::buffer::Arrival;
use crate::consumer::buffer::stream::Pass;
use crate::consumer::collector::Collector;
use crate::consumer::partition::AssignedPartition;
use crate::consumer::request::ConsumerRequest;
use crate::context::Context;
use kafka_codec::record::{
    BATCH_HEADER_LEN, BatchHeader, Compression, ControlRecord, ControlType, RecordBatch,
};
use kafka_codec::{BatchFault, Chunk, ErrorKind, Result};

impl Collector<'_> {
    /// Takes a chunk of the batches of a partition.
    pub(in crate::consumer) fn handle_records(
        &mut self,
        assignment: &mut Assignment<'_>,
        cx: &mut Context<'_>,
        request: &ConsumerRequest,
        chunk: Chunk<'_>,
    ) {
        self.buffer.put(chunk.bytes);
        if self.buffer.arrival() == Arrival::Streaming {
            // More arrives only after the program has read this.
            cx.wake(Interest::Progress);
        }
        self.resume_batch(assignment, cx, request);
    }

    /// Takes the arriving batch as far as the bytes and the room allow.
    pub(super) fn resume_batch(
        &mut self,
        assignment: &mut Assignment<'_>,
        cx: &mut Context<'_>,
        request: &ConsumerRequest,
    ) {
        let left = request.records_left as usize;
        let Some(header) = self.buffer.header() else {
            if left == 0 {
                // Brokers truncate the last batch.
                let _ = self.buffer.finish();
            }
            return;
        };
        let handled = match self.buffer.arrival() {
            Arrival::Header => self.open_batch(assignment, cx, request, &header),
            Arrival::Compressed if receiver(assignment, request).is_none() => None,
            Arrival::Compressed if self.make_room(assignment, cx, request.topic) => {
                self.publish_batch(assignment, cx, request, &header)
            }
            _ => Some(()),
        };
        if handled.and_then(|()| self.close_batch(assignment, cx, request, &header)).is_none() {
            // The partition's later batches are fetched again, too.
            self.buffer.discard(left);
            if left == 0 {
                let _ = self.buffer.finish();
            }
        }
    }

    /// Decides about the arriving batch, whose header is complete. Returns `None` to drop the rest of the partition's batches.
    fn open_batch(
        &mut self,
        assignment: &mut Assignment<'_>,
        cx: &mut Context<'_>,
        request: &ConsumerRequest,
        header: &BatchHeader,
    ) -> Option<()> {
        let (origin, fetch_offset) =
            (request.origin()?, receiver(assignment, request)?.fetch_offset()?);
        let Some(size) = size_of_batch(header) else {
            // The header is damaged, or belongs to a message from before Kafka 0.11. It is not known where its offsets end.
            if receiver(assignment, request)?.count_corruption(cx) {
                let end = header.base_offset.max(fetch_offset).saturating_add(1);
                self.skip_arriving(
                    assignment,
                    cx,
                    origin,
                    end,
                    ErrorKind::Batch(BatchFault::Magic),
                );
            }
            return None;
        };
        // No checksum covers the base offset, but most wrong bits in it lead beyond the partition's end.
        let partition = receiver(assignment, request)?;
        if header.base_offset > fetch_offset
            && partition.current_end().is_some_and(|end| header.base_offset >= end)
        {
            partition.back_off(cx);
            return None;
        }
        let missing =
            Some(size - BATCH_HEADER_LEN).filter(|len| *len <= request.records_left as usize)?;
        let is_control = header.attributes.is_control();
        let is_aborted = if is_control { Some(false) } else { self.buffer.is_aborted(header) };
        let is_large = size > self.buffer.capacity();
        let is_compressed = header.attributes.compression() != Compression::None;
        let may_enlarge = is_compressed && self.buffer.can_enlarge() && size <= self.max_batch();
        if end_offset(header) <= fetch_offset {
            self.buffer.discard(missing);
        } else if header.record_count <= 0 || is_control && is_large || is_aborted == Some(true) {
            receiver(assignment, request)?.handle_fetched(end_offset(header));
            self.buffer.discard(missing);
        } else if is_aborted.is_none()
            || is_large && is_compressed && !may_enlarge
            || self.buffer.longest() == 0
        {
            let reason = ErrorKind::BufferTooSmall { need: size as u32 };
            self.skip_arriving(assignment, cx, origin, end_offset(header), reason)?;
            self.buffer.discard(missing);
        } else {
            loop {
                self.buffer.enlarge(if may_enlarge { size } else { 0 });
                if self.buffer.accept(origin, missing).is_some()
                    || !self.make_room(assignment, cx, origin.topic)
                {
                    break;
                }
            }
            if self.buffer.arrival() == Arrival::Streaming {
                self.skipped.settle();
                assignment.subscriptions.get_mut(origin.topic)?.add_batch(0, cx.now());
            }
        }
        Some(())
    }

    /// Acts on the arriving batch if all of it is here. Returns `None` to drop the rest of the partition's batches.
    fn close_batch(
        &mut self,
        assignment: &mut Assignment<'_>,
        cx: &mut Context<'_>,
        request: &ConsumerRequest,
        header: &BatchHeader,
    ) -> Option<()> {
        let (arrival, pass) = (self.buffer.arrival(), self.buffer.pass());
        let checked = match arrival {
            _ if !self.buffer.is_complete() => return Some(()),
            Arrival::Kept => self.buffer.whole().and_then(|batch| batch.verify_crc()),
            Arrival::Streaming => self.buffer.finish(),
            _ => return self.buffer.finish().ok(),
        };
        let Err(error) = checked else {
            if pass != Pass::Reading {
                return self.await_next_pass(assignment, cx, pass).and(None);
            }
            self.marked.take_if(|(owner, _)| request.partition == Some(*owner));
            let partition = receiver(assignment, request)?;
            partition.forget_corruptions();
            return match arrival {
                Arrival::Kept => self.publish_batch(assignment, cx, request, header),
                _ => {
                    self.skipped.forget_repeated();
                    partition.handle_fetched(end_offset(header));
                    Some(())
                }
            };
        };
        let origin = request.origin()?;
        if arrival == Arrival::Streaming {
            self.drop_records(assignment, cx, origin.topic);
            if let Some(offset) = self.skipped.repeat(origin.partition) {
                assignment.partitions.get_mut(origin.partition)?.repeat_from(offset);
                cx.wake(Interest::Store);
            }
        }
        if assignment.partitions.get_mut(origin.partition)?.count_corruption(cx) {
            self.skip_arriving(assignment, cx, origin, end_offset(header), error.kind);
        }
        None
    }

    /// Has a streamed batch fetched again, which has turned out to be intact only after its records were withheld.
    fn await_next_pass(
        &mut self,
        assignment: &mut Assignment<'_>,
        cx: &mut Context<'_>,
        pass: Pass,
    ) -> Option<()> {
        let Origin { topic, partition } = self.buffer.batch_at(0)?.0.origin;
        // A long record that is still open has only waited for the checksum.
        if assignment.subscriptions.get(topic)?.long_record.is_some() {
            self.end_long_record(assignment, cx, topic);
        }
        self.drop_records(assignment, cx, topic);
        if pass == Pass::Marking {
            self.marked = Some((partition, cx.now() + cx.timing.request_timeout(true)));
        }
        assignment.partitions.get_mut(partition)?.forget_corruptions();
        Some(())
    }

    /// Lets the program read the arriving batch, all of which is here, unless it has to wait for room to be decompressed.
    fn publish_batch(
        &mut self,
        assignment: &mut Assignment<'_>,
        cx: &mut Context<'_>,
        request: &ConsumerRequest,
        header: &BatchHeader,
    ) -> Option<()> {
        let origin = receiver(assignment, request).and(request.origin())?;
        if header.attributes.is_control() {
            if self.buffer.whole().and_then(|batch| is_abort(&batch)).unwrap_or(false) {
                self.buffer.end_aborted(header);
            }
        } else {
            while header.attributes.compression() != Compression::None
                && let Err(error) = self.buffer.decompress(self.decompressor, self.max_batch())
            {
                if error.needed().is_none() || self.buffer.is_clear() {
                    let size = size_of_batch(header).unwrap_or(0);
                    // A codec can overstate its need, so a batch that seems too large gets one attempt.
                    let room = error.needed().map_or(0, |need| size + need.min(self.max_batch()));
                    if self.buffer.enlarge(room) {
                        continue;
                    }
                    let need = error.needed().map(|need| need.saturating_add(size) as u32);
                    let reason = need.map_or(error.kind, |need| ErrorKind::BufferTooSmall { need });
                    self.skip_arriving(assignment, cx, origin, end_offset(header), reason)?;
                    return self.buffer.finish().ok();
                } else if !self.make_room(assignment, cx, origin.topic) {
                    return Some(());
                }
            }
            let start = self.buffer.publish(origin)?;
            assignment.subscriptions.get_mut(origin.topic)?.add_batch(start, cx.now());
            self.has_new_batches = true;
            cx.wake(Interest::Progress);
        }
        receiver(assignment, request)?.handle_fetched(end_offset(header));
        self.buffer.finish().ok()
    }

    /// Returns the size of the largest batch that is decompressed, if there is room.
    fn max_batch(&self) -> usize {
        #[cfg(feature = "std")]
        return self.max_decompressed as usize;
        #[cfg(not(feature = "std"))]
        usize::MAX
    }

    /// Forgets the arriving batch at the end of a response. The program can still read the intact records of a streamed one.
    pub(super) fn abandon_batch(&mut self, assignment: &mut Assignment<'_>, cx: &mut Context<'_>) {
        if let Some((batch, _)) = self.buffer.streamed()
            && let Some(subscription) = assignment.subscriptions.get_mut(batch.origin.topic)
        {
            let most = if subscription.long_record.is_some() { 0 } else { i32::MAX };
            if !self.buffer.cut_stream(most) && batch.has_records() {
                subscription.pause();
                cx.wake(Interest::Progress);
            }
        }
        let _ = self.buffer.finish();
    }

    /// Skips an arriving batch that cannot be read. Returns `None` if that has to wait for the partition's unread records: they
    /// can be evicted, and then the batch would be counted twice.
    fn skip_arriving(
        &mut self,
        assignment: &mut Assignment<'_>,
        cx: &mut Context<'_>,
        origin: Origin,
        end: i64,
        reason: ErrorKind,
    ) -> Option<()> {
        if self
            .buffer
            .batches(origin.topic, 0)
            .any(|batch| batch.origin.partition == origin.partition)
        {
            return None;
        }
        let start = assignment.partitions.get(origin.partition)?.fetch_offset()?;
        assignment.skip_unreadable(cx, origin, start..end, reason)
    }
}

/// Returns the partition that a response is at, if it takes batches.
fn receiver<'a>(
    assignment: &'a mut Assignment<'_>,
    request: &ConsumerRequest,
) -> Option<&'a mut AssignedPartition> {
    let subscription = assignment.subscriptions.get(request.topic)?;
    (request.current(&mut assignment.partitions))
        .filter(|known| !known.is_revoked() && subscription.admits(known.id()))
}

/// Returns `true` if a control batch, whose checksum has been verified, ends an aborted transaction.
fn is_abort(batch: &RecordBatch<'_>) -> Result<bool> {
    let Some(record) = batch.without_crc_checks().records()?.next() else { return Ok(false) };
    Ok(ControlRecord::decode(&record?)?.control_type == ControlType::Abort)
}

#[cfg(test)]
mod tests {
    use super::*;
    use kafka_codec::record::{BatchBuilder, BatchOptions, Record};

    #[test]
    fn only_abort_markers_end_aborted_transactions() {
        for (control_type, expected) in [
            (ControlType::Abort, true),
            (ControlType::Commit, false),
            (ControlType::LeaderChange, false),
        ] {
            let options = BatchOptions { control: true, ..BatchOptions::default() };
            let mut buffer = [0; 100];
            let mut batch = BatchBuilder::new(&mut buffer, options).unwrap();
            let (key, value) = (control_type.key(), [0; 6]);
            let record = Record { key: Some(&key), value: Some(&value), ..Record::default() };
            batch.append(&record).unwrap();
            let len = batch.finish();
            let batch = RecordBatch::decode(&buffer[..len]).unwrap();
            assert_eq!(is_abort(&batch), Ok(expected), "{control_type:?}");
        }
    }
}
