//! Captures the names and values in an AlterConfigs request.

use board::interface::Sum;
use kafka_codec::api::alter_configs::*;
use kafka_codec::capture::heapless::{String, Vec};

kafka_codec::capture! {
    pub struct Change: AlterConfigsRequest { resources: Vec<Resource, 2> }
    struct Resource: AlterConfigsResource { configs: Vec<Config, 6> }
    struct Config: AlterableConfig { name: String<40>, value: Option<String<192>> }
}

impl Change {
    pub const VERSION: i16 = 2;

    #[inline(always)]
    pub fn sum(&self) -> Sum {
        let mut sum = Sum::default();
        for config in self.resources.iter().flat_map(|resource| &resource.configs) {
            sum.bytes(&config.name);
            config.value.iter().for_each(|value| sum.bytes(value));
        }
        sum
    }
}
