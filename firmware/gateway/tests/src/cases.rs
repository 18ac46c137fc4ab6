//! The gateway's promises. All times are virtual, so a seed always gives the same result.

use crate::setup::Setup;

type Case = (&'static str, fn(Setup));

/// Lists the cases of a module.
macro_rules! cases {
    ($($name:ident),* $(,)?) => {
        pub const CASES: &[super::Case] = &[$((stringify!($name), $name)),*];
    };
}

mod dns;
mod downloads;
mod fairness;
mod handshakes;
mod isolation;
mod load;
mod log;
mod network;
mod operation;
mod pipelining;

pub fn all() -> impl Iterator<Item = Case> {
    [
        load::CASES,
        isolation::CASES,
        fairness::CASES,
        downloads::CASES,
        handshakes::CASES,
        dns::CASES,
        operation::CASES,
        network::CASES,
        log::CASES,
        pipelining::CASES,
    ]
    .concat()
    .into_iter()
}
