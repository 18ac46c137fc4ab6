//! The encoder. Writes a Produce request field by field, and builds its batch in place.
#![no_std]
#![no_main]

use core::hint::black_box;
use kafka_codec::api::produce::{PartitionProduceData, ProduceRequest, TopicProduceData};
use kafka_codec::record::{BatchBuilder, BatchOptions, Record};
use kafka_codec::{Encoder, Message, Result, Uuid};

fn batch(room: &mut [u8]) -> Result<usize> {
    let mut builder = BatchBuilder::new(room, BatchOptions::default())?;
    builder.append(&Record { value: Some(size::input()), ..Record::default() })?;
    Ok(builder.finish())
}

fn produce(version: i16, buffer: &mut [u8]) -> Result<usize> {
    let mut encoder = Encoder::new(&ProduceRequest::SCHEMA, version, buffer)?;
    encoder.put(ProduceRequest::acks, -1)?;
    encoder.put(ProduceRequest::timeout_ms, 30_000)?;
    encoder.begin_array(ProduceRequest::topic_data)?;
    encoder.begin_struct(ProduceRequest::topic_data)?;
    encoder.put(TopicProduceData::name, "topic")?;
    encoder.put(TopicProduceData::topic_id, Uuid::ZERO)?;
    encoder.begin_array(TopicProduceData::partition_data)?;
    encoder.begin_struct(TopicProduceData::partition_data)?;
    encoder.put(PartitionProduceData::index, 0)?;
    encoder.fill_payload(PartitionProduceData::records, batch)?;
    encoder.end_struct()?;
    encoder.end_array()?;
    encoder.end_struct()?;
    encoder.end_array()?;
    encoder.finish()
}

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    let _ = black_box(produce(size::version(), &mut [0; 256]));
}
