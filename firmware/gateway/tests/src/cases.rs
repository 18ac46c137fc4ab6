//! The gateway's promises. All times are virtual, so a seed always gives the same result.

use crate::site::Setup;

type Case = (&'static str, fn(Setup));

/// Lists the cases of a module.
macro_rules! cases {
    ($($name:ident),* $(,)?) => {
        pub const CASES: &[super::Case] = &[$((stringify!($name), $name)),*];
    };
}

mod fairness;
mod isolation;
mod load;
mod operation;

pub fn all() -> impl Iterator<Item = Case> {
    [load::CASES, isolation::CASES, fairness::CASES, operation::CASES].concat().into_iter()
}
