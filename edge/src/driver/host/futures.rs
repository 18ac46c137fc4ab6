//! The calls of a client on a host that return futures.

use crate::base::ids::TopicId;
use crate::base::wakers::Interest;
use crate::client::Client as Core;
use crate::consumer::received::Next;
use crate::consumer::selection::Selection;
use crate::consumer::subscription::{Start, StartAt};
use crate::driver::host::client::{Client, unless_full};
use crate::driver::host::threads::Shared;
use crate::producer::record::{Record, SendError, Ticket};
use crate::status::cause::Cause;
use crate::status::report::{Fate, Outcome, Report};
use crate::store::worker::SharedClient;
use std::fmt;

/// # Futures
/// These futures are `Send`, and work on any executor, since the client's own threads do the I/O. Any number of tasks can wait.
/// For a timeout, use that of the executor.
///
/// ```no_run
/// use kafka_edge::{Fate, Record, SendError, host::Client};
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
/// async fn measure(kafka: Arc<Client>) -> Result<Fate, SendError> {
///     let ticket = kafka.send_async("readings", Record::new(b"20.5")).await?;
///     Ok(kafka.fate_async(ticket).await)
/// }
/// ```
///
/// Dropping the client blocks while it has work left, for up to two seconds. To avoid that, await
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

    /// Does the same as [`fate`](Self::fate) without blocking the thread.
    pub async fn fate_async(&self, ticket: Ticket) -> Fate {
        self.outcome_async(ticket).await.into()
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

    /// Does the same as [`follow`](Self::follow), and returns a consumer whose calls return futures.
    ///
    /// ```no_run
    /// use kafka_edge::{Next, Start, host::Client};
    /// use std::sync::Arc;
    ///
    /// async fn obey(kafka: Arc<Client>) {
    ///     let mut commands = kafka.follow_async("commands", Start::Newest);
    ///     loop {
    ///         if let Next::Record(command) = commands.read().await {
    ///             println!("{}", command.value.escape_ascii());
    ///         }
    ///     }
    /// }
    /// ```
    #[doc(alias = "subscribe")]
    pub fn follow_async(&self, topic: &str, start: Start) -> AsyncFollower<'_> {
        AsyncFollower::new(
            self.shared(),
            self.shared().with(|client| client.subscribe(topic, start)).ok(),
        )
    }

    /// Does the same as [`follow_with`](Self::follow_with), and returns a consumer whose calls return futures.
    pub fn follow_with_async(&self, topic: &str, selection: Selection<'_>) -> AsyncFollower<'_> {
        AsyncFollower::new(
            self.shared(),
            self.shared().with(|client| client.select(topic, &selection)).ok(),
        )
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

/// The consumer of a topic for a task, as a [`Follower`](crate::host::Follower) is for a thread. [`Client::follow_async`]
/// returns it.
///
/// # Cancellation
/// Its futures are `Send`, and can be dropped at any time. No record is lost.
#[doc(alias = "Consumer")]
pub struct AsyncFollower<'c> {
    client: &'c Shared,
    /// `None` if the subscription has failed.
    topic: Option<TopicId>,
    buffer: Vec<u8>,
}

impl<'c> AsyncFollower<'c> {
    fn new(client: &'c Shared, topic: Option<TopicId>) -> Self {
        // Only the part that records need takes memory.
        Self { client, topic, buffer: vec![0; client.capacities().fetch()] }
    }

    /// Polls the topic: waits for the next record. This marks the last one as processed, so that its offset can be committed.
    #[doc(alias("poll", "recv"))]
    pub async fn read(&mut self) -> Next<'_> {
        let Self { client, topic, buffer } = self;
        let ready = |client: &mut Core<'static>| client.poll_record(*topic, buffer);
        client.until(Interest::Progress, ready).await.view(buffer)
    }

    /// Does the same as [`read`](Self::read), but returns `None` if the consumer [is caught up](Self::is_caught_up). It waits for
    /// as long as a chosen partition cannot be read.
    pub async fn read_until_caught_up(&mut self) -> Option<Next<'_>> {
        let Self { client, topic, buffer } = self;
        let ready = |client: &mut Core<'static>| client.poll_until_caught_up(*topic, buffer);
        Some(client.until(Interest::Progress, ready).await?.view(buffer))
    }

    /// Returns `true` if the program has taken all committed records that the brokers have lately had in the chosen partitions.
    pub fn is_caught_up(&self) -> bool {
        self.client.with(|client| client.is_caught_up(self.topic))
    }

    /// Commits the offsets of all records that the program has got from the topic. Returns once the store or the group has them.
    #[doc(alias = "commit")]
    pub async fn done(&mut self) {
        self.client.until(Interest::Progress, |client| client.poll_commit(self.topic)).await
    }

    /// Copies the next chunk of a [long](Next::Long) record to `buffer`, and returns its size. Returns 0 after the last chunk.
    pub async fn rest(&mut self, buffer: &mut [u8]) -> usize {
        self.client.until(Interest::Progress, |client| client.poll_chunk(self.topic, buffer)).await
    }

    /// Continues at another record of a partition, like [`Follower::seek`](crate::Follower::seek) on a device.
    ///
    /// # Errors
    /// The errors on a device, such as for a partition that the consumer does not read.
    pub async fn seek(&mut self, partition: i32, to: StartAt) -> Result<(), Cause> {
        let ready = |client: &mut Core<'static>| client.poll_seek(self.topic, partition, to);
        self.client.until(Interest::Progress, ready).await
    }

    /// Reads these partitions from now on, and no others, like [`Follower::assign`](crate::Follower::assign) on a device.
    ///
    /// # Errors
    /// The errors on a device, such as in a group.
    pub async fn assign(&mut self, partitions: &[i32]) -> Result<(), Cause> {
        let ready = |client: &mut Core<'static>| client.poll_assign(self.topic, partitions);
        self.client.until(Interest::Progress, ready).await
    }

    /// Returns the partitions that the consumer reads, like [`Follower::partitions`](crate::Follower::partitions) on a device.
    #[doc(alias = "assignment")]
    pub fn partitions(&self) -> impl Iterator<Item = i32> + use<'c> {
        let (client, topic) = (self.client, self.topic);
        let after = move |last| client.with(|client| client.next_partition(topic, last));
        std::iter::successors(after(None), move |last| after(Some(*last)))
    }

    /// Returns the offset of the next record in a partition, like [`Follower::position`](crate::Follower::position) on a device.
    pub fn position(&self, partition: i32) -> Option<i64> {
        self.client.with(|client| client.position(self.topic, partition))
    }

    /// Returns the number of records up to the end of a partition, like
    /// [`Follower::partition_lag`](crate::Follower::partition_lag) on a device.
    pub fn partition_lag(&self, partition: i32) -> Option<u64> {
        self.client.with(|client| client.partition_lag(self.topic, partition))
    }

    /// Returns that number for all partitions together, like [`Follower::lag`](crate::Follower::lag) on a device.
    pub fn lag(&self) -> Option<u64> {
        self.client.with(|client| client.lag(self.topic))
    }
}

impl fmt::Debug for AsyncFollower<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("AsyncFollower")
            .field("client", &self.client.with(|client| client.report()))
            .finish_non_exhaustive()
    }
}
