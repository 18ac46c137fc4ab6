//! Timeouts and backoffs: those that the program has set, and defaults that adapt to the link.

use crate::base::time::Time;

// The defaults on a fast link, in milliseconds.
const CONNECT_TIMEOUT: u32 = 30_000;
const REQUEST_TIMEOUT: u32 = 15_000;
const SESSION_TIMEOUT: u32 = 45_000;
const BACKOFF: u32 = 100;
const MAX_BACKOFF: u32 = 10_000;
const METADATA_MAX_AGE: u32 = 5 * 60_000;
/// The shortest turn of a connection at a broker. A slow link lengthens it to the setup time, so that connecting takes at most about
/// half of the time.
const TURN: u32 = 1_000;
/// The least number of full Fetch waits between two refreshes of a consumer's metadata, by default.
const FETCHES_PER_REFRESH: Time = 6;
/// Brokers close an idle connection after 10 minutes, and Azure after 4.
const MAX_IDLE: u32 = 230_000;

/// The least time in which a witness has to accept a connection, and then to respond.
const WITNESS_TIMEOUT: u32 = 3_000;

/// The most that a slow link adds to the timeouts of a new connection. Each silent address takes this long.
const MAX_SETUP_SLACK: u32 = 105_000;

/// The most that it adds to the request timeout.
const MAX_REQUEST_SLACK: u32 = 585_000;

/// The times that the program has set, in milliseconds. 0 stands for the default.
#[derive(Clone, Copy, Debug)]
pub(crate) struct TimingSettings {
    pub(crate) connect_timeout: u32,
    pub(crate) request_timeout: u32,
    pub(crate) session_timeout: u32,
    pub(crate) max_idle: u32,
    pub(crate) backoff: u32,
    pub(crate) max_backoff: u32,
    pub(crate) metadata_max_age: u32,
    pub(crate) deduplication_window: u32,
}

impl TimingSettings {
    pub(crate) const DEFAULT: Self = Self {
        connect_timeout: 0,
        request_timeout: 0,
        session_timeout: 0,
        max_idle: 0,
        backoff: 0,
        max_backoff: 0,
        metadata_max_age: 0,
        deduplication_window: 0,
    };
}

/// The settings, and what the client has learned about its link. All times are in milliseconds.
pub(crate) struct Timing {
    settings: TimingSettings,
    round_trip: u32,
    /// The time that the last connection took, from its first packet until it could do work.
    setup: u32,
    /// The time that is added to the timeouts until a connection is set up.
    setup_slack: u32,
    /// The time that is added to them afterwards.
    request_slack: u32,
    /// The time for which an idle connection is expected to survive.
    max_idle: u32,
}

impl Timing {
    pub(crate) const fn new(settings: TimingSettings) -> Self {
        Self {
            settings,
            round_trip: 0,
            setup: 0,
            setup_slack: 0,
            request_slack: 0,
            max_idle: MAX_IDLE,
        }
    }

    pub(crate) fn connect_timeout(&self) -> Time {
        or(self.settings.connect_timeout, CONNECT_TIMEOUT + self.setup_slack).into()
    }

    /// Returns the time in which a broker has to begin a response, or to continue it.
    pub(crate) fn request_timeout(&self, is_set_up: bool) -> Time {
        let slack = if is_set_up { self.request_slack } else { self.setup_slack };
        or(self.settings.request_timeout, REQUEST_TIMEOUT + slack).into()
    }

    /// Returns the limit on both of these timeouts for a broker that only confirms metadata. Other work waits for it meanwhile.
    pub(crate) fn witness_timeout(&self) -> Time {
        WITNESS_TIMEOUT.max(3 * self.setup).into()
    }

    /// Returns the time in which the transport has to take a request.
    pub(crate) fn write_timeout(&self) -> Time {
        self.connect_timeout().max(self.request_timeout(true))
    }

    /// Returns the time that replicas have to store a batch. The rest of the request timeout is for the network.
    pub(crate) fn replication_timeout(&self) -> i32 {
        (or(self.settings.request_timeout, REQUEST_TIMEOUT) / 3 * 2) as i32
    }

