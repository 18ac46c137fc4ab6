//! The calls of a [`Consumer`] for long records, partitions and positions.

use crate::consumer::start::StartAt;
use crate::handle::consumer::Consumer;
use crate::status::cause::Cause;

/// # Long records, partitions and positions
impl<'d> Consumer<'d> {
    /// Copies the next chunk of a [long](crate::Event::Long) record to `buffer`, and returns its size. Returns 0 once the whole
    /// value has arrived intact, and if there is no long record.
    ///
    /// ```
    /// use kafka_edge::{Cause, Consumer, Received};
    ///
    /// async fn download(images: &mut Consumer<'_>, head: Received<'_>, mut save: impl FnMut(&[u8])) -> Result<(), Cause> {
    ///     save(head.value);
    ///     let mut chunk = [0; 256];
    ///     while let len @ 1.. = images.rest(&mut chunk).await? {
    ///         save(&chunk[..len]);
    ///     }
    ///     Ok(()) // Only now does the value count.
    /// }
    /// ```
    ///
    /// # Errors
    /// - [`Cause::IncompleteValue`] if the record is damaged, or is deleted meanwhile. Discard its chunks, and poll again.
    /// - [`Cause::UnreadRecord`] if `buffer` is empty.
    ///
    /// # Cancellation
    /// The future can be dropped at any time. No chunk is lost.
    pub async fn rest(&mut self, buffer: &mut [u8]) -> Result<usize, Cause> {
        let _polling = self.kafka.begin_poll();
        self.kafka.wait(|client| client.poll_chunk(self.topic, buffer)).await
    }

    /// Copies a chunk like [`rest`](Self::rest), without waiting. Returns `None` if the next chunk has not arrived yet.
    pub fn try_rest(&mut self, buffer: &mut [u8]) -> Option<Result<usize, Cause>> {
        self.kafka.with(|client| client.poll_chunk(self.topic, buffer))
    }

    /// Gives up the rest of a [long](crate::Event::Long) record, if there is one. The next commit includes that record.
    pub fn skip_rest(&mut self) {
        self.kafka.with(|client| client.skip_rest(self.topic));
    }

    /// Returns `true` if the program has taken all committed records that the brokers have lately had in the chosen partitions.
    /// After [`Start::Newest`](crate::Start::Newest), this also tells that no later record is skipped.
    ///
    /// It is `false` until each partition has had a Fetch response, and again after newer records, a failure, a stop of the
    /// [`Runner`](crate::Runner), or about a minute without a response. [`Steps`](crate::Steps) learns how much time has passed
    /// only in `poll`, so call that first. A member of a group is not caught up while it has no partition of the topic.
    ///
    /// The end of a partition is that of the broker that responds, and an in-sync replica can learn it a moment after the leader. A
    /// response without any batch also counts as the end, since compaction can remove all of them. A broker whose read from
    /// tiered storage times out sends such a response too.
    #[doc(alias("enable.partition.eof", "EOF"))]
    pub fn is_caught_up(&self) -> bool {
        self.kafka.with(|client| client.is_caught_up(self.topic))
    }

    /// Continues at another record of a partition.
    ///
    /// ```
    /// use kafka_edge::{Cause, Consumer, StartAt};
    ///
    /// async fn replay_from(readings: &mut Consumer<'_>, unix_ms: i64) -> Result<(), Cause> {
    ///     for partition in readings.partitions() {
    ///         readings.seek(partition, StartAt::Time(unix_ms)).await?;
    ///     }
    ///     readings.commit().await
    /// }
    /// ```
    ///
    /// This waits only until the client knows its partitions of the topic, and their committed offsets. From then on, the
    /// consumer gets no record of the old position. The topic's buffered records are dropped, and those of its other partitions are
    /// fetched again.
    ///
    /// The next commit waits until the leader has resolved the new position, and includes it. If the program restarts or the
    /// partition goes to another member before, reading continues at the last commit.
    ///
    /// # Errors
    /// Nothing changes.
    /// - [`SelectionFault::NotAssigned`](crate::SelectionFault::NotAssigned) if the consumer does not read the partition.
    /// - [`SelectionFault::Negative`](crate::SelectionFault::Negative) for a negative partition, offset or time.
    /// - [`Limit::ConsumerPartitions`](crate::Limit::ConsumerPartitions) if the partition has no slot.
    ///
    /// # Cancellation
    /// The future can be dropped at any time. Nothing changes then.
    pub async fn seek(&mut self, partition: i32, to: StartAt) -> Result<(), Cause> {
        self.kafka.wait(|client| client.poll_seek(self.topic, partition, to)).await
    }

