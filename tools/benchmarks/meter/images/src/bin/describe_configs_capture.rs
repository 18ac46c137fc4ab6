//! Captures the names and values in a DescribeConfigs response.
#![no_std]
#![no_main]

use board::interface::Sum;
use core::hint::black_box;
use kafka_codec::api::describe_configs::*;
use kafka_codec::capture::{Capture, heapless::String, heapless::Vec};

kafka_codec::capture! {
    struct Described: DescribeConfigsResponse { results: Vec<Resource, 2> }
    struct Resource: DescribeConfigsResult { configs: Vec<Config, 16> }
    struct Config: DescribeConfigsResourceResult { name: String<40>, value: Option<String<24>> }
}

board::entry!(|body| board::count_sum(|| {
    let described = Described::decode(black_box(1), body).ok()?;
    let mut sum = Sum::default();
    for config in described.results.iter().flat_map(|resource| &resource.configs) {
        sum.bytes(&config.name);
        config.value.iter().for_each(|value| sum.bytes(value));
    }
    Some(sum)
}));
