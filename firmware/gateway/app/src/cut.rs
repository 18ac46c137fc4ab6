//! The reasons for which the gateway ends a client's socket or a connection to a broker, and their lines in the log.

use crate::door::VANISHED;
use crate::log::{self, Level};
use crate::schedule::SILENCE;
use core::fmt;
use core::net::Ipv4Addr;

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Cut {
    // These end a client's socket.
    Vanished,
    IdleSocketNeeded,
    BusySocketNeeded,
    Abandoned,
    Misdirected,
    Unserved,
    Stalled,
    FailedRecord,
    Behind,
    Unanswered,
    // These end a connection, and the sockets of the clients that have requests in flight on it.
    Share,
    LongPoll,
    SilentBroker,
    Unwanted,
    Moved,
    Unused,
    Outage,
}

impl Cut {
    /// Logs the cut, with the address of its client if it has one.
    pub fn log(self, client: Option<Ipv4Addr>) {
        let level = match self {
            Self::Stalled
            | Self::FailedRecord
            | Self::Share
            | Self::LongPoll
            | Self::SilentBroker => Level::Warn,
            // The others are part of normal operation, or their cause has its own warning.
            _ => Level::Info,
        };
        log::once_a_minute(level, client, format_args!("{self}"));
    }
}

impl fmt::Display for Cut {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const _: () =
            assert!(VANISHED.as_secs() == 50 && SILENCE == 10_000, "the texts have these");
        f.write_str(match self {
            Self::Vanished => "it has not responded for 50 s, and may have lost power",
            Self::IdleSocketNeeded => "it is idle, and another client needs its socket",
            Self::BusySocketNeeded => "it has had its time, and another client needs its socket",
            Self::Abandoned => "it has left before its turn",
            Self::Misdirected => {
                "its broker is not the leader or coordinator, so it has to connect again"
            }
            Self::Unserved => "it is turned away, since no connection to its broker opens",
            Self::Stalled => "the client has stalled",
            Self::FailedRecord => "its record with acks 0 has failed, so it has to connect again",
            Self::Behind => "its Fetch is behind a long response, so it has to connect again",
            Self::Unanswered => "it has left, and its response is 10 s late",
            Self::Share => "its long response keeps others waiting beyond its share, so it is cut",
            Self::LongPoll => "its long poll keeps others waiting, so it is cut",
            Self::SilentBroker => "its broker is silent while others wait, so it is cut",
            Self::Unwanted => "nobody wants a late response, so the connection is dropped",
            Self::Moved => "a connection closes, since it is needed for another broker",
            Self::Unused => "a connection closes, since no client uses it",
            Self::Outage => "an idle connection closes, since a router may forget it in the outage",
        })
    }
}
