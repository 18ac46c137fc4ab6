//! The program's timer and clock.

use core::time::Duration;
use kafka_codec::session::client_rules::is_plausible_time;

/// Kafka's timestamp for a record without a time.
pub(crate) const NO_TIMESTAMP: i64 = -1;

/// The current time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub struct Time {
    /// A count of milliseconds that may start anywhere and wrap, but never goes back.
    pub millis: u32,
    /// The milliseconds since 1970, or `None` without a clock. A time before 2020 counts as none.
    pub unix_millis: Option<i64>,
}

impl Time {
    /// Returns the time of day as Kafka's timestamp, or else [`NO_TIMESTAMP`].
    pub(crate) fn timestamp(self) -> i64 {
        self.unix_millis.filter(|time| is_plausible_time(*time)).unwrap_or(NO_TIMESTAMP)
    }
}

/// A span of time that has begun. The count may wrap during it. After 49.7 days, the count passes `start` again, so a
/// timer that outlives its flush has to be replaced with [`OVER`](Self::OVER) once it has ended.
#[derive(Clone, Copy)]
pub(crate) struct Timer {
    start: u32,
    millis: u32,
}

impl Timer {
    pub(crate) const OVER: Self = Self { start: 0, millis: 0 };

    pub(crate) const fn start(now: Time, millis: u32) -> Self {
        Self { start: now.millis, millis }
    }

    /// Returns the milliseconds that are left, or `None` if the time is over.
    pub(crate) fn left(self, now: Time) -> Option<u32> {
        self.millis.checked_sub(now.millis.wrapping_sub(self.start)).filter(|left| *left > 0)
    }
}

/// Returns the milliseconds of a duration, up to 24 days.
pub(crate) const fn millis(duration: Duration) -> u32 {
    const MAX_SECONDS: u64 = 24 * 86_400;
    if duration.as_secs() >= MAX_SECONDS {
        return MAX_SECONDS as u32 * 1_000;
    }
    duration.as_secs() as u32 * 1_000 + duration.subsec_millis()
}

/// Returns milliseconds in ticks of 1,024 ms, which need no division and fit 32 bits until 2109. Any other time is 0.
pub(crate) fn ticks(millis: i64) -> u32 {
    u32::try_from(millis >> 10).unwrap_or(0)
}
