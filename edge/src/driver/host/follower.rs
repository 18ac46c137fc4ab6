//! The handles of a subscription on a host that commits automatically.

use crate::base::ids::TopicId;
use crate::base::wakers::Interest;
use crate::client::Client as Core;
use crate::consumer::commit::Done;
use crate::consumer::reader::{Identity, Reader};
use crate::consumer::received::Next;
use crate::consumer::selection::Selection;
use crate::consumer::subscription::Start;
use crate::driver::host::client::Client;
use crate::driver::host::handle::Handle;
use crate::status::cause::Cause;
use crate::store::worker::SharedClient;
use std::fmt;
use std::time::Duration;

/// A consumer that commits automatically. [`Client::follow`] returns it.
///
/// New programs should prefer [`Client::subscribe`].
///
/// Each poll marks the record before it as processed. So a program that collects several records before it processes them needs a
/// [`Consumer`](crate::host::Consumer).
#[doc(alias("enable.auto.commit", "auto.commit.interval.ms"))]
pub struct Follower<'c> {
    pub(super) handle: Handle<'c>,
}

/// A [`Follower`] for a task. [`Client::follow_async`] returns it.
///
/// New programs should prefer [`Client::subscribe_async`].
///
/// # Cancellation
/// Its futures are `Send`, and can be dropped at any time. No record is lost.
pub struct AsyncFollower<'c> {
    pub(super) handle: Handle<'c>,
}

/// # Automatic commits
impl Client {
    /// Subscribes to a topic, and returns a consumer that commits automatically, like [`Kafka::follow`](crate::Kafka::follow).
    ///
    /// New programs should prefer [`subscribe`](Self::subscribe), with which the program decides when to commit.
    ///
    /// ```no_run
    /// use kafka_edge::{Next, Start, host::Client};
    ///
    /// let kafka = Client::new("localhost:9092");
    /// let mut lines = kafka.follow("lines", Start::Oldest);
    /// loop {
    ///     if let Next::Record(line) = lines.read() {
    ///         println!("{}", String::from_utf8_lossy(line.value));
    ///     }
    /// }
    /// ```
    pub fn follow(&self, topic: &str, start: Start) -> Follower<'_> {
        Follower { handle: self.follower(|client| client.follow(topic, start)) }
    }

    /// Subscribes like [`follow`](Self::follow), to chosen partitions, or from an offset or a time on.
    ///
    /// New programs should prefer [`subscribe`](Self::subscribe), which also takes a [`Selection`].
    pub fn follow_with(&self, topic: &str, selection: Selection<'_>) -> Follower<'_> {
        Follower { handle: self.follower(|client| client.follow_with(topic, &selection)) }
    }

    /// Subscribes like [`follow`](Self::follow), and returns a follower whose calls return futures.
    ///
    /// New programs should prefer [`subscribe_async`](Self::subscribe_async).
    pub fn follow_async(&self, topic: &str, start: Start) -> AsyncFollower<'_> {
        AsyncFollower { handle: self.follow(topic, start).handle }
    }

    /// Subscribes like [`follow_with`](Self::follow_with), and returns a follower whose calls return futures.
    ///
    /// New programs should prefer [`subscribe_async`](Self::subscribe_async), which also takes a [`Selection`].
    pub fn follow_with_async(&self, topic: &str, selection: Selection<'_>) -> AsyncFollower<'_> {
        AsyncFollower { handle: self.follow_with(topic, selection).handle }
    }

    fn follower(
        &self,
        subscribe: impl FnOnce(&mut Core<'_>) -> Result<TopicId, Cause>,
    ) -> Handle<'_> {
        let reader = Reader::with_identity(self.shared().with(subscribe).ok(), Identity::Attached);
        Handle::new(self.shared(), reader, |client, reader| client.drop_follower(reader))
    }
}

