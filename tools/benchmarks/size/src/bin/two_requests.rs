//! Encodes Fetch v10 and ListOffsets v4 from ordinary structs, with pinned versions.
#![no_std]
#![no_main]

use core::hint::black_box;
use kafka_codec::api::fetch::{FetchPartition, FetchRequest, FetchTopic};
use kafka_codec::api::list_offsets::{ListOffsetsPartition, ListOffsetsRequest, ListOffsetsTopic};
use kafka_codec::{Array, Pinned};
use size as _;

const FETCH: Pinned<FetchRequest<'_>, 10> = Pinned::NEWEST;
const LIST_OFFSETS: Pinned<ListOffsetsRequest<'_>, 4> = Pinned::NEWEST;

/// The entry point.
#[unsafe(no_mangle)]
pub fn start(out: &mut [u8], topic: &str, partition: i32, offset: i64) {
    let partitions = Array::Items(&[FetchPartition::new(partition, offset)]);
    let topics = Array::Items(&[FetchTopic { topic, partitions, ..Default::default() }]);
    black_box(FETCH.encode(FetchRequest::new(topics, 1024), out).ok());

    let partitions = Array::Items(&[ListOffsetsPartition {
        partition_index: partition,
        timestamp: offset,
        ..Default::default()
    }]);
    let topics =
        Array::Items(&[ListOffsetsTopic { name: topic, partitions, ..Default::default() }]);
    let request = ListOffsetsRequest { replica_id: -1, topics, ..Default::default() };
    black_box(LIST_OFFSETS.encode(request, black_box(out)).ok());
}
