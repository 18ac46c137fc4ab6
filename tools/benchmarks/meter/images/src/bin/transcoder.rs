//! Copies a message with a `Transcoder` that keeps each event.
//!
//! The input has the free memory, the message, its API key and its version.
#![no_std]
#![no_main]

use board::interface::{CHUNK, FREE_MEMORY};
use core::hint::black_box;
use kafka_codec::api::*;
use kafka_codec::schema::MessageSchema;
use kafka_codec::{Edit, Message, Transcoder};

/// The schemas of the samples, which all have different API keys.
static SCHEMAS: [&MessageSchema; 9] = [
    &metadata::MetadataResponse::SCHEMA,
    &alter_partition::AlterPartitionRequest::SCHEMA,
    &alter_configs::AlterConfigsRequest::SCHEMA,
    &produce::ProduceRequest::SCHEMA,
    &fetch::FetchResponse::SCHEMA,
    &offset_fetch::OffsetFetchResponse::SCHEMA,
    &describe_configs::DescribeConfigsResponse::SCHEMA,
    &api_versions::ApiVersionsResponse::SCHEMA,
    &heartbeat::HeartbeatRequest::SCHEMA,
];

board::entry!(|input| {
    let (buffer, input) = input.split_at_mut_checked(FREE_MEMORY)?;
    let (body, &[api_key, version]) = input.split_last_chunk()?;
    let schema = SCHEMAS.iter().find(|schema| schema.api_key.0 == api_key.into())?;
    let len = board::count(|| {
        let mut transcoder = Transcoder::new(schema, version.into(), body.len(), buffer).ok()?;
        for chunk in body.chunks(CHUNK.into()) {
            // The compiler must not know the edit, or it would remove the code that a proxy needs for the others.
            transcoder.push(chunk, |_| black_box(Edit::Keep)).ok()?;
        }
        transcoder.finish().ok()
    })?;
    buffer.get(..len).map(board::output)
});
