//! Decides whether the search for a broker ends with a client that has closed its side.

use crate::frame::SIZE;
use crate::schema::ApiKey;
use embedded_io_async::ErrorKind;

/// A client whose broker has not responded yet.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Waiting {
    /// The low bits of the time at which it has connected.
    pub(super) since_ms: u32,
    /// `true` if its ApiVersions or SaslHandshake request has passed.
    pub(super) has_greeted: bool,
}

/// The way in which a client has left the search.
#[derive(Clone, Copy)]
pub(super) enum Departure {
    /// It has closed its side before its first request was complete.
    Closed,
    Failed(ErrorKind),
}

/// The error for a client that has stopped waiting for its first response.
pub(super) const GAVE_UP: ErrorKind = ErrorKind::ConnectionAborted;

/// The time within which a script closes its sending side after its last request. It still reads the response, while a
/// client that closes later has given up. TCP does not tell the two apart.
const HALF_CLOSE_MS: u32 = 100;

impl Waiting {
    /// Returns the cause of the end for a client that has just finished, or `None` if its `input` still needs a broker.
    /// `error` is that of the last read.
    pub(super) fn departure(
        self,
        input: &[u8],
        error: Option<ErrorKind>,
        now_ms: u64,
    ) -> Option<Departure> {
        let first = input
            .split_first_chunk::<{ SIZE.end }>()
            .and_then(|(size, rest)| rest.split_at_checked(u32::from_be_bytes(*size) as usize));
        let has_greeted = match first {
            None => self.has_greeted,
            Some(([high, low, ..], []))
                if !self.has_greeted && [*high, *low] == ApiKey::API_VERSIONS.0.to_be_bytes() =>
            {
                true
            }
            Some(_) => return None,
        };
        match error {
            _ if has_greeted && (now_ms as u32).wrapping_sub(self.since_ms) >= HALF_CLOSE_MS => {
                Some(Departure::Failed(GAVE_UP))
            }
            Some(kind) => Some(Departure::Failed(kind)),
            None if has_greeted => None,
            None => Some(Departure::Closed),
        }
    }
}
