//! Captures the committed offsets in an OffsetFetch response.
#![no_std]
#![no_main]

use board::interface::Sum;
use core::hint::black_box;
use kafka_codec::api::offset_fetch::*;
use kafka_codec::capture::{Capture, heapless::Vec};

kafka_codec::capture! {
    struct Offsets: OffsetFetchResponse { groups: Vec<Group, 3> }
    struct Group: OffsetFetchResponseGroup { topics: Vec<Topic, 3> }
    struct Topic: OffsetFetchResponseTopics { partitions: Vec<Partition, 4> }
    struct Partition: OffsetFetchResponsePartitions { partition_index: i32, committed_offset: i64 }
}

board::entry!(|body| board::count_sum(|| {
    let offsets = Offsets::decode(black_box(9), body).ok()?;
    let mut sum = Sum::default();
    let topics = offsets.groups.iter().flat_map(|group| &group.topics);
    for partition in topics.flat_map(|topic| &topic.partitions) {
        sum.number(partition.partition_index);
        sum.number(partition.committed_offset as i32);
    }
    Some(sum)
}));
