//! Captures the committed offsets in an OffsetFetch response.

use board::interface::Sum;
use kafka_codec::api::offset_fetch::*;
use kafka_codec::capture::heapless::Vec;

kafka_codec::capture! {
    pub struct Offsets: OffsetFetchResponse { groups: Vec<Group, 3> }
    struct Group: OffsetFetchResponseGroup { topics: Vec<Topic, 3> }
    struct Topic: OffsetFetchResponseTopics { partitions: Vec<Partition, 4> }
    struct Partition: OffsetFetchResponsePartitions { partition_index: i32, committed_offset: i64 }
}

impl Offsets {
    pub const VERSION: i16 = 9;

    #[inline(always)]
    pub fn sum(&self) -> Sum {
        let mut sum = Sum::default();
        let topics = self.groups.iter().flat_map(|group| &group.topics);
        for partition in topics.flat_map(|topic| &topic.partitions) {
            sum.number(partition.partition_index);
            sum.number(partition.committed_offset as i32);
        }
        sum
    }
}