impl Follower<'_> {
    /// Polls the topic: waits for the next record. This marks the last one as processed, so that its offset can be committed.
    ///
    /// A record is [long](Next::Long) only if it exceeds the fetch buffer, which has up to half of the
    /// [memory limit](crate::host::Builder::memory_limit). [`rest`](Self::rest) returns the rest of its value.
    pub fn read(&mut self) -> Next<'_> {
        let Self { handle } = self;
        handle
            .client
            .wait(Interest::Progress, handle.poller(Core::poll_record))
            .view(&handle.buffer)
    }

    /// Polls, but returns `None` if there is no record within `timeout`.
    pub fn read_timeout(&mut self, timeout: Duration) -> Option<Next<'_>> {
        let Self { handle } = self;
        let polled = handle.client.wait_timeout(
            Interest::Progress,
            timeout,
            handle.poller(Core::poll_record),
        )?;
        Some(polled.view(&handle.buffer))
    }

    /// Polls without waiting. Returns `None` if the next record has not arrived yet.
    pub fn try_read(&mut self) -> Option<Next<'_>> {
        let Self { handle } = self;
        let polled = handle.client.call(handle.poller(Core::poll_record))?;
        Some(polled.view(&handle.buffer))
    }

    /// Polls, but returns `None` if the follower [is caught up](Self::is_caught_up). It waits for as long as a chosen partition
    /// cannot be read.
    pub fn read_until_caught_up(&mut self) -> Option<Next<'_>> {
        let Self { handle } = self;
        let polled =
            handle.client.wait(Interest::Progress, handle.poller(Core::poll_until_caught_up))?;
        Some(polled.view(&handle.buffer))
    }

    /// Polls, but returns `None` if the follower is caught up, or after `timeout`. [`is_caught_up`](Self::is_caught_up) tells which it was.
    pub fn read_until_caught_up_timeout(&mut self, timeout: Duration) -> Option<Next<'_>> {
        let Self { handle } = self;
        let polled = handle.client.wait_timeout(
            Interest::Progress,
            timeout,
            handle.poller(Core::poll_until_caught_up),
        )??;
        Some(polled.view(&handle.buffer))
    }

    /// Commits the offsets of all records that the follower has got, like [`Follower::done`](crate::Follower::done) on a device.
    /// Returns once the store or the group has them, or once it reports [`Cause::PartitionLost`].
    ///
    /// Without this, the client commits automatically: to a group after each heartbeat, and to a store once a second. If the process
    /// is killed, the program gets the records since the last commit again.
    pub fn done(&mut self) {
        self.handle
            .client
            .wait(Interest::Progress, |client| client.poll_done(&self.handle.reader()));
    }

    /// Commits like [`done`](Self::done), and returns `true` if the offsets are committed within `timeout`. The commit goes on otherwise.
    ///
    /// If a partition was lost before its commit, this returns `false` until the next poll.
    pub fn done_timeout(&mut self, timeout: Duration) -> bool {
        let ready = |client: &mut Core<'static>| client.poll_done(&self.handle.reader());
        self.handle.client.wait_timeout(Interest::Progress, timeout, ready) == Some(Done::Committed)
    }

    /// Commits without waiting, like [`Follower::try_done`](crate::Follower::try_done) on a device.
    pub fn try_done(&mut self) -> bool {
        let done = self.handle.client.with(|client| client.poll_done(&self.handle.reader()));
        done.is_some_and(|done| done != Done::Lost)
    }
}

impl AsyncFollower<'_> {
    /// Polls the topic: waits for the next record. This marks the last one as processed, so that its offset can be committed.
    pub async fn read(&mut self) -> Next<'_> {
        let Self { handle } = self;
        let polled =
            handle.client.until(Interest::Progress, handle.poller(Core::poll_record)).await;
        polled.view(&handle.buffer)
    }

    /// Polls, but returns `None` if the follower [is caught up](Self::is_caught_up). It waits for as long as a chosen partition
    /// cannot be read.
    pub async fn read_until_caught_up(&mut self) -> Option<Next<'_>> {
        let Self { handle } = self;
        let polled = handle
            .client
            .until(Interest::Progress, handle.poller(Core::poll_until_caught_up))
            .await?;
        Some(polled.view(&handle.buffer))
    }

    /// Commits the offsets of all records that the follower has got, like [`Follower::done`].
    pub async fn done(&mut self) {
        self.handle
            .client
            .until(Interest::Progress, |client| client.poll_done(&self.handle.reader()))
            .await;
    }
}

impl fmt::Debug for Follower<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.handle.fmt("Follower", f)
    }
}

impl fmt::Debug for AsyncFollower<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.handle.fmt("AsyncFollower", f)
    }
}
