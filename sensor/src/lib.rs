#![doc = include_str!("../README.md")]
#![no_std]
#![deny(clippy::indexing_slicing, clippy::unwrap_used, clippy::expect_used, clippy::panic)]

mod command;
mod commands;
mod config;
mod connection;
mod inbox;
mod modem;
mod outbox;
mod route;
mod sensor;
mod status;
mod store;
mod time;

pub use command::{Command, Skip};
pub use commands::{Commands, Event};
pub use config::Config;
pub use kafka_codec::session::sasl;
pub use kafka_codec::{ApiKey, ErrorCode};
pub use modem::Modem;
pub use sensor::{Action, Sensor};
pub use status::{Cause, Doubt, Status};
pub use store::erase;
pub use time::Time;
