//! Complaints about clients, for faults that a real broker only hints at.

use crate::time::Time;
use kafka_codec::{ApiKey, ErrorCode, Remedy, Uuid};
use std::collections::BTreeMap;
use std::time::Duration;

/// A fault of a client that the cluster has noticed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Complaint {
    /// The time since the start of the cluster.
    pub at: Duration,
    /// The [id](crate::Stream::id) of the connection, or 0 if it was refused.
    pub connection: u64,
    /// The fault of the client.
    pub reason: Reason,
}

/// A fault of a client.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Reason {
    /// The client sent a request in a version that the broker does not accept. Brokers close the connection.
    Version(ApiKey, i16),
    /// The client sent a request that cannot be decoded. Brokers close the connection.
    Malformed(ApiKey),
    /// An idempotent producer left out sequence numbers, and the broker stored the batch, because it had never known
    /// the producer, or had forgotten it. It does that a day after the newest timestamp of the producer's records.
    Gap {
        /// The number that should have come.
        expected: i32,
        /// The number that came.
        got: i32,
    },
    /// An idempotent producer had more than 5 requests in flight. Brokers recognize only its last 5 batches.
    TooManyInFlight,
    /// A client got the same error more than three times in a row without a pause. Clients are told apart by their
    /// client ids. Requests that it sent before it got the last answer do not count, nor do batches that were too large.
    /// `ApiKey::NONE` with `NetworkException` is about refused connections to the same address.
    NoBackoff(ApiKey, ErrorCode),
    /// The client left the connection open until the broker closed it. Connections that a NAT timeout or an outage of
    /// the link has severed do not count, nor do those on which the client waits for a response.
    LeftOpen,
}

/// The complaints so far, and the recent errors that may lead to more.
#[derive(Debug, Default)]
pub(crate) struct Complaints {
    all: Vec<Complaint>,
    streaks: BTreeMap<Attempt, Streak>,
}

/// Something that a client may repeat without backoff.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Attempt {
    Connect { address: String },
    Request { client_id: String, api: ApiKey, target: Option<Target> },
}

/// The partition of a request that clients repeat for each partition.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Target {
    pub(crate) topic: String,
    pub(crate) topic_id: Uuid,
    pub(crate) partition: i32,
}

/// The same error several times in a row.
#[derive(Debug)]
struct Streak {
    error: ErrorCode,
    count: u32,
    last_at: Time,
}

impl Complaints {
    pub(crate) fn all(&self) -> &[Complaint] {
        &self.all
    }

    pub(crate) fn add(&mut self, at: Time, connection: u64, reason: Reason) {
        self.all.push(Complaint { at, connection, reason });
    }

    /// Remembers the result of an attempt, to notice clients that retry without backoff.
    pub(crate) fn note_result(
        &mut self,
        now: Time,
        connection: u64,
        error: ErrorCode,
        attempt: impl FnOnce() -> Attempt,
    ) {
        self.streaks.retain(|_, streak| now < streak.last_at + PAUSE);
        if error.remedy() == Remedy::Split || (!error.is_error() && self.streaks.is_empty()) {
            return;
        }
        let attempt = attempt();
        let streak = self.streaks.remove(&attempt).filter(|streak| streak.error == error);
        if !error.is_error() {
            return;
        }
        let count = streak.map_or(1, |streak| streak.count + 1);
        if count == TOLERATED + 1 {
            let api = match attempt {
                Attempt::Connect { .. } => ApiKey::NONE,
                Attempt::Request { api, .. } => api,
            };
            self.add(now, connection, Reason::NoBackoff(api, error));
        }
        self.streaks.insert(attempt, Streak { error, count, last_at: now });
    }
}

/// The number of errors in a row that need no pause.
const TOLERATED: u32 = 3;
/// The shortest time between two requests that counts as a pause.
const PAUSE: Time = Time::from_millis(20);
