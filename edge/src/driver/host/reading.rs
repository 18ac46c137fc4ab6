//! The calls that consumers and followers have in common on a host.

use crate::base::wakers::Interest;
use crate::client::Client as Core;
use crate::consumer::subscription::StartAt;
use crate::driver::host::consumer::{AsyncConsumer, Consumer};
use crate::driver::host::follower::{AsyncFollower, Follower};
use crate::status::cause::Cause;
use crate::store::worker::SharedClient;
use std::time::Duration;

macro_rules! blocking_calls {
    ($handle:ident) => {
        /// # Long records, partitions and positions
        impl<'c> $handle<'c> {
            /// Copies the next chunk of a [long](crate::Event::Long) record to `buffer`, and returns its size, like
            /// [`Consumer::rest`](crate::Consumer::rest) on a device. Returns 0 after the last chunk.
            pub fn rest(&mut self, buffer: &mut [u8]) -> usize {
                self.handle.client.wait(Interest::Progress, |client| {
                    client.poll_chunk(&self.handle.reader(), buffer)
                })
            }

            /// Does the same, but returns `None` if there is no chunk within this time.
            pub fn rest_timeout(&mut self, buffer: &mut [u8], timeout: Duration) -> Option<usize> {
                let ready =
                    |client: &mut Core<'static>| client.poll_chunk(&self.handle.reader(), buffer);
                self.handle.client.wait_timeout(Interest::Progress, timeout, ready)
            }

            /// Does the same as [`rest`](Self::rest) without waiting. Returns `None` if the next chunk has not arrived yet.
            pub fn try_rest(&mut self, buffer: &mut [u8]) -> Option<usize> {
                self.handle.client.with(|client| client.poll_chunk(&self.handle.reader(), buffer))
            }

            /// Returns `true` if the program has taken all committed records that the brokers have lately had in the chosen partitions, like
            /// [`Consumer::is_caught_up`](crate::Consumer::is_caught_up) on a device.
            pub fn is_caught_up(&self) -> bool {
                self.handle.client.with(|client| client.is_caught_up(&self.handle.reader()))
            }

            /// Continues at another record of a partition, like [`Consumer::seek`](crate::Consumer::seek) on a device. It waits only until the
            /// client knows its partitions of the topic.
            ///
            /// ```no_run
            /// use kafka_edge::{Start, StartAt, host::Client};
            ///
            /// let kafka = Client::new("localhost:9092");
            /// let mut lines = kafka.subscribe("lines", Start::Newest)?;
            /// lines.seek(0, StartAt::Offset(100))?;
            /// println!("{:?}", lines.poll());
            /// println!("{:?} records behind", lines.lag());
            /// # Ok::<(), kafka_edge::Cause>(())
            /// ```
            ///
            /// # Errors
            /// The errors on a device, such as for a partition that the consumer does not read.
            pub fn seek(&mut self, partition: i32, to: StartAt) -> Result<(), Cause> {
                self.handle.client.wait(Interest::Progress, |client| {
                    client.poll_seek(&self.handle.reader(), partition, to)
                })
            }

            /// Does the same, but returns `None` after this time, and changes nothing then.
            pub fn seek_timeout(
                &mut self,
                partition: i32,
                to: StartAt,
                timeout: Duration,
            ) -> Option<Result<(), Cause>> {
                let ready = |client: &mut Core<'static>| {
                    client.poll_seek(&self.handle.reader(), partition, to)
                };
                self.handle.client.wait_timeout(Interest::Progress, timeout, ready)
            }

            /// Does the same as [`seek`](Self::seek) without waiting. Returns `None`, and changes nothing, if it is too early.
            pub fn try_seek(&mut self, partition: i32, to: StartAt) -> Option<Result<(), Cause>> {
                self.handle
                    .client
                    .with(|client| client.poll_seek(&self.handle.reader(), partition, to))
            }

            /// Reads these partitions from now on, and no others, like [`Consumer::assign`](crate::Consumer::assign) on a device. It waits only
            /// until a store is loaded.
            ///
            /// # Errors
            /// The errors on a device, such as in a group.
            pub fn assign(&mut self, partitions: &[i32]) -> Result<(), Cause> {
                self.handle.client.wait(Interest::Progress, |client| {
                    client.poll_assign(&self.handle.reader(), partitions)
                })
            }

            /// Does the same, but returns `None` after this time, and changes nothing then.
            pub fn assign_timeout(
                &mut self,
                partitions: &[i32],
                timeout: Duration,
            ) -> Option<Result<(), Cause>> {
                let ready = |client: &mut Core<'static>| {
                    client.poll_assign(&self.handle.reader(), partitions)
                };
                self.handle.client.wait_timeout(Interest::Progress, timeout, ready)
            }

            /// Does the same as [`assign`](Self::assign) without waiting. Returns `None`, and changes nothing, if it is too early.
            pub fn try_assign(&mut self, partitions: &[i32]) -> Option<Result<(), Cause>> {
                self.handle
                    .client
                    .with(|client| client.poll_assign(&self.handle.reader(), partitions))
            }

            /// Returns the partitions that the consumer reads, like [`Consumer::partitions`](crate::Consumer::partitions) on a device.
            #[doc(alias = "assignment")]
            pub fn partitions(&self) -> impl Iterator<Item = i32> + use<'c> {
                let (client, reader) = (self.handle.client, self.handle.reader());
                let after = move |last| client.with(|client| client.next_partition(&reader, last));
                std::iter::successors(after(None), move |last| after(Some(*last)))
            }

            /// Returns the offset of the next record in a partition, like [`Consumer::position`](crate::Consumer::position) on a device.
            pub fn position(&self, partition: i32) -> Option<i64> {
                self.handle.client.with(|client| client.position(&self.handle.reader(), partition))
            }

            /// Returns the number of records up to the end of a partition, like
            /// [`Consumer::partition_lag`](crate::Consumer::partition_lag) on a device.
            #[doc(alias("currentLag", "consumer_lag"))]
            pub fn partition_lag(&self, partition: i32) -> Option<u64> {
                self.handle
                    .client
                    .with(|client| client.partition_lag(&self.handle.reader(), partition))
            }

            /// Returns that number for all partitions together, like [`Consumer::lag`](crate::Consumer::lag) on a device.
            pub fn lag(&self) -> Option<u64> {
                self.handle.client.with(|client| client.lag(&self.handle.reader()))
            }
        }
    };
}

