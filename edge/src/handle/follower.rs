//! The handle of a subscription.

use crate::base::ids::TopicId;
use crate::consumer::received::Next;
use crate::consumer::selection::Selection;
use crate::consumer::subscription::Start;
use crate::handle::Kafka;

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
    /// independent: one that is slow, or not polled at all, delays the others by about a second at a time. Its records stay in
    /// the buffer until the others need the room, and are then fetched again when it asks for them.
    pub fn follow(&self, topic: &str, start: Start) -> Follower<'d> {
        let topic = self.with(|client| client.subscribe(topic, start));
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
        let topic = self.with(|client| client.select(topic, &selection));
        Follower { kafka: *self, topic }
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
