//! The handle of a subscription.

use crate::base::ids::TopicId;
use crate::consumer::received::Next;
use crate::consumer::selection::Selection;
use crate::consumer::subscription::{Start, StartAt};
use crate::handle::Kafka;
use crate::status::cause::Cause;

/// Reads the records of a topic. [`Kafka::follow`] returns it.
pub struct Follower<'d> {
    kafka: Kafka<'d>,
    /// `None` if the subscription has failed.
    topic: Option<TopicId>,
}

impl<'d> Kafka<'d> {
    /// Reads a topic from where the program stopped, if a store or the group knows that, and otherwise from `start` on.
    ///
    /// ```
    /// use kafka_edge::{Kafka, Next, Start};
    ///
    /// async fn obey(kafka: Kafka<'_>) {
    ///     let mut commands = kafka.follow("commands", Start::Newest);
    ///     let mut buffer = [0; 256];
    ///     loop {
    ///         if let Next::Record(command) = commands.next(&mut buffer).await {
    ///             // Do what `command.value` says.
    ///         }
    ///     }
    /// }
    /// ```
    ///
    /// The client reads all partitions, in order within each of them. Each needs a place in its
    /// [`Memory`](crate::Memory). If there are not enough, the follower gets no records, and the client reports
    /// [`Limit::ConsumerPartitions`](crate::Limit::ConsumerPartitions). So leave some free for partitions that are added later.
    ///
    /// If the client follows the topic already, both followers share the records. Followers of different topics are
    /// independent: one that is slow, or not polled at all, delays the others by about a second at a time, or
    /// for as long as it keeps reading one batch that is larger than the buffer. Its records stay in
    /// the buffer until the others need the room, and are then fetched again when it asks for them.
    pub fn follow(&self, topic: &str, start: Start) -> Follower<'d> {
        let topic = self.with(|client| client.subscribe(topic, start)).ok();
        Follower { kafka: *self, topic }
    }

    /// Does the same as [`follow`](Self::follow) for chosen partitions, or from an offset or a time on.
    ///
    /// A sensor that sleeps most of the time runs this at each wake:
    ///
    /// ```
    /// use kafka_edge::{Kafka, Next, Selection};
    ///
    /// async fn check_commands(kafka: Kafka<'_>, id: &[u8]) {
    ///     let mut commands = kafka.follow_with("commands", Selection::new().key(id));
    ///     let mut buffer = [0; 256];
    ///     while let Some(next) = commands.next_until_caught_up(&mut buffer).await {
    ///         if let Next::Record(command) = next && command.key == Some(id) {
    ///             // Do what `command.value` says.
    ///         }
    ///     }
    ///     commands.done().await;
    /// }
    /// ```
    ///
    /// Only the chosen partitions take slots in the client's [`Memory`](crate::Memory). A store forgets the offsets of the topic's
    /// other partitions.
    ///
    /// The follower gets no records if there are too few slots, or if the selection is [refused](crate::SelectionFault), as in a
    /// group. The client reports that. If it follows the same partitions already, both followers share the records.
    pub fn follow_with(&self, topic: &str, selection: Selection<'_>) -> Follower<'d> {
        let topic = self.with(|client| client.select(topic, &selection)).ok();
        Follower { kafka: *self, topic }
    }

    /// Does the same as [`follow_with`](Self::follow_with), and returns the reason if the follower would get no records.
    #[doc(hidden)]
    pub fn subscribe(&self, topic: &str, selection: Selection<'_>) -> Result<(), Cause> {
        self.with(|client| client.select(topic, &selection)).map(drop)
    }

    /// Returns a follower of a topic that the client follows already.
    #[doc(hidden)]
    pub fn follower(&self, topic: &str) -> Option<Follower<'d>> {
        let topic = self.with(|client| client.subscribed_topic(topic))?;
        Some(Follower { kafka: *self, topic: Some(topic) })
    }
}

