//! The handle of a subscription.

use crate::base::ids::TopicId;
use crate::consumer::received::Next;
use crate::consumer::selection::Selection;
use crate::consumer::subscription::{Start, StartAt};
use crate::handle::Kafka;
use crate::status::cause::Cause;

/// The consumer of a topic. [`Kafka::follow`] returns it.
#[doc(alias("Consumer", "KafkaConsumer"))]
pub struct Follower<'d> {
    kafka: Kafka<'d>,
    /// `None` if the subscription has failed.
    topic: Option<TopicId>,
}

impl<'d> Kafka<'d> {
    /// Subscribes to a topic, and returns its consumer. That begins at the offsets that are committed to the store or the group, and
    /// otherwise at `start`.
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
    /// The client reads all partitions, in order within each of them. Each needs a slot in its
    /// [`Memory`](crate::Memory). If there are not enough, the consumer gets no records, and the client reports
    /// [`Limit::ConsumerPartitions`](crate::Limit::ConsumerPartitions). So leave some free for partitions that are added later.
    ///
    /// If the client has already subscribed to the topic, both consumers share the records. Consumers of different topics are
    /// independent: one that is slow, or not polled at all, delays the others by about a second at a time, or
    /// for as long as it keeps reading one batch that is larger than the buffer. Its records stay in
    /// the buffer until the others need the room, and are then fetched again when it asks for them.
    #[doc(alias("subscribe", "consume"))]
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
    /// The consumer gets no records if there are too few slots, or if the selection is [refused](crate::SelectionFault), as in a
    /// group. The client reports that. If it already reads the same partitions, both consumers share the records.
    #[doc(alias("assign", "subscribe"))]
    pub fn follow_with(&self, topic: &str, selection: Selection<'_>) -> Follower<'d> {
        let topic = self.with(|client| client.select(topic, &selection)).ok();
        Follower { kafka: *self, topic }
    }

    /// Does the same as [`follow_with`](Self::follow_with), and returns the reason if the consumer would get no records.
    #[doc(hidden)]
    pub fn subscribe(&self, topic: &str, selection: Selection<'_>) -> Result<(), Cause> {
        self.with(|client| client.select(topic, &selection)).map(drop)
    }

    /// Returns a consumer of a topic to which the client has already subscribed.
    #[doc(hidden)]
    pub fn follower(&self, topic: &str) -> Option<Follower<'d>> {
        let topic = self.with(|client| client.subscribed_topic(topic))?;
        Some(Follower { kafka: *self, topic: Some(topic) })
    }
}

impl Follower<'_> {
    /// Polls the topic: waits for the next record, and copies it to `buffer`.
    ///
    /// This marks the last record of the topic as processed, so that its offset can be committed.
    ///
    /// A record is whole if both `buffer` and half of the client's memory have room for it, with about 20 bytes for its
    /// offset, time and sizes. `buffer` must have room for the key.
    ///
    /// # Cancellation
    /// The future can be dropped at any time. No record is lost.
    #[doc(alias("poll", "consume", "recv"))]
    pub async fn next<'b>(&mut self, buffer: &'b mut [u8]) -> Next<'b> {
        let topic = self.topic;
        let polled = self.kafka.wait(|client| client.poll_record(topic, buffer)).await;
        polled.view(buffer)
    }

    /// Returns the next record, or `None` if it has not arrived yet.
    #[doc(alias = "poll")]
    pub fn try_next<'b>(&mut self, buffer: &'b mut [u8]) -> Option<Next<'b>> {
        let polled = self.kafka.with(|client| client.poll_record(self.topic, buffer))?;
        Some(polled.view(buffer))
    }

    /// Does the same as [`next`](Self::next), but returns `None` if the consumer [is caught up](Self::is_caught_up).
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
    #[doc(alias("enable.partition.eof", "EOF"))]
    pub fn is_caught_up(&self) -> bool {
        self.kafka.with(|client| client.is_caught_up(self.topic))
    }

    /// Commits the offsets of all records that the program has got from the topic. Returns once the store or the group has them.
    ///
    /// Without this, the client commits automatically: to a group after each heartbeat, and to a store once a minute, since flash
    /// wears out. After a loss of power, the program gets the records since the last commit again.
    ///
    /// While the group refuses the commit, this waits, and the client reports the error. It also returns if the partition goes
    /// to another member first, which then gets the record again.
    ///
    /// # Cancellation
    /// The future can be dropped at any time.
    #[doc(alias("commit", "commitSync", "enable.auto.commit", "auto.commit.interval.ms"))]
    pub async fn done(&mut self) {
        self.kafka.wait(|client| client.poll_commit(self.topic)).await
    }

    /// Does the same as [`done`](Self::done) without waiting. Returns `true` once the offsets are committed.
    #[doc(alias("commit", "commitAsync"))]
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

/// Partitions and positions. Consumers of one topic share them.
impl<'d> Follower<'d> {
    /// Continues at another record of a partition. This marks the last record as processed.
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
    /// consumer gets no record of the old position. The topic's buffered records are dropped, and those of its other partitions are
    /// fetched again.
    ///
    /// The new position is committed once the leader has resolved it, and [`done`](Self::done) waits for that.
    /// If the program restarts or the partition goes to another member before, reading continues at the last commit.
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

    /// Does the same as [`seek`](Self::seek) without waiting. Returns `None`, and changes nothing, if it is too early.
    pub fn try_seek(&mut self, partition: i32, to: StartAt) -> Option<Result<(), Cause>> {
        self.kafka.with(|client| client.poll_seek(self.topic, partition, to))
    }

    /// Reads these partitions from now on, and no others, as if they had been [selected](Selection::partitions). This marks
    /// the last record as processed.
    ///
    /// A partition that stays keeps its position and its buffered records. One that is added begins where the consumer was told to
    /// start, or where it [seeks](Self::seek) next. The consumer gets no more records of one that is removed, and a store forgets
    /// its offset. This waits only until a store is loaded.
    ///
    /// # Errors
    /// Nothing changes.
    /// - [`Cause::Selection`] if the list is empty or has a negative partition, in a group, and for the consumer of a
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

    /// Returns the partitions that the consumer reads, in ascending order. Unless the program has listed them, there are none until
    /// the cluster, a store or the group has named them.
    #[doc(alias = "assignment")]
    pub fn partitions(&self) -> impl Iterator<Item = i32> + use<'d> {
        let Self { kafka, topic } = *self;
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
