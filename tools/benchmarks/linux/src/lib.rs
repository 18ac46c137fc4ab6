//! The parts that `linux-bench` and `calls-bench` share. `README.md` has the method of both.

pub mod broker;
pub mod clients;
pub mod link;
pub mod meter;
pub mod records;

pub type Error = Box<dyn std::error::Error + Send + Sync>;
pub type Result<T> = std::result::Result<T, Error>;
