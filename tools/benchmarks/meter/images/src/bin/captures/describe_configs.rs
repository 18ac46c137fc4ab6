//! Captures the names and values in a DescribeConfigs response.

use board::interface::Sum;
use kafka_codec::api::describe_configs::*;
use kafka_codec::capture::heapless::{String, Vec};

kafka_codec::capture! {
    pub struct Described: DescribeConfigsResponse { results: Vec<Resource, 2> }
    struct Resource: DescribeConfigsResult { configs: Vec<Config, 16> }
    struct Config: DescribeConfigsResourceResult { name: String<40>, value: Option<String<24>> }
}

impl Described {
    pub const VERSION: i16 = 1;

    #[inline(always)]
    pub fn sum(&self) -> Sum {
        let mut sum = Sum::default();
        for config in self.results.iter().flat_map(|resource| &resource.configs) {
            sum.bytes(&config.name);
            config.value.iter().for_each(|value| sum.bytes(value));
        }
        sum
    }
}
