//! Commands in compressed batches.

use crate::rig::*;
use kafka_codec::record::{
    Batch, BatchOptions, Batches, Compress, GzipEncoder, Lz4, Record, RecordBatch, Snappy,
    ZstdEncoder, encode_batch,
};
use kafka_sensor::{Commands, Sensor, Skip};
use kafka_sim::Cluster;

fn cluster_with_commands() -> Cluster {
    let cluster = cluster();
    cluster.create_topic(COMMANDS, 1);
    cluster
}

#[test]
fn the_default_buffer_reads_single_commands_of_stock_clients() {
    let commands = include_str!("../../../tests/data/commands.tsv").lines();
    let expected = Vec::from_iter(commands.map(|line| String::from_iter(line.split('\t').take(2))));
    for line in include_str!("../../../tests/data/commands.jsonl").lines() {
        let (case, hex) = line.split_once(r#""hex": ""#).unwrap();
        let byte = |at| u8::from_str_radix(hex.get(at..at + 2)?, 16).ok();
        let (segment, cluster) =
            (Vec::from_iter((0..).step_by(2).map_while(byte)), cluster_with_commands());
        for batch in Batches::new(&segment) {
            let Ok(Batch::Records(batch)) = batch else { panic!("{case}") };
            cluster.append_batch(COMMANDS, 0, &batch);
        }
        let link = &mut Link::new(&cluster);
        link.reads_slowly = true;
        let received = receive(&mut boot(&CONFIG, &chip()), link, 0, 256, MINUTE);
        assert_eq!(received, (expected.clone(), Ok(())), "{case}");
    }
}

/// Appends `count` commands as one batch, and returns them.
fn post_burst(cluster: &Cluster, count: usize, codec: &mut dyn Compress) -> Vec<String> {
    let mut random = fastrand::Rng::with_seed(1);
    let values = Vec::from_iter((0..count).map(|_| format!("set valve {:36}", random.u64(..))));
    let records =
        values.iter().map(|value| Record { value: Some(value.as_bytes()), ..Record::default() });
    let (mut plain, mut packed) = (vec![0; 100_000], vec![0; 100_000]);
    let len = encode_batch(BatchOptions::default(), records, &mut plain).unwrap();
    let len =
        RecordBatch::decode(&plain[..len]).unwrap().compress_into(codec, &mut packed).unwrap();
    cluster.append_batch(COMMANDS, 0, &RecordBatch::decode(&packed[..len]).unwrap());
    values
}

/// Returns each command of a new device whose request buffer has `len` bytes, or the size that a skipped batch needs.
fn read_with(cluster: &Cluster, len: usize) -> Vec<Result<String, usize>> {
    let mut sensor = Sensor::open_with(&CONFIG, chip(), 0..16_384, vec![0xa5; len]).unwrap();
    let (buffer, link, mut all) = (&mut [0; 256], &mut Link::new(cluster), Vec::new());
    let mut commands = Commands::new(COMMANDS, 0, buffer).unwrap();
    while let Some(command) = commands.receive(&mut sensor, link, MINUTE).unwrap() {
        all.push(match command.value {
            Err(Skip::Compressed) => Err(command.need as usize),
            value => Ok(String::from_utf8(value.unwrap().to_vec()).unwrap()),
        });
    }
    all
}

#[test]
fn a_burst_that_does_not_fit_is_skipped_with_a_size_that_is_enough() {
    let codecs: [&mut dyn Compress; 4] = [
        &mut Snappy::default(),
        &mut Lz4::default(),
        &mut GzipEncoder::small(),
        &mut ZstdEncoder::small(),
    ];
    for codec in codecs {
        // Only the first burst fits while it is compressed.
        for count in [10, 100] {
            let cluster = cluster_with_commands();
            let mut expected = post_burst(&cluster, count, codec);
            post(&cluster, 0, &["later"]);
            let [Err(need), Ok(later)] = &read_with(&cluster, 512)[..] else { panic!("{count}") };
            expected.push(later.clone());
            assert_eq!(read_with(&cluster, *need), Vec::from_iter(expected.into_iter().map(Ok)));
            assert_eq!(read_with(&cluster, need - 1)[0] == Err(*need), count == 10);
        }
    }
}
