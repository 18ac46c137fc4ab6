//! A request between its arrival and its response.

use crate::error::Result;
use crate::faults::{Effect, Hit};
use crate::fetch_sessions::Wanted;
use crate::time::Time;
use kafka_codec::ApiKey;
use kafka_codec::api::produce::BatchIndexAndErrorMessage;
use kafka_codec::frame::RequestIds;
use kafka_codec::record::BatchHeader;

/// A request that a broker has read.
#[derive(Debug)]
pub(crate) struct Pending {
    frame: Vec<u8>,
    origin: Origin,
    fault: Option<Hit>,
    wait: Wait,
    /// The end of the wait.
    deadline: Time,
    /// The revision of the cluster at which the request last had to wait.
    revision: u64,
    /// The time for which the connection is muted after the response.
    throttle: Time,
}

/// The connection of a request, as it was when the request arrived.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Origin {
    pub(crate) connection: u64,
    /// The broker that got the request.
    pub(crate) node: i32,
    /// The number of requests without a response, including this one.
    pub(crate) in_flight: usize,
    /// `true` if the client sent the request before it got the previous response.
    pub(crate) is_pipelined: bool,
}

/// The reaction of a broker to a request.
#[derive(Debug)]
pub(crate) enum Outcome {
    /// It sends this frame, unless it is empty.
    Answer(Vec<u8>),
    /// It waits for something, but not longer than until this time. Later requests have to wait too.
    Wait(Wait, Time),
    Close,
    /// It never responds on this connection again.
    Silence,
}

/// The event for which a request waits.
#[derive(Debug, Default)]
pub(crate) enum Wait {
    /// Its start, which a fault or a quota may delay.
    #[default]
    Start,
    /// Enough records for a Fetch request.
    Records { session_id: i32, partitions: Vec<Wanted> },
    /// The replication of the batches that a Produce request has written.
    Replication(Vec<Written>),
    /// All members of a classic group to join.
    Join { member_id: String },
    /// The assignment from the leader of a classic group.
    Sync,
}

/// The result of a Produce request for one partition, before replication.
#[derive(Debug)]
pub(crate) struct Written {
    pub(super) result: Result<Stored>,
    /// The records that caused the error.
    pub(super) record_errors: Vec<BatchIndexAndErrorMessage<'static>>,
}

/// A batch in the leader's log.
#[derive(Clone, Copy, Debug)]
pub(super) struct Stored {
    pub(super) header: BatchHeader,
    pub(super) log_append_time: i64,
    /// The epoch in which the request was accepted. For a duplicate, the header can have an older one.
    pub(super) leader_epoch: i32,
}

impl Pending {
    /// Returns a request that is processed at `start`.
    pub(crate) const fn new(frame: Vec<u8>, origin: Origin, start: Time) -> Self {
        let (wait, throttle) = (Wait::Start, Time::ZERO);
        Self { frame, origin, fault: None, wait, deadline: start, revision: 0, throttle }
    }

    pub(super) fn frame(&self) -> &[u8] {
        &self.frame
    }

    pub(crate) fn api(&self) -> ApiKey {
        RequestIds::of(&self.frame).map_or(ApiKey::NONE, |ids| ids.api_key)
    }

    pub(crate) const fn origin(&self) -> Origin {
        self.origin
    }

    pub(crate) fn set_fault(&mut self, fault: Hit) {
        if fault.effect == Effect::Delay {
            self.deadline = self.deadline.max(fault.until);
        }
        self.fault = Some(fault);
    }

    pub(crate) const fn fault(&self) -> Option<Hit> {
        self.fault
    }

    pub(crate) fn effect(&self) -> Option<Effect> {
        self.fault.map(|fault| fault.effect)
    }

    pub(super) const fn set_throttle(&mut self, throttle: Time) {
        self.throttle = throttle;
    }

    pub(crate) const fn throttle(&self) -> Time {
        self.throttle
    }

    pub(crate) const fn deadline(&self) -> Time {
        self.deadline
    }

    pub(crate) const fn has_started(&self) -> bool {
        !matches!(self.wait, Wait::Start)
    }

    /// Returns `true` if the wait is over, or the cluster has changed in a way that may end it.
    pub(crate) fn is_due(&self, now: Time, revision: u64) -> bool {
        self.deadline <= now || (self.has_started() && self.revision != revision)
    }

    /// Returns the event for which the request has waited.
    pub(super) fn resume(&mut self) -> Wait {
        if !self.has_started() {
            self.deadline = Time::MAX;
        }
        std::mem::take(&mut self.wait)
    }

    /// Lets the request wait. Waiting again does not extend the deadline.
    pub(crate) fn suspend(&mut self, wait: Wait, deadline: Time, revision: u64) {
        self.wait = wait;
        self.deadline = self.deadline.min(deadline);
        self.revision = revision;
    }
}
