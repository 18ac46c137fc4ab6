#![doc = include_str!("../README.md")]
#![no_std]
#![deny(clippy::indexing_slicing, clippy::unwrap_used, clippy::expect_used, clippy::panic)]

// From the top down. Each module uses only those after it.
mod modem;

mod sensor;

mod connection;

mod route;

mod outbox;

mod store;

mod config;
mod status;
mod time;

pub use config::Config;
pub use kafka_codec::session::sasl;
pub use kafka_codec::{ApiKey, ErrorCode};
pub use modem::Modem;
pub use sensor::{Action, Sensor};
pub use status::{Cause, Doubt, Status};
pub use store::erase;
pub use time::Time;
