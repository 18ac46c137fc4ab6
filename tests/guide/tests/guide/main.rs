//! The tests of the README, of the tutorial and of the examples. They need no real broker.

#[path = "../../../../edge/tests/host/broker.rs"]
#[allow(dead_code, reason = "the client's tests use the rest")]
mod broker;
mod device;
mod embassy;
mod large;
mod link;
mod readme;
mod services;
mod simulated;
mod steps;
mod tls;
mod update;
mod wakes;
mod writer;

#[allow(unreachable_pub, reason = "the tutorial's code is written for a library")]
mod tutorial {
    include!(concat!(env!("OUT_DIR"), "/tutorial.rs"));
}
