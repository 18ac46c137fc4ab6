//! The handle of a subscription on a host.

use crate::base::ids::TopicId;
use crate::base::wakers::Interest;
use crate::client::Client as Core;
use crate::consumer::received::Next;
use crate::driver::host::threads::Shared;
use crate::store::worker::SharedClient;
use std::fmt;
use std::time::Duration;

/// Reads the records of a topic. [`Client::follow`](crate::host::Client::follow) returns it.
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

    /// Waits for the next record. To ask for it is to be done with the last one.
    ///
    /// Records up to 32 MB are never [long](Next::Long).
    pub fn read(&mut self) -> Next<'_> {
        let Self { client, topic, buffer } = self;
        let ready = |client: &mut Core<'static>| client.poll_record(*topic, buffer);
        client.wait(Interest::Progress, ready).view(buffer)
    }

    /// Does the same, but returns `None` if there is no record within this time.
    pub fn read_timeout(&mut self, timeout: Duration) -> Option<Next<'_>> {
        let Self { client, topic, buffer } = self;
        let ready = |client: &mut Core<'static>| client.poll_record(*topic, buffer);
        let polled = client.wait_timeout(Interest::Progress, timeout, ready)?;
        Some(polled.view(buffer))
    }

    /// Does the same as [`read`](Self::read), but returns `None` if the follower [is caught up](Self::is_caught_up). It waits for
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

    /// Tells that the program is done with the last record. Returns once the store or the group knows it.
    ///
    /// Without this, the store learns it after up to a second. If the process is killed, the program gets the records again
    /// that the store does not know about.
    pub fn done(&mut self) {
        self.client.wait(Interest::Progress, |client| client.poll_commit(self.topic));
    }
}

impl fmt::Debug for Follower<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Follower")
            .field("client", &self.client.with(|client| client.report()))
            .finish_non_exhaustive()
    }
}
