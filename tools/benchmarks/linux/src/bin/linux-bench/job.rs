//! The message from the benchmark to the child process in which a client runs.

use linux_bench::clients::Codec;
use serde::{Deserialize, Serialize};
use std::path::PathBuf;
use std::str::FromStr;
use std::time::Duration;

/// One run of one client.
#[derive(Clone, Serialize, Deserialize)]
pub struct Job {
    pub client: Client,
    pub task: Task,
    pub address: String,
    pub topics: Vec<String>,
    /// The topic for the record with which a producer connects.
    pub warm_up_topic: String,
    pub partitions: i32,
    pub records: usize,
    /// The file with the records to produce.
    pub input: PathBuf,
    pub codec: Codec,
    pub store: Option<PathBuf>,
    pub timeout: Duration,
    /// Additional settings of librdkafka.
    pub librdkafka: Vec<(String, String)>,
}

#[derive(Clone, Copy, Serialize, Deserialize)]
pub enum Task {
    /// Connects, sends the records, at most `rate` in a second, and waits for their acknowledgements.
    Produce { rate: Option<u32> },
    /// Sends the records, and waits until the store has them.
    Store,
    /// Delivers the records in the store.
    Drain,
    /// Reads the records from the start of the topic.
    Consume,
    /// Measures the delay of the records that were sent at or after `since`. Their values are the times of sending.
    Listen { since: f64 },
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Client {
    Edge,
    Librdkafka,
}

impl Client {
    pub const ALL: [Self; 2] = [Self::Edge, Self::Librdkafka];

    pub fn name(self) -> &'static str {
        match self {
            Self::Edge => "kafka-edge",
            Self::Librdkafka => "librdkafka",
        }
    }
}

impl FromStr for Client {
    type Err = &'static str;

    fn from_str(name: &str) -> Result<Self, Self::Err> {
        let client = Self::ALL.into_iter().find(|client| client.name() == name);
        client.ok_or("expected kafka-edge or librdkafka")
    }
}
