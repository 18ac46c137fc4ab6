//! Captures the newest version of each API in an ApiVersions response.
#![no_std]
#![no_main]

use board::interface::Sum;
use core::hint::black_box;
use kafka_codec::api::api_versions::*;
use kafka_codec::capture::{Capture, heapless::Vec};

kafka_codec::capture! {
    struct Supported: ApiVersionsResponse { api_keys: Vec<Api, 64> }
    struct Api: ApiVersion { api_key: i16, max_version: i16 }
}

board::entry!(|body| board::count_sum(|| {
    let supported = Supported::decode(black_box(2), body).ok()?;
    let mut sum = Sum::default();
    for api in &supported.api_keys {
        sum.number(api.api_key);
        sum.number(api.max_version);
    }
    Some(sum)
}));
