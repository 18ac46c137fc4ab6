//! Decides which of the arriving batches the program gets.

use crate::base::ids::TopicId;
use crate::base::wakers::Interest;
use crate::consumer::Consumer;
use crate::consumer::buffer::{Arrival, size_of_batch};
use crate::consumer::partition::AssignmentId;
use crate::context::Context;
use crate::status::cause::Cause;
use crate::status::problems::Scope;
use kafka_codec::record::{BATCH_HEADER_LEN, Compression, ControlRecord, ControlType, RecordBatch};
use kafka_codec::{BatchFault, Chunk, ErrorKind, Result};

/// The number of times that a corrupt batch is fetched before it is skipped.
const MAX_CORRUPTIONS: u8 = 10;

impl Consumer<'_> {
    /// Takes a chunk of the batches of a partition.
    pub(super) fn handle_records(
        &mut self,
        cx: &mut Context<'_>,
        id: Option<AssignmentId>,
        chunk: Chunk<'_>,
    ) {
        self.buffer.put(chunk.bytes);
        self.open_batch(cx, id, chunk.left as usize);
        if self.buffer.arrival() == Arrival::Streaming {
            // More arrives only after the program has read this.
            cx.wake(Interest::Progress);
        }
        if self.buffer.is_complete() && !self.close_batch(cx) {
            // The batches after a corrupt one are fetched again, too.
            self.buffer.discard(chunk.left as usize);
        }
        if chunk.is_last() {
            // Brokers truncate the last batch.
            self.buffer.cut();
        }
    }

    /// Decides about the arriving batch, once its header is complete. `left` bytes of the partition follow.
    pub(super) fn open_batch(
        &mut self,
        cx: &mut Context<'_>,
        id: Option<AssignmentId>,
        left: usize,
    ) {
        let Some(mut header) = self.buffer.header() else { return };
        let Some(id) = id.filter(|id| self.may_arrive(*id)) else {
            return self.buffer.discard(left);
        };
        let Some(partition) = self.partitions.get_mut(id).filter(|known| !known.is_revoked())
        else {
            return self.buffer.discard(left);
        };
        let Some(size) = size_of_batch(&header) else {
            // A message from before Kafka 0.11. It is not known where it ends.
            let end = header.base_offset.saturating_add(1);
            self.skip_unreadable(cx, id, end, ErrorKind::Batch(BatchFault::Magic));
            return self.buffer.discard(left);
        };
        let (missing, end) = (size - BATCH_HEADER_LEN, header.last_offset().saturating_add(1));
        if missing > left {
            return self.buffer.discard(left);
        }
        let is_control = header.attributes.is_control();
        let is_aborted = if is_control { Some(false) } else { self.buffer.is_aborted(&header) };
        let is_large = size > self.buffer.capacity();
        if end <= partition.fetch_offset() {
            self.buffer.discard(missing);
        } else if header.record_count <= 0 || is_control && is_large || is_aborted == Some(true) {
            partition.fetched = end;
            self.buffer.discard(missing);
        } else if is_aborted.is_none()
            || is_large && header.attributes.compression() != Compression::None
        {
            self.skip_unreadable(cx, id, end, ErrorKind::BufferTooSmall { need: size as u32 });
            self.buffer.discard(missing);
        } else {
            id.mark(&mut header);
            self.buffer.accept(&header, missing);
        }
    }

    /// Acts on the arriving batch, all of which is here. Returns `false` if it is corrupt.
    fn close_batch(&mut self, cx: &mut Context<'_>) -> bool {
        let was_streamed = match self.buffer.arrival() {
            Arrival::Discarded => return self.buffer.finish().is_ok(),
            arrival => arrival == Arrival::Streaming,
        };
        let Some(header) = self.buffer.arriving() else { return false };
        let (id, end) = (AssignmentId::of_batch(&header), header.last_offset().saturating_add(1));
        let checked = match was_streamed {
            true => self.buffer.finish(),
            false => self.buffer.whole().and_then(|batch| batch.verify_crc()),
        };
        cx.wake(Interest::Progress);
        // If another member has got the partition, the program skips what was streamed.
        let Some(partition) = self.partitions.get_mut(id) else { return was_streamed };
        let Err(error) = checked else {
            partition.corruptions = 0;
            match was_streamed {
                true => partition.fetched = end,
                false => self.publish_batch(cx),
            }
            return true;
        };
        partition.corruptions += 1;
        partition.back_off(cx);
        if was_streamed {
            // The program gets these records again, also if it restarts now.
            (partition.position, partition.wants_commit) = (partition.fetched, true);
            cx.wake(Interest::Store);
            self.buffer.clear();
            self.long_record = None;
        }
        if partition.corruptions >= MAX_CORRUPTIONS {
            self.skip_unreadable(cx, id, end, error.kind);
        }
        false
    }

    /// Lets the program read the arriving batch, all of which is here.
    pub(super) fn publish_batch(&mut self, cx: &mut Context<'_>) {
        let Ok(batch) = self.buffer.whole() else { return };
        let header = batch.header();
        let (id, end) = (AssignmentId::of_batch(&header), header.last_offset().saturating_add(1));
        if header.attributes.is_control() {
            if is_abort(&batch).unwrap_or(false) {
                self.buffer.end_aborted(&header);
            }
            self.buffer.discard(0);
        } else if header.attributes.compression() != Compression::None {
            match self.buffer.decompress(self.settings.decompressor) {
                Ok(true) => {}
                Ok(false) => return,
                Err(error) => {
                    let size = size_of_batch(&header).unwrap_or(0);
                    let need = error.needed().map(|need| (need + size) as u32);
                    let kind = need.map_or(error.kind, |need| ErrorKind::BufferTooSmall { need });
                    self.skip_unreadable(cx, id, end, kind);
                    self.buffer.discard(0);
                }
            }
        }
        if let Some(partition) = self.partitions.get_mut(id) {
            partition.fetched = end;
        }
        let _ = self.buffer.finish();
    }

    /// Forgets an incomplete batch after the loss of the connection. A long record in it is fetched again.
    pub(super) fn abandon_batch(&mut self) {
        if self.buffer.arrival() == Arrival::Streaming
            && let Some(long) = &mut self.long_record
        {
            long.needs_refetch = true;
            self.buffer.clear();
        }
        self.buffer.cut();
    }

    /// Skips the records of a partition before the offset `end`, and tells the program.
    pub(super) fn skip_unreadable(
        &mut self,
        cx: &mut Context<'_>,
        id: AssignmentId,
        end: i64,
        reason: ErrorKind,
    ) {
        let Some(partition) = self.partitions.get_mut(id) else { return };
        let (topic, count) =
            (partition.topic(), end.saturating_sub(partition.fetch_offset()).max(0));
        (partition.fetched, partition.corruptions) = (end, 0);
        cx.raise(Scope::Decode(topic, partition.index()), Cause::Unreadable(reason));
        self.add_missed(cx, topic, count as u64);
    }

    pub(super) fn add_missed(&mut self, cx: &mut Context<'_>, topic: TopicId, count: u64) {
        let Some(subscription) = self.subscriptions.get_mut(topic) else { return };
        subscription.missed = Some(subscription.missed.unwrap_or(0).saturating_add(count));
        cx.wake(Interest::Progress);
    }
}

/// Returns `true` if a control batch ends an aborted transaction.
fn is_abort(batch: &RecordBatch<'_>) -> Result<bool> {
    let Some(record) = batch.records()?.next() else { return Ok(false) };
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
