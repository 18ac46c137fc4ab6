//! Tracks for how long a leader would recognize the retry of a batch, if nobody asks it.
//!
//! A broker forgets a producer some time after the newest timestamp in its last batch. From then on, it appends a retry as a new batch.
//! Only the accumulator relies on this estimate. A keeper that hands out limited permits asks the leader instead.

use crate::base::time::Time;
use crate::context::Context;

/// The time for which a broker is assumed to remember a producer, from the newest timestamp in its last batch. The program can
/// state a shorter one.
pub(super) const PRODUCER_MEMORY: Time = 60 * MINUTE;

pub(super) const MINUTE: Time = 60_000;

/// The risk that a partition's unacknowledged records get into the log twice.
#[derive(Clone, Copy, Default)]
pub(super) struct Exposure {
    /// The time until which the leader surely remembers the producer.
    remembered_until: Time,
    /// The time until which the leader surely recognizes the retry of a batch that may be written.
    recognized_until: Time,
    /// The age in minutes at which the most backdated batch was sent, since the log last surely had none of the waiting records.
    batch_age: u8,
    /// `true` if a batch has failed in such a way that it may be in the log.
    may_be_written: bool,
}

impl Exposure {
    pub(super) fn may_be_written(&self) -> bool {
        self.may_be_written
    }

    pub(super) fn set_may_be_written(&mut self, may_be_written: bool) {
        self.may_be_written = may_be_written;
    }

    /// Returns `true` if the leader surely knows the producer. It can forget one whose records have no timestamp at any moment.
    pub(super) fn is_remembered(&self, cx: &Context<'_>) -> bool {
        cx.clock.unix_time().is_some() && cx.now() < self.remembered_until
    }

    /// Returns `true` if the log may have the oldest batch, and the leader may not have recognized its retry.
    pub(super) fn may_be_unrecognized(&self, now: Time) -> bool {
        self.may_be_written && now >= self.recognized_until
    }

    /// Notes a batch that is about to be sent, whose newest timestamp is `age` minutes old. It `follows` others in flight or not.
    ///
    /// Any unacknowledged batch can become the last one in the log, so the most backdated one counts.
    pub(super) fn note_batch(&mut self, cx: &Context<'_>, age: u8, follows: bool) {
        self.batch_age = if follows || self.may_be_written { self.batch_age.max(age) } else { age };
        let until = self.memory_end(cx);
        self.remembered_until = self.remembered_until.min(until);
        self.recognized_until = match self.may_be_written {
            true => self.recognized_until.min(until),
            false => cx.clock.unix_time().map_or(0, |_| until),
        };
    }

    pub(super) fn note_acknowledgement(&mut self, cx: &Context<'_>) {
        self.remembered_until = self.memory_end(cx);
    }

    pub(super) fn end_recognition(&mut self) {
        self.recognized_until = 0;
    }

    /// Notes that the next batch has an epoch that the leader has not seen.
    pub(super) fn note_new_epoch(&mut self) {
        self.remembered_until = 0;
    }

    /// Returns the time until which a broker that takes one of the unacknowledged batches now surely remembers the producer.
    fn memory_end(&self, cx: &Context<'_>) -> Time {
        let memory =
            cx.timing.recognition_time().map_or(Time::MAX, Time::from).min(PRODUCER_MEMORY);
        cx.now() + memory.saturating_sub(Time::from(self.batch_age) * MINUTE)
    }
}
