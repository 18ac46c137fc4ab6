#![doc = include_str!("../README.md")]
#![no_std]
#![deny(clippy::indexing_slicing, clippy::unwrap_used, clippy::expect_used, clippy::panic)]

// The modules from the top down. Each uses only those after it, which `tests/sensor/layers.rs` checks.
//
// - `commands`: the public type for commands.
// - `modem`: the blocking loop.
// - `sensor`: the public type, which connects, backs off and reports.
// - `connection`: the requests and responses on one connection.
// - `route`: the next address.
// - `inbox`: the offset of the commands, and their buffer.
// - `outbox`: the guarantee, with the states of the batch and the counts.
// - `party`: the backoff of the readings, and that of the commands.
// - `store`: the records and the state, in rings of pages.
// - `config`, `command`, `status` and `time`: plain public types.
mod command;
mod commands;
mod config;
mod connection;
mod inbox;
mod modem;
mod outbox;
mod party;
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
