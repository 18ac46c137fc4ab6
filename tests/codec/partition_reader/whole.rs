//! A record that lies whole in a chunk is read at once, with the same results as from its events.

use super::streamed::response_of;
use super::*;
use fastrand::Rng;
use kafka_codec::api::fetch::FetchResponse;
use kafka_codec::record::Attributes;
use kafka_codec::{Decoder, Message};

/// Appends a varint, which is sometimes longer than needed.
fn put(rng: &mut Rng, out: &mut Vec<u8>, number: i64) {
    let mut left = (number << 1 ^ number >> 63) as u64;
    let mut padding = if rng.u8(..20) == 0 && left < 0x80 { rng.u8(1..5) } else { 0 };
    while left >= 0x80 || padding > 0 {
        out.push(left as u8 | 0x80);
        left >>= 7;
        padding = padding.saturating_sub(1);
    }
    out.push(left as u8);
}

fn put_bytes(rng: &mut Rng, out: &mut Vec<u8>, is_nullable: bool) {
    let len = [-i64::from(is_nullable), 0, rng.i64(0..8), rng.i64(0..90)][rng.usize(..4)];
    put(rng, out, len);
    out.extend((0..len).map(|_| rng.u8(..) >> rng.u8(..8)));
}

fn put_record(rng: &mut Rng, out: &mut Vec<u8>, offset: i64) {
    let mut body = vec![rng.u8(..)];
    let timestamp = rng.i64(..) >> [63, 50, rng.u8(..64)][rng.usize(..3)];
    let headers = rng.i64(-3..4).max(0);
    put(rng, &mut body, timestamp);
    put(rng, &mut body, offset);
    put_bytes(rng, &mut body, true);
    put_bytes(rng, &mut body, true);
    put(rng, &mut body, headers);
    for is_value in [false, true].repeat(headers as usize) {
        put_bytes(rng, &mut body, is_value);
    }
    put(rng, out, body.len() as i64);
    out.extend(body);
}

/// Returns a batch of up to 8 offsets, whose producer is 0 or 1. Some records are missing or have the offset of the one before.
fn draw_batch(rng: &mut Rng, base_offset: i64) -> Vec<u8> {
    let options =
        BatchOptions { producer_id: rng.i64(0..2), transactional: true, ..at(base_offset) };
    let mut bytes = batch(options, &[], base_offset + 7, Compression::None);
    let (mut offset, count) = (0, rng.i32(1..5));
    for _ in 0..count {
        put_record(rng, &mut bytes, offset);
        offset += [0, 1, 1, 1, 2][rng.usize(..5)];
    }
    let length = bytes.len() as i32 - 12;
    bytes[8..12].copy_from_slice(&length.to_be_bytes());
    let mut batch = RecordBatchMut::decode(&mut bytes).unwrap();
    const TRANSACTIONAL: i16 = 16;
    const LOG_APPEND_TIME: i16 = 8;
    let attributes = TRANSACTIONAL | if rng.bool() { LOG_APPEND_TIME } else { 0 };
    batch.set_attributes(Attributes(attributes)).set_record_count(count);
    batch.set_base_timestamp(rng.i64(..)).set_max_timestamp(rng.i64(..)).update_crc();
    bytes
}

/// Returns the body of a response. Up to `damage` bytes of each batch are changed, mostly before its checksum is computed.
fn draw_response(rng: &mut Rng, damage: usize) -> Vec<u8> {
    let mut log = vec![];
    for base_offset in (0..rng.i64(1..5)).map(|index| index * 8) {
        let mut bytes = match rng.u8(..8) {
            0 => marker(base_offset, 1, ControlType::Abort),
            _ => draw_batch(rng, base_offset),
        };
        for _ in 0..rng.usize(..=damage) {
            let at = rng.usize(..bytes.len()).max(rng.usize(..bytes.len().min(75)));
            bytes[at] = [0, 1, 0x80, bytes[at] ^ 1, bytes[at] ^ 2, rng.u8(..)][rng.usize(..6)];
        }
        if rng.u8(..4) > 0
            && let Ok(mut batch) = RecordBatchMut::decode(&mut bytes)
        {
            batch.update_crc();
        }
        log.extend(bytes);
    }
    let aborted = [AbortedTransaction { producer_id: 1, first_offset: 8, ..Default::default() }];
    response_of(&[partition(&log, &aborted)])
}

/// All that a program sees.
#[derive(Debug, PartialEq)]
struct Outcome {
    records: Vec<String>,
    error: Option<Error>,
    next_offset: i64,
}

/// Reads `body` in chunks with the sizes from `size`. The seed decides on the buffer, the first offset, and when and how to stop.
fn stream(mut body: &[u8], seed: u64, mut size: impl FnMut() -> usize) -> Outcome {
    let rng = &mut Rng::with_seed(seed);
    let mut reader = PartitionReader::new(rng.i64(-9..10).max(0));
    let mut buffer = vec![0xa5; rng.usize(..500)];
    let mut stream = reader.stream(&mut buffer);
    let (mut records, mut error, limit) = (vec![], None, rng.usize(1..20));
    let mut decoder = Decoder::new(&FetchResponse::SCHEMA, 12, body.len()).unwrap();
    'response: while !body.is_empty() {
        let mut chunk = body.split_off(..size().min(body.len())).unwrap();
        while let Some(event) = decoder.next(&mut chunk).unwrap() {
            while let Some(record) = stream.next(&event).transpose() {
                match record {
                    Ok(record) => records.push(format!("{record:?}")),
                    Err(fault) => error = Some(fault),
                }
                if error.is_some() || records.len() == limit {
                    break 'response;
                }
            }
        }
    }
    if rng.u8(..4) == 0 {
        stream.skip_batch();
    }
    Outcome { records, error, next_offset: reader.next_offset() }
}

/// Compares several splits of a response with its events, and returns what these give.
fn compare(seed: u64, damage: usize) -> Outcome {
    let rng = &mut Rng::with_seed(!seed);
    let body = draw_response(rng, damage);
    // No record fits into a chunk of one byte.
    let events = stream(&body, seed, || 1);
    assert_eq!(stream(&body, seed, || usize::MAX), events, "seed {seed}");
    for most in [30, 150, body.len()] {
        assert_eq!(stream(&body, seed, || rng.usize(1..=most)), events, "seed {seed}");
    }
    events
}

#[test]
fn valid_records_are_those_of_the_events() {
    let outcomes = Vec::from_iter((0..1_500).map(|seed| compare(seed, 0)));
    assert!(outcomes.iter().all(|outcome| outcome.error.is_none()));
    let records = || outcomes.iter().flat_map(|outcome| &outcome.records);
    assert!(records().filter(|record| record.starts_with("Whole")).count() > 2_000);
    assert!(records().filter(|record| record.starts_with("TooLarge")).count() > 200);
}

#[test]
fn damaged_records_have_the_results_and_errors_of_the_events() {
    let failed = (0..6_000).filter(|seed| compare(*seed, 2).error.is_some());
    assert!((1_500..5_000).contains(&failed.count()));
}
