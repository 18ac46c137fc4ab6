//! The C interface of `kafka-sensor`. README.md is its guide, and the comments of public items become those of the header.
//!
//! ```c
//! /* One wake: store a reading in flash, then deliver all readings that wait. */
//! static uint64_t memory[(KAFKA_SENSOR_STATE_SIZE + 512) / 8];
//! const kafka_sensor_config config = {.bootstrap = "broker.local:9092", .topic = "readings", .key = "boiler-7", .key_size = 8};
//! kafka_sensor *sensor;
//! if (kafka_sensor_open(&sensor, memory, sizeof memory, &config, &board_flash) == KAFKA_SENSOR_OK) {
//!     kafka_sensor_send(sensor, "20.5", 4);
//!     kafka_sensor_flush(sensor, &board_modem, 60000);
//! }
//! ```
//!
//! Each function checks its arguments, and passes them to the sensor. The module `pointers` checks the caller's pointers.
#![cfg_attr(panic = "abort", no_std)]

// The header lists the items in this order.
mod code;

mod open;

mod flash;

mod sasl;

mod produce;

mod modem;

#[allow(dead_code, reason = "only C uses the constants that number the variants of an enum")]
mod commands;

#[allow(dead_code, reason = "only C uses the constants that number the variants of an enum")]
mod status;

#[path = "../../edge-c/src/common.rs"]
mod common;
mod handle;
#[cfg(panic = "abort")]
#[path = "../../edge-c/src/panic.rs"]
mod panic;
#[expect(dead_code, reason = "only edge-c has nullable fields and borrowed buffers")]
#[path = "../../edge-c/src/pointers.rs"]
mod pointers;
#[cfg(test)]
mod tests;
