//! Typed decoding and encoding of three messages.
#![no_std]
#![no_main]

use core::hint::black_box;
use kafka_codec::Message;
use kafka_codec::api::alter_partition::{AlterPartitionRequest, AlterPartitionResponse};
use kafka_codec::api::metadata::MetadataResponse;

fn both<B: Message<'static>>() {
    let mut buffer = [0; 64];
    if let Ok(body) = B::decode(size::version(), size::input()) {
        let _ = black_box(black_box(body).encode(size::version(), black_box(&mut buffer)));
    }
}

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    both::<AlterPartitionRequest<'static>>();
    both::<AlterPartitionResponse<'static>>();
    both::<MetadataResponse<'static>>();
}
