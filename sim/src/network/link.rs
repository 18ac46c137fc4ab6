//! The properties of the link between clients and the cluster.

use std::time::Duration;

/// The payload of a TCP segment on Ethernet.
const MAX_SEGMENT: u32 = 1_460;

/// The link between all clients and the cluster. The default has no delay and no limits.
///
/// ```
/// use kafka_sim::{Cluster, Link};
/// use std::time::Duration;
///
/// let cellular = Link::default()
///     .round_trip(Duration::from_millis(800))
///     .bandwidth(4_000)
///     .nat_timeout(Duration::from_secs(150));
/// Cluster::default().set_link(cellular);
/// ```
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[must_use]
pub struct Link {
    round_trip: Duration,
    bandwidth: Option<u32>,
    nat_timeout: Option<Duration>,
}

impl Link {
    /// Sets the round-trip time, half of which passes in each direction. [`Settings::latency`](crate::Settings::latency)
    /// adds to it.
    ///
    /// Connecting returns at once, but the first request leaves only after one round trip, for TCP's handshake.
    pub const fn round_trip(self, round_trip: Duration) -> Self {
        Self { round_trip, ..self }
    }

    /// Limits the bytes per second in each direction.
    ///
    /// Connections take turns, with segments of at most 1,460 bytes and at most one second. Writes never block.
    ///
    /// # Panics
    /// If `bytes_per_second` is 0.
    pub const fn bandwidth(self, bytes_per_second: u32) -> Self {
        assert!(bytes_per_second > 0, "a link needs bandwidth");
        Self { bandwidth: Some(bytes_per_second), ..self }
    }

    /// Sets the time without traffic after which a connection loses all further bytes. Neither side is told.
    pub const fn nat_timeout(self, timeout: Duration) -> Self {
        Self { nat_timeout: Some(timeout), ..self }
    }

    pub(super) fn one_way(&self) -> Duration {
        self.round_trip / 2
    }

    pub(super) fn segment_len(&self) -> usize {
        self.bandwidth.map_or(usize::MAX, |rate| rate.min(MAX_SEGMENT) as usize)
    }

    /// Returns the time for which `len` bytes occupy the link.
    pub(super) fn transmission_time(&self, len: usize) -> Duration {
        self.bandwidth.map_or(Duration::ZERO, |rate| Duration::from_secs(len as u64) / rate)
    }

    pub(super) fn nat_forgets_after(&self, silence: Duration) -> bool {
        self.nat_timeout.is_some_and(|timeout| silence >= timeout)
    }
}
