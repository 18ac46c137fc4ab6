//! Records: decoding a Fetch response, building a batch, and the CRC.

use super::CODEC;
use crate::case::{BUILD, CRC, Case, Cases, VISIT};
use crate::samples;
use crate::shapes::{Sample, record_count};
use crate::visit::{Sum, Visit};
use kafka_codec::api::fetch::FetchResponse;
use kafka_codec::record::{
    Batch, BatchBuilder, BatchOptions, Batches, Record, RecordBatch, RecordHeader,
};
use kafka_codec::{Message, Result};
use std::hint::black_box;

pub(super) fn add(all: &mut Vec<Case>, shapes: &[Sample]) {
    for message in samples::WHOLE_FETCHES {
        let (version, bytes) = samples::encoded(message);
        let mut cases = Cases { all, codec: CODEC, message, size: bytes.len() };
        cases.add(VISIT, move || batches(version, black_box(bytes), records));
        cases.add(CRC, move || {
            batches(version, black_box(bytes), |batch, sum| {
                sum.number(1);
                batch.verify_crc()
            })
        });
        cases.add("visit-no-crc", move || {
            batches(version, black_box(bytes), |batch, sum| {
                records(&batch.without_crc_checks(), sum)
            })
        });
    }
    for sample in shapes {
        shape(all, sample);
    }
    let bytes = samples::large_batch();
    let batch = RecordBatch::decode(bytes).expect("a batch");
    let size = samples::crc_covered(bytes).len();
    let mut cases = Cases { all, codec: CODEC, message: "crc-1m", size };
    cases.add(CRC, move || u64::from(black_box(&batch).computed_crc()));
}

/// Decodes a Fetch response, and passes each batch to a function.
#[inline(always)]
fn batches(
    version: i16,
    bytes: &[u8],
    mut each: impl FnMut(&RecordBatch<'_>, &mut Sum) -> Result<()>,
) -> u64 {
    let mut sum = Sum::default();
    let Ok(body) = FetchResponse::decode(version, bytes) else { return 0 };
    for topic in &body.responses {
        for partition in &topic.partitions {
            for batch in Batches::new(partition.records.unwrap_or_default().0) {
                let Ok(Batch::Records(batch)) = batch else { return 0 };
                if each(&batch, &mut sum).is_err() {
                    return 0;
                }
            }
        }
    }
    sum.0
}

#[inline(always)]
fn records(batch: &RecordBatch<'_>, sum: &mut Sum) -> Result<()> {
    for record in batch.records()? {
        let record = record?;
        record.offset.visit(sum);
        record.timestamp.visit(sum);
        record.key.visit(sum);
        record.value.visit(sum);
        sum.number(record.headers.len() as i64);
    }
    Ok(())
}

/// Reads and builds a batch.
fn shape(all: &mut Vec<Case>, sample: &Sample) {
    let Sample { name: message, bytes } = *sample;
    let mut cases = Cases { all, codec: CODEC, message, size: bytes.len() };
    cases.add(VISIT, move || {
        let mut sum = Sum::default();
        let visited =
            RecordBatch::decode(black_box(bytes)).and_then(|batch| records(&batch, &mut sum));
        visited.map_or(0, |()| sum.0)
    });
    let batch = RecordBatch::decode(bytes).expect("a batch");
    let given = batch.records().expect("records").map(|record| given(record.expect("a record")));
    let given: &'static [Record<'static>] = Vec::leak(given.collect());
    let mut buffer = vec![0_u8; bytes.len()];
    cases.add(BUILD, move || {
        let mut build = || -> Result<usize> {
            let mut builder = BatchBuilder::new(black_box(&mut buffer), BatchOptions::default())?;
            for record in black_box(given) {
                builder.append(record)?;
            }
            Ok(builder.finish())
        };
        build().map_or(0, |_| record_count(&buffer))
    });
}

/// Returns the record as a producer has it, with headers that are not encoded.
pub(super) fn given(record: Record<'static>) -> Record<'static> {
    let headers: &'static [RecordHeader<'static>] = Vec::leak(record.headers.iter().collect());
    Record { headers: headers.into(), ..record }
}
