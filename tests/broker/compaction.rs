//! The log of a compacted topic has batches with gaps and batches without records. `read_records` reads it
//! like Kafka's own consumer, and `BatchRebuilder` writes the same batches again.

use super::brokers;
use super::clients::{example, java};
use super::topic::{Topic, Transaction, batch, producer};
use kafka_codec::Array;
use kafka_codec::api::fetch::{FetchPartition, FetchRequest, FetchResponse, FetchTopic};
use kafka_codec::record::{
    BatchHeader, BatchOptions, BatchRebuilder, Compression, Record, RecordBatch,
};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// The writer of a batch.
#[derive(Clone, Copy)]
enum By {
    Producer(Compression),
    IdempotentProducer,
    CommittedTransaction,
    AbortedTransaction,
}

/// Batches that will be compacted, with one record for each of the keys. The newest record of each key
/// stays, unless it was aborted.
const OLD: [(By, &str); 10] = [
    (By::Producer(Compression::None), "abcd"),
    (By::Producer(Compression::Gzip), "efgh"),
    (By::Producer(Compression::Snappy), "ijk"),
    (By::Producer(Compression::Lz4), "lmn"),
    (By::Producer(Compression::Zstd), "opq"),
    (By::IdempotentProducer, "rstuvwxyz0"),
    (By::Producer(Compression::None), "12"),
    (By::CommittedTransaction, "3a"),
    (By::AbortedTransaction, "4b"),
    (By::Producer(Compression::None), "cghjlnpqrstuvwxyz012"),
];

/// The offsets of each batch after compaction, and those of its records. The last batch of an
/// idempotent producer stays without its records, to keep the sequence number. That of the aborted
/// transaction, 32..=33, stays in Kafka 3.9 but not in 4.4.
const COMPACTED: [&str; 10] = [
    "0..=3 None [1, 3]",
    "4..=7 Gzip [4, 5]",
    "8..=10 Snappy [8, 10]",
    "11..=13 Lz4 [12]",
    "14..=16 Zstd [14]",
    "17..=26 None []",
    "29..=30 None [29, 30]",
    "31..=31 marker [31]",
    "34..=34 marker [34]",
    "35..=54 None [35, 36, 37, 38, 39, 40, 41, 42, 43, 44, 45, 46, 47, 48, 49, 50, 51, 52, 53, 54]",
];

