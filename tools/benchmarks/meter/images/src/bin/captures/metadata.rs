//! Captures the leaders in a Metadata response.

use board::interface::Sum;
use kafka_codec::api::metadata::*;
use kafka_codec::capture::heapless::Vec;

kafka_codec::capture! {
    pub struct Cluster: MetadataResponse { topics: Vec<Topic, 10> }
    struct Topic: MetadataResponseTopic { partitions: Vec<Partition, 5> }
    struct Partition: MetadataResponsePartition { leader_id: i32 }
}

impl Cluster {
    pub const VERSION: i16 = 12;

    #[inline(always)]
    pub fn sum(&self) -> Sum {
        let partitions = self.topics.iter().flat_map(|topic| &topic.partitions);
        Sum(partitions.map(|partition| partition.leader_id).sum())
    }
}
