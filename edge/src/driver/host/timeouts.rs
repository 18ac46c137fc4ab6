//! The calls of a client on a host that block for a limited time.

use crate::base::wakers::Interest;
use crate::client::Client as Core;
use crate::driver::host::client::Client;
use crate::producer::record::{Record, SendError, Ticket};
use crate::status::report::{Outcome, Report};
use std::time::{Duration, Instant};

/// # Timeouts
/// A timeout ends only the wait. The client goes on with the records that it has accepted, and each call can be repeated.
///
/// ```no_run
/// use kafka_edge::{Record, host::Client};
/// use std::time::Duration;
///
/// let kafka = Client::new("localhost:9092");
/// kafka.send_timeout("readings", Record::new(b"20.5"), Duration::from_secs(1))?;
/// if kafka.flush_timeout(Duration::from_secs(10)).is_none() {
///     eprintln!("not delivered yet: {}", kafka.status());
/// }
/// # Ok::<(), kafka_edge::SendError>(())
/// ```
impl Client {
    /// Does the same as [`send`](Self::send), but waits for room for `timeout` at most.
    ///
    /// # Errors
    /// - [`SendError::Full`] after the timeout. The record was not accepted.
    /// - The errors of [`send`](Self::send).
    #[doc(alias = "max.block.ms")]
    pub fn send_timeout(
        &self,
        topic: &str,
        record: Record<'_>,
        timeout: Duration,
    ) -> Result<Ticket, SendError> {
        self.send_within(topic, &record, None, timeout)
    }

    /// Does the same as [`send_at`](Self::send_at), but waits for room for `timeout` at most.
    ///
    /// # Errors
    /// The errors of [`send_timeout`](Self::send_timeout).
    pub fn send_at_timeout(
        &self,
        topic: &str,
        record: Record<'_>,
        unix_ms: i64,
        timeout: Duration,
    ) -> Result<Ticket, SendError> {
        self.send_within(topic, &record, Some(unix_ms), timeout)
    }

    /// Does the same as [`outcome`](Self::outcome), but returns `None` if the record still waits after `timeout`.
    #[must_use]
    pub fn outcome_timeout(&self, ticket: Ticket, timeout: Duration) -> Option<Outcome> {
        self.within(timeout, |client| client.poll_outcome(ticket))
    }

    /// Does the same as [`stored`](Self::stored), but returns `false` if a crash can still take the record away after `timeout`.
    #[must_use]
    pub fn stored_timeout(&self, ticket: Ticket, timeout: Duration) -> bool {
        self.within(timeout, |client| client.poll_stored(ticket)).is_some()
    }

    /// Does the same as [`flush`](Self::flush), but returns `None` if records still wait after `timeout`. The
    /// [`status`](Self::status) tells how many, and why.
    #[must_use]
    pub fn flush_timeout(&self, timeout: Duration) -> Option<Report> {
        self.within(timeout, Core::poll_flush)
    }

    /// Does the same as [`resumed`](Self::resumed), but returns `None` if the store is not loaded after `timeout`.
    #[must_use]
    pub fn resumed_timeout(&self, timeout: Duration) -> Option<Report> {
        self.within(timeout, |client| client.is_started().then(|| client.report()))
    }

    /// Does the same as [`leave`](Self::leave), but returns `false` if the client is still leaving after `timeout`.
    #[must_use]
    pub fn leave_timeout(&self, timeout: Duration) -> bool {
        self.within(timeout, Core::poll_leave).is_some()
    }

    /// Does the same as [`discard_topic`](Self::discard_topic), but returns `None` after `timeout`. If the store was loaded by
    /// then, the client goes on discarding.
    #[must_use]
    pub fn discard_topic_timeout(&self, topic: &str, timeout: Duration) -> Option<bool> {
        let start = Instant::now();
        let has_begun = self.within(timeout, |client| client.begin_discard(topic))?;
        if has_begun {
            self.within(timeout.saturating_sub(start.elapsed()), |client| client.poll_discarded())?;
        }
        Some(has_begun)
    }

    fn within<T>(
        &self,
        timeout: Duration,
        poll: impl FnMut(&mut Core<'static>) -> Option<T>,
    ) -> Option<T> {
        self.shared().wait_timeout(Interest::Progress, timeout, poll)
    }
}
