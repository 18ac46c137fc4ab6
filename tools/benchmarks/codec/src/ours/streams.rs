//! The records of a Fetch response that arrives in pieces, read with `stream` and with `chunks`.

use super::CODEC;
use crate::case::{Case, Cases};
use crate::samples;
use crate::visit::{Sum, Visit};
use kafka_codec::api::fetch::{FetchResponse, FetchableTopicResponse, PartitionData};
use kafka_codec::record::{PartitionReader, RecordEvent, StreamedRecord};
use kafka_codec::{Decoder, Event, Message, Records, Result};
use std::hint::black_box;

pub(super) fn add(all: &mut Vec<Case>) {
    for (message, count, value) in
        [("batches-of-50", 50, 20), ("batches-of-1", 1, 20), ("large-values", 10, 1_000)]
    {
        let body = response(count, value);
        let mut cases = Cases { all, codec: CODEC, message, size: body.len() };
        // Pieces of 4,096 bytes have most records whole, and those of 16 bytes have none.
        cases.add("stream-4096", move || stream(black_box(body), 4_096).unwrap_or(0));
        cases.add("stream-16", move || stream(black_box(body), 16).unwrap_or(0));
        cases.add("chunks-4096", move || chunks(black_box(body), 4_096).unwrap_or(0));
    }
}

/// Returns a response with 100 records, in batches of `count`.
fn response(count: usize, value: usize) -> &'static [u8] {
    let batches = (0..100).step_by(count).map(|offset| samples::batch(offset, count, value));
    let log = Vec::from_iter(batches).concat();
    let partitions = [PartitionData { records: Some(Records(&log)), ..Default::default() }];
    let topics =
        [FetchableTopicResponse { partitions: (&partitions).into(), ..Default::default() }];
    let response = FetchResponse { responses: (&topics).into(), ..Default::default() };
    samples::bytes(&response, samples::FETCH).leak()
}

fn stream(body: &[u8], size: usize) -> Result<u64> {
    let (mut reader, mut buffer, mut sum) = (PartitionReader::new(0), [0; 2_048], Sum::default());
    let mut records = reader.stream(&mut buffer);
    walk(body, size, |event| {
        while let Some(StreamedRecord::Whole(record)) = records.next(event)? {
            record.offset.visit(&mut sum);
            record.value.visit(&mut sum);
        }
        Ok(())
    })?;
    Ok(sum.0)
}

fn chunks(body: &[u8], size: usize) -> Result<u64> {
    let (mut reader, mut buffer, mut sum) = (PartitionReader::new(0), [0; 256], Sum::default());
    let mut parts = reader.chunks(&mut buffer);
    walk(body, size, |event| {
        while let Some(part) = parts.next(event)? {
            if let RecordEvent::Value(Some(chunk)) = part {
                chunk.bytes.visit(&mut sum);
            }
        }
        Ok(())
    })?;
    Ok(sum.0)
}

fn walk(
    body: &[u8],
    size: usize,
    mut each: impl FnMut(&Event<'_, '_>) -> Result<()>,
) -> Result<()> {
    let mut decoder = Decoder::new(&FetchResponse::SCHEMA, samples::FETCH, body.len())?;
    for mut piece in body.chunks(size) {
        while let Some(event) = decoder.next(&mut piece)? {
            each(&event)?;
        }
    }
    decoder.finish()
}