    /// Returns the session timeout for a group. Between two heartbeats, the connection may have a turn at another broker.
    pub(crate) fn session_timeout(&self) -> u32 {
        or(self.settings.session_timeout, SESSION_TIMEOUT.max(8 * self.setup))
    }

    /// Returns `true` if the session timeout is not the one that brokers have by default.
    pub(crate) fn has_own_session_timeout(&self) -> bool {
        self.session_timeout() != SESSION_TIMEOUT
    }

    pub(crate) fn max_idle(&self) -> Time {
        or(self.settings.max_idle, self.max_idle).into()
    }

    pub(crate) fn metadata_max_age(&self) -> Time {
        or(self.settings.metadata_max_age, METADATA_MAX_AGE).into()
    }

    /// Returns the time for which brokers surely recognize a batch after its timestamp, if the program has stated their expiration.
    pub(crate) fn recognition_time(&self) -> Option<u32> {
        let window = self.settings.deduplication_window;
        // The other half allows for clocks that differ.
        (window > 0).then_some(window / 2)
    }

    /// Returns the time for which a consumer goes on with expired metadata, so that refreshes cost less than its long polls.
    pub(crate) fn metadata_slack(&self, fetch_max_wait: Time) -> Time {
        let is_default = self.settings.metadata_max_age == 0;
        (FETCHES_PER_REFRESH * fetch_max_wait * Time::from(is_default))
            .saturating_sub(METADATA_MAX_AGE.into())
    }

    /// Returns the time for which a connection stays at a broker while others have work. It is worth the cost of connecting.
    pub(crate) fn turn(&self) -> Time {
        TURN.max(self.setup).into()
    }

    /// Returns the backoff after consecutive `failures`, without jitter. It doubles with each.
    pub(crate) fn backoff(&self, failures: u8) -> u32 {
        let first = or(self.settings.backoff, BACKOFF.max(self.round_trip / 2));
        let longest =
            or(self.settings.max_backoff, MAX_BACKOFF.max(first).max(8 * self.round_trip));
        (first.saturating_mul(1 << failures.min(31)) / 2).min(longest)
    }

    /// Notes the time that a new connection has taken, and the shortest of its round trips.
    pub(crate) fn observe_setup(&mut self, setup: Time, round_trip: Time) {
        (self.setup, self.round_trip) = (bounded(setup), bounded(round_trip));
        self.setup_slack = self.setup.min(MAX_SETUP_SLACK);
    }

    /// Notes the time for which a connection has waited for bytes.
    pub(crate) fn observe_wait(&mut self, wait: Time) {
        self.request_slack = self.request_slack.max(bounded(2 * wait));
    }

    /// Notes that a request has got work done. Other responses do not shorten the timeout: they are small, and a slow link
    /// brings them in time before each large request that it does not.
    pub(crate) fn observe_progress(&mut self) {
        self.request_slack -= self.request_slack / 4;
    }

    /// Doubles the request timeout, since the link may be slower than expected.
    pub(crate) fn observe_timeout(&mut self, is_set_up: bool) {
        let (slack, limit) = match is_set_up {
            true => (&mut self.request_slack, MAX_REQUEST_SLACK),
            false => (&mut self.setup_slack, MAX_SETUP_SLACK),
        };
        *slack = (2 * *slack + REQUEST_TIMEOUT).min(limit);
    }

    /// Notes that a request has timed out on a connection that was `idle` before, as it does once a NAT has dropped it.
    pub(crate) fn observe_silence_after(&mut self, idle: Time) {
        self.max_idle = self.max_idle.min(bounded(idle) / 2);
    }

    /// Notes that an idle connection was closed. The next one stays a little longer, in case that an earlier loss was chance.
    pub(crate) fn observe_idle_close(&mut self) {
        self.max_idle = (self.max_idle + self.max_idle / 64).min(MAX_IDLE);
    }
}

fn or(setting: u32, default: u32) -> u32 {
    if setting == 0 { default } else { setting }
}

/// Limits a measurement, which includes any time for which the device has slept.
fn bounded(time: Time) -> u32 {
    time.min(MAX_REQUEST_SLACK.into()) as u32
}
