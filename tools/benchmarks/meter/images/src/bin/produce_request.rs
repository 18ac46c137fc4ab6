//! Encodes a Produce request in a fixed version, with a record for each 20 bytes of the input.
#![no_std]
#![no_main]

use board::Socket;
use board::interface::{FIRST_TIMESTAMP, KEY, READING, TOPIC};
use core::hint::black_box;
use embedded_io::{Read, Write};
use kafka_codec::api::produce::{PartitionProduceData, ProduceRequest, TopicProduceData};
use kafka_codec::pinned::{Nullable, in_place};
use kafka_codec::record::{BatchOptions, Record, encode_batch};
use kafka_codec::{Pinned, compose};

const PRODUCE: Pinned<ProduceRequest<'_>, 8> = Pinned::NEWEST;

board::entry!(|input| {
    let mut buffer = [0; 4_096];
    let len = board::count(|| {
        let values = input.chunks(black_box(READING.len()));
        let records = values.zip(0..).map(|(value, index)| Record {
            timestamp: black_box(FIRST_TIMESTAMP) + i64::from(index * 1_000),
            key: Some(KEY),
            value: Some(value),
            ..Default::default()
        });
        let batch = in_place(|space| encode_batch(BatchOptions::default(), records.clone(), space));
        let partition = compose!(PartitionProduceData { index: 0, records: Nullable(Some(batch)) });
        let topic = compose!(TopicProduceData { name: TOPIC, partition_data: [partition] });
        let request =
            compose!(ProduceRequest { acks: -1, timeout_ms: 10_000, topic_data: [topic] });
        PRODUCE.encode_request(1, Some("boiler-7"), request, &mut buffer).map(|frame| frame.len())
    });
    Socket.write_all(buffer.get(..len.ok()?)?).ok()?;
    Socket.read(&mut buffer).ok().map(drop)
});
