//! The cases. Each prepares a board, runs an image on it, and checks the result.

use crate::board::Board;
use crate::builds::Build;
use crate::emulator::{Image, Profile};
use crate::inputs::{self, machine_code};
use crate::interface::{CHUNK, FREE_MEMORY, LARGE_VALUE, PASSWORD, READING, TOPIC, USER};
use crate::samples::{Sample, offset_commit, old_metadata};
use kafka_codec::api::produce::{
    PartitionProduceData, ProduceRequest, ProduceResponse, TopicProduceData,
};
use kafka_codec::frame::{self, RequestHeader};
use kafka_codec::record::{Compression, Record, RecordBatch, RecordHeader};
use kafka_codec::{Message, Records};
use kafka_codec_benches::samples;
use kafka_sim::Mechanism;
use std::{ops::Range, time::Duration};

/// A measurement of an image.
pub(crate) struct Case<'s> {
    pub(crate) name: String,
    pub(crate) image: String,
    pub(crate) builds: Vec<Build>,
    pub(crate) measure: Box<dyn Fn(&Image) -> Count + Sync + 's>,
}

/// Returns all cases, in the order of the table.
pub(crate) fn all(samples: &[Sample]) -> Vec<Case<'_>> {
    let mut cases = Vec::new();
    for (name, image, measure) in PROGRAMS {
        cases.push(Case::new(name, image, &Build::ALL, measure));
    }
    cases.push(Case::new("gateway/produce", "gateway", &[Build::M4], gateway));
    for sample in samples {
        // Each image takes seconds to build, so only the readers of one message run in all builds.
        let is_metadata = sample.name == "metadata";
        let reading: &[Build] = if is_metadata { &Build::ALL } else { &[Build::M4] };
        let mut add = |ways: &'static [Way], builds| {
            for (way, measure) in ways {
                let name = format!("{}/{way}", sample.name);
                let image = image_of(&sample.name, way);
                cases.push(Case::new(&name, &image, builds, |image| measure(image, sample)));
            }
        };
        if is_metadata {
            add(READING_METADATA, reading);
        }
        add(READING_WAYS, reading);
        add(WRITING_WAYS, &[Build::M4]);
        add(COPYING_WAYS, &[Build::M4]);
    }
    let image = image_of("offset-commit", "capture-write");
    let measure = |image: &Image| write(image, &offset_commit());
    cases.push(Case::new("offset-commit/capture-write", &image, &[Build::M4], measure));
    cases
}

impl<'s> Case<'s> {
    fn new(
        name: &str,
        image: &str,
        builds: &[Build],
        measure: impl Fn(&Image) -> Count + Sync + 's,
    ) -> Self {
        Self {
            name: name.into(),
            image: image.into(),
            builds: builds.into(),
            measure: Box::new(measure),
        }
    }
}

