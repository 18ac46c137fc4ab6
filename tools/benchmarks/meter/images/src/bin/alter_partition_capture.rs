//! Captures the in-sync replicas in an AlterPartition request.
#![no_std]
#![no_main]

use board::interface::Sum;
use core::hint::black_box;
use kafka_codec::api::alter_partition::request::*;
use kafka_codec::capture::{Capture, heapless::Vec};

kafka_codec::capture! {
    struct Change: AlterPartitionRequest { topics: Vec<Topic, 4> }
    struct Topic: TopicData { partitions: Vec<Partition, 4> }
    struct Partition: PartitionData { new_isr_with_epochs: Vec<Replica, 3> }
    struct Replica: BrokerState { broker_id: i32 }
}

board::entry!(|body| board::count_sum(|| {
    let change = Change::decode(black_box(3), body).ok()?;
    let mut sum = Sum::default();
    for partition in change.topics.iter().flat_map(|topic| &topic.partitions) {
        for replica in &partition.new_isr_with_epochs {
            sum.number(replica.broker_id);
        }
    }
    Some(sum)
}));
