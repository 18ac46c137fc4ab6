//! Measures the RAM of a client. Each symbol has the size of one type.
#![no_std]
#![no_main]

use kafka_edge::tls::{Authority, Settings};
use kafka_edge::{FlashStore, Memory, Ram, Runner, Steps, Tls};
use size::executor::{Network, Random};
use size::flash::Driver;

/// Returns the size of the future that a function returns.
const fn future_len<C, S, F>(_: fn(&'static mut Runner<'static>, C, S) -> F) -> usize {
    size_of::<F>()
}

size::sizes! {
    CONNECTION: Steps<'static>;
    CLIENT: Memory<'static, 0, 0, 0>;
    SENDER: Memory<'static, 0, 1, 0>;
    CONSUMER: Memory<'static, 0, 0, 1>;
    MEMORY: Memory<'static, 4096>;
    RUN: [u8; future_len::<Network, Ram, _>(Runner::run)];
    RUN_FLASH: [u8; future_len::<Network, FlashStore<Driver, 256>, _>(Runner::run)];
    RUN_TLS_AUTHORITY: [u8; future_len::<Tls<'static, Network, Random, Authority<'static>>, Ram, _>(Runner::run)];
    RUN_TLS: [u8; future_len::<Tls<'static, Network, Random, Settings<'static>>, Ram, _>(Runner::run)];
}
