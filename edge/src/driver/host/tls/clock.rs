//! The time at which certificates have to be valid.

use kafka_codec::session::client_rules::is_plausible_time;
use rustls::pki_types::UnixTime;
use rustls::time_provider::TimeProvider;
use std::time::SystemTime;

/// The system's clock, once it has been set. Before, it would call a good certificate invalid, and could accept an expired one.
#[derive(Debug)]
pub(super) struct SystemClock;

impl TimeProvider for SystemClock {
    fn current_time(&self) -> Option<UnixTime> {
        let time = SystemTime::UNIX_EPOCH.elapsed().ok()?;
        is_plausible_time(time.as_millis() as i64).then(|| UnixTime::since_unix_epoch(time))
    }
}
