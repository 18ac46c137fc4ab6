//! The messages between the benchmark and the child process in which a client runs.

use crate::clients::{Client, Codec};
use serde::{Deserialize, Serialize};
use std::path::PathBuf;
use std::time::{Duration, SystemTime};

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

/// The result of a job.
#[derive(Default, Serialize, Deserialize)]
pub struct Measurement {
    pub is_finished: bool,
    /// The error that has ended the job.
    pub error: Option<String>,
    /// The [time](unix_time) at which the measurement began.
    pub start: f64,
    pub seconds: f64,
    /// User and system time of all threads.
    pub cpu_seconds: f64,
    /// The peak of the resident set in bytes, without the records that the job has as input.
    pub rss: usize,
    /// The bytes that the process has caused to be written to disks.
    pub disk_bytes: usize,
    /// The number of records that were handed to a producer, or read from a consumer.
    pub records: usize,
    /// The size of the keys and values that were consumed.
    pub payload: usize,
    /// The delay of each record in seconds, for [`Task::Listen`].
    pub delays: Vec<f64>,
}

/// Returns the seconds since 1970. The broker and all processes share this clock.
pub fn unix_time() -> f64 {
    SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_secs_f64()
}
