//! The calls of a client on a host that return futures.

use crate::base::wakers::Interest;
use crate::client::Client as Core;
use crate::driver::host::client::{Client, unless_full};
use crate::producer::record::{Record, SendError, Ticket};
use crate::status::report::{Outcome, Report};

/// # Futures
/// These futures are `Send`, and work on any executor, since the client's own threads do the I/O. Any number of tasks can wait.
/// For a timeout, use that of the executor.
///
/// ```no_run
/// use kafka_edge::{Outcome, Record, SendError, host::Client};
/// use std::sync::Arc;
///
/// #[tokio::main]
/// async fn main() -> Result<(), Box<dyn std::error::Error>> {
///     let kafka = Arc::new(Client::new("localhost:9092"));
///     let task = tokio::spawn(measure(kafka.clone()));
///     println!("{:?}", task.await??);
///     Ok(())
/// }
///
/// async fn measure(kafka: Arc<Client>) -> Result<Outcome, SendError> {
///     let ticket = kafka.send_async("readings", Record::new(b"20.5")).await?;
///     Ok(kafka.outcome_async(ticket).await)
/// }
/// ```
///
/// Dropping the client blocks while it has work left, which in an outage takes a request timeout. To avoid that, await
/// [`flush_async`](Self::flush_async) and [`leave_async`](Self::leave_async) first, or drop it on a thread that may block.
///
/// # Cancellation
/// Each future can be dropped at any time. If that of a send is dropped before it is ready, the record was not accepted.
impl Client {
    /// Does the same as [`send`](Self::send) without blocking the thread.
    ///
    /// # Errors
    /// The errors of [`send`](Self::send).
    #[doc(alias = "produce")]
    pub async fn send_async(&self, topic: &str, record: Record<'_>) -> Result<Ticket, SendError> {
        self.send_when_room(topic, &record, None).await
    }

    /// Does the same as [`send_at`](Self::send_at) without blocking the thread.
    ///
    /// # Errors
    /// The errors of [`send`](Self::send).
    pub async fn send_at_async(
        &self,
        topic: &str,
        record: Record<'_>,
        unix_ms: i64,
    ) -> Result<Ticket, SendError> {
        self.send_when_room(topic, &record, Some(unix_ms)).await
    }

    /// Does the same as [`outcome`](Self::outcome) without blocking the thread.
    ///
    /// Each acknowledgement wakes all tasks that wait here. For many thousands of records, one task that awaits their tickets in
    /// order costs less than a task for each.
    pub async fn outcome_async(&self, ticket: Ticket) -> Outcome {
        self.shared().until(Interest::Progress, |client| client.poll_outcome(ticket)).await
    }

    /// Does the same as [`stored`](Self::stored) without blocking the thread.
    pub async fn stored_async(&self, ticket: Ticket) {
        self.shared().until(Interest::Progress, |client| client.poll_stored(ticket)).await
    }

    /// Does the same as [`flush`](Self::flush) without blocking the thread.
    pub async fn flush_async(&self) -> Report {
        self.shared().until(Interest::Progress, Core::poll_flush).await
    }

    /// Does the same as [`resumed`](Self::resumed) without blocking the thread.
    pub async fn resumed_async(&self) -> Report {
        self.shared()
            .until(Interest::Progress, |client| client.is_started().then(|| client.report()))
            .await
    }

    /// Does the same as [`leave`](Self::leave) without blocking the thread.
    pub async fn leave_async(&self) {
        self.shared().until(Interest::Progress, Core::poll_leave).await
    }

    /// Does the same as [`discard_topic`](Self::discard_topic) without blocking the thread.
    pub async fn discard_topic_async(&self, topic: &str) -> bool {
        let shared = self.shared();
        let has_begun =
            shared.until(Interest::Progress, |client| client.begin_discard(topic)).await;
        if has_begun {
            shared.until(Interest::Progress, |client| client.poll_discarded()).await;
        }
        has_begun
    }

    async fn send_when_room(
        &self,
        topic: &str,
        record: &Record<'_>,
        timestamp: Option<i64>,
    ) -> Result<Ticket, SendError> {
        if let Some(result) = unless_full(self.shared().try_send(topic, record, timestamp)) {
            return result;
        }
        let send =
            |client: &mut Core<'static>| unless_full(client.send_at(topic, record, timestamp));
        self.shared().until(Interest::Room, send).await
    }
}
