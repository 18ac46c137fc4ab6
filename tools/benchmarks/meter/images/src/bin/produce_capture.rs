//! Captures the partitions to which a Produce request writes.
#![no_std]
#![no_main]

use board::interface::Sum;
use core::hint::black_box;
use kafka_codec::api::produce::*;
use kafka_codec::capture::{Capture, heapless::String, heapless::Vec};

kafka_codec::capture! {
    struct Write: ProduceRequest { topic_data: Vec<Topic, 2> }
    struct Topic: TopicProduceData { name: String<32>, partition_data: Vec<Partition, 4> }
    struct Partition: PartitionProduceData { index: i32 }
}

board::entry!(|body| board::count_sum(|| {
    let write = Write::decode(black_box(10), body).ok()?;
    let mut sum = Sum::default();
    for topic in &write.topic_data {
        sum.bytes(&topic.name);
        for partition in &topic.partition_data {
            sum.number(partition.index);
        }
    }
    Some(sum)
}));
