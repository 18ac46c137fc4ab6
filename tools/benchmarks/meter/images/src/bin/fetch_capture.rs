//! Captures the errors and the high watermarks in a Fetch response.
#![no_std]
#![no_main]

use board::interface::Sum;
use core::hint::black_box;
use kafka_codec::api::fetch::*;
use kafka_codec::capture::{Capture, heapless::Vec};

kafka_codec::capture! {
    struct Fetched: FetchResponse { responses: Vec<Topic, 2> }
    struct Topic: FetchableTopicResponse { partitions: Vec<Partition, 4> }
    struct Partition: PartitionData { partition_index: i32, error_code: i16, high_watermark: i64 }
}

board::entry!(|body| board::count_sum(|| {
    let fetched = Fetched::decode(black_box(16), body).ok()?;
    let mut sum = Sum::default();
    for partition in fetched.responses.iter().flat_map(|topic| &topic.partitions) {
        sum.number(partition.partition_index);
        sum.number(partition.error_code);
        sum.number(partition.high_watermark as i32);
    }
    Some(sum)
}));
