//! A consumer whose buffer is smaller than a Fetch response.
#![no_std]
#![no_main]

use core::hint::black_box;
use kafka_codec::api::fetch::FetchResponse;
use kafka_codec::record::{PartitionReader, StreamedRecord};
use kafka_codec::{Decoder, Message};

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    let (mut buffer, mut input) = ([0; 512], size::input());
    let Ok(mut decoder) = Decoder::new(&FetchResponse::SCHEMA, size::version(), input.len()) else {
        return;
    };
    let mut reader = PartitionReader::new(black_box(0));
    let mut records = reader.stream(&mut buffer);
    while let Ok(Some(event)) = decoder.next(&mut input) {
        while let Ok(Some(StreamedRecord::Whole(record))) = records.next(&event) {
            black_box((record.offset, record.value));
        }
    }
}
