//! The records of a partition, as the batches that producers sent.

use super::record::Record as StoredRecord;
use kafka_codec::Result;
use kafka_codec::record::*;
use std::collections::BTreeMap;

/// The maximum size of a record's length, attributes, timestamp and offset.
pub(crate) const RECORD_OVERHEAD: usize = 21;

/// The batches of a partition, one after another, as Fetch responses contain them.
#[derive(Clone, Debug, Default)]
pub(crate) struct Log {
    /// The offset of the first record that was not deleted.
    start: i64,
    bytes: Vec<u8>,
    /// The header of each batch, and its byte offset.
    batches: Vec<(BatchHeader, usize)>,
    /// The headers of the batches that compaction has removed.
    compacted: Vec<BatchHeader>,
}

impl Log {
    pub(crate) const fn start(&self) -> i64 {
        self.start
    }

    pub(super) fn delete_before(&mut self, offset: i64) {
        self.start = self.start.max(offset);
    }

    /// Returns the newest stored batch of the producer of `batch` in its epoch, even if compaction has removed it.
    pub(crate) fn newest_of_producer(&self, batch: &BatchHeader) -> Option<&BatchHeader> {
        let producer = |batch: &BatchHeader| (batch.producer_id, batch.producer_epoch);
        let stored = self.headers().chain(&self.compacted);
        stored.filter(|old| producer(old) == producer(batch)).max_by_key(|old| old.base_offset)
    }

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
        // The checksum covers the timestamps, but neither the offset nor the epoch.
        if now.is_some() {
            RecordBatchMut::decode(stored).expect("was checked").update_crc();
        }
        self.batches.push((header, at));
        header
    }

    /// Removes all batches from the offset `end` on.
    pub(crate) fn truncate(&mut self, end: i64) {
        let keep = self.index_of(end);
        self.bytes.truncate(self.position(keep));
        self.batches.truncate(keep);
        let end = self.end();
        self.start = self.start.min(end);
        self.compacted.retain(|batch| batch.base_offset < end);
    }

    /// Keeps only the newest record of each key before the offset `end`. A batch that loses all its records is removed,
    /// unless it is the last one before `end`, or `has_producer_state`.
    pub(crate) fn compact(&mut self, end: i64, has_producer_state: impl Fn(&BatchHeader) -> bool) {
        let (count, bytes) = (self.index_of(end), std::mem::take(&mut self.bytes));
        let decode = |(_, at)| RecordBatch::decode_prefix(&bytes[at..]).expect("was checked").0;
        let batches: Vec<_> = self.batches.drain(..).map(decode).collect();
        let mut newest = BTreeMap::new();
        for batch in &batches[..count] {
            for_each_record(batch, |record| {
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

    pub(super) fn headers(&self) -> impl Iterator<Item = &BatchHeader> {
        self.batches.iter().map(|(header, _)| header)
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

    /// Returns the records from the offset `from` up to `until` that were not deleted.
    pub(crate) fn records(&self, from: i64, until: i64) -> Vec<StoredRecord> {
        let offsets = from.max(self.start)..until;
        let mut found = Vec::new();
        for (header, at) in &self.batches[self.index_of(offsets.start)..] {
            let (batch, _) = RecordBatch::decode_prefix(&self.bytes[*at..]).expect("was checked");
            for_each_record(&batch, |record| {
                if offsets.contains(&record.offset) {
                    found.push(StoredRecord {
                        offset: record.offset,
                        key: record.key.map(<[u8]>::to_vec),
                        value: record.value.unwrap_or_default().to_vec(),
                        timestamp: record.timestamp,
                        leader_epoch: header.partition_leader_epoch,
                        producer_id: header.producer_id,
                    });
                }
            })
            .expect("was checked");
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
    /// Enough room for the framing of any codec.
    const CODEC_OVERHEAD: usize = 1_024;

    let (mut header, mut count, mut room) = (batch.header(), 0, BATCH_HEADER_LEN);
    let mut first_timestamp = None;
    for_each_record(batch, |record| {
        if is_kept(record) {
            count += 1;
            first_timestamp.get_or_insert(record.timestamp);
        }
        room += record.packed_len() + RECORD_OVERHEAD;
    })?;
    if count == header.record_count {
        return Ok(batch.bytes().to_vec());
    }
    // Kafka's cleaner counts timestamps from the first record that it keeps.
    if count == 0 || !header.attributes.has_delete_horizon() {
        header.base_timestamp = first_timestamp.unwrap_or(-1);
    }
    let mut plain = vec![0; room];
    let mut builder = BatchRebuilder::new(&mut plain, &header)?;
    for_each_record(batch, |record| {
        if is_kept(record) {
            builder.append(record).expect("has room");
        }
    })?;
    let len = builder.finish();
    plain.truncate(len);
    if count == 0 {
        return Ok(plain);
    }
    let mut bytes = vec![0; 2 * len + CODEC_OVERHEAD];
    let plain = RecordBatch::decode(&plain)?.without_crc_checks();
    let len = plain.compress_into(batch.compression(), &mut bytes)?;
    bytes.truncate(len);
    Ok(bytes)
}

/// Calls `each` with the records of a batch that has been validated, and may be compressed.
pub(crate) fn for_each_record(
    batch: &RecordBatch,
    mut each: impl FnMut(&Record<'_>),
) -> Result<()> {
    let batch = batch.without_crc_checks();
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
