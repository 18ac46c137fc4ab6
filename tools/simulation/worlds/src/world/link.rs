//! The link between the device and the cluster.

use crate::dice::Dice;
use crate::feature::{Feature, Features};
use std::fmt;
use std::time::Duration;

pub struct Link {
    pub round_trip: Duration,
    /// Bytes a second.
    pub bandwidth: Option<usize>,
    pub nat_timeout: Option<Duration>,
}

impl Link {
    /// `takes_turns` is `true` if there are more brokers than connections.
    pub fn draw(seed: u64, features: Features, largest_message: usize, takes_turns: bool) -> Self {
        // Within a session of 45 s, a group member has to fetch and send a heartbeat, maybe over two new connections.
        let (max_millis, max_transfer_seconds) = match (features.has(Feature::Group), takes_turns) {
            (true, true) => (1_500, 2),
            (true, false) => (8_000, 4),
            (false, _) => (20_000, 40),
        };
        let mut dice = Dice::new(seed, "link");
        let (fast, usual, slow) =
            (dice.below(2), dice.size(5..=900), dice.size(1_000..=max_millis));
        let millis = match (features.has(Feature::SlowLink), features.has(Feature::Latency)) {
            (true, _) => slow,
            (false, true) => usual,
            (false, false) => fast,
        };
        let bandwidth =
            dice.size(250..=100_000).max((largest_message + 1_000) / max_transfer_seconds);
        Self {
            round_trip: Duration::from_millis(millis as u64),
            bandwidth: features.has(Feature::Bandwidth).then_some(bandwidth),
            nat_timeout: features.has(Feature::Nat).then(|| dice.seconds(60..=600)),
        }
    }

    pub fn transfer_time(&self, bytes: usize) -> Duration {
        self.bandwidth
            .map_or(Duration::ZERO, |rate| Duration::from_secs(bytes as u64) / rate as u32)
    }
}

impl fmt::Display for Link {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "round trip {:?}", self.round_trip)?;
        self.bandwidth.iter().try_for_each(|rate| write!(f, ", {rate} B/s"))?;
        self.nat_timeout.iter().try_for_each(|timeout| write!(f, ", NAT {timeout:.0?}"))
    }
}
