//! The time at which certificates have to be valid.

use crate::status::cause::TlsFault;
use core::time::Duration;
use embassy_time::Instant;
use kafka_codec::session::client_rules::is_plausible_time;
use rustls_pki_types::UnixTime;

/// A connector's knowledge of the time.
#[derive(Clone, Copy)]
pub(super) enum Clock {
    Unset,
    /// The Unix time in milliseconds at which `embassy-time` began to count.
    Origin(i64),
    /// The program has turned the check of dates off.
    Ignored,
}

impl Clock {
    /// Sets the time, unless it is that of a clock that was never set.
    pub(super) fn set(&mut self, unix_ms: i64) {
        if is_plausible_time(unix_ms) && !matches!(self, Self::Ignored) {
            *self = Self::Origin(unix_ms.saturating_sub_unsigned(Instant::now().as_millis()));
        }
    }

    /// Returns the time, or `None` if dates are not checked.
    pub(super) fn now(self) -> Result<Option<UnixTime>, TlsFault> {
        let millis = match self {
            Self::Unset => return Err(TlsFault::TimeUnknown),
            Self::Origin(origin) => origin.saturating_add_unsigned(Instant::now().as_millis()),
            Self::Ignored => return Ok(None),
        };
        Ok(Some(UnixTime::since_unix_epoch(Duration::from_millis(millis.try_into().unwrap_or(0)))))
    }
}
