//! Writes each reading to Kafka exactly once, through power cuts and dead links, from a small microcontroller with a modem.
//!
//! The flash is the only queue. The crate needs no operating system and no allocator, and has no `unsafe`.
//!
//! ```
//! use core::{ops::Range, time::Duration};
//! use embedded_storage::nor_flash::NorFlash;
//! use kafka_sensor::{Cause, Config, Modem, Sensor};
//!
//! // The key chooses the partition and identifies the device, so each device needs its own.
//! static CONFIG: Config = Config::new("kafka-1:9092,kafka-2:9092", "readings", b"boiler-7");
//! // Pages of the flash that nothing else uses.
//! const STORE: Range<u32> = 0x7_c000..0x8_0000;
//!
//! fn wake(flash: impl NorFlash, modem: &mut impl Modem) -> Result<(), Cause> {
//!     let mut sensor = Sensor::open(&CONFIG, flash, STORE)?;
//!     let stored = sensor.send(b"20.5"); // The reading is in flash if this returns `Ok`.
//!     let flushed = sensor.flush(modem, Duration::from_secs(60)); // Flush in any case, since that empties a full store.
//!     stored.and(flushed)
//! }
//! ```
//!
//! Your program supplies a driver for the flash, and implements [`Modem`], which also does any TLS.
//!
//! | To | See |
//! |---|---|
//! | Reserve the flash, and store and deliver readings | [`Sensor`], [`Config`] |
//! | Log in with SASL | [`Sensor::flush_with_sasl`], [`sasl`] |
//! | Read commands from a topic | [`Commands`] |
//! | Find out what became of the readings | [`Status`] |
//! | React to a failure | [`Cause`] |
//! | Use your own event loop | [`Sensor::poll`] |
//!
//! In the repository, `sensor/README.md` is the guide, with the sizes and the flash drivers. `docs/clients/delivery.md` has the exact
//! guarantee and its exceptions.
//!
//! # Features
//! | Feature | Adds |
//! |---|---|
//! | `embedded-io-async` | `AsyncModem`, and the calls that end in `_async` |
//! | `embassy-net` | Those, and `EmbassyTcp`, a modem for embassy-net 0.9 |
//! | `snappy`, `lz4`, `gzip`, `zstd` | Commands with these codecs. The first two are on by default |
//! | `defmt` | `defmt::Format` for the status and the causes |
#![no_std]
#![cfg_attr(docsrs, feature(doc_cfg))]
#![deny(clippy::indexing_slicing, clippy::unwrap_used, clippy::expect_used, clippy::panic)]

/// Compiles the examples of the guide.
#[cfg(all(doctest, feature = "embassy-net"))]
#[doc = include_str!("../README.md")]
struct Guide;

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