/// Batches that are too new to be compacted.
const NEW: [(By, &str); 4] = [
    (By::Producer(Compression::None), "5b"),
    (By::AbortedTransaction, "67"),
    (By::CommittedTransaction, "8"),
    (By::AbortedTransaction, "9"),
];

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn consume_reads_a_compacted_log_like_java() {
    compacted_topic("compacted");
    let printed = java(&["compacted", "consume"]);
    let committed: Vec<_> = printed
        .split_inclusive('\n')
        .map(|line| (line.split(' ').next().and_then(|offset| offset.parse().ok()), line))
        .collect();
    assert_eq!(committed.last(), Some(&(Some(60), "60 860\n")));
    for from in 0..=60 {
        let lines = committed.iter().filter(|(offset, _)| *offset >= Some(from));
        let expected: Vec<_> = lines.map(|(_, line)| *line).collect();
        let arguments = ["compacted", &from.to_string(), &expected.len().to_string()];
        assert_eq!(example("read_records", &brokers()[0], &arguments, ""), expected.concat());
    }
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn compacted_batches_are_rebuilt_to_the_same_bytes() {
    let mut topic = compacted_topic("compacted-rebuilt");
    let (mut plain, mut rebuilt) = ([0; 4_096], [0; 4_096]);
    let mut seen = vec![];
    for (header, _) in topic.batches() {
        let fetched = fetch(&mut topic, header.base_offset);
        let (batch, _) = RecordBatch::decode_prefix(&fetched).expect("is a batch");
        // Compressors differ in their output, so the batches are compared without compression.
        let len = batch.decompress_into(&mut plain).expect("has room");
        let expected = RecordBatch::decode(&plain[..len]).expect("is a batch");

        let mut builder = BatchRebuilder::new(&mut rebuilt, &batch.header()).expect("has room");
        let mut offsets = vec![];
        for record in expected.records().expect("is right").with_own_timestamps() {
            let record = record.expect("is right");
            builder.append(&record).expect("has room");
            offsets.push(record.offset);
        }
        let len = builder.finish();
        assert_eq!(&rebuilt[..len], expected.bytes(), "{batch}");
        seen.push(describe(&(batch.header(), offsets)));
    }
    assert!(COMPACTED.iter().all(|&batch| seen.iter().any(|other| other == batch)), "{seen:#?}");
}

/// Creates a topic with the batches of `OLD` and `NEW`, and waits until the broker has compacted it.
fn compacted_topic(name: &str) -> Topic {
    let settings = [
        ("cleanup.policy", "compact"),
        // Compacts segments even if only a small part of them can be removed.
        ("min.cleanable.dirty.ratio", "0"),
        // Only compacts records that are older than 1 ms, which excludes those from the future and all
        // after them.
        ("min.compaction.lag.ms", "1"),
        // Limits the index of a segment to one entry, so that each batch gets its own segment. A
        // response contains records of only one segment, so `read_records` gets the batches one by one.
        ("segment.index.bytes", "12"),
    ];
    let mut topic = Topic::create(name, &[1], &settings);
    let now = SystemTime::now().duration_since(UNIX_EPOCH).expect("is later").as_millis() as i64;
    write(&mut topic, now, &OLD);
    write(&mut topic, now + 1_800_000, &NEW);
    wait_for_compaction(&mut topic);
    topic
}

/// Returns the bytes of the batches from `offset` on.
fn fetch(topic: &mut Topic, offset: i64) -> Vec<u8> {
    let partitions = [FetchPartition::new(0, offset)];
    let topics = [FetchTopic {
        topic: &topic.name,
        topic_id: topic.id,
        partitions: Array::Items(&partitions),
        ..Default::default()
    }];
    let request =
        FetchRequest { isolation_level: 0, topics: Array::Items(&topics), ..Default::default() };
    let response: FetchResponse<'_> = topic.leader.call(&request).expect("is answered");
    let partition = response.responses.get(0).and_then(|topic| topic.partitions.get(0));
    partition.and_then(|partition| partition.records).expect("has records").0.to_vec()
}

/// Writes batches with one record for each key. Each value is the key and the offset.
fn write(topic: &mut Topic, timestamp: i64, batches: &[(By, &str)]) {
    for (by, keys) in batches {
        let end = topic.end();
        let values: Vec<_> =
            (end..).zip(keys.chars()).map(|(offset, key)| format!("{key}{offset}")).collect();
        let record = |value| Record { timestamp, value: Some(value), ..Default::default() };
        let records: Vec<_> = values
            .iter()
            .map(|value| Record { key: value.as_bytes().get(..1), ..record(value.as_bytes()) })
            .collect();
        let transaction = format!("{}-{end}", topic.name);
        match *by {
            By::Producer(codec) => {
                topic.append_batch(None, &batch(BatchOptions::default(), codec, &records));
            }
            By::IdempotentProducer => {
                let options = producer(&mut topic.leader, None);
                topic.append_batch(None, &batch(options, Compression::None, &records));
            }
            By::CommittedTransaction => {
                Transaction::begin(&transaction, topic, &records).end(topic, true);
            }
            By::AbortedTransaction => {
                Transaction::begin(&transaction, topic, &records).end(topic, false);
            }
        }
    }
}

fn wait_for_compaction(topic: &mut Topic) {
    let mut batches: Vec<String> = vec![];
    for _ in 0..100 {
        batches = topic.batches().iter().map(describe).collect();
        if COMPACTED.iter().all(|&batch| batches.iter().any(|other| other == batch)) {
            return;
        }
        std::thread::sleep(Duration::from_millis(100));
    }
    panic!("after 10 s the log still is {batches:#?}");
}

fn describe((header, records): &(BatchHeader, Vec<i64>)) -> String {
    let offsets = header.base_offset..=header.last_offset();
    if header.attributes.is_control() {
        format!("{offsets:?} marker {records:?}")
    } else {
        format!("{offsets:?} {:?} {records:?}", header.attributes.compression())
    }
}