impl Follower<'_> {
    /// Waits for the next record, and copies it to `buffer`.
    ///
    /// To ask for the next record is to be done with the last one of this topic.
    ///
    /// A record is whole if both `buffer` and half of the client's memory have room for it, with about 20 bytes for its
    /// offset, time and sizes. `buffer` must have room for the key.
    ///
    /// # Cancellation
    /// The future can be dropped at any time. No record is lost.
    pub async fn next<'b>(&mut self, buffer: &'b mut [u8]) -> Next<'b> {
        let topic = self.topic;
        let polled = self.kafka.wait(|client| client.poll_record(topic, buffer)).await;
        polled.view(buffer)
    }

    /// Returns the next record, or `None` if it has not arrived yet.
    pub fn try_next<'b>(&mut self, buffer: &'b mut [u8]) -> Option<Next<'b>> {
        let polled = self.kafka.with(|client| client.poll_record(self.topic, buffer))?;
        Some(polled.view(buffer))
    }

    /// Does the same as [`next`](Self::next), but returns `None` if the follower [is caught up](Self::is_caught_up).
    ///
    /// It waits for as long as a chosen partition cannot be read, so a device with a battery needs a timeout. Call
    /// [`done`](Self::done) before the power goes.
    ///
    /// # Cancellation
    /// The future can be dropped at any time. No record is lost.
    pub async fn next_until_caught_up<'b>(&mut self, buffer: &'b mut [u8]) -> Option<Next<'b>> {
        let topic = self.topic;
        let polled = self.kafka.wait(|client| client.poll_until_caught_up(topic, buffer)).await?;
        Some(polled.view(buffer))
    }

    /// Returns `true` if the program has taken all committed records that the brokers have lately had in the chosen partitions.
    /// After [`Start::Newest`], this also tells that no later record is skipped.
    ///
    /// It is `false` until each partition has had a Fetch response, and again after newer records, a failure, a stop of the
    /// [`Runner`](crate::Runner), or about a minute without a response. [`Steps`](crate::Steps) learns how much time has passed
    /// only in `poll`, so call that first. A member of a group is not caught up while it has no partition of the topic.
    pub fn is_caught_up(&self) -> bool {
        self.kafka.with(|client| client.is_caught_up(self.topic))
    }

    /// Tells that the program is done with the last record. Returns once the store or the group knows it.
    ///
    /// Without this, a group learns it after some seconds, and a store after up to a minute, since flash wears out. After a
    /// loss of power, the program gets the records again that they do not know about.
    ///
    /// While the group refuses the commit, this waits, and the client reports the error. It also returns if the partition goes
    /// to another member first, which then gets the record again.
    ///
    /// # Cancellation
    /// The future can be dropped at any time.
    pub async fn done(&mut self) {
        self.kafka.wait(|client| client.poll_commit(self.topic)).await
    }

    /// Does the same as [`done`](Self::done) without waiting. Returns `true` once the store or the group knows it.
    pub fn try_done(&mut self) -> bool {
        self.kafka.with(|client| client.poll_commit(self.topic)).is_some()
    }

    /// Copies the next chunk of a [long](Next::Long) record to `buffer`, and returns its size. Returns 0 after the last
    /// chunk, and if there is no long record.
    ///
    /// If the record is deleted or turns out to be damaged meanwhile, its value ends early. Then compare the size of all
    /// chunks with the length of the value.
    ///
    /// # Cancellation
    /// The future can be dropped at any time. No chunk is lost.
    pub async fn rest(&mut self, buffer: &mut [u8]) -> usize {
        self.kafka.wait(|client| client.poll_chunk(self.topic, buffer)).await
    }

    /// Does the same as [`rest`](Self::rest) without waiting. Returns `None` if the next chunk has not arrived yet.
    pub fn try_rest(&mut self, buffer: &mut [u8]) -> Option<usize> {
        self.kafka.with(|client| client.poll_chunk(self.topic, buffer))
    }
}

