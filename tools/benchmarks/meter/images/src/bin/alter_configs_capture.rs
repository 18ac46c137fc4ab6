//! Captures the names and values in an AlterConfigs request.
#![no_std]
#![no_main]

use board::interface::Sum;
use core::hint::black_box;
use kafka_codec::api::alter_configs::*;
use kafka_codec::capture::{Capture, heapless::String, heapless::Vec};

kafka_codec::capture! {
    struct Change: AlterConfigsRequest { resources: Vec<Resource, 2> }
    struct Resource: AlterConfigsResource { configs: Vec<Config, 6> }
    struct Config: AlterableConfig { name: String<40>, value: Option<String<192>> }
}

board::entry!(|body| board::count_sum(|| {
    let change = Change::decode(black_box(2), body).ok()?;
    let mut sum = Sum::default();
    for config in change.resources.iter().flat_map(|resource| &resource.configs) {
        sum.bytes(&config.name);
        config.value.iter().for_each(|value| sum.bytes(value));
    }
    Some(sum)
}));
