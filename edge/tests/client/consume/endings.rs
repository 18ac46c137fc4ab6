//! The consumer ignores the bytes around compressed records that Java ignores.

#[path = "../../../../tests/codec/partition_reader/endings/cases.rs"]
mod cases;

use super::*;

#[test]
fn batches_that_java_reads_are_consumed() {
    let cluster = Cluster::new(Settings { brokers: 1, ..Settings::default() });
    cluster.create_topic("commands", 1);
    let values = cases::ENDINGS.map(|ending| ending.name.as_bytes());
    for (ending, value) in cases::ENDINGS.into_iter().zip(values) {
        let (mut plain, mut packed) = ([0; 200], [0; 500]);
        let record = kafka_codec::record::Record { value: Some(value), ..Default::default() };
        let len = encode_batch(BatchOptions::default(), [record], &mut plain).unwrap();
        let batch = RecordBatch::decode(&plain[..len]).unwrap();
        let len = batch.compress_into(ending, &mut packed).unwrap();
        cluster.append_batch("commands", 0, &RecordBatch::decode(&packed[..len]).unwrap());
    }
    let mut device = device::<8192>(&cluster, Options::new("localhost:9092"));
    let mut reader = Reader::new(&device, 300, Start::Oldest);
    while reader.count() < values.len() {
        if !reader.read() {
            device.step(Duration::from_secs(1));
        }
        assert!(cluster.now() < Duration::from_secs(60), "{:?}", device.kafka.status());
    }
    assert_eq!(reader.values[&0], values);
}
