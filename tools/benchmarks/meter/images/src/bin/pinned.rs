//! Reads a Metadata response as structs, in a pinned version.
#![no_std]
#![no_main]

use kafka_codec::{Pinned, api::metadata::MetadataResponse};

const METADATA: Pinned<MetadataResponse<'_>, 12> = Pinned::NEWEST;

board::entry!(|body| board::count_sum(|| {
    let metadata = METADATA.decode(body).ok()?;
    Some(board::sum_metadata!(metadata, |array| METADATA.iter(*array).ok()?))
}));
