#![doc = include_str!("../README.md")]
#![no_std]
#![cfg_attr(docsrs, feature(doc_cfg))]
#![deny(clippy::indexing_slicing, clippy::unwrap_used, clippy::expect_used, clippy::panic)]

// The modules from the top down. Each uses only those after it, which `tests/sensor/layers.rs` checks.
//
// - `embassy`: an asynchronous modem on embassy-net.
// - `async_modem`: the asynchronous loop.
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
#[cfg(feature = "embedded-io-async")]
mod async_modem;
mod command;
mod commands;
mod config;
mod connection;
#[cfg(feature = "embassy-net")]
mod embassy;
mod inbox;
mod modem;
mod outbox;
mod party;
mod route;
mod sensor;
mod status;
mod store;
mod time;

#[cfg(feature = "embedded-io-async")]
pub use async_modem::AsyncModem;
pub use command::{Command, Skip};
pub use commands::{Commands, Event};
pub use config::Config;
#[cfg(feature = "embassy-net")]
pub use embassy::EmbassyTcp;
pub use kafka_codec::session::sasl;
pub use kafka_codec::{ApiKey, ErrorCode};
pub use modem::Modem;
pub use sensor::{Action, Sensor};
pub use status::{Cause, Doubt, Status};
pub use store::erase;
pub use time::Time;
