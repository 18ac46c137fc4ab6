//! Captures the leaders in a Metadata response, and sums them.
#![no_std]
#![no_main]

use board::interface::Sum;
use core::hint::black_box;
use kafka_codec::api::metadata::*;
use kafka_codec::capture::{Capture, heapless::Vec};

kafka_codec::capture! {
    struct Cluster: MetadataResponse { topics: Vec<Topic, 10> }
    struct Topic: MetadataResponseTopic { partitions: Vec<Partition, 5> }
    struct Partition: MetadataResponsePartition { leader_id: i32 }
}

board::entry!(|body| board::count_sum(|| {
    let cluster = Cluster::decode(black_box(12), body).ok()?;
    let partitions = cluster.topics.iter().flat_map(|topic| &topic.partitions);
    Some(Sum(partitions.map(|partition| partition.leader_id).sum()))
}));
