//! The cases. Each prepares a board, runs an image on it, and checks the result.

use crate::board::Board;
use crate::emulator::{Image, Profile};
use crate::inputs::{self, machine_code};
use crate::interface::{FIRST_TIMESTAMP, KEY, LARGE_VALUE, PASSWORD, READING, TOPIC, USER};
use kafka_codec::Message;
use kafka_codec::api::metadata::MetadataResponse;
use kafka_codec::record::{Compression, Record, RecordBatch, RecordHeader};
use kafka_codec_benches::samples;
use kafka_sim::Mechanism;
use std::{ops::Range, time::Duration};

/// The name of a case, the name of its image, and the function that measures it.
type Case = (&'static str, &'static str, fn(&Image) -> Count);

/// The image that downloads with an unpacker.
const UNPACKING: &str = "call_download_compressed";

pub(crate) const CASES: &[Case] = &[
    ("known-loop", "known_loop", known_loop),
    // The cost of a wake depends on how full the store's pages are, so this averages a whole round of them.
    ("wake/plain", "wake_plain", |image| wakes(image, 1..27)),
    ("wake/scram-first", "wake_scram", |image| wakes(image, 0..1)),
    ("wake/scram-second", "wake_scram", |image| wakes(image, 1..2)),
    ("wake/scram", "wake_scram", |image| wakes(image, 1..27)),
    ("call/produce", "call_produce", |image| produce(image, 1)),
    ("call/produce-large", "call_produce_large", upload),
    ("call/fetch-batches-of-50", "call_fetch", |image| fetch(image, &[], 50, 4_096)),
    ("call/fetch-batches-of-1", "call_fetch", |image| fetch(image, &[], 1, 256)),
    ("call/fetch-with-header", "call_fetch", |image| {
        fetch(image, &[RecordHeader { key: b"unit", value: Some(b"celsius") }], 50, 4_096)
    }),
    ("call/fetch-batches-twice", "call_fetch", |image| fetch(image, &[], 50, 256)),
    ("call/download", "call_download", |image| download_code(image, Compression::None)),
    ("call/download-lz4", UNPACKING, |image| download_code(image, Compression::Lz4)),
    ("call/download-gzip", UNPACKING, |image| download_code(image, Compression::Gzip)),
    ("call/download-lz4-log", UNPACKING, |image| {
        download(image, samples::content("log"), Compression::Lz4)
    }),
    ("call/download-gzip-log", UNPACKING, |image| {
        download(image, samples::content("log"), Compression::Gzip)
    }),
    ("call/download-lz4-binary", UNPACKING, |image| {
        download(image, samples::content("binary"), Compression::Lz4)
    }),
    ("call/download-gzip-binary", UNPACKING, |image| {
        download(image, samples::content("binary"), Compression::Gzip)
    }),
    ("produce/1", "produce_request", |image| produce(image, 1)),
    ("produce/50", "produce_request", |image| produce(image, 50)),
    ("metadata/structs", "structs", |image| structs(image, 12)),
    ("metadata/structs-v8", "structs", |image| structs(image, 8)),
    ("metadata/pinned", "pinned", |image| metadata(image, |from| samples::bytes(from, 12))),
    ("metadata/events", "events", |image| metadata(image, |from| samples::bytes(from, 12))),
    ("metadata/capture-leaders", "capture", capture),
    ("metadata/postcard", "postcard", |image| metadata(image, inputs::postcard)),
    ("metadata/minicbor", "minicbor", |image| metadata(image, inputs::cbor)),
    ("metadata/minicbor-tokens", "minicbor_tokens", |image| metadata(image, inputs::cbor)),
];

/// The instructions for some units of work, such as bytes or wakes.
pub(crate) struct Count {
    pub(crate) profile: Profile,
    pub(crate) units: usize,
}

impl Count {
    pub(crate) fn per_unit(&self) -> f64 {
        self.profile.values().sum::<u64>() as f64 / self.units as f64
    }
}

/// Runs the image, which has to output `expected`.
fn expect_output(image: &Image, mut board: Board, expected: &[u8], units: usize) -> Count {
    image.run(&mut board);
    assert!(board.output == expected, "the output is wrong");
    Count { profile: board.profile, units }
}

