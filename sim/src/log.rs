//! The records of a partition, as the batches that producers sent.

use kafka_codec::Result;
use kafka_codec::record::*;
use std::collections::BTreeMap;

/// The batches of a partition, one after another, as Fetch responses contain them.
#[derive(Clone, Debug, Default)]
pub(crate) struct Log {
    /// The offset of the first record that was not deleted.
    pub(crate) start: i64,
    bytes: Vec<u8>,
    /// The header of each batch, and its byte offset.
    batches: Vec<(BatchHeader, usize)>,
    /// The headers of the batches that compaction has removed.
    pub(crate) compacted: Vec<BatchHeader>,
}

impl Log {
    /// Returns the offset of the next record.
    pub(crate) fn end(&self) -> i64 {
        self.batches.last().map_or(0, |(batch, _)| batch.last_offset() + 1)
    }

    /// Appends a batch that has been checked, with the offset and the leader epoch that it gets here.
    /// With a log append time, `now` replaces the timestamps.
    pub(crate) fn add(&mut self, batch: &RecordBatch, epoch: i32, now: Option<i64>) -> BatchHeader {
        let (at, mut header) = (self.bytes.len(), batch.header());
        (header.base_offset, header.partition_leader_epoch) = (self.end(), epoch);
        if let Some(now) = now {
            header.attributes = header.attributes.with_timestamp_type(TimestampType::LogAppendTime);
            header.max_timestamp = now;
        }
        self.bytes.extend_from_slice(batch.bytes());
        let stored = &mut self.bytes[at..];
        stored.first_chunk_mut().into_iter().for_each(|bytes| header.write(bytes));
        let _ = RecordBatchMut::decode(stored).map(|mut batch| _ = batch.update_crc());
        self.batches.push((header, at));
        header
    }

    /// Removes all batches from the offset `end` on.
    pub(crate) fn truncate(&mut self, end: i64) {
        let keep = self.index_of(end);
        self.bytes.truncate(self.position(keep));
        self.batches.truncate(keep);
    }

    /// Keeps only the newest record of each key before the offset `end`. A batch that loses all its records is removed,
    /// unless it is the last one before `end`, or `has_producer_state`.
    pub(crate) fn compact(&mut self, end: i64, has_producer_state: impl Fn(&BatchHeader) -> bool) {
        let (count, bytes) = (self.index_of(end), std::mem::take(&mut self.bytes));
        let decode = |(_, at)| RecordBatch::decode_prefix(&bytes[at..]).expect("was checked").0;
        let batches: Vec<_> = self.batches.drain(..).map(decode).collect();
        let mut newest = BTreeMap::new();
        for batch in &batches[..count] {
            records(batch, |record| {
                newest.extend(record.key.map(|key| (key.to_vec(), record.offset)))
            })
            .expect("was checked");
        }
        let is_kept = |record: &Record<'_>| {
            record.offset >= end || record.key.is_some_and(|key| newest[key] == record.offset)
        };
        for (index, batch) in batches.iter().enumerate() {
            let bytes = retain(batch, is_kept).expect("was checked");
            let header = RecordBatch::decode(&bytes).expect("was just encoded").header();
            if header.record_count > 0 || index + 1 == count || has_producer_state(&header) {
                self.batches.push((header, self.bytes.len()));
                self.bytes.extend(bytes);
            } else {
                self.compacted.push(header);
            }
        }
    }

    /// Returns the headers of the batches from the offset `from` on.
    pub(crate) fn headers_from(&self, from: i64) -> impl Iterator<Item = &BatchHeader> {
        self.batches[self.index_of(from)..].iter().map(|(header, _)| header)
    }

    /// Returns up to `max` bytes from the batch with the record at `from`, but nothing from the offset `until` on.
    /// Like brokers, this cuts the last batch, but never the first one if `whole` is `true`.
    pub(crate) fn read(&self, from: i64, until: i64, max: usize, whole: bool) -> &[u8] {
        let (first, last) = (self.index_of(from), self.index_of(until));
        let (start, next) = (self.position(first), self.position(first + 1));
        match max {
            _ if first >= last => &[],
            _ if start + max >= next => &self.bytes[start..self.position(last).min(start + max)],
            _ if whole => &self.bytes[start..next],
            _ => &[],
        }
    }

    /// Returns the leader epoch of the record at `offset`, or -1 if there is none.
    pub(crate) fn epoch_at(&self, offset: i64) -> i32 {
        self.headers_from(offset).next().map_or(-1, |batch| batch.partition_leader_epoch)
    }

    /// Returns the offset after the last record of an epoch.
    pub(crate) fn end_of_epoch(&self, epoch: i32) -> i64 {
        let is_in = |(batch, _): &(BatchHeader, _)| batch.partition_leader_epoch <= epoch;
        let next = self.batches.get(self.batches.partition_point(is_in));
        next.map_or(self.end(), |(batch, _)| batch.base_offset)
    }

    /// Returns the offset, the timestamp and the value of each record that was not deleted.
    pub(crate) fn records(&self) -> Vec<(i64, i64, Vec<u8>)> {
        let mut found = Vec::new();
        for (_, at) in &self.batches {
            let batch = RecordBatch::decode_prefix(&self.bytes[*at..]);
            // The batches were checked before they were appended.
            let _ = batch.and_then(|(batch, _)| {
                records(&batch, |record| {
                    if record.offset >= self.start {
                        let value = record.value.unwrap_or_default().to_vec();
                        found.push((record.offset, record.timestamp, value));
                    }
                })
            });
        }
        found
    }

    /// Returns the index of the batch that contains `offset`.
    fn index_of(&self, offset: i64) -> usize {
        self.batches.partition_point(|(batch, _)| batch.last_offset() < offset)
    }

    fn position(&self, index: usize) -> usize {
        self.batches.get(index).map_or(self.bytes.len(), |(_, at)| *at)
    }
}

