//! The batches of one partition.

use super::producers::{Producers, Sequence};
use kafka_codec::ErrorCode;
use kafka_codec::record::{BatchHeader, RecordBatch, RecordBatchMut};
use std::sync::Arc;

#[derive(Default)]
pub(super) struct Log {
    batches: Vec<Stored>,
    producers: Producers,
}

struct Stored {
    /// The offset after the batch's last record.
    end: i64,
    /// The highest timestamp in this batch and all earlier ones. Unlike that of each batch, it allows a binary search.
    max_timestamp: i64,
    /// Shared, so that a response can be sent without holding the lock of the log.
    bytes: Arc<[u8]>,
}

impl Log {
    /// Returns the offset of the next record.
    pub(super) fn end(&self) -> i64 {
        self.batches.last().map_or(0, |last| last.end)
    }

    /// Appends a batch that has been validated, unless it is a retry. Returns its offset in both cases.
    pub(super) fn append(&mut self, batch: &RecordBatch<'_>) -> Result<i64, ErrorCode> {
        let base_offset = self.end();
        let header = BatchHeader { base_offset, ..batch.header() };
        if let Sequence::Retry(offset) = self.producers.check(&header)? {
            return Ok(offset);
        }
        let mut bytes = batch.bytes().to_vec();
        // The checksum does not cover the offset.
        RecordBatchMut::decode(&mut bytes).expect("was validated").set_base_offset(base_offset);
        let earlier = self.batches.last().map_or(i64::MIN, |last| last.max_timestamp);
        self.batches.push(Stored {
            end: header.last_offset() + 1,
            max_timestamp: header.max_timestamp.max(earlier),
            bytes: bytes.into(),
        });
        self.producers.add(header);
        Ok(base_offset)
    }

    /// Returns the batch with the record at `offset`.
    pub(super) fn batch_at(&self, offset: i64) -> Option<Arc<[u8]>> {
        self.batch_after(|stored| stored.end <= offset)
    }

    /// Returns the batch with the first record whose timestamp is `time` or later.
    pub(super) fn batch_since(&self, time: i64) -> Option<Arc<[u8]>> {
        self.batch_after(|stored| stored.max_timestamp < time)
    }

    fn batch_after(&self, is_before: impl FnMut(&Stored) -> bool) -> Option<Arc<[u8]>> {
        self.batches.get(self.batches.partition_point(is_before)).map(|stored| stored.bytes.clone())
    }
}
