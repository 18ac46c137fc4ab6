// A small client for the tests and for the examples of the documentation.

use kafka_codec::api::metadata::MetadataRequest;
use kafka_codec::api::produce::{PartitionProduceData, ProduceRequest, TopicProduceData};
use kafka_codec::record::{BatchOptions, Record, encode_batch};
use kafka_codec::{Connection, Records};
use kafka_sim::Stream;
use std::{io, time::Duration};

pub(crate) type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;

/// An idempotent producer, which goes to the next of three brokers after an error.
pub(crate) struct MyClient<C, S, N> {
    connect: C,
    sleep: S,
    now: N,
    port: u16,
    options: BatchOptions,
    /// `true` if the client makes a mistake: it takes a new producer id after an error.
    pub(crate) renews_id: bool,
}

impl<C: Fn(&str) -> io::Result<Stream>, S: Fn(Duration), N: Fn() -> i64> MyClient<C, S, N> {
    pub(crate) fn new(connect: C, sleep: S, now: N) -> Self {
        let options = BatchOptions::idempotent(7, 0);
        Self { connect, sleep, now, port: 9092, options, renews_id: false }
    }

    pub(crate) fn send(&mut self, topic: &str, value: &str) {
        while self.try_send(topic, value).is_err() {
            self.port = if self.port == 9094 { 9092 } else { self.port + 1 };
            self.options.producer_id += i64::from(self.renews_id);
            (self.sleep)(Duration::from_secs(1));
        }
        self.options = self.options.after(1);
    }

    fn try_send(&self, topic: &str, value: &str) -> Result<i64> {
        let batch = batch(self.options, (self.now)(), value);
        produce((self.connect)(&format!("localhost:{}", self.port))?, topic, -1, &batch)
    }
}

/// Returns a batch with one record.
pub(crate) fn batch(options: BatchOptions, timestamp: i64, value: &str) -> Vec<u8> {
    let record = Record { timestamp, value: Some(value.as_bytes()), ..Default::default() };
    let mut batch = vec![0; 128];
    let len = encode_batch(options, [record], &mut batch).unwrap();
    batch[..len].to_vec()
}

/// Produces a batch to partition 0 of a topic, and returns its offset.
pub(crate) fn produce(stream: Stream, name: &str, acks: i16, batch: &[u8]) -> Result<i64> {
    let (mut incoming, mut outgoing) = ([0; 4_096], [0; 1_024]);
    let mut kafka = Connection::new(stream, "test", &mut incoming, &mut outgoing);
    kafka.negotiate()?;
    let metadata = kafka.call(&MetadataRequest { topics: None, ..Default::default() })?;
    let topic_id = metadata.leader(name, 0)?.topic_id;
    let partitions = [PartitionProduceData { records: Some(Records(batch)), ..Default::default() }];
    let partition_data = (&partitions).into();
    let topics = [TopicProduceData { name, topic_id, partition_data, ..Default::default() }];
    let request = ProduceRequest { acks, ..ProduceRequest::new((&topics).into()) };
    Ok(kafka.call(&request)?.only()?.base_offset)
}
