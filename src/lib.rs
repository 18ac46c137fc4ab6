//! Encodes and decodes the messages of the Apache Kafka protocol, without `std`, an allocator or `unsafe`.
//!
//! This firmware replaces the settings of a topic, and reads a response of any size through 64 bytes. It needs the
//! features `embedded-io` and `defmt`:
//!
//! ```
//! # #[cfg(all(feature = "embedded-io", feature = "defmt"))]
//! # mod firmware {
//! use embedded_io::{Read, Write};
//! use kafka_codec::api::{alter_configs::*, constants::ConfigResource};
//! use kafka_codec::capture::{TruncatedString, heapless::String};
//! use kafka_codec::{Connection, ErrorCode, Pinned, compose, pinned::from_iter, session::io::Result};
//!
//! const ALTER_CONFIGS: Pinned<AlterConfigsRequest<'_>, 2> = Pinned::NEWEST;
//!
//! fn configure<T: Read + Write>(socket: T, settings: &[(String<32>, String<32>)]) -> Result<(), T::Error> {
//!     let (mut incoming, mut outgoing) = ([0; 64], [0; 256]);
//!     let mut kafka = Connection::new(socket, "gateway", &mut incoming, &mut outgoing);
//!     let configs = settings.iter().map(|(name, value)| {
//!         compose!(AlterableConfig { name: name.as_str(), value: Some(value.as_str()) })
//!     });
//!     let topic = compose!(AlterConfigsResource {
//!         resource_type: ConfigResource::TOPIC,
//!         resource_name: "readings",
//!         configs: from_iter(configs),
//!     });
//!     let sent = kafka.send_pinned(ALTER_CONFIGS, compose!(AlterConfigsRequest { resources: [topic] }))?;
//!
//!     let (mut code, mut reason) = (-1, TruncatedString::<48>::default());
//!     kafka.walk(sent, |event| {
//!         code = event.get(AlterConfigsResourceResponse::error_code).unwrap_or(code);
//!         event.append(AlterConfigsResourceResponse::error_message, &mut reason)?;
//!         Ok(())
//!     })?;
//!     Ok(ErrorCode::check(code).inspect_err(|code| defmt::warn!("{}: {}", code, reason))?)
//! }
//! # }
//! ```
//!
//! Every request and response of Kafka 3.9 and 4.4 is a struct in [`api`]. Without a connection, [`Message`] encodes it
//! into a buffer of yours, and decodes it to a struct that borrows the buffer:
//!
//! ```
//! use kafka_codec::api::metadata::{MetadataRequest, MetadataRequestTopic};
//! use kafka_codec::{Array, Message};
//!
//! # fn main() -> kafka_codec::Result<()> {
//! let request = MetadataRequest {
//!     topics: Some(Array::Items(&[MetadataRequestTopic {
//!         name: Some("readings"),
//!         ..Default::default()
//!     }])),
//!     ..Default::default()
//! };
//! let mut buffer = [0; 64];
//! let len = request.encode(12, &mut buffer)?;
//! assert_eq!(MetadataRequest::decode(12, &buffer[..len])?, request);
//! # Ok(())
//! # }
//! ```
//!
//! The number 12 is the version of the message. Fields that a version lacks are at their defaults after decoding.
//! Encoding fails if such a field has another value, unless Kafka's schema marks the field as ignorable.
//!
//! # What to use for which job
//! `docs/performance.md` in the repository has the speed of these, and their flash on a microcontroller.
//!
//! | Job | Use |
//! |---|---|
//! | Talk to a broker | `Connection`, with the feature `std` or `embedded-io`; [`session`] does the same without I/O |
//! | Write messages, and read those that fit into memory | [`Message`] |
//! | Write messages from iterators and containers of your own | [`compose!`], [`capture!`] |
//! | Link only the versions that are known at compile time | [`Pinned`]; `Connection::send_pinned` |
//! | Name the numbers of Kafka's enumerations | [`api::constants`] |
//! | Read messages of any size, in chunks of any size | [`Decoder`], one [`Event`] at a time |
//! | Read only a few fields of a message of any size | [`capture!`] |
//! | Change messages on their way, as proxies do | [`transcode`], [`Transcoder`]; [`patch`] to replace only numbers |
//! | Write a message field by field, without a struct of all its fields | [`Encoder`] |
//! | Read and write records, compressed or not | [`record`] |
//! | Read the records of a topic with 1 KB of buffers | [`PartitionReader::stream`](record::PartitionReader::stream) |
//! | Watch or change the traffic of other programs | [`exchange`] |
//! | Respond to requests, as brokers do | [`frame::decode_request_with`], then [`respond`](frame::Frame::respond) |
//! | Read and write headers and sizes | [`frame`] |
//! | Define messages that Kafka does not have | [`message!`] |
//! | Find the message of an API key | `api::find`, with the feature `registry` |
//! | Test a program with valid messages of any content | [`arbitrary`]; not for microcontrollers |
//! | Show messages to people | `inspect`, with the feature of that name; not for microcontrollers |
//!
//! # Input in chunks
//! Types that read a message in chunks do no I/O. Pass them the next chunk when it has arrived:
//! - [`Decoder::next`] and similar methods return `Ok(None)` if they need more input. They remove the bytes that
//!   they have read from the start of the slice that you pass.
//! - Types that always read the whole chunk, such as [`Transcoder`], have a method `is_done`, which returns
//!   `true` at the end of the message.
//!
//! # Errors
//! An [`Error`] says what is wrong, at which byte and in which field. If a buffer was too small,
//! [`Error::needed`] returns the size that it should have. No input makes a function panic.
//!
//! Brokers respond with error codes. [`ErrorCode::remedy`] tells what to do after each of them.
//!
//! Decoding accepts everything that Kafka's Java classes accept. To accept only what they write, for example in
//! tests, use [`Mode::Strict`].
//!
//! # Features
//! No feature is enabled by default.
//!
//! | Feature | Adds | Needs |
//! |---|---|---|
//! | `std` | connections over TCP sockets, `OwnedMessage`, `encode_to_vec`, and capturing into `String` and `Vec` | `std` |
//! | `embedded-io`, `embedded-io-async` | connections over any transport with these traits | |
//! | `scram` | SASL with SCRAM-SHA-256 and -512 | |
//! | `gzip`, `snappy`, `lz4`, `zstd` | compressed records | |
//! | `crc-table-small`, `crc-table-large` | faster checksums of records | 1 or 16 KB of flash |
//! | `crc-hardware` | checksums by instructions of x86_64 and aarch64 | `std` |
//! | `names` | names of messages and fields, also in errors; `refuse` for requests | flash for the names of the messages that are used |
//! | `registry` | the table of all messages, and [`frame`]'s `decode_request` | flash for all schemas |
//! | `inspect` | messages as trees, byte layouts, JSON and grammars | |
//! | `descriptions` | the meaning of messages, fields and error codes as text, also in what `inspect` prints | |
//! | `cluster-metadata` | `api::cluster_metadata`: the records of KRaft's metadata log and its snapshots | |
//! | `proptest` | [`arbitrary`] messages as a strategy for property tests | `std` |
//! | `defmt` | `defmt::Format` for errors, events, ids, arrays, records and captured values. For the struct of a message, use `defmt::Debug2Format` | |
#![cfg_attr(docsrs, feature(doc_cfg))]
#![no_std]
#![deny(clippy::indexing_slicing, clippy::unwrap_used, clippy::expect_used, clippy::panic)]

