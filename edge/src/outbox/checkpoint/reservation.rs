//! The stored records of a partition that have sequence numbers.

/// The oldest incomplete records of a partition. They have consecutive sequence numbers, which begin at the partition's.
///
/// Only a [`Checkpoint`](crate::outbox::checkpoint::Checkpoint) changes its reservation.
#[derive(Clone, Copy, Default)]
pub(crate) struct Reservation {
    /// The number of reserved records.
    count: u32,
    /// The number after that of the newest record that is or was reserved.
    end: u64,
    /// The number of incomplete records before `end` whose reservation was cancelled.
    cancelled: u32,
    /// The number of reserved records that the store has lost.
    missing: u32,
    /// A Unix time in seconds that no timestamp of the reserved records in the log is before, or 0 if none is known.
    made_at: u32,
}

impl Reservation {
    /// Returns a saved reservation. A census has yet to look for its records.
    pub(super) fn restore(count: u32, end: u64, made_at: u32) -> Self {
        Self { count, end, made_at, ..Self::default() }
    }

    pub(crate) fn count(&self) -> u32 {
        self.count
    }

    pub(crate) fn end(&self) -> u64 {
        self.end
    }

    pub(crate) fn missing(&self) -> u32 {
        self.missing
    }

    pub(crate) fn made_at(&self) -> u32 {
        self.made_at
    }

    /// Reserves the `count` oldest records, which are those before `end`.
    ///
    /// The log may have the records of a cancelled reservation, and only the end keeps a full store from dropping them as unsent. So with
    /// `keeps_end`, the new reservation covers at least those records.
    pub(super) fn make(&mut self, count: u32, end: u64, made_at: u32, keeps_end: bool) {
        let cancelled = core::mem::take(&mut self.cancelled);
        (self.count, self.end) = match keeps_end && cancelled > count && end < self.end {
            true => (cancelled, self.end),
            false => (count, end),
        };
        self.made_at = made_at;
    }

    /// Keeps only the `count` oldest records, which are those before `end`.
    pub(super) fn shorten(&mut self, count: u32, end: u64) {
        (self.count, self.end) = (count, end);
    }

    pub(super) fn cancel(&mut self) {
        self.cancelled += core::mem::take(&mut self.count).saturating_sub(self.missing);
    }

    /// Removes the `count` oldest records, which are complete.
    pub(super) fn release(&mut self, count: u32) {
        self.count = self.count.saturating_sub(count);
        self.cancelled = self.cancelled.saturating_sub(count);
    }

    pub(super) fn forget_time(&mut self) {
        self.made_at = 0;
    }

    /// Returns the number of missing records, and no longer counts them.
    pub(super) fn take_missing(&mut self) -> u32 {
        core::mem::take(&mut self.missing)
    }

    /// Takes all records for missing until a census finds them, except for the `loaded` ones before the end.
    pub(super) fn begin_census(&mut self, loaded: u32) {
        self.missing = self.count.saturating_sub(loaded);
        self.cancelled = if self.count == 0 { loaded } else { 0 };
    }

    /// Counts a record that the census has found. Returns `false` if it is among the reserved ones, and none was missing.
    pub(super) fn count_record(&mut self, number: u64) -> bool {
        match (number < self.end, self.count, self.missing) {
            (false, ..) => {}
            (true, 0, _) => self.cancelled += 1,
            (true, _, 0) => return false,
            (true, ..) => self.missing -= 1,
        }
        true
    }
}
