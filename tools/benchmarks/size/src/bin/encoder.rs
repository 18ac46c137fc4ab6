//! The encoder. Writes a Produce request field by field, and builds its batch in place.
#![no_std]
#![no_main]

use core::hint::black_box;
use kafka_codec::api::produce::ProduceRequest;
use kafka_codec::record::{BatchBuilder, BatchOptions, Record, write_produce};
use kafka_codec::{Encoder, Message, Result, Uuid};

fn batch(room: &mut [u8]) -> Result<usize> {
    let mut builder = BatchBuilder::new(room, BatchOptions::default())?;
    builder.append(&Record { value: Some(size::input()), ..Record::default() })?;
    Ok(builder.finish())
}

fn produce(version: i16, buffer: &mut [u8]) -> Result<usize> {
    let mut encoder = Encoder::new(&ProduceRequest::SCHEMA, version, buffer)?;
    write_produce(&mut encoder, "topic", Uuid::ZERO, 0, batch)?;
    encoder.finish()
}

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    let _ = black_box(produce(size::version(), &mut [0; 256]));
}
