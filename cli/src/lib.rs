//! The parts of the program `kafka-codec` that use no files, terminals or sockets, so that they also run in browsers.
//!
//! ```
//! use kafka_codec_cli::{hex, paste};
//!
//! // The API key and version of a request, as Node.js prints them.
//! let bytes = paste::parse("<Buffer 00 12 00 03>").unwrap();
//! assert_eq!(hex::print(&bytes), "00120003");
//! ```
//!
//! The modules read captured traffic and pasted bytes, and convert messages and records between bytes and JSON. Programs that
//! only print messages can use `kafka_codec::inspect` instead.

pub mod compressed;
pub mod fault;
pub mod hex;
pub mod json;
pub mod markup;
pub mod names;
pub mod paste;
pub mod path;
pub mod records;
pub mod target;
pub mod text;
pub mod traffic;
pub mod value;
pub mod viewer;
pub mod write;

/// The release of Kafka whose versions the schemas call current.
pub const NEWEST: &str = "Kafka 4.4";
