//! The calls of the program's consumers and followers.

use crate::client::Client;
use crate::consumer::assignment::events::PolledEvent;
use crate::consumer::commit::Done;
use crate::consumer::reader::Reader;
use crate::consumer::received::Polled;
use crate::consumer::selection::Selection;
use crate::consumer::subscription::StartAt;
use crate::status::cause::Cause;

impl Client<'_> {
    /// Copies the next record of a follower to `out`, if it has arrived.
    pub(crate) fn poll_record(&mut self, reader: &mut Reader, out: &mut [u8]) -> Option<Polled> {
        self.begin_poll();
        self.consumer.poll(&mut self.cx, reader, out)
    }

    /// Polls like [`poll_record`](Self::poll_record), but returns `Some(None)` if the topic is caught up.
    pub(crate) fn poll_until_caught_up(
        &mut self,
        reader: &mut Reader,
        out: &mut [u8],
    ) -> Option<Option<Polled>> {
        let polled = self.poll_record(reader, out);
        (polled.is_some() || self.is_caught_up(reader)).then_some(polled)
    }

    /// Returns the next event of a consumer, if there is one. A record is copied to `out`.
    pub(crate) fn poll_event(
        &mut self,
        reader: &mut Reader,
        out: &mut [u8],
    ) -> Option<PolledEvent> {
        self.begin_poll();
        self.consumer.poll_event(&mut self.cx, reader, out)
    }

    /// Polls like [`poll_event`](Self::poll_event), but returns `Some(None)` if the topic is caught up, or waits for a commit.
    pub(crate) fn poll_event_until_caught_up(
        &mut self,
        reader: &mut Reader,
        out: &mut [u8],
    ) -> Option<Option<PolledEvent>> {
        let (topic, polled) = (reader.topic()?, self.poll_event(reader, out));
        (polled.is_some()
            || self.is_caught_up(reader)
            || self.consumer.assignment().awaits_commit(topic))
        .then_some(polled)
    }

    /// Copies the next chunk of a long record to `out`, if it has arrived, and returns its size.
    pub(crate) fn poll_chunk(&mut self, reader: &Reader, out: &mut [u8]) -> Option<usize> {
        self.begin_poll();
        self.consumer.poll_chunk(&mut self.cx, reader, out)
    }

    fn begin_poll(&mut self) {
        self.member.handle_poll(&mut self.cx);
        self.provide_fetch_buffer();
    }

    /// Marks the last record of a follower as processed, and commits. Returns `None` until that has ended.
    pub(crate) fn poll_done(&mut self, reader: &Reader) -> Option<Done> {
        self.consumer.poll_done(&mut self.cx, reader)
    }

    /// Commits the given offsets of partitions, or else all polled records. Returns `None` until that has ended.
    pub(crate) fn poll_commit(
        &mut self,
        reader: &Reader,
        offsets: Option<&[(i32, i64)]>,
    ) -> Option<Result<(), Cause>> {
        self.consumer.poll_commit(&mut self.cx, reader, offsets)
    }

    /// Continues at another record of a partition. Returns `None` until it is known whether the client reads that.
    pub(crate) fn poll_seek(
        &mut self,
        reader: &Reader,
        index: i32,
        target: StartAt,
    ) -> Option<Result<(), Cause>> {
        self.provide_fetch_buffer();
        self.consumer.poll_seek(&mut self.cx, reader, index, target)
    }

    /// Reads these partitions of a topic from now on. Returns `None` until a store is loaded.
    pub(crate) fn poll_assign(
        &mut self,
        reader: &Reader,
        indexes: &[i32],
    ) -> Option<Result<(), Cause>> {
        match Selection::new().partitions(indexes).check(self.has_group()) {
            Err(fault) if reader.topic().is_some() => Some(Err(Cause::Selection(fault))),
            _ => self.consumer.poll_assign(&mut self.cx, reader, indexes),
        }
    }

    pub(crate) fn is_caught_up(&self, reader: &Reader) -> bool {
        reader.topic().is_some_and(|topic| self.consumer.assignment().is_caught_up(&self.cx, topic))
    }

    /// Returns the partition of a topic that the client reads after `last`, or the first one.
    pub(crate) fn next_partition(&self, reader: &Reader, last: Option<i32>) -> Option<i32> {
        self.consumer
            .assignment()
            .next_partition(reader.topic()?, last.unwrap_or(-1).checked_add(1)?)
    }

    pub(crate) fn position(&self, reader: &Reader, index: i32) -> Option<i64> {
        self.consumer.assignment().position(reader.topic()?, index)
    }

    pub(crate) fn partition_lag(&self, reader: &Reader, index: i32) -> Option<u64> {
        self.consumer.assignment().partition_lag(reader.topic()?, index)
    }

    pub(crate) fn lag(&self, reader: &Reader) -> Option<u64> {
        self.consumer.assignment().lag(&self.cx, reader.topic()?)
    }
}
