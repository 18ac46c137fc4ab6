//! The interface of clients that take or return one record at a time.

pub mod librdkafka;

use crate::Result;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::time::Duration;

/// The time for which a batch waits for more records. It is the default of `kafka-edge` and librdkafka.
pub const LINGER: Duration = Duration::from_millis(5);

/// An idempotent producer that waits for all replicas.
pub trait Producer {
    /// Takes a record, and waits for room if necessary.
    fn send(&mut self, topic: &str, key: &[u8], value: &[u8]) -> Result<()>;

    /// Waits until the broker has acknowledged all records. Fails if it has refused any.
    fn flush(&mut self) -> Result<()>;
}

/// A consumer of all partitions of a topic, from their start and without a group.
pub trait Consumer {
    /// Waits for the next record, and passes it to `visit`.
    fn read(&mut self, visit: impl FnOnce(Consumed<'_>) -> Result<()>) -> Result<()>;
}

pub struct Consumed<'a> {
    pub partition: i32,
    pub offset: i64,
    pub key: &'a [u8],
    pub value: &'a [u8],
}

#[derive(Clone, Copy, PartialEq, Serialize, Deserialize)]
pub enum Codec {
    None,
    Gzip,
    Snappy,
    Lz4,
    Zstd,
    /// Zstandard, for which `kafka-edge` uses the C library, as librdkafka always does.
    Libzstd,
}

impl fmt::Display for Codec {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::None => "none",
            Self::Gzip => "gzip",
            Self::Snappy => "snappy",
            Self::Lz4 => "lz4",
            Self::Zstd => "zstd",
            Self::Libzstd => "libzstd",
        })
    }
}
