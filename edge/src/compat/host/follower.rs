//! The handles of a subscription on a host that commits automatically.

use crate::base::ids::TopicId;
use crate::base::wakers::Interest;
use crate::client::Client as Core;
use crate::compat::follower::Next;
use crate::consumer::commit::Done;
use crate::consumer::reader::{Identity, Reader};
use crate::consumer::selection::Selection;
use crate::consumer::start::{Start, StartAt};
use crate::driver::host::Client;
use crate::driver::host::handle::Handle;
use crate::driver::host::reading::{async_calls, blocking_calls, position_calls};
use crate::status::cause::Cause;
use crate::store::worker::SharedClient;
use std::fmt;
use std::time::Duration;

/// A consumer that commits automatically. [`Client::follow`] returns it.
///
/// Each poll marks the record before it as processed. So a program that collects several records before it processes them needs a
/// [`Consumer`](crate::host::Consumer). `seek`, `assign` and [`Client::leave`] also mark the last record as processed. A client that
/// is dropped commits only the records before the last poll or [`done`](Self::done).
#[deprecated(since = "0.1.2", note = "use `Consumer`, which `subscribe` returns")]
#[doc(alias("enable.auto.commit", "auto.commit.interval.ms"))]
pub struct Follower<'c> {
    handle: Handle<'c>,
}

/// A [`Follower`] for a task. [`Client::follow_async`] returns it.
///
/// # Cancellation
/// Its futures are `Send`, and can be dropped at any time. No record is lost.
#[deprecated(since = "0.1.2", note = "use `AsyncConsumer`, which `subscribe_async` returns")]
pub struct AsyncFollower<'c> {
    handle: Handle<'c>,
}

impl Client {
    /// Subscribes to a topic, and returns a consumer that commits automatically, like [`Kafka::follow`](crate::Kafka::follow).
    #[deprecated(since = "0.1.2", note = "use `subscribe`, and commit the records")]
    pub fn follow(&self, topic: &str, start: Start) -> Follower<'_> {
        Follower { handle: self.follower(|client| client.follow(topic, start)) }
    }

    /// Subscribes like [`follow`](Self::follow), to chosen partitions, or from an offset or a time on.
    #[deprecated(since = "0.1.2", note = "use `subscribe`, and commit the records")]
    pub fn follow_with(&self, topic: &str, selection: Selection<'_>) -> Follower<'_> {
        Follower { handle: self.follower(|client| client.follow_with(topic, &selection)) }
    }

    /// Subscribes like [`follow`](Self::follow), and returns a follower whose calls return futures.
    #[deprecated(since = "0.1.2", note = "use `subscribe_async`, and commit the records")]
    pub fn follow_async(&self, topic: &str, start: Start) -> AsyncFollower<'_> {
        AsyncFollower { handle: self.follow(topic, start).handle }
    }

    /// Subscribes like [`follow_with`](Self::follow_with), and returns a follower whose calls return futures.
    #[deprecated(since = "0.1.2", note = "use `subscribe_async`, and commit the records")]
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

