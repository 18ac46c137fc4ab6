//! The two kinds of work that need a connection, called parties: delivering readings and fetching commands. Each party
//! has its own backoff, so that a failure of one does not delay the other.

use crate::status::Cause;
use crate::time::{Time, Timer};
use kafka_codec::ErrorCode;

/// The backoff after the first failure. It doubles up to 33 seconds, and a quarter is added at random.
const BACKOFF_MS: u32 = 128;
const MAX_DOUBLINGS: u8 = 8;
/// The longest pause that a broker can ask for. Brokers close a connection that is idle for longer.
const MAX_THROTTLE_MS: u32 = 600_000;
/// The number of connections in a row that may end without a backoff, since they have named another leader.
const MAX_REDIRECTS: u8 = 3;

/// The cause while a topic or its partition does not exist.
pub(crate) const MISSING_TOPIC: Cause = Cause::Broker(ErrorCode::UnknownTopicOrPartition);

/// The two users of connections. Each has its own route, since their partitions can have different leaders.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Party {
    Readings,
    Commands,
}

/// The recent attempts of one party: why they have failed, and when the next one may begin.
pub(crate) struct Attempts {
    pub(crate) cause: Cause,
    /// The time before which the party sends nothing.
    pause: Timer,
    reason: Pause,
    /// The number of failures since the last progress in this flush.
    doublings: u8,
    /// The number of connections in a row that have failed without any response.
    silent_failures: u8,
    /// The number of connections in a row that have named another leader.
    redirects: u8,
}

/// The reason for a pause.
#[derive(Clone, Copy, PartialEq)]
enum Pause {
    Backoff,
    /// Only a person can remove the cause.
    Refusal,
    /// The broker has asked for it, and has muted the connection meanwhile.
    Throttle,
    /// The broker may be creating the topic.
    Topic,
}

/// The way in which an attempt has failed.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Failure {
    /// An address has not responded. The bootstrap list has `addresses` entries.
    Silence {
        addresses: u8,
    },
    /// Only a person can remove the cause.
    Refusal,
    Other,
}

impl Party {
    pub(crate) const fn other(self) -> Self {
        match self {
            Self::Readings => Self::Commands,
            Self::Commands => Self::Readings,
        }
    }
}

impl Attempts {
    pub(crate) const fn new() -> Self {
        Self {
            cause: Cause::Pending,
            pause: Timer::OVER,
            reason: Pause::Backoff,
            doublings: 0,
            silent_failures: 0,
            redirects: 0,
        }
    }

    /// Forgets a pause that is over, so that it does not begin again when the timer wraps.
    pub(crate) fn expire(&mut self, now: Time) {
        if self.pause.left(now).is_none() {
            self.pause = Timer::OVER;
        }
    }

    /// Returns the milliseconds until the party may send. A throttle that holds it back becomes its cause.
    #[inline(never)] // Its callers share one copy.
    pub(crate) fn wait(&mut self, now: Time) -> u32 {
        let Some(millis) = self.pause.left(now) else { return 0 };
        if self.reason == Pause::Throttle {
            self.cause = Cause::Throttled;
        }
        millis
    }

    /// Returns `true` if the last response of this flush was a refusal that needs a person.
    pub(crate) fn is_refused(&self) -> bool {
        self.reason == Pause::Refusal
    }

    pub(crate) fn is_throttled(&self, now: Time) -> bool {
        self.reason == Pause::Throttle && self.pause.left(now).is_some()
    }

    pub(crate) fn awaits_topic(&self, now: Time) -> bool {
        self.reason == Pause::Topic && self.pause.left(now).is_some()
    }

    /// Notes that records were completed, or commands read.
    #[inline(never)] // Its callers share one copy.
    pub(crate) fn succeed(&mut self) {
        self.cause = Cause::Pending;
        self.end_backoff();
    }

    /// Lets the next attempt begin at once, unless a broker has asked for the pause.
    pub(crate) fn end_backoff(&mut self) {
        (self.doublings, self.redirects) = (0, 0);
        if self.reason != Pause::Throttle {
            self.end_pause();
        }
    }

    pub(crate) fn end_pause(&mut self) {
        (self.pause, self.reason) = (Timer::OVER, Pause::Backoff);
    }

    pub(crate) fn note_response(&mut self) {
        self.silent_failures = 0;
    }

    pub(crate) fn throttle(&mut self, now: Time, millis: u32) {
        (self.pause, self.reason) =
            (Timer::start(now, millis.min(MAX_THROTTLE_MS)), Pause::Throttle);
        self.cause = Cause::Throttled;
    }

    pub(crate) fn await_topic(&mut self, now: Time, millis: u32) {
        (self.pause, self.reason) = (Timer::start(now, millis), Pause::Topic);
        self.cause = MISSING_TOPIC;
    }

    /// Notes that a connection ends without a failure. It fails if that keeps happening, since brokers with stale metadata
    /// can name each other as the leader.
    pub(crate) fn redirect(&mut self) -> Result<(), Cause> {
        if self.redirects == MAX_REDIRECTS {
            return Err(Cause::Broker(ErrorCode::NotLeaderOrFollower));
        }
        self.redirects += 1;
        Ok(())
    }

    /// Begins a backoff, whose jitter comes from `random`. After a refusal, it is the longest.
    pub(crate) fn fail(&mut self, now: Time, cause: Cause, failure: Failure, random: u32) {
        // One dead address must not hide what the live brokers say, so silence is reported only after a whole round.
        let keeps_cause = if let Failure::Silence { addresses } = failure {
            self.silent_failures = self.silent_failures.saturating_add(1);
            self.silent_failures <= addresses.min(u8::MAX - 1)
                && !matches!(self.cause, Cause::Pending | Cause::Throttled)
        } else {
            self.silent_failures = 0;
            false
        };
        if !keeps_cause {
            self.cause = cause;
        }
        let (reason, doublings) = match failure {
            Failure::Refusal => (Pause::Refusal, MAX_DOUBLINGS),
            // The refusal stays with its cause. Otherwise, two refused parties could keep a flush going in turns.
            _ if keeps_cause && self.is_refused() => (Pause::Refusal, self.doublings),
            _ => (Pause::Backoff, self.doublings),
        };
        let backoff = BACKOFF_MS << doublings;
        (self.pause, self.reason) =
            (Timer::start(now, backoff + (random & (backoff / 4 - 1))), reason);
        (self.doublings, self.redirects) = ((self.doublings + 1).min(MAX_DOUBLINGS), 0);
    }
}

/// Returns `true` if a cause stays until somebody changes a password, a permission, a setting or the program.
/// POLICY_VIOLATION may pass by itself, since Event Hubs is reported to throttle with it.
pub(crate) const fn needs_person(cause: Cause) -> bool {
    use ErrorCode::*;
    matches!(
        cause,
        Cause::Sasl
            | Cause::BufferTooSmall
            | Cause::Unsupported(_)
            | Cause::Broker(
                SaslAuthenticationFailed
                    | UnsupportedSaslMechanism
                    | IllegalSaslState
                    | TopicAuthorizationFailed
                    | ClusterAuthorizationFailed
                    | InvalidTopicException
                    | InvalidRequiredAcks
                    | UnsupportedForMessageFormat
            )
    )
}
