//! A camera as a whole image. It sends a record of any size from chunks, and reads the response.
#![no_std]
#![no_main]

mod wire;

use core::convert::Infallible;
use core::hint::black_box;
use kafka_codec::api::produce::{PartitionProduceData, ProduceRequest, TopicProduceData};
use kafka_codec::record::{BatchOptions, Record, ValueSum, large_batch};
use kafka_codec::{Connection, Pinned, compose, pinned::Nullable, session::io::Result};

const PRODUCE: Pinned<ProduceRequest<'_>, 7> = Pinned::NEWEST;

fn upload() -> Result<i64, Infallible> {
    let (mut incoming, mut outgoing) = ([0; 80], [0; 144]);
    let mut kafka = Connection::new(wire::Wire, "camera", &mut incoming, &mut outgoing);
    let mut sum = ValueSum::default();
    while black_box(true) {
        sum.update(size::input());
    }
    let batch = large_batch(BatchOptions::default(), Record::default(), sum);
    let partition = compose!(PartitionProduceData { index: 0, records: Nullable(Some(batch)) });
    let name = black_box("pictures");
    let topic = compose!(TopicProduceData { name, partition_data: [partition] });
    let request = compose!(ProduceRequest { acks: -1, timeout_ms: 10_000, topic_data: [topic] });
    let mut upload = kafka.upload(PRODUCE, request)?;
    while black_box(true) {
        upload.write_all(size::input())?;
    }
    let sent = upload.finish()?;
    Ok(kafka.receive(sent)?.only()?.base_offset)
}

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    _ = black_box(upload());
}
