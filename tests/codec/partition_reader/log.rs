//! Batches, and the log of a broker that answers fetch requests with them.

use kafka_codec::api::fetch::AbortedTransaction;
use kafka_codec::record::{
    BatchBuilder, BatchOptions, Compression, ControlType, LegacyBuilder, LegacyMessage,
    LegacyOptions, Record, RecordBatch, RecordBatchMut,
};
use proptest::prelude::*;
use proptest::sample::Index;

/// Returns a batch with records at these offsets. Compaction may have removed records up to
/// `last_offset`.
pub(crate) fn batch(
    options: BatchOptions,
    offsets: &[i64],
    last_offset: i64,
    codec: Compression,
) -> Vec<u8> {
    let mut buffer = vec![0xa5; 4_096];
    let mut builder = BatchBuilder::new(&mut buffer, options).unwrap();
    for offset in offsets {
        let value = offset.to_string().repeat(3);
        let record = Record { offset: *offset, value: Some(value.as_bytes()), ..Record::default() };
        builder.append_with_offset(&record).unwrap();
    }
    let len = builder.finish();
    let mut batch = RecordBatchMut::decode(&mut buffer[..len]).unwrap();
    batch.set_last_offset_delta((last_offset - options.base_offset) as i32).update_crc();
    if codec == Compression::None || offsets.is_empty() {
        return buffer[..len].to_vec();
    }
    let mut packed = vec![0xa5; 8_192];
    let plain = RecordBatch::decode(&buffer[..len]).unwrap();
    let len = plain.compress_into(codec, &mut packed).unwrap();
    packed[..len].to_vec()
}

pub(crate) fn at(base_offset: i64) -> BatchOptions {
    BatchOptions { base_offset, ..BatchOptions::default() }
}

pub(crate) fn plain(offsets: &[i64], last_offset: i64) -> Vec<u8> {
    batch(at(offsets[0]), offsets, last_offset, Compression::None)
}

pub(crate) fn marker(offset: i64, producer_id: i64, control: ControlType) -> Vec<u8> {
    let options = BatchOptions { producer_id, transactional: true, control: true, ..at(offset) };
    let mut buffer = [0xa5; 128];
    let mut builder = BatchBuilder::new(&mut buffer, options).unwrap();
    let (key, value) = (control.key(), [0; 6]);
    builder.append(&Record { key: Some(&key), value: Some(&value), ..Record::default() }).unwrap();
    let len = builder.finish();
    buffer[..len].to_vec()
}

/// Returns messages of magic 0 or 1 at these offsets, in a wrapper if there is a codec.
pub(crate) fn legacy(magic: i8, offsets: &[i64], codec: Compression) -> Vec<u8> {
    let mut buffer = vec![0xa5; 4_096];
    let options = LegacyOptions { magic, ..LegacyOptions::default() };
    let mut builder = LegacyBuilder::new(&mut buffer, options).unwrap();
    let is_relative = magic == 1 && codec != Compression::None;
    for offset in offsets {
        let value = offset.to_string().repeat(3);
        let offset = if is_relative { offset - offsets[0] } else { *offset };
        let record = Record { offset, value: Some(value.as_bytes()), ..Record::default() };
        builder.append_with_offset(&record).unwrap();
    }
    let len = builder.finish();
    if codec == Compression::None {
        return buffer[..len].to_vec();
    }
    let mut packed = vec![0xa5; 8_192];
    let last = *offsets.last().unwrap();
    let set = &buffer[..len];
    let len = LegacyMessage::compress_messages(set, last, codec, &mut packed).unwrap();
    packed[..len].to_vec()
}

/// A part of a log.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Part {
    Batch(Compression),
    Legacy(i8, Compression),
    /// Starts a transaction of this producer, which is ended later.
    Transaction(i64, Compression),
    End(i64, ControlType),
}

pub(crate) const CODECS: &[Compression] =
    &[Compression::None, Compression::Gzip, Compression::Snappy, Compression::Lz4];

pub(crate) fn part() -> impl Strategy<Value = Part> {
    let codec = || proptest::sample::select(CODECS);
    prop_oneof![
        3 => codec().prop_map(Part::Batch),
        2 => (0i8..2, codec()).prop_map(|(magic, codec)| Part::Legacy(magic, codec)),
        2 => (0i64..3, codec()).prop_map(|(producer, codec)| Part::Transaction(producer, codec)),
        2 => (0i64..3, any::<bool>()).prop_map(|(producer, commits)| {
            let end = if commits { ControlType::Commit } else { ControlType::Abort };
            Part::End(producer, end)
        }),
    ]
}

