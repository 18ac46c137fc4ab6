//! One request from heapless containers, passed by reference and converted by the program.
#![no_std]
#![no_main]

use core::hint::black_box;
use kafka_codec::api::describe_configs::{DescribeConfigsRequest, DescribeConfigsResource};
use kafka_codec::capture::heapless::{String, Vec};
use kafka_codec::pinned::{Nullable, from_iter};
use kafka_codec::{Pinned, compose};
// For its panic handler.
use size as _;

const DESCRIBE: Pinned<DescribeConfigsRequest<'_>, 4> = Pinned::NEWEST;

#[inline(never)]
fn borrowed(name: &String<32>, keys: &Vec<String<16>, 4>, out: &mut [u8]) -> Option<usize> {
    let resource = compose!(DescribeConfigsResource {
        resource_type: 2,
        resource_name: name,
        configuration_keys: Some(keys)
    });
    DESCRIBE.encode(compose!(DescribeConfigsRequest { resources: [resource] }), out).ok()
}

#[inline(never)]
fn converted(name: &String<32>, keys: &Vec<String<16>, 4>, out: &mut [u8]) -> Option<usize> {
    let resource = compose!(DescribeConfigsResource {
        resource_type: 2,
        resource_name: name.as_str(),
        configuration_keys: Nullable(Some(from_iter(keys.iter().map(String::as_str)))),
    });
    DESCRIBE.encode(compose!(DescribeConfigsRequest { resources: [resource] }), out).ok()
}

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    black_box([borrowed, converted]);
}
