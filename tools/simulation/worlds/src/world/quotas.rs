//! The quotas that a cluster sets for a sensor, and the time that they cost.

use crate::clock::SECOND;
use crate::dice::Dice;
use crate::feature::{Feature, Features};
use crate::oracle::Work;
use std::fmt;
use std::time::Duration;

/// The time over which a broker averages the bytes of a client.
pub const WINDOW: Duration = Duration::from_secs(11);

/// The bytes of a Fetch response or a Produce request besides its records, with the longest topic name.
const ENVELOPE: usize = 400;

/// The limits in bytes a second. They last until the obstacles are mended.
#[derive(Clone, Copy, Default)]
pub struct Quotas {
    pub fetch: Option<u32>,
    pub produce: Option<u32>,
    /// An upper bound for the size of a message with one batch.
    largest: usize,
}

impl Quotas {
    pub fn draw(seed: u64, features: Features, largest_batch: usize) -> Self {
        let (mut dice, largest) = (Dice::new(seed, "quotas"), largest_batch + ENVELOPE);
        // A throttle time stays below the 240 s after which Event Hubs closes an idle connection. Those of Produce add up if the
        // device restarts.
        let (fetch, produce) = (dice.size(largest / 200..=1_000), dice.size(largest / 40..=1_000));
        Self {
            fetch: features.has(Feature::FetchQuota).then_some(fetch as u32),
            produce: features.has(Feature::ProduceQuota).then_some(produce as u32),
            largest,
        }
    }

    /// Returns the longest time for which one response lets the client pause.
    pub fn max_throttle(&self) -> Duration {
        let time = |rate: u32| WINDOW + SECOND * self.largest as u32 / rate;
        self.fetch.into_iter().chain(self.produce).map(time).max().unwrap_or_default()
    }

    /// Returns the time that the quota demands for producing records, if each has its own request.
    pub fn produce_time(&self, work: Work) -> Duration {
        let bytes = work.bytes + ENVELOPE * work.records;
        self.produce.map_or(Duration::ZERO, |rate| SECOND * bytes as u32 / rate)
    }
}

impl fmt::Display for Quotas {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.fetch.iter().try_for_each(|rate| write!(f, ", fetch quota {rate} B/s"))?;
        self.produce.iter().try_for_each(|rate| write!(f, ", produce quota {rate} B/s"))
    }
}
