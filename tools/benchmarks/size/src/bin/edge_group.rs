//! A device that sends readings, and follows a topic as a member of a group.
#![no_std]
#![no_main]
#![expect(deprecated, reason = "the figures stay comparable with those of the releases")]

use core::hint::black_box;
use kafka_edge::{Config, Group, Start};

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    let config = Config { group: Group::new("devices"), ..Config::new("broker:9092") };
    size::run(config, |kafka, _| {
        size::send(kafka);
        let mut follower = kafka.follow("commands", Start::Newest);
        black_box(follower.try_next(&mut [0; 64]));
    });
}
