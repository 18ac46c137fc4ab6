//! A consumer that decompresses batches in pieces.
#![no_std]
#![no_main]

use core::hint::black_box;
use kafka_codec::api::fetch::FetchResponse;
use kafka_codec::record::{PartitionReader, StreamedRecord, Unpacker};
use kafka_codec::{Decoder, Message};

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    let (mut buffer, mut input) = ([0; 512], size::input());
    let Ok(mut decoder) = Decoder::new(&FetchResponse::SCHEMA, size::version(), input.len()) else {
        return;
    };
    let mut reader = PartitionReader::new(black_box(0));
    let mut window = [0; 1_024];
    let mut unpacker = Unpacker::new(&mut window);
    let mut records = reader.stream(&mut buffer).with_unpacker(&mut unpacker);
    while let Ok(Some(event)) = decoder.next(&mut input) {
        while let Ok(Some(StreamedRecord::Whole(record))) = records.next(&event) {
            black_box((record.offset, record.value));
        }
    }
}
