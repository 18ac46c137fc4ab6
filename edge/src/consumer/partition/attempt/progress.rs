//! Takes a partition into a request and out of it, and backs off after a failure.

use crate::base::ids::ConnectionId;
use crate::base::time::Time;
use crate::consumer::partition::{AssignedPartition, Kind};
use crate::context::Context;
use crate::status::cause::Cause;
use kafka_codec::ErrorCode;

/// The number of times that a corrupt batch is fetched before it is skipped.
const MAX_CORRUPTIONS: u8 = 10;

/// The request.
impl AssignedPartition {
    pub(crate) fn requested_by(&self) -> Option<ConnectionId> {
        self.attempt.requested_by
    }

    pub(crate) fn is_listed(&self) -> bool {
        !self.attempt.is_unlisted
    }

    pub(crate) fn has_had_turn(&self) -> bool {
        self.attempt.has_had_turn
    }

    pub(crate) fn reads_ahead(&self) -> bool {
        self.attempt.reads_ahead
    }

    pub(in crate::consumer) fn join_request(&mut self, connection: ConnectionId, kind: Kind) {
        (self.attempt.requested_by, self.attempt.is_unlisted) = (Some(connection), false);
        self.route.count_request();
        if kind != Kind::OffsetForLeaderEpoch {
            self.confirm_epoch();
        }
    }

    /// Leaves the partition out of its request, since the fetch session has it.
    #[cfg(feature = "std")]
    pub(crate) fn unlist(&mut self) {
        self.attempt.is_unlisted = true;
    }

    /// Ignores whatever the response to the request in flight still has for the partition.
    pub(crate) fn leave_request(&mut self) {
        self.attempt.requested_by = None;
    }

    pub(crate) fn set_had_turn(&mut self, has_had_turn: bool) {
        self.attempt.has_had_turn = has_had_turn;
    }

    pub(crate) fn set_reads_ahead(&mut self, reads_ahead: bool) {
        self.attempt.reads_ahead = reads_ahead;
    }
}

/// The failures.
impl AssignedPartition {
    pub(crate) fn retry_at(&self) -> Time {
        self.attempt.retry_at
    }

    pub(crate) fn is_failing(&self) -> bool {
        self.attempt.failures > 0
    }

    pub(crate) fn refusal(&self) -> Option<ErrorCode> {
        (self.attempt.refusal != 0).then(|| ErrorCode::from_code(self.attempt.refusal))
    }

    pub(in crate::consumer::partition) fn set_refusal(&mut self, error: ErrorCode) {
        self.attempt.refusal = error.code();
    }

    /// Reports that the partition cannot be read.
    pub(crate) fn refuse(&mut self, cx: &mut Context<'_>, error: ErrorCode) {
        self.set_refusal(error);
        cx.raise(self.scope(), Cause::Refused(error));
    }

    /// Notes that a Fetch response has no error for the partition.
    pub(crate) fn succeed(&mut self, cx: &mut Context<'_>) {
        cx.resolve(self.scope());
        // The corrupt batch can follow again.
        (self.attempt.failures, self.attempt.refusal) = (self.attempt.corruptions, 0);
    }

    /// Ends the partition's part in a request with an error.
    pub(crate) fn fail(&mut self, cx: &mut Context<'_>, error: ErrorCode) {
        if self.broker() == self.leader() {
            self.refuse(cx, error);
        } else {
            // The followers of some services serve no consumers. An error is a problem only if the leader has it too.
            self.route.return_to_leader();
        }
        if error == ErrorCode::OffsetOutOfRange {
            self.check_range();
        }
        (self.attempt.requested_by, self.attempt.has_had_turn) = (None, true);
        match error {
            ErrorCode::TopicAuthorizationFailed => self.pause(cx),
            _ => self.back_off(cx),
        }
    }

    /// Backs off after a corrupt batch. Returns `true` if it has to be skipped.
    pub(crate) fn count_corruption(&mut self, cx: &mut Context<'_>) -> bool {
        self.attempt.corruptions = self.attempt.corruptions.saturating_add(1);
        self.back_off(cx);
        self.attempt.corruptions >= MAX_CORRUPTIONS
    }

    /// Notes that the next batch is another one.
    pub(crate) fn forget_corruptions(&mut self) {
        self.attempt.corruptions = 0;
    }

    /// Pauses after a failure, and has the leader looked up.
    pub(crate) fn back_off(&mut self, cx: &mut Context<'_>) {
        self.pause(cx);
        cx.topics.invalidate(self.topic);
    }

    fn pause(&mut self, cx: &mut Context<'_>) {
        self.attempt.failures = self.attempt.failures.saturating_add(1);
        self.forget_end();
        // Without jitter, the partitions of a request stay together.
        self.pause_until(cx.now() + Time::from(cx.timing.backoff(self.attempt.failures)));
    }

    pub(crate) fn pause_until(&mut self, time: Time) {
        self.attempt.retry_at = time;
    }
}
