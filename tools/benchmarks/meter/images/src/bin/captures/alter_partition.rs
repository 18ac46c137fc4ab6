//! Captures the in-sync replicas in an AlterPartition request.

use board::interface::Sum;
use kafka_codec::api::alter_partition::request::*;
use kafka_codec::capture::heapless::Vec;

kafka_codec::capture! {
    pub struct Change: AlterPartitionRequest { topics: Vec<Topic, 4> }
    struct Topic: TopicData { partitions: Vec<Partition, 4> }
    struct Partition: PartitionData { new_isr_with_epochs: Vec<Replica, 3> }
    struct Replica: BrokerState { broker_id: i32 }
}

impl Change {
    pub const VERSION: i16 = 3;

    #[inline(always)]
    pub fn sum(&self) -> Sum {
        let mut sum = Sum::default();
        for partition in self.topics.iter().flat_map(|topic| &topic.partitions) {
            for replica in &partition.new_isr_with_epochs {
                sum.number(replica.broker_id);
            }
        }
        sum
    }
}
