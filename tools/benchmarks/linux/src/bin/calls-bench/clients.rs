//! The clients behind one interface, for partition 0 of a topic.

pub mod codec;
pub mod librdkafka;
pub mod rskafka;

use crate::input::Entry;
use linux_bench::Result;
use serde::{Deserialize, Serialize};
use std::str::FromStr;
use std::time::Duration;

/// The time limit of a run.
pub const TIMEOUT: Duration = Duration::from_secs(60);

/// The number of bytes that each reader asks for. It is librdkafka's default.
pub const FETCH_BYTES: usize = 1 << 20;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Client {
    Codec,
    Rskafka,
    Librdkafka,
}

pub trait Writer {
    /// Writes one batch, and waits until all replicas have it.
    fn write(&mut self, batch: &[Entry]) -> Result<()>;
}

pub trait Reader {
    /// Passes the key and the value of each record to `visit`. The partition has `count` records.
    fn read(self, count: usize, visit: impl FnMut(&[u8], &[u8])) -> Result<()>;
}

impl Client {
    pub const ALL: [Self; 3] = [Self::Codec, Self::Rskafka, Self::Librdkafka];

    pub fn name(self) -> &'static str {
        match self {
            Self::Codec => "codec",
            Self::Rskafka => "rskafka",
            Self::Librdkafka => "librdkafka",
        }
    }
}

impl FromStr for Client {
    type Err = &'static str;

    fn from_str(name: &str) -> std::result::Result<Self, Self::Err> {
        let client = Self::ALL.into_iter().find(|client| client.name() == name);
        client.ok_or("expected codec, rskafka or librdkafka")
    }
}

/// Returns the milliseconds since 1970.
fn timestamp() -> i64 {
    (linux_bench::meter::unix_time() * 1e3) as i64
}
