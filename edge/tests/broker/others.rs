//! A device with one connection, a host and kafka-sensor, against brokers that differ from today's Apache Kafka.
//!
//! `tools/conformance/other-brokers/test` runs these tests once for each kind of broker. They share one cluster of three
//! brokers, and each has its own topics and groups.

mod cluster;
mod consuming;
pub(crate) mod device;
mod producing;
mod sensor;

use kafka_edge::Problem;
use std::time::{Duration, Instant};

/// The time after which a test counts as stuck.
const PATIENCE: Duration = Duration::from_secs(120);

/// The time between two looks at something that a test waits for.
const PAUSE: Duration = Duration::from_millis(20);

/// Repeats `attempt` until it succeeds. Its error says what is missing.
#[track_caller]
fn retry<T>(mut attempt: impl FnMut() -> Result<T, String>) -> T {
    let end = Instant::now() + PATIENCE;
    loop {
        match attempt() {
            Ok(result) => return result,
            Err(missing) => assert!(Instant::now() < end, "stuck: {missing}"),
        }
    }
}

/// The problems that a client has shown at any time.
#[derive(Default)]
struct Problems(std::collections::BTreeSet<String>);

impl Problems {
    fn note(&mut self, problems: impl Iterator<Item = Problem>) {
        self.0.extend(problems.map(|problem| problem.to_string()));
    }

    #[track_caller]
    fn assert_none(&self) {
        assert!(self.0.is_empty(), "a healthy run has shown {:?}", self.0);
    }
}
