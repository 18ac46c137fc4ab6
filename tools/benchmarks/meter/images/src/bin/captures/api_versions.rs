//! Captures the newest version of each API in an ApiVersions response.

use board::interface::Sum;
use kafka_codec::api::api_versions::*;
use kafka_codec::capture::heapless::Vec;

kafka_codec::capture! {
    pub struct Supported: ApiVersionsResponse { api_keys: Vec<Api, 64> }
    struct Api: ApiVersion { api_key: i16, max_version: i16 }
}

impl Supported {
    pub const VERSION: i16 = 2;

    #[inline(always)]
    pub fn sum(&self) -> Sum {
        let mut sum = Sum::default();
        for api in &self.api_keys {
            sum.number(api.api_key);
            sum.number(api.max_version);
        }
        sum
    }
}