blocking_calls!(Consumer);
blocking_calls!(Follower);

macro_rules! async_calls {
    ($handle:ident) => {
        /// # Long records, partitions and positions
        impl<'c> $handle<'c> {
            /// Returns `true` if the program has taken all committed records that the brokers have lately had in the chosen partitions.
            pub fn is_caught_up(&self) -> bool {
                self.handle.client.with(|client| client.is_caught_up(&self.handle.reader()))
            }

            /// Copies the next chunk of a [long](crate::Event::Long) record to `buffer`, and returns its size. Returns 0 after the last chunk.
            pub async fn rest(&mut self, buffer: &mut [u8]) -> usize {
                self.handle
                    .client
                    .until(Interest::Progress, |client| {
                        client.poll_chunk(&self.handle.reader(), buffer)
                    })
                    .await
            }

            /// Continues at another record of a partition, like [`Consumer::seek`](crate::Consumer::seek) on a device.
            ///
            /// # Errors
            /// The errors on a device, such as for a partition that the consumer does not read.
            pub async fn seek(&mut self, partition: i32, to: StartAt) -> Result<(), Cause> {
                let ready = |client: &mut Core<'static>| {
                    client.poll_seek(&self.handle.reader(), partition, to)
                };
                self.handle.client.until(Interest::Progress, ready).await
            }

            /// Reads these partitions from now on, and no others, like [`Consumer::assign`](crate::Consumer::assign) on a device.
            ///
            /// # Errors
            /// The errors on a device, such as in a group.
            pub async fn assign(&mut self, partitions: &[i32]) -> Result<(), Cause> {
                let ready = |client: &mut Core<'static>| {
                    client.poll_assign(&self.handle.reader(), partitions)
                };
                self.handle.client.until(Interest::Progress, ready).await
            }

            /// Returns the partitions that the consumer reads, like [`Consumer::partitions`](crate::Consumer::partitions) on a device.
            #[doc(alias = "assignment")]
            pub fn partitions(&self) -> impl Iterator<Item = i32> + use<'c> {
                let (client, reader) = (self.handle.client, self.handle.reader());
                let after = move |last| client.with(|client| client.next_partition(&reader, last));
                std::iter::successors(after(None), move |last| after(Some(*last)))
            }

            /// Returns the offset of the next record in a partition, like [`Consumer::position`](crate::Consumer::position) on a device.
            pub fn position(&self, partition: i32) -> Option<i64> {
                self.handle.client.with(|client| client.position(&self.handle.reader(), partition))
            }

            /// Returns the number of records up to the end of a partition, like
            /// [`Consumer::partition_lag`](crate::Consumer::partition_lag) on a device.
            pub fn partition_lag(&self, partition: i32) -> Option<u64> {
                self.handle
                    .client
                    .with(|client| client.partition_lag(&self.handle.reader(), partition))
            }

            /// Returns that number for all partitions together, like [`Consumer::lag`](crate::Consumer::lag) on a device.
            pub fn lag(&self) -> Option<u64> {
                self.handle.client.with(|client| client.lag(&self.handle.reader()))
            }
        }
    };
}

async_calls!(AsyncConsumer);
async_calls!(AsyncFollower);
