//! The tests of the guide's functions and of the examples that need no real broker.

mod link;
mod retries;
mod services;
mod update;

#[allow(dead_code, unreachable_pub, reason = "the guide's code is written for a library")]
mod guide {
    include!(concat!(env!("OUT_DIR"), "/guide.rs"));
}
