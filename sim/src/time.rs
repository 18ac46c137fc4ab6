//! Simulated time.

/// The time since the cluster was created.
pub(crate) type Time = std::time::Duration;

/// The clock of a cluster.
#[derive(Debug)]
pub(crate) struct Clock {
    now: Time,
    /// The creation of the cluster, in milliseconds since 1970.
    begins_at: i64,
}

impl Clock {
    pub(crate) const fn new(begins_at: i64) -> Self {
        Self { now: Time::ZERO, begins_at }
    }

    pub(crate) const fn now(&self) -> Time {
        self.now
    }

    pub(crate) const fn advance_to(&mut self, time: Time) {
        self.now = time;
    }

    /// Returns the current time in milliseconds since 1970.
    pub(crate) const fn timestamp(&self) -> i64 {
        self.timestamp_at(self.now)
    }

    pub(crate) const fn timestamp_at(&self, time: Time) -> i64 {
        self.begins_at + time.as_millis() as i64
    }

    /// Returns the time at which a check that runs once a second notices that `deadline` has passed.
    pub(crate) fn next_check(&self, deadline: Time) -> Time {
        let rounded_up = deadline.as_secs() + u64::from(deadline.subsec_nanos() > 0);
        Time::from_secs(rounded_up.max(self.now.as_secs() + 1))
    }
}

/// Converts a timeout from a request. It becomes at least 1 ms, because events have to be in the future.
pub(crate) fn millis(time: i32) -> Time {
    Time::from_millis(time.max(1) as u64)
}
