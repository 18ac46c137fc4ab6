//! Captures the partitions to which a Produce request writes.

use board::interface::Sum;
use kafka_codec::api::produce::*;
use kafka_codec::capture::heapless::{String, Vec};

kafka_codec::capture! {
    pub struct Write: ProduceRequest { topic_data: Vec<Topic, 2> }
    struct Topic: TopicProduceData { name: String<32>, partition_data: Vec<Partition, 4> }
    struct Partition: PartitionProduceData { index: i32 }
}

impl Write {
    pub const VERSION: i16 = 10;

    #[inline(always)]
    pub fn sum(&self) -> Sum {
        let mut sum = Sum::default();
        for topic in &self.topic_data {
            sum.bytes(&topic.name);
            for partition in &topic.partition_data {
                sum.number(partition.index);
            }
        }
        sum
    }
}
