//! The handle of a subscription that commits automatically.

use crate::base::ids::TopicId;
use crate::client::Client;
use crate::consumer::commit::Done;
use crate::consumer::reader::{Identity, Reader};
use crate::consumer::received::{Event, Polled, Received};
use crate::consumer::seat::Seat;
use crate::consumer::selection::Selection;
use crate::consumer::start::{Start, StartAt};
use crate::handle::reading::reading_calls;
use crate::handle::{Kafka, wake_after};
use crate::status::cause::Cause;
use core::future::poll_fn;
use core::pin::pin;
use embassy_time::Duration;

/// The time between two checks whether a follower that has a record is gone.
const DROP_CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// A consumer that commits automatically. [`Kafka::follow`] returns it.
///
/// Each poll marks the record before it as processed. So a program that collects several records before it processes them needs a
/// [`Consumer`](crate::Consumer), or it loses them in a crash.
///
/// [`done`](Self::done), `seek` and `assign` also mark the last record as processed, and so does [`Kafka::leave`] in a group. The client
/// commits processed records at intervals, and before it gives a partition up. A follower gets no events about partitions, and stays in
/// its group without polls. Call `done` before it goes idle, since its last record otherwise holds a rebalance up for
/// [`max_poll_interval`](crate::Options::max_poll_interval).
#[deprecated(since = "0.1.2", note = "use `Consumer`, which `subscribe` returns")]
#[doc(alias("enable.auto.commit", "auto.commit.interval.ms"))]
pub struct Follower<'d> {
    kafka: Kafka<'d>,
    reader: Reader,
    // A follower must not have a destructor of its own. The module of `Seat` has the reason.
    _seat: Option<Seat>,
}

impl<'d> Kafka<'d> {
    /// Subscribes to a topic like [`subscribe`](Self::subscribe), and returns a consumer that commits automatically.
    ///
    /// If the subscription fails, the follower gets no records, and the client reports the [problem](Self::problems).
    ///
    /// Several followers of a topic share its records and positions. No commit passes a record that one of them still works on.
    /// If that one is dropped, the topic's next poll decides: a follower that has never polled replaces it and continues after its
    /// record, and any other one goes back to that record.
    ///
    /// # Limits
    /// The client tells up to 16 followers of a program apart, or 1,024 with the feature `std`. Further ones work, but must not share a
    /// topic, since any poll of it marks their record as processed. On a core without compare-and-swap, such as a Cortex-M0, followers must
    /// not share a topic if two clients can interrupt each other.
    ///
    /// Without the feature `std`, at most three followers can work on a record, besides the latest one of each topic. Further ones wait.
    #[deprecated(since = "0.1.2", note = "use `subscribe`, and commit the records")]
    pub fn follow(&self, topic: &str, start: Start) -> Follower<'d> {
        Follower::new(*self, self.with(|client| client.follow(topic, start)).ok())
    }

    /// Subscribes like [`follow`](Self::follow), to chosen partitions, or from an offset or a time on.
    ///
    /// The follower gets no records if there are too few slots, or if the selection is [refused](crate::SelectionFault), as in a
    /// group. The client reports that.
    #[deprecated(since = "0.1.2", note = "use `subscribe`, and commit the records")]
    pub fn follow_with(&self, topic: &str, selection: Selection<'_>) -> Follower<'d> {
        Follower::new(*self, self.with(|client| client.follow_with(topic, &selection)).ok())
    }

    /// Subscribes like [`follow_with`](Self::follow_with), and returns the reason if the follower would get no records.
    #[doc(hidden)]
    #[deprecated(since = "0.1.2", note = "use `subscribe`")]
    pub fn try_follow(&self, topic: &str, selection: Selection<'_>) -> Result<(), Cause> {
        self.with(|client| client.follow_with(topic, &selection)).map(drop)
    }

    /// Returns a consumer of a topic to which the client has already subscribed.
    #[doc(hidden)]
    #[deprecated(since = "0.1.2", note = "use `consumer`")]
    pub fn follower(&self, topic: &str) -> Option<Follower<'d>> {
        let topic = self.with(|client| client.subscribed_topic(topic))?;
        Some(Follower { kafka: *self, reader: Reader::new(Some(topic)), _seat: None })
    }
}

impl<'d> Follower<'d> {
    fn new(kafka: Kafka<'d>, topic: Option<TopicId>) -> Self {
        let seat = Seat::take();
        let reader = Reader::with_identity(topic, Identity::Seated(seat.id()));
        Self { kafka, reader, _seat: Some(seat) }
    }