#[deprecated(since = "0.1.2", note = "use `Consumer`, which `subscribe` returns")]
impl Follower<'_> {
    /// Polls the topic: waits for the next record. This marks the last one as processed, so that its offset can be committed.
    ///
    /// A record is [long](Next::Long) only if it exceeds the fetch buffer, which has up to half of the
    /// [memory limit](crate::host::Builder::memory_limit). [`rest`](Self::rest) returns the rest of its value.
    pub fn read(&mut self) -> Next<'_> {
        let polled =
            self.handle.client().wait(Interest::Progress, self.handle.poller(Core::poll_record));
        Next::new(polled, self.handle.buffer())
    }

    /// Polls, but returns `None` if there is no record within `timeout`.
    pub fn read_timeout(&mut self, timeout: Duration) -> Option<Next<'_>> {
        let (client, poll) = (self.handle.client(), self.handle.poller(Core::poll_record));
        let polled = client.wait_timeout(Interest::Progress, timeout, poll)?;
        Some(Next::new(polled, self.handle.buffer()))
    }

    /// Polls without waiting. Returns `None` if the next record has not arrived yet.
    pub fn try_read(&mut self) -> Option<Next<'_>> {
        let polled = self.handle.client().call(self.handle.poller(Core::poll_record))?;
        Some(Next::new(polled, self.handle.buffer()))
    }

    /// Polls, but returns `None` if the follower [is caught up](Self::is_caught_up). It waits for as long as a chosen partition
    /// cannot be read.
    pub fn read_until_caught_up(&mut self) -> Option<Next<'_>> {
        let (client, poll) = (self.handle.client(), self.handle.poller(Core::poll_until_caught_up));
        let polled = client.wait(Interest::Progress, poll)?;
        Some(Next::new(polled, self.handle.buffer()))
    }

    /// Polls, but returns `None` if the follower is caught up, or after `timeout`. [`is_caught_up`](Self::is_caught_up) tells which it was.
    pub fn read_until_caught_up_timeout(&mut self, timeout: Duration) -> Option<Next<'_>> {
        let (client, poll) = (self.handle.client(), self.handle.poller(Core::poll_until_caught_up));
        let polled = client.wait_timeout(Interest::Progress, timeout, poll)??;
        Some(Next::new(polled, self.handle.buffer()))
    }

    /// Commits the offsets of all records that the follower has got, like [`Follower::done`](crate::Follower::done) on a device.
    /// Returns once the store or the group has them, or once it reports [`Cause::PartitionLost`].
    ///
    /// Without this, the client commits automatically: to a group after each heartbeat, and to a store once a second. If the process
    /// is killed, the program gets the records since the last commit again.
    pub fn done(&mut self) {
        self.handle.wait(|client, reader| client.poll_done(reader));
    }

    /// Commits like [`done`](Self::done), and returns `true` if the offsets are committed within `timeout`. The commit goes on otherwise.
    ///
    /// If a partition was lost before its commit, this returns `false` until the next poll.
    pub fn done_timeout(&mut self, timeout: Duration) -> bool {
        let done = self.handle.wait_timeout(timeout, |client, reader| client.poll_done(reader));
        done == Some(Done::Committed)
    }

    /// Commits without waiting, like [`Follower::try_done`](crate::Follower::try_done) on a device.
    pub fn try_done(&mut self) -> bool {
        self.handle.with(Core::poll_done).is_some_and(|done| done != Done::Lost)
    }
}

#[deprecated(since = "0.1.2", note = "use `AsyncConsumer`, which `subscribe_async` returns")]
impl AsyncFollower<'_> {
    /// Polls the topic: waits for the next record. This marks the last one as processed, so that its offset can be committed.
    pub async fn read(&mut self) -> Next<'_> {
        let (client, poll) = (self.handle.client(), self.handle.poller(Core::poll_record));
        let polled = client.until(Interest::Progress, poll).await;
        Next::new(polled, self.handle.buffer())
    }

    /// Polls, but returns `None` if the follower [is caught up](Self::is_caught_up). It waits for as long as a chosen partition
    /// cannot be read.
    pub async fn read_until_caught_up(&mut self) -> Option<Next<'_>> {
        let (client, poll) = (self.handle.client(), self.handle.poller(Core::poll_until_caught_up));
        let polled = client.until(Interest::Progress, poll).await?;
        Some(Next::new(polled, self.handle.buffer()))
    }

    /// Commits the offsets of all records that the follower has got, like [`Follower::done`].
    pub async fn done(&mut self) {
        self.handle.until(|client, reader| client.poll_done(reader)).await;
    }
}

blocking_calls!(
    #[deprecated(since = "0.1.2", note = "use `Consumer`, which `subscribe` returns")]
    Follower
);
async_calls!(
    #[deprecated(since = "0.1.2", note = "use `AsyncConsumer`, which `subscribe_async` returns")]
    AsyncFollower
);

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
