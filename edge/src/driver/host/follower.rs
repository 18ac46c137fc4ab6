//! The handle of a subscription on a host.

use crate::base::ids::TopicId;
use crate::base::wakers::Interest;
use crate::client::Client as Core;
use crate::consumer::received::Next;
use crate::consumer::subscription::StartAt;
use crate::driver::host::threads::Shared;
use crate::status::cause::Cause;
use crate::store::worker::SharedClient;
use std::fmt;
use std::time::Duration;

/// The consumer of a topic. [`Client::follow`](crate::host::Client::follow) returns it.
#[doc(alias("Consumer", "KafkaConsumer"))]
pub struct Follower<'c> {
    client: &'c Shared,
    /// `None` if the subscription has failed.
    topic: Option<TopicId>,
    buffer: Vec<u8>,
}

impl<'c> Follower<'c> {
    pub(super) fn new(client: &'c Shared, topic: Option<TopicId>, buffer_size: usize) -> Self {
        // Only the part that records need takes memory.
        Self { client, topic, buffer: vec![0; buffer_size] }
    }

    /// Polls the topic: waits for the next record. This marks the last one as processed, so that its offset can be committed.
    ///
    /// A record is [long](Next::Long) only if it exceeds the fetch buffer, which has up to half of the
    /// [memory limit](crate::host::Builder::memory_limit). [`rest`](Self::rest) returns the rest of its value.
    #[doc(alias("poll", "consume", "recv"))]
    pub fn read(&mut self) -> Next<'_> {
        let Self { client, topic, buffer } = self;
        let ready = |client: &mut Core<'static>| client.poll_record(*topic, buffer);
        client.wait(Interest::Progress, ready).view(buffer)
    }

    /// Does the same, but returns `None` if there is no record within this time.
    #[doc(alias = "poll")]
    pub fn read_timeout(&mut self, timeout: Duration) -> Option<Next<'_>> {
        let Self { client, topic, buffer } = self;
        let ready = |client: &mut Core<'static>| client.poll_record(*topic, buffer);
        let polled = client.wait_timeout(Interest::Progress, timeout, ready)?;
        Some(polled.view(buffer))
    }

    /// Returns the next record, or `None` if it has not arrived yet.
    pub fn try_read(&mut self) -> Option<Next<'_>> {
        let Self { client, topic, buffer } = self;
        let polled = client.with(|client| client.poll_record(*topic, buffer))?;
        Some(polled.view(buffer))
    }

    /// Does the same as [`read`](Self::read), but returns `None` if the consumer [is caught up](Self::is_caught_up). It waits for
    /// as long as a chosen partition cannot be read.
    pub fn read_until_caught_up(&mut self) -> Option<Next<'_>> {
        let Self { client, topic, buffer } = self;
        let ready = |client: &mut Core<'static>| client.poll_until_caught_up(*topic, buffer);
        Some(client.wait(Interest::Progress, ready)?.view(buffer))
    }

    /// Does the same, but also returns `None` after this time. [`is_caught_up`](Self::is_caught_up) tells which it was.
    pub fn read_until_caught_up_timeout(&mut self, timeout: Duration) -> Option<Next<'_>> {
        let Self { client, topic, buffer } = self;
        let ready = |client: &mut Core<'static>| client.poll_until_caught_up(*topic, buffer);
        Some(client.wait_timeout(Interest::Progress, timeout, ready)??.view(buffer))
    }

    /// Returns `true` if the program has taken all committed records that the brokers have lately had in the chosen partitions, like
    /// [`Follower::is_caught_up`](crate::Follower::is_caught_up) on a device.
    pub fn is_caught_up(&self) -> bool {
        self.client.with(|client| client.is_caught_up(self.topic))
    }

    /// Commits the offsets of all records that the program has got from the topic. Returns once the store or the group has them.
    ///
    /// Without this, the client commits automatically: to a group after each heartbeat, and to a store once a second. If the process
    /// is killed, the program gets the records since the last commit again.
    #[doc(alias("commit", "commitSync"))]
    pub fn done(&mut self) {
        self.client.wait(Interest::Progress, |client| client.poll_commit(self.topic));
    }

    /// Does the same, but waits for this time at most. Returns `true` if the offsets are committed. The commit goes on otherwise.
    pub fn done_timeout(&mut self, timeout: Duration) -> bool {
        let ready = |client: &mut Core<'static>| client.poll_commit(self.topic);
        self.client.wait_timeout(Interest::Progress, timeout, ready).is_some()
    }

    /// Does the same as [`done`](Self::done) without waiting. Returns `true` once the offsets are committed.
    #[doc(alias("commit", "commitAsync"))]
    pub fn try_done(&mut self) -> bool {
        self.client.with(|client| client.poll_commit(self.topic)).is_some()
    }

    /// Copies the next chunk of a [long](Next::Long) record to `buffer`, and returns its size, like
    /// [`Follower::rest`](crate::Follower::rest) on a device. Returns 0 after the last chunk.
    pub fn rest(&mut self, buffer: &mut [u8]) -> usize {
        self.client.wait(Interest::Progress, |client| client.poll_chunk(self.topic, buffer))
    }

    /// Does the same, but returns `None` if there is no chunk within this time.
    pub fn rest_timeout(&mut self, buffer: &mut [u8], timeout: Duration) -> Option<usize> {
        let ready = |client: &mut Core<'static>| client.poll_chunk(self.topic, buffer);
        self.client.wait_timeout(Interest::Progress, timeout, ready)
    }

    /// Does the same as [`rest`](Self::rest) without waiting. Returns `None` if the next chunk has not arrived yet.
    pub fn try_rest(&mut self, buffer: &mut [u8]) -> Option<usize> {
        self.client.with(|client| client.poll_chunk(self.topic, buffer))
    }
}