/// Returns a batch with only some of its records. It keeps its range of offsets and sequence numbers.
fn retain(batch: &RecordBatch, is_kept: impl Fn(&Record<'_>) -> bool) -> Result<Vec<u8>> {
    /// The maximum size of a record's length, attributes, timestamp and offset.
    const RECORD_OVERHEAD: usize = 21;
    /// Enough room for the framing of any codec.
    const CODEC_OVERHEAD: usize = 1_024;

    let (mut header, mut count, mut room) = (batch.header(), 0, BATCH_HEADER_LEN);
    records(batch, |record| {
        count += i32::from(is_kept(record));
        room += record.packed_len() + RECORD_OVERHEAD;
    })?;
    if count == header.record_count {
        return Ok(batch.bytes().to_vec());
    }
    if count == 0 {
        // The length does not count itself and the base offset.
        header.batch_length = BATCH_HEADER_LEN as i32 - 12;
        (header.record_count, header.base_timestamp) = (0, -1);
        header.attributes = header.attributes.with_compression(Compression::None);
        let mut empty = [0; BATCH_HEADER_LEN];
        header.write(&mut empty);
        RecordBatchMut::decode(&mut empty)?.update_crc();
        return Ok(empty.to_vec());
    }
    let mut plain = vec![0; room];
    let mut builder = BatchBuilder::new(&mut plain, BatchOptions::of(&header))?;
    records(batch, |record| {
        if is_kept(record) {
            builder.append_with_offset(record).expect("has room");
        }
    })?;
    let len = builder.finish();
    let mut kept = RecordBatchMut::decode(&mut plain[..len])?;
    kept.set_last_offset_delta(header.last_offset_delta).update_crc();
    let mut bytes = vec![0; 2 * len + CODEC_OVERHEAD];
    let len = kept.as_batch()?.compress_into(batch.compression(), &mut bytes)?;
    bytes.truncate(len);
    Ok(bytes)
}

/// Calls `each` with the records of a batch, which may be compressed.
pub(crate) fn records(batch: &RecordBatch, mut each: impl FnMut(&Record<'_>)) -> Result<()> {
    let is_compressed = batch.compression() != Compression::None;
    let mut buffer = vec![0; if is_compressed { batch.body().len() * 4 } else { 0 }];
    loop {
        match batch.records_with(&mut buffer) {
            Ok(mut records) => {
                return records.try_for_each(|record| record.map(|record| each(&record)));
            }
            Err(error) => buffer.resize(error.needed().ok_or(error)?.max(buffer.len() * 2), 0),
        }
    }
}