    /// Seeks like [`seek`](Self::seek), without waiting. Returns `None`, and changes nothing, if it is too early.
    pub fn try_seek(&mut self, partition: i32, to: StartAt) -> Option<Result<(), Cause>> {
        self.kafka.with(|client| client.poll_seek(self.topic, partition, to))
    }

    /// Reads these partitions from now on, and no others, as if they had been [selected](crate::Selection::partitions).
    ///
    /// A partition that stays keeps its position and its buffered records. One that is added begins where the consumer was told to
    /// start, or where it [seeks](Self::seek) next. The consumer gets no more records of one that is removed, and a store forgets
    /// its offset. This waits only until a store is loaded.
    ///
    /// # Errors
    /// Nothing changes.
    /// - [`Cause::Selection`] if the list is empty or has a negative partition, in a group, and for the consumer of a
    ///   [key](crate::Selection::key).
    /// - [`Limit::ConsumerPartitions`](crate::Limit::ConsumerPartitions) if the list is longer than the slots that other topics leave.
    ///
    /// # Cancellation
    /// The future can be dropped at any time. Nothing changes then.
    pub async fn assign(&mut self, partitions: &[i32]) -> Result<(), Cause> {
        self.kafka.wait(|client| client.poll_assign(self.topic, partitions)).await
    }

    /// Changes the partitions like [`assign`](Self::assign), without waiting. Returns `None`, and changes nothing, if it is too early.
    pub fn try_assign(&mut self, partitions: &[i32]) -> Option<Result<(), Cause>> {
        self.kafka.with(|client| client.poll_assign(self.topic, partitions))
    }

    /// Returns the partitions that the consumer reads, in ascending order. Unless the program has listed them, there are none until
    /// the cluster, a store or the group has named them.
    #[doc(alias = "assignment")]
    pub fn partitions(&self) -> impl Iterator<Item = i32> + use<'d> {
        let (kafka, topic) = (self.kafka, self.topic);
        let after = move |last| kafka.with(|client| client.next_partition(topic, last));
        core::iter::successors(after(None), move |last| after(Some(*last)))
    }

    /// Returns the offset from which the consumer gets the next record of a partition. Buffered records do not count as read.
    ///
    /// Returns `None` if it does not read the partition, and until the leader has resolved its start or a [`seek`](Self::seek).
    pub fn position(&self, partition: i32) -> Option<i64> {
        self.kafka.with(|client| client.position(self.topic, partition))
    }

    /// Returns the number of records from the [`position`](Self::position) in a partition to the end that its last Fetch response has
    /// named. That is the last stable offset. Transaction markers and records that compaction has removed count too.
    ///
    /// This sends no request, so records that were written since then are missing. Returns `None` until the partition has had a
    /// response, and again after an error or a seek.
    #[doc(alias("currentLag", "consumer_lag"))]
    pub fn partition_lag(&self, partition: i32) -> Option<u64> {
        self.kafka.with(|client| client.partition_lag(self.topic, partition))
    }

    /// Returns the sum of [`partition_lag`](Self::partition_lag) for the partitions that the consumer reads. Returns `None` while one of
    /// them is not known, and while a member of a group has no partition of the topic.
    pub fn lag(&self) -> Option<u64> {
        self.kafka.with(|client| client.lag(self.topic))
    }
}