/// Partitions and positions. Followers of one topic share them.
impl<'d> Follower<'d> {
    /// Continues at another record of a partition. To seek is to be done with the last record.
    ///
    /// ```
    /// use kafka_edge::{Cause, Follower, StartAt};
    ///
    /// async fn replay_from(readings: &mut Follower<'_>, unix_ms: i64) -> Result<(), Cause> {
    ///     for partition in readings.partitions() {
    ///         readings.seek(partition, StartAt::Time(unix_ms)).await?;
    ///     }
    ///     readings.done().await;
    ///     Ok(())
    /// }
    /// ```
    ///
    /// This waits only until the client knows its partitions of the topic, and their committed offsets. From then on, the
    /// follower gets no record of the old position. The topic's buffered records are dropped, and those of its other partitions are
    /// fetched again.
    ///
    /// A store or the group learns the new position once the leader has resolved it, and [`done`](Self::done) waits for that.
    /// If the program restarts or the partition goes to another member before, reading continues at the last commit.
    ///
    /// # Errors
    /// Nothing changes.
    /// - [`SelectionFault::NotAssigned`](crate::SelectionFault::NotAssigned) if the follower does not read the partition.
    /// - [`SelectionFault::Negative`](crate::SelectionFault::Negative) for a negative partition, offset or time.
    /// - [`Limit::ConsumerPartitions`](crate::Limit::ConsumerPartitions) if the partition has no slot.
    ///
    /// # Cancellation
    /// The future can be dropped at any time. Nothing changes then.
    pub async fn seek(&mut self, partition: i32, to: StartAt) -> Result<(), Cause> {
        self.kafka.wait(|client| client.poll_seek(self.topic, partition, to)).await
    }

    /// Does the same as [`seek`](Self::seek) without waiting. Returns `None`, and changes nothing, if it is too early.
    pub fn try_seek(&mut self, partition: i32, to: StartAt) -> Option<Result<(), Cause>> {
        self.kafka.with(|client| client.poll_seek(self.topic, partition, to))
    }

    /// Reads these partitions from now on, and no others, as if they had been [selected](Selection::partitions). To assign is to be
    /// done with the last record.
    ///
    /// A partition that stays keeps its position and its buffered records. One that is added begins where the follower was told to
    /// start, or where it [seeks](Self::seek) next. The follower gets no more records of one that is removed, and a store forgets
    /// its offset. This waits only until a store is loaded.
    ///
    /// # Errors
    /// Nothing changes.
    /// - [`Cause::Selection`] if the list is empty or has a negative partition, in a group, and for the follower of a
    ///   [key](Selection::key).
    /// - [`Limit::ConsumerPartitions`](crate::Limit::ConsumerPartitions) if the list is longer than the slots that other topics leave.
    ///
    /// # Cancellation
    /// The future can be dropped at any time. Nothing changes then.
    pub async fn assign(&mut self, partitions: &[i32]) -> Result<(), Cause> {
        self.kafka.wait(|client| client.poll_assign(self.topic, partitions)).await
    }

    /// Does the same as [`assign`](Self::assign) without waiting. Returns `None`, and changes nothing, if it is too early.
    pub fn try_assign(&mut self, partitions: &[i32]) -> Option<Result<(), Cause>> {
        self.kafka.with(|client| client.poll_assign(self.topic, partitions))
    }

    /// Returns the partitions that the follower reads, in ascending order. Unless the program has listed them, there are none until
    /// the cluster, a store or the group has named them.
    #[doc(alias = "assignment")]
    pub fn partitions(&self) -> impl Iterator<Item = i32> + use<'d> {
        let Self { kafka, topic } = *self;
        let after = move |last| kafka.with(|client| client.next_partition(topic, last));
        core::iter::successors(after(None), move |last| after(Some(*last)))
    }

    /// Returns the offset from which the follower gets the next record of a partition. Buffered records do not count as read.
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
    pub fn partition_lag(&self, partition: i32) -> Option<u64> {
        self.kafka.with(|client| client.partition_lag(self.topic, partition))
    }

    /// Returns the sum of [`partition_lag`](Self::partition_lag) for the partitions that the follower reads. Returns `None` while one of
    /// them is not known, and while a member of a group has no partition of the topic.
    pub fn lag(&self) -> Option<u64> {
        self.kafka.with(|client| client.lag(self.topic))
    }
}
