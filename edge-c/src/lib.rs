//! The C interface of `kafka-edge`. README.md is its guide, and the comments of public items become those of the header.
//!
//! ```c
//! /* After kafka_edge_init and kafka_edge_start: send a record, and wait for its delivery report. */
//! kafka_edge_record reading = {.topic = "readings", .value = "20.5", .value_size = 4};
//! kafka_edge_ticket ticket;
//! if (kafka_edge_produce(kafka, &reading, &ticket) == KAFKA_EDGE_OK) {
//!     while (kafka_edge_check_delivery(kafka, &ticket) == KAFKA_EDGE_PENDING) {
//!         uint32_t wait_ms;
//!         kafka_edge_process(kafka, &wait_ms);
//!         kafka_edge_socket_wait(&socket, wait_ms);
//!     }
//! }
//! ```
//!
//! Each function checks its arguments, and passes them to the client. The module `pointers` checks the caller's pointers.
#![cfg_attr(panic = "abort", no_std)]

// The header lists the items in this order.
mod code;

mod lifecycle;

mod transport;

mod options;

mod sasl;

mod store;

mod produce;

mod subscribe;

mod consume;

mod commit;

mod position;

mod status;

mod arena;
mod auto_commit;
mod cause;
mod client;
mod common;
#[cfg(panic = "abort")]
mod panic;
mod pointers;
#[cfg(test)]
mod tests;
