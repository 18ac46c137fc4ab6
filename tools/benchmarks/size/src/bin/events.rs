//! The event decoder, with the schemas of three messages.
#![no_std]
#![no_main]

use core::hint::black_box;
use kafka_codec::api::api_versions::ApiVersionsResponse;
use kafka_codec::api::metadata::MetadataResponse;
use kafka_codec::api::produce::ProduceResponse;
use kafka_codec::{Decoder, Message};

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    let message = match black_box(0) {
        0 => &ApiVersionsResponse::SCHEMA,
        1 => &MetadataResponse::SCHEMA,
        _ => &ProduceResponse::SCHEMA,
    };
    let mut input = size::input();
    let Ok(mut decoder) = Decoder::new(message, size::version(), input.len()) else {
        return;
    };
    while let Ok(Some(event)) = decoder.next(&mut input) {
        black_box(event.kind);
    }
}