fn known_loop(image: &Image) -> Count {
    let count = expect_output(image, Board::new(&[0; 10_000]), &[], 10_000);
    assert!((4.0..4.01).contains(&count.per_unit()), "the meter counts wrongly");
    count
}

/// Wakes a new sensor once a minute, and counts the wakes with the numbers in `counted`.
fn wakes(image: &Image, counted: Range<usize>) -> Count {
    let mut board = Board::with_users(&[0xa5; 256], vec![(USER.into(), PASSWORD.into())]);
    board.cluster.enable_sasl_mechanism(Mechanism::ScramSha256);
    for wake in 0..counted.end {
        if wake == counted.start {
            board.profile.clear();
        }
        image.run(&mut board);
        board.cluster.advance(Duration::from_secs(60));
    }
    assert_eq!(board.cluster.values(TOPIC, 0), vec![READING; counted.end]);
    Count { profile: board.profile, units: counted.len() }
}

fn produce(image: &Image, records: usize) -> Count {
    let mut board = Board::new(&READING.repeat(records));
    image.run(&mut board);
    assert_eq!(board.cluster.values(TOPIC, 0), vec![READING; records]);
    Count { profile: board.profile, units: 1 }
}

fn upload(image: &Image) -> Count {
    let mut board = Board::new(&[]);
    board.flash = machine_code(LARGE_VALUE);
    image.run(&mut board);
    assert!(board.cluster.values(TOPIC, 0) == [board.flash], "the value is wrong");
    Count { profile: board.profile, units: LARGE_VALUE }
}

/// Returns a board whose topic has `count` copies of a batch.
fn with_batches(batch: &[u8], count: usize) -> Board {
    let board = Board::new(&[]);
    for _ in 0..count {
        board.cluster.append_batch(TOPIC, 0, &RecordBatch::decode(batch).unwrap());
    }
    board.cluster.advance(Duration::from_secs(1));
    board
}

fn download_code(image: &Image, compression: Compression) -> Count {
    download(image, &machine_code(LARGE_VALUE), compression)
}

fn download(image: &Image, value: &[u8], compression: Compression) -> Count {
    let batch = inputs::batch(&[Record { value: Some(value), ..Record::default() }], compression);
    expect_output(image, with_batches(&batch, 1), value, value.len())
}

/// Fetches 100 readings through a buffer of `incoming` bytes.
fn fetch(image: &Image, headers: &[RecordHeader<'_>], per_batch: usize, incoming: usize) -> Count {
    const RECORDS: usize = 100;
    let records = Vec::from_iter((0..per_batch as i64).map(|index| Record {
        timestamp: FIRST_TIMESTAMP + index * 1_000,
        key: Some(KEY),
        value: Some(READING),
        headers: headers.into(),
        ..Record::default()
    }));
    let mut board = with_batches(&inputs::batch(&records, Compression::None), RECORDS / per_batch);
    board.ram = vec![0; incoming];
    expect_output(image, board, &READING.repeat(RECORDS), RECORDS)
}

fn expect_sum(image: &Image, input: &[u8], response: &MetadataResponse<'_>) -> Count {
    let sum = crate::sum_metadata!(response, |array| array.iter());
    expect_output(image, Board::new(input), &sum.0.to_le_bytes(), 1)
}

fn metadata(image: &Image, encode: fn(&MetadataResponse<'static>) -> Vec<u8>) -> Count {
    let response = samples::metadata(10);
    expect_sum(image, &encode(&response), &response)
}

fn structs(image: &Image, version: i16) -> Count {
    let body = samples::bytes(&samples::metadata(10), version);
    // Older versions lack some of the sample's fields.
    let response = MetadataResponse::decode(version, &body).unwrap();
    expect_sum(image, &[&body[..], &[version as u8]].concat(), &response)
}

fn capture(image: &Image) -> Count {
    let response = samples::metadata(10);
    let partitions = response.topics.iter().flat_map(|topic| topic.partitions);
    let sum: i32 = partitions.map(|partition| partition.leader_id).sum();
    expect_output(image, Board::new(&samples::bytes(&response, 12)), &sum.to_le_bytes(), 1)
}