/// The log of a broker.
#[derive(Default)]
pub(crate) struct Log {
    /// The offset after each batch, and its bytes.
    pub(crate) batches: Vec<(i64, Vec<u8>)>,
    /// The producer id, the first offset and the offset of the marker of each aborted transaction.
    pub(crate) aborted: Vec<(i64, i64, i64)>,
    /// The offsets of the records that a consumer should get.
    pub(crate) expected: Vec<i64>,
    pub(crate) end: i64,
}

impl Log {
    /// Creates a log whose batches have four offsets each. Compaction has left the records for which
    /// `kept` has a bit.
    pub(crate) fn new(parts: &[(Part, u8)]) -> Self {
        let mut log = Self::default();
        let mut open: [Vec<i64>; 3] = Default::default();
        let mut first: [Option<i64>; 3] = [None; 3];
        for (part, kept) in parts {
            let begin = log.end;
            let offsets: Vec<i64> =
                (0..4).filter(|bit| kept >> bit & 1 != 0).map(|bit| begin + bit).collect();
            let (bytes, len) = match *part {
                Part::Batch(codec) => {
                    log.expected.extend(&offsets);
                    (batch(at(begin), &offsets, begin + 3, codec), 4)
                }
                Part::Legacy(..) if offsets.is_empty() => continue,
                Part::Legacy(magic, codec) => {
                    log.expected.extend(&offsets);
                    (legacy(magic, &offsets, codec), offsets.last().unwrap() + 1 - begin)
                }
                Part::Transaction(producer, codec) => {
                    open[producer as usize].extend(&offsets);
                    first[producer as usize].get_or_insert(begin);
                    let options =
                        BatchOptions { producer_id: producer, transactional: true, ..at(begin) };
                    (batch(options, &offsets, begin + 3, codec), 4)
                }
                Part::End(producer, end) => {
                    let records = std::mem::take(&mut open[producer as usize]);
                    let Some(first) = first[producer as usize].take() else { continue };
                    match end {
                        ControlType::Commit => log.expected.extend(records),
                        _ => log.aborted.push((producer, first, begin)),
                    }
                    (marker(begin, producer, end), 1)
                }
            };
            log.end = begin + len;
            log.batches.push((log.end, bytes));
        }
        // Consumers must not read beyond the start of the first open transaction.
        if let Some(stable) = first.into_iter().flatten().min() {
            log.batches.retain(|(end, _)| *end <= stable);
            log.expected.retain(|offset| *offset < stable);
            log.end = stable;
        }
        log.expected.sort_unstable();
        log
    }

    /// Returns all batches with some bytes changed, and right checksums.
    pub(crate) fn damaged(&self, changes: Vec<(Index, Index, u8)>) -> Vec<u8> {
        let mut batches = self.batches.clone();
        for (index, at, byte) in changes {
            let (_, bytes) = index.get_mut(&mut batches);
            // Most checks are on the first bytes.
            let front = bytes.len().min(80);
            bytes[at.index(front)] = byte;
            if let Ok(mut batch) = RecordBatchMut::decode(bytes) {
                batch.update_crc();
            }
        }
        batches.into_iter().flat_map(|(_, bytes)| bytes).collect()
    }

    /// Answers a request. The first batch is complete, and the rest is truncated at `max` bytes.
    pub(crate) fn fetch(
        &self,
        offset: i64,
        max: usize,
    ) -> (Vec<u8>, Vec<AbortedTransaction<'static>>) {
        let mut bytes = vec![];
        for (_, batch) in self.batches.iter().filter(|(end, _)| *end > offset) {
            let room = if bytes.is_empty() { batch.len() } else { max.saturating_sub(bytes.len()) };
            bytes.extend(batch.iter().take(room));
        }
        let in_range = self.aborted.iter().filter(|(_, _, marker)| *marker >= offset);
        let aborted = in_range.map(|(producer_id, first_offset, _)| AbortedTransaction {
            producer_id: *producer_id,
            first_offset: *first_offset,
            ..Default::default()
        });
        (bytes, aborted.collect())
    }
}