/// The name of a way to read or write any message, and the function that measures it.
type Way = (&'static str, fn(&Image, &Sample) -> Count);

const READING_WAYS: &[Way] = &[
    ("structs", structs),
    ("capture", |image, sample| capture(image, sample, sample.captured)),
    ("capture-512", |image, sample| capture_chunks(image, sample, sample.captured, 512)),
    // Chunks of 512 bytes do not split the smaller samples.
    ("capture-halves", |image, sample| {
        capture_chunks(image, sample, sample.captured, sample.body.len().div_ceil(2) as u16)
    }),
    ("capture-64", |image, sample| capture_chunks(image, sample, sample.captured, 64)),
    ("capture-all", |image, sample| capture_chunks(image, sample, &[""], CHUNK)),
    ("events", |image, sample| read(image, &sample.body, sample)),
    ("postcard", |image, sample| read(image, &sample.value.postcard(), sample)),
    ("minicbor", |image, sample| read(image, &sample.value.cbor(), sample)),
    ("minicbor-tokens", |image, sample| read(image, &sample.value.cbor(), sample)),
];
const READING_METADATA: &[Way] = &[
    ("pinned", |image, sample| read(image, &sample.body, sample)),
    ("structs-v8", |image, _| structs(image, &old_metadata())),
    ("brokers", |image, sample| capture(image, sample, BROKERS)),
    ("brokers-512", |image, sample| capture_chunks(image, sample, BROKERS, 512)),
    ("brokers-256", |image, sample| capture_chunks(image, sample, BROKERS, 256)),
];
const WRITING_WAYS: &[Way] = &[
    ("encode", write),
    ("compose", write),
    ("capture-write", write),
    ("encoder", write),
    ("by-hand", write),
];
const COPYING_WAYS: &[Way] = &[
    ("transcoder", |image, sample| {
        copy(image, &sample.body, &[sample.api_key as u8, sample.version as u8])
    }),
    ("minicbor-copy", |image, sample| copy(image, &sample.value.cbor(), &[])),
];

/// The paths of the fields that the example in the documentation of `capture!` keeps.
const BROKERS: &[&str] = &["brokers.host", "brokers.port", "cluster_id"];

/// Returns the name of the image for a message and a way.
fn image_of(message: &str, way: &str) -> String {
    match way {
        // These programs have no code for a particular message, so one image serves all messages.
        "minicbor-tokens" | "minicbor-copy" | "transcoder" => way.replace('-', "_"),
        "capture-512" | "capture-halves" | "capture-64" => image_of(message, "capture-chunks"),
        "brokers-512" | "brokers-256" => image_of(message, "brokers-chunks"),
        "structs-v8" => image_of(message, "structs"),
        _ => format!("{message}_{way}").replace('-', "_"),
    }
}

/// The name of a case, the name of its image, and the function that measures it.
type Program = (&'static str, &'static str, fn(&Image) -> Count);

/// The image that downloads with an unpacker.
const UNPACKING: &str = "call_download_compressed";

const PROGRAMS: &[Program] = &[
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
    let mut board = with_batches(&inputs::readings(per_batch, headers), RECORDS / per_batch);
    board.ram = vec![0; incoming];
    expect_output(image, board, &READING.repeat(RECORDS), RECORDS)
}

/// Passes a request with one small record to the broker, and its response back.
fn gateway(image: &Image) -> Count {
    /// The newest version of Produce that passes a filter.
    const VERSION: i16 = 12;
    let batch = inputs::readings(1, &[]);
    let partitions =
        [PartitionProduceData { records: Some(Records(&batch)), ..Default::default() }];
    let topics = [TopicProduceData {
        name: TOPIC,
        partition_data: (&partitions).into(),
        ..Default::default()
    }];
    let header = RequestHeader::of(&ProduceRequest::SCHEMA, VERSION, 1, Some(USER));
    let mut buffer = [0; 256];
    let request =
        frame::encode_request(&header, &ProduceRequest::new((&topics).into()), &mut buffer)
            .unwrap();

    let mut board = Board::new(request);
    board.flash = request.to_vec();
    image.run(&mut board);
    assert_eq!(board.cluster.values(TOPIC, 0), [READING]);
    // The frame's size, the correlation ID and no tagged fields precede the body.
    let size = board.output.len() as u32 - 4;
    let header = [&size.to_be_bytes()[..], &header.correlation_id.to_be_bytes(), &[0]].concat();
    let body = board.output.strip_prefix(&header[..]).expect("the header is right");
    let response = ProduceResponse::decode(VERSION, body).unwrap();
    assert_eq!(response.only().map(|partition| partition.base_offset), Ok(0));
    Count { profile: board.profile, units: 1 }
}

/// Runs an image that reads all values of the sample from `input`.
fn read(image: &Image, input: &[u8], sample: &Sample) -> Count {
    expect_output(image, Board::new(input), &sample.value.sum(), 1)
}

fn structs(image: &Image, sample: &Sample) -> Count {
    read(image, &[&sample.body[..], &[sample.version as u8]].concat(), sample)
}

/// Runs an image that captures the fields at `paths` from the whole sample.
fn capture(image: &Image, sample: &Sample, paths: &[&str]) -> Count {
    expect_output(image, Board::new(&sample.body), &sample.value.sum_of(paths), 1)
}

/// Runs an image that captures the fields at `paths` from chunks of `size` bytes.
fn capture_chunks(image: &Image, sample: &Sample, paths: &[&str], size: u16) -> Count {
    let input = [&sample.body[..], &size.to_le_bytes()].concat();
    expect_output(image, Board::new(&input), &sample.value.sum_of(paths), 1)
}

/// Runs an image that copies `message`. Its input ends with `arguments`.
fn copy(image: &Image, message: &[u8], arguments: &[u8]) -> Count {
    let input = [&[0xa5; FREE_MEMORY], message, arguments].concat();
    expect_output(image, Board::new(&input), message, 1)
}

fn write(image: &Image, sample: &Sample) -> Count {
    expect_output(image, Board::new(&sample.value.loader_input()), &sample.body, 1)
}