#[cfg(any(test, feature = "std", feature = "proptest"))]
extern crate std;

/// Runs the examples of the guides as tests.
#[cfg(all(doctest, feature = "std", feature = "names", feature = "registry"))]
mod guides {
    #[doc = include_str!("../docs/codec.md")]
    mod codec {}
    #[doc = include_str!("../docs/proxies.md")]
    mod proxies {}
    #[doc = include_str!("../docs/servers.md")]
    mod servers {}
}

#[macro_use]
mod tuning;
#[macro_use]
pub mod define;
pub mod api;
pub mod arbitrary;
pub mod capture;
mod error;
pub mod exchange;
pub mod frame;
#[cfg(feature = "inspect")]
pub mod inspect;
#[cfg(test)]
mod linear;
#[cfg(feature = "defmt")]
mod logging;
mod message;
pub mod pinned;
pub mod record;
pub mod schema;
pub mod session;
mod steps;
mod stream;
mod wire;

pub use error::{BatchFault, Error, ErrorCode, ErrorKind, Remedy, Result, SessionFault};
pub use message::{
    Array, ArrayIter, AsMessage, Message, ParseUuidError, Records, Request, TaggedField,
    TaggedFields, Uuid,
};
#[cfg(feature = "std")]
pub use message::{OwnedMessage, encode_to_vec};
pub use pinned::Pinned;
pub use schema::{ApiKey, Field, FieldId};
#[cfg(feature = "embedded-io-async")]
pub use session::io::AsyncConnection;
#[cfg(feature = "embedded-io")]
pub use session::io::Connection;
pub use stream::{
    Chunk, Decoder, Edit, Encoder, Event, EventKind, Transcoder, Value, ValueType, patch, transcode,
};
pub use wire::Mode;
