//! Whole jobs on a batch that a stock compressor has written: reading it, fetching it, and writing the same records.

use super::CODEC;
use super::records::given;
use crate::case::{Case, Cases, FETCH, READ, WRITE};
use crate::replay::{Replay, TOPIC};
use crate::stock::Input;
use crate::visit::{Sum, Visit};
use kafka_codec::record::{
    BatchBuilder, BatchOptions, Compression, PartitionReader, Record, RecordBatch, StreamedRecord,
    Unpacker,
};
use kafka_codec::session::io::StdStream;
use kafka_codec::{Connection, Result};
use std::hint::black_box;

/// The size of a buffer that holds any of the batches, compressed or not, and the Fetch response around it.
const BATCH: usize = 1 << 20;
/// The size of the window in the README's program.
const WINDOW: usize = 16 << 20;

/// Adds the jobs on `input`, which a stock compressor has turned into `batch`. Returns the batch that this codec writes, so that a
/// peer can verify it.
pub fn add(all: &mut Vec<Case>, input: Input, batch: &'static [u8]) -> Vec<u8> {
    let mut cases = Cases { all, codec: CODEC, message: input.name, size: input.plain.len() };
    let mut buffer = vec![0; BATCH];
    cases.add(READ, move || read(black_box(batch), &mut buffer).unwrap_or(0));
    let mut consumer = Consumer::new(batch);
    cases.add(FETCH, move || consumer.fetch().unwrap_or(0));
    let mut producer = Producer::new(input);
    let written = producer.write().expect("a batch").to_vec();
    cases.add(WRITE, move || black_box(producer.write()).map_or(0, |batch| batch.len() as u64));
    written
}

fn read(batch: &[u8], buffer: &mut [u8]) -> Result<u64> {
    let mut sum = Sum::default();
    for record in RecordBatch::decode(batch)?.records_with(buffer)? {
        visit(&record?, &mut sum);
    }
    Ok(sum.0)
}

#[inline(always)]
fn visit(record: &Record<'_>, sum: &mut Sum) {
    record.offset.visit(sum);
    record.timestamp.visit(sum);
    record.key.visit(sum);
    record.value.visit(sum);
    sum.number(record.headers.len() as i64);
}

/// The connection and the buffers that a consumer keeps between its calls.
struct Consumer {
    kafka: Connection<'static, StdStream<Replay>>,
    unpacker: Unpacker<'static>,
    buffer: Vec<u8>,
}

impl Consumer {
    fn new(batch: &[u8]) -> Self {
        let (incoming, outgoing) = (vec![0; BATCH].leak(), vec![0; 512].leak());
        Self {
            kafka: Connection::new(StdStream::new(Replay::new(batch)), "bench", incoming, outgoing),
            unpacker: Unpacker::new(vec![0; WINDOW].leak()),
            buffer: vec![0; BATCH],
        }
    }

    /// Fetches the partition from its start, and returns the sum of its records.
    fn fetch(&mut self) -> Option<u64> {
        let (mut sum, mut reader) = (Sum::default(), PartitionReader::new(0));
        let mut records = self
            .kafka
            .fetch(TOPIC, 0, &mut reader, &mut self.buffer)
            .with_unpacker(&mut self.unpacker);
        while let Some(record) = records.next().ok()? {
            let StreamedRecord::Whole(record) = record else { return None };
            visit(&record, &mut sum);
        }
        records.finish();
        // A batch that does not fit in `incoming` is fetched twice, which would be another job.
        (self.kafka.io_mut().get_mut()?.take_requests() == 1).then_some(sum.0)
    }
}

/// The records to write, and the buffers that a producer keeps between its batches.
struct Producer {
    records: Vec<Record<'static>>,
    compression: Compression,
    plain: Vec<u8>,
    compressed: Vec<u8>,
}

impl Producer {
    fn new(input: Input) -> Self {
        let records = RecordBatch::decode(input.plain).and_then(|batch| batch.records());
        let records = records.expect("records").map(|record| given(record.expect("a record")));
        Self {
            records: records.collect(),
            compression: input.compression,
            plain: vec![0; BATCH],
            compressed: vec![0; 2 * BATCH],
        }
    }

    fn write(&mut self) -> Result<&[u8]> {
        let mut builder = BatchBuilder::new(&mut self.plain, BatchOptions::default())?;
        for record in black_box(&self.records) {
            builder.append(record)?;
        }
        let len = builder.finish();
        let plain = &self.plain[..len];
        if self.compression == Compression::None {
            return Ok(plain);
        }
        let len =
            RecordBatch::decode(plain)?.compress_into(self.compression, &mut self.compressed)?;
        Ok(&self.compressed[..len])
    }
}
