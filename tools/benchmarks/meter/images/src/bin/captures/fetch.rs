//! Captures the errors and the high watermarks in a Fetch response.

use board::interface::Sum;
use kafka_codec::api::fetch::*;
use kafka_codec::capture::heapless::Vec;

kafka_codec::capture! {
    pub struct Fetched: FetchResponse { responses: Vec<Topic, 2> }
    struct Topic: FetchableTopicResponse { partitions: Vec<Partition, 4> }
    struct Partition: PartitionData { partition_index: i32, error_code: i16, high_watermark: i64 }
}

impl Fetched {
    pub const VERSION: i16 = 16;

    #[inline(always)]
    pub fn sum(&self) -> Sum {
        let mut sum = Sum::default();
        for partition in self.responses.iter().flat_map(|topic| &topic.partitions) {
            sum.number(partition.partition_index);
            sum.number(partition.error_code);
            sum.number(partition.high_watermark as i32);
        }
        sum
    }
}
