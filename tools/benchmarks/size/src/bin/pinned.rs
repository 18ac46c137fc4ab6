//! Typed decoding and encoding of the three messages of `typed.rs`, in one version each.
#![no_std]
#![no_main]

use core::hint::black_box;
use kafka_codec::api::alter_partition::{AlterPartitionRequest, AlterPartitionResponse};
use kafka_codec::api::metadata::MetadataResponse;
use kafka_codec::{Message, Pinned};

fn both<M: Message<'static>, const VERSION: u8>() {
    let (pinned, mut buffer) = (Pinned::<M, VERSION>::NEWEST, [0; 64]);
    if let Ok(body) = pinned.decode(size::input()) {
        let _ = black_box(pinned.encode(black_box(body), black_box(&mut buffer)));
    }
}

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    both::<AlterPartitionRequest<'static>, 2>();
    both::<AlterPartitionResponse<'static>, 2>();
    both::<MetadataResponse<'static>, 12>();
}