    /// Waits until `poll` returns a value, which may depend on the record of another follower.
    fn wait<T>(
        &mut self,
        mut poll: impl FnMut(&mut Client<'d>, &mut Reader) -> Option<T>,
    ) -> impl Future<Output = T> {
        poll_fn(move |task| {
            let Self { kafka, reader, .. } = self;
            let result = pin!(kafka.wait(|client| poll(client, reader))).poll(task);
            // Nothing wakes this task when another follower is dropped.
            if result.is_pending() && kafka.with(|client| client.has_other_holds(reader)) {
                wake_after(DROP_CHECK_INTERVAL, task.waker());
            }
            result
        })
    }
}

#[deprecated(since = "0.1.2", note = "use `Consumer`, which `subscribe` returns")]
impl Follower<'_> {
    /// Polls the topic: waits for the next record, and copies it to `buffer`.
    ///
    /// This marks the follower's last record as processed, so that its offset can be committed.
    ///
    /// A record is whole if both `buffer` and half of the client's memory have room for it, with about 20 bytes for its
    /// offset, time and sizes. `buffer` must have room for the key.
    ///
    /// # Cancellation
    /// The future can be dropped at any time. No record is lost.
    pub async fn next<'b>(&mut self, buffer: &'b mut [u8]) -> Next<'b> {
        let polled = self.wait(|client, reader| client.poll_record(reader, buffer)).await;
        Next::new(polled, buffer)
    }

    /// Returns the next record, or `None` if it has not arrived yet.
    pub fn try_next<'b>(&mut self, buffer: &'b mut [u8]) -> Option<Next<'b>> {
        let polled = self.kafka.with(|client| client.poll_record(&mut self.reader, buffer))?;
        Some(Next::new(polled, buffer))
    }

    /// Does the same as [`next`](Self::next), but returns `None` if the consumer [is caught up](Self::is_caught_up).
    ///
    /// It waits for as long as a chosen partition cannot be read, so a device with a battery needs a timeout. Call
    /// [`done`](Self::done) before the power goes.
    ///
    /// # Cancellation
    /// The future can be dropped at any time. No record is lost.
    pub async fn next_until_caught_up<'b>(&mut self, buffer: &'b mut [u8]) -> Option<Next<'b>> {
        let polled =
            self.wait(|client, reader| client.poll_until_caught_up(reader, buffer)).await?;
        Some(Next::new(polled, buffer))
    }

    /// Commits the offsets of all records that the follower has got. Returns once the store or the group has them.
    ///
    /// Without this, the client commits automatically: to a group after each heartbeat, and to a store once a minute, since flash
    /// wears out. After a loss of power, the program gets the records since the last commit again.
    ///
    /// This waits while another follower of the topic works on an earlier record, and while the group refuses the commit. It also
    /// returns if a partition was lost before its commit. The client then reports [`Cause::PartitionLost`]. A task with several followers
    /// of one topic has to call this in the order of their records. With neither a group nor a store, it commits nothing and returns at once.
    ///
    /// # Cancellation
    /// The future can be dropped at any time.
    pub async fn done(&mut self) {
        self.wait(|client, reader| client.poll_done(reader)).await;
    }

    /// Commits like [`done`](Self::done), without waiting. Returns `true` once the offsets are committed. If another
    /// follower was dropped with a record, they end before that record, and those after it come again.
    ///
    /// If a partition was lost before its commit, this returns `false` and reports [`Cause::PartitionLost`]. The next call is about the
    /// remaining partitions, so that a loop ends.
    pub fn try_done(&mut self) -> bool {
        self.kafka
            .with(|client| client.poll_done(&self.reader))
            .is_some_and(|done| done != Done::Lost)
    }

    /// Commits like [`try_done`](Self::try_done), and returns an error for a lost partition until the next poll.
    #[doc(hidden)]
    pub fn try_commit(&mut self) -> Option<Result<(), Cause>> {
        let done = self.kafka.with(|client| client.poll_done(&self.reader))?;
        Some(if done == Done::Committed { Ok(()) } else { Err(Cause::PartitionLost) })
    }
}

reading_calls!(
    #[deprecated(since = "0.1.2", note = "use `Consumer`, which `subscribe` returns")]
    Follower
);

/// A record, or a gap between records, that a [`Follower`] has read.
#[deprecated(since = "0.1.2", note = "use `Event`, which `Consumer::poll` returns")]
#[derive(Clone, Copy, Debug)]
pub enum Next<'b> {
    /// A record.
    Record(Received<'b>),
    /// A record that is larger than the buffer or the client's memory. [`Follower::rest`] returns the rest of its value.
    Long {
        /// The record, with the beginning of its value and without its headers.
        begin: Received<'b>,
        /// The size of the complete value in bytes.
        length: usize,
    },
    /// Records that cannot be read, as in [`Event::Missed`].
    Missed {
        /// The number of records, or more if the topic is compacted. 0 if it is not known.
        records: u64,
    },
}

impl<'b> Next<'b> {
    pub(super) fn new(polled: Polled, buffer: &'b [u8]) -> Self {
        match polled {
            Polled::Missed(records) => Self::Missed { records },
            Polled::Record(copied) => Self::Record(copied.whole(buffer)),
            Polled::Long(copied, length) => Self::Long { begin: copied.beginning(buffer), length },
        }
    }
}

impl<'b> From<Next<'b>> for Event<'b> {
    fn from(next: Next<'b>) -> Self {
        match next {
            Next::Record(record) => Self::Record(record),
            Next::Long { begin, length } => Self::Long { begin, length },
            Next::Missed { records } => Self::Missed { records },
        }
    }
}
