//! The tutorial's `download` returns one value at a time, whatever the batches are.

use crate::simulated::World;
use crate::tutorial::{read::read, upload::download};
use kafka_codec::AsyncConnection;
use kafka_codec::record::{
    Batch, BatchOptions, Batches, Compression, PartitionReader, Record, RecordBatch,
    StreamedRecord, encode_batch,
};
use kafka_sim::{Cluster, Settings};
use std::time::Duration;

const HOUR: Duration = Duration::from_secs(3_600);

fn world() -> World {
    let world = World::new(Cluster::new(Settings { brokers: 1, ..Settings::default() }));
    world.cluster.create_topic("readings", 1);
    world.cluster.create_topic("images", 1);
    world
}

/// Appends a batch to both topics of the tutorial.
fn append(world: &World, values: &[Option<&[u8]>]) {
    let timestamp = world.cluster.timestamp();
    let records = values.iter().map(|&value| Record { timestamp, value, ..Record::default() });
    let mut buffer = [0; 4_096];
    let len = encode_batch(BatchOptions::default(), records, &mut buffer).unwrap();
    for topic in ["readings", "images"] {
        world.cluster.append_batch(topic, 0, &RecordBatch::decode(&buffer[..len]).unwrap());
    }
}

/// Returns the values that `download` passes until it finds no new one.
fn download_all(world: &World, reader: &mut PartitionReader) -> Vec<Vec<u8>> {
    let program = async {
        let ([incoming, outgoing], mut values) = (&mut [[0; 512]; 2], vec![]);
        let socket = world.connect("localhost:9092").unwrap();
        let kafka = &mut AsyncConnection::new(socket, "boiler-7", incoming, outgoing);
        loop {
            let mut value = vec![];
            let program = |at: usize, page: &[u8]| {
                assert_eq!(at, value.len());
                value.extend(page);
            };
            let Some(len) = download(kafka, reader, program).await.unwrap() else { return values };
            assert_eq!(len, value.len());
            values.push(value);
        }
    };
    world.run(HOUR, program).unwrap()
}

#[test]
fn a_record_that_is_too_large_is_downloaded_by_its_offset() {
    let (world, values) = (world(), [4, 3_000, 5, 6].map(|len| vec![len as u8; len]));
    append(&world, &values.each_ref().map(|value| Some(&value[..])));
    let (reader, mut too_large) = (&mut PartitionReader::new(0), vec![]);
    world.run(HOUR, async {
        let (socket, [incoming, outgoing]) = (world.connect("localhost:9092"), &mut [[0; 512]; 2]);
        let kafka = &mut AsyncConnection::new(socket.unwrap(), "boiler-7", incoming, outgoing);
        let handle = |record: StreamedRecord<'_>| {
            if let StreamedRecord::TooLarge { offset, .. } = record {
                too_large.push(offset);
            }
        };
        read(kafka, reader, handle).await.unwrap();
    });
    assert_eq!(too_large, [1]);
    reader.seek(1);
    assert_eq!(download_all(&world, reader), values[1..]);
}

#[test]
fn tombstones_hide_no_later_value() {
    let world = world();
    append(&world, &[None, Some(b""), None, Some(b"a"), None]);
    append(&world, &[None]);
    append(&world, &[Some(b"b")]);
    assert_eq!(download_all(&world, &mut PartitionReader::new(0)), [&b""[..], b"a", b"b"]);
}

#[test]
fn each_value_in_the_batches_of_stock_producers_arrives_once() {
    for client in ["java", "librdkafka", "franz-go"] {
        let (world, mut expected, mut largest) = (world(), vec![], 0);
        for line in include_str!("../../../data/batches.jsonl").lines() {
            let line: serde_json::Value = serde_json::from_str(line).unwrap();
            let hex = line["hex"].as_str().filter(|_| line["client"] == client).unwrap_or_default();
            let byte = |at: usize| u8::from_str_radix(&hex[at..at + 2], 16).unwrap();
            let bytes = Vec::from_iter((0..hex.len()).step_by(2).map(byte));
            for batch in Batches::new(&bytes) {
                if let Ok(Batch::Records(batch)) = batch
                    && batch.compression() == Compression::None
                    && !batch.attributes().is_transactional()
                {
                    world.cluster.append_batch("images", 0, &batch);
                    let values =
                        batch.records().unwrap().filter_map(|record| record.unwrap().value);
                    expected.extend(values.map(<[u8]>::to_vec));
                    largest = largest.max(batch.record_count());
                }
            }
        }
        assert!(largest >= 10, "{client}");
        assert_eq!(download_all(&world, &mut PartitionReader::new(0)), expected, "{client}");
    }
}
