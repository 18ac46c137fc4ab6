//! Reads a Metadata response as structs. The last byte of the input is its version.
#![no_std]
#![no_main]

use kafka_codec::{Message, api::metadata::MetadataResponse};

board::entry!(|input| board::count_sum(|| {
    let (version, body) = input.split_last()?;
    let metadata = MetadataResponse::decode((*version).into(), body).ok()?;
    Some(board::sum_metadata!(metadata, |array| array.iter()))
}));