/// Partitions and positions. Consumers of one topic share them.
impl<'c> Follower<'c> {
    /// Continues at another record of a partition, like [`Follower::seek`](crate::Follower::seek) on a device. It waits only until the
    /// client knows its partitions of the topic.
    ///
    /// ```no_run
    /// use kafka_edge::{Start, StartAt, host::Client};
    ///
    /// let kafka = Client::new("localhost:9092");
    /// let mut lines = kafka.follow("lines", Start::Newest);
    /// lines.seek(0, StartAt::Offset(100))?;
    /// println!("{:?}", lines.read());
    /// println!("{:?} records behind", lines.lag());
    /// # Ok::<(), kafka_edge::Cause>(())
    /// ```
    ///
    /// # Errors
    /// The errors on a device, such as for a partition that the consumer does not read.
    pub fn seek(&mut self, partition: i32, to: StartAt) -> Result<(), Cause> {
        self.client.wait(Interest::Progress, |client| client.poll_seek(self.topic, partition, to))
    }

    /// Does the same, but returns `None` after this time, and changes nothing then.
    pub fn seek_timeout(
        &mut self,
        partition: i32,
        to: StartAt,
        timeout: Duration,
    ) -> Option<Result<(), Cause>> {
        let ready = |client: &mut Core<'static>| client.poll_seek(self.topic, partition, to);
        self.client.wait_timeout(Interest::Progress, timeout, ready)
    }

    /// Does the same as [`seek`](Self::seek) without waiting. Returns `None`, and changes nothing, if it is too early.
    pub fn try_seek(&mut self, partition: i32, to: StartAt) -> Option<Result<(), Cause>> {
        self.client.with(|client| client.poll_seek(self.topic, partition, to))
    }

    /// Reads these partitions from now on, and no others, like [`Follower::assign`](crate::Follower::assign) on a device. It waits only
    /// until a store is loaded.
    ///
    /// # Errors
    /// The errors on a device, such as in a group.
    pub fn assign(&mut self, partitions: &[i32]) -> Result<(), Cause> {
        self.client.wait(Interest::Progress, |client| client.poll_assign(self.topic, partitions))
    }

    /// Does the same, but returns `None` after this time, and changes nothing then.
    pub fn assign_timeout(
        &mut self,
        partitions: &[i32],
        timeout: Duration,
    ) -> Option<Result<(), Cause>> {
        let ready = |client: &mut Core<'static>| client.poll_assign(self.topic, partitions);
        self.client.wait_timeout(Interest::Progress, timeout, ready)
    }

    /// Does the same as [`assign`](Self::assign) without waiting. Returns `None`, and changes nothing, if it is too early.
    pub fn try_assign(&mut self, partitions: &[i32]) -> Option<Result<(), Cause>> {
        self.client.with(|client| client.poll_assign(self.topic, partitions))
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
    #[doc(alias("currentLag", "consumer_lag"))]
    pub fn partition_lag(&self, partition: i32) -> Option<u64> {
        self.client.with(|client| client.partition_lag(self.topic, partition))
    }

    /// Returns that number for all partitions together, like [`Follower::lag`](crate::Follower::lag) on a device.
    pub fn lag(&self) -> Option<u64> {
        self.client.with(|client| client.lag(self.topic))
    }
}

impl fmt::Debug for Follower<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Follower")
            .field("client", &self.client.with(|client| client.report()))
            .finish_non_exhaustive()
    }
}
