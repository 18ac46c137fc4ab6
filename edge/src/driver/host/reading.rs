//! The calls of consumers on a host for long records, partitions and positions.

use crate::consumer::start::StartAt;
use crate::driver::host::consumer::{AsyncConsumer, Consumer};
use crate::status::cause::Cause;
use crate::store::worker::SharedClient;
use std::time::Duration;

/// Defines the calls that never wait, and so are the same for threads and for tasks.
macro_rules! position_calls {
    () => {
        /// Gives up the rest of a [long](crate::Event::Long) record, if there is one. The next commit includes that record.
        pub fn skip_rest(&mut self) {
            self.handle.with(|core, topic| core.skip_rest(topic));
        }

        /// Returns `true` if the program has taken all committed records that the brokers have lately had in the chosen partitions, like
        /// [`Consumer::is_caught_up`](crate::Consumer::is_caught_up) on a device.
        pub fn is_caught_up(&self) -> bool {
            self.handle.with(|core, topic| core.is_caught_up(topic))
        }

        /// Returns the partitions that the consumer reads, like [`Consumer::partitions`](crate::Consumer::partitions) on a device.
        #[doc(alias = "assignment")]
        pub fn partitions(&self) -> impl Iterator<Item = i32> + use<'c> {
            let (client, topic) = (self.handle.client(), self.handle.topic());
            let after = move |last| client.with(|client| client.next_partition(topic, last));
            std::iter::successors(after(None), move |last| after(Some(*last)))
        }

        /// Returns the offset of the next record in a partition, like [`Consumer::position`](crate::Consumer::position) on a device.
        pub fn position(&self, partition: i32) -> Option<i64> {
            self.handle.with(|core, topic| core.position(topic, partition))
        }

        /// Returns the number of records up to the end of a partition, like
        /// [`Consumer::partition_lag`](crate::Consumer::partition_lag) on a device.
        #[doc(alias("currentLag", "consumer_lag"))]
        pub fn partition_lag(&self, partition: i32) -> Option<u64> {
            self.handle.with(|core, topic| core.partition_lag(topic, partition))
        }

        /// Returns the sum of the lags of all partitions, like [`Consumer::lag`](crate::Consumer::lag) on a device.
        pub fn lag(&self) -> Option<u64> {
            self.handle.with(|core, topic| core.lag(topic))
        }
    };
}

/// # Long records, partitions and positions
impl<'c> Consumer<'c> {
    /// Copies the next chunk of a [long](crate::Event::Long) record to `buffer`, and returns its size, like
    /// [`Consumer::rest`](crate::Consumer::rest) on a device. Returns 0 once the whole value has arrived intact.
    ///
    /// # Errors
    /// The errors on a device, such as for a damaged value.
    pub fn rest(&mut self, buffer: &mut [u8]) -> Result<usize, Cause> {
        self.handle.wait(|core, _| self.handle.poll_chunk(core, buffer))
    }

    /// Copies a chunk like [`rest`](Self::rest), but returns `None` if there is none within `timeout`.
    pub fn rest_timeout(
        &mut self,
        buffer: &mut [u8],
        timeout: Duration,
    ) -> Option<Result<usize, Cause>> {
        self.handle.wait_timeout(timeout, |core, _| self.handle.poll_chunk(core, buffer))
    }

    /// Does the same as [`rest`](Self::rest) without waiting. Returns `None` if the next chunk has not arrived yet.
    pub fn try_rest(&mut self, buffer: &mut [u8]) -> Option<Result<usize, Cause>> {
        self.handle.with(|core, _| self.handle.poll_chunk(core, buffer))
    }

    /// Continues at another record of a partition, like [`Consumer::seek`](crate::Consumer::seek) on a device. It waits only until the
    /// client knows its partitions of the topic.
    ///
    /// # Errors
    /// The errors on a device, such as for a partition that the consumer does not read.
    pub fn seek(&mut self, partition: i32, to: StartAt) -> Result<(), Cause> {
        self.handle.wait(|core, topic| core.poll_seek(topic, partition, to))
    }

    /// Seeks like [`seek`](Self::seek), but returns `None` after `timeout`, and changes nothing then.
    pub fn seek_timeout(
        &mut self,
        partition: i32,
        to: StartAt,
        timeout: Duration,
    ) -> Option<Result<(), Cause>> {
        self.handle.wait_timeout(timeout, |core, topic| core.poll_seek(topic, partition, to))
    }

    /// Does the same as [`seek`](Self::seek) without waiting. Returns `None`, and changes nothing, if it is too early.
    pub fn try_seek(&mut self, partition: i32, to: StartAt) -> Option<Result<(), Cause>> {
        self.handle.with(|core, topic| core.poll_seek(topic, partition, to))
    }

    /// Reads these partitions from now on, and no others, like [`Consumer::assign`](crate::Consumer::assign) on a device. It waits only
    /// until a store is loaded.
    ///
    /// # Errors
    /// The errors on a device, such as in a group.
    pub fn assign(&mut self, partitions: &[i32]) -> Result<(), Cause> {
        self.handle.wait(|core, topic| core.poll_assign(topic, partitions))
    }

    /// Changes the partitions like [`assign`](Self::assign), but returns `None` after `timeout`, and changes nothing then.
    pub fn assign_timeout(
        &mut self,
        partitions: &[i32],
        timeout: Duration,
    ) -> Option<Result<(), Cause>> {
        self.handle.wait_timeout(timeout, |core, topic| core.poll_assign(topic, partitions))
    }

    /// Does the same as [`assign`](Self::assign) without waiting. Returns `None`, and changes nothing, if it is too early.
    pub fn try_assign(&mut self, partitions: &[i32]) -> Option<Result<(), Cause>> {
        self.handle.with(|core, topic| core.poll_assign(topic, partitions))
    }

    position_calls!();
}

/// # Long records, partitions and positions
impl<'c> AsyncConsumer<'c> {
    /// Copies the next chunk of a [long](crate::Event::Long) record to `buffer`, and returns its size, like
    /// [`Consumer::rest`](crate::Consumer::rest) on a device. Returns 0 once the whole value has arrived intact.
    ///
    /// # Errors
    /// The errors on a device, such as for a damaged value.
    pub async fn rest(&mut self, buffer: &mut [u8]) -> Result<usize, Cause> {
        self.handle.client().until_polled(|core| self.handle.poll_chunk(core, buffer)).await
    }

    /// Continues at another record of a partition, like [`Consumer::seek`](crate::Consumer::seek) on a device.
    ///
    /// # Errors
    /// The errors on a device, such as for a partition that the consumer does not read.
    pub async fn seek(&mut self, partition: i32, to: StartAt) -> Result<(), Cause> {
        self.handle.until(|core, topic| core.poll_seek(topic, partition, to)).await
    }

    /// Reads these partitions from now on, and no others, like [`Consumer::assign`](crate::Consumer::assign) on a device.
    ///
    /// # Errors
    /// The errors on a device, such as in a group.
    pub async fn assign(&mut self, partitions: &[i32]) -> Result<(), Cause> {
        self.handle.until(|core, topic| core.poll_assign(topic, partitions)).await
    }

    position_calls!();
}
