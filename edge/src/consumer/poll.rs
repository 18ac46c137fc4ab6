//! Gives the program its records and events, and notes when it has processed them.

use crate::base::ids::TopicId;
use crate::base::wakers::Interest;
use crate::consumer::Consumer;
use crate::consumer::assignment::events::PolledEvent;
use crate::consumer::partition::{AssignedPartition, Commits};
use crate::consumer::reader::{ANY_HANDLE, Hold, Reader};
use crate::consumer::received::{Event, Polled};
use crate::consumer::subscription::Loss;
use crate::context::Context;
use crate::status::cause::{Cause, SelectionFault};

impl Consumer<'_> {
    /// Marks the last record of a handle as processed, and copies the next one of its topic to `out`, if it has arrived.
    pub(crate) fn poll(
        &mut self,
        cx: &mut Context<'_>,
        reader: &mut Reader,
        out: &mut [u8],
    ) -> Option<Polled> {
        let topic = reader.topic()?;
        self.collect_dropped(cx, topic, !reader.has_polled);
        self.begin_poll(cx, reader);
        self.take_next(cx, reader, topic, out)
    }

    fn begin_poll(&mut self, cx: &mut Context<'_>, reader: &Reader) -> Option<()> {
        self.end_record(cx, reader);
        let subscription = self.assignment.subscriptions.get_mut(reader.topic()?)?;
        (subscription.loss == Loss::Reported).then(|| subscription.loss = Loss::None)
    }

    fn take_next(
        &mut self,
        cx: &mut Context<'_>,
        reader: &mut Reader,
        topic: TopicId,
        out: &mut [u8],
    ) -> Option<Polled> {
        if !self.holds.admit(&mut self.assignment, reader, topic) {
            return None;
        }
        let Self { assignment, collector, holds, .. } = self;
        let polled = assignment.take_missed(topic).or_else(|| {
            collector.read_next(assignment, cx, topic, out, |assignment, id, offset| {
                holds.hold(assignment, reader, id, offset);
            })
        });
        if polled.is_some() {
            assignment.note_progress();
        } else {
            let has_holds = holds.has_holds(assignment, topic);
            assignment.review_choice(cx, topic, has_holds);
            collector.ask_for_more(assignment, cx, topic);
        }
        polled
    }

    /// Copies the next chunk of a long record to `out`, and returns its size. Returns 0 at the end.
    pub(crate) fn poll_chunk(
        &mut self,
        cx: &mut Context<'_>,
        reader: &Reader,
        out: &mut [u8],
    ) -> Option<usize> {
        if let Some(topic) = reader.topic() {
            self.collect_dropped(cx, topic, !reader.has_polled);
        }
        let has_newest = |topic: &TopicId| {
            let newest = self.assignment.subscriptions.get(*topic).and_then(|known| known.hold);
            newest.is_some_and(|hold| reader.owns(&hold))
        };
        let Some(topic) = reader.topic().filter(has_newest) else { return Some(0) };
        let len = self.collector.read_chunk(&mut self.assignment, cx, topic, out);
        match len {
            None => self.collector.ask_for_more(&mut self.assignment, cx, topic),
            // Other followers wait for the end.
            Some(0) => cx.wake(Interest::Progress),
            Some(_) => {}
        }
        len
    }

    /// Gives a subscription to its only handle. If an earlier one has left records uncommitted, this one gets them again.
    pub(crate) fn attach(&mut self, cx: &mut Context<'_>, topic: TopicId) -> Result<(), Cause> {
        let subscription =
            self.assignment.subscriptions.get_mut(topic).filter(|known| known.handles == 0);
        let subscription = subscription.ok_or(Cause::Selection(SelectionFault::InUse))?;
        debug_assert!(subscription.commits == Commits::Manual);
        (subscription.handles, subscription.loss, subscription.events_from) = (1, Loss::None, 0);
        subscription.known_obstacles = 0;
        let has_long_record = subscription.long_record.is_some();
        self.rewind(cx, topic, has_long_record, |_| true);
        Ok(())
    }

    /// Goes back to the last commit in the partitions of a topic that match. Returns `true` if a position `has_moved`.
    fn rewind(
        &mut self,
        cx: &mut Context<'_>,
        topic: TopicId,
        mut has_moved: bool,
        matches: fn(&AssignedPartition) -> bool,
    ) -> bool {
        self.assignment.partitions.update(topic, |partition| {
            if let Some(limit) = partition.commit_limit()
                && partition.position() != Some(limit)
                && matches(partition)
            {
                partition.rewind(limit);
                has_moved = true;
            }
        });
        if has_moved {
            self.collector.drop_records(&mut self.assignment, cx, topic);
        }
        has_moved
    }

    /// Returns the next change of the assignment, or else copies the next record to `out`, or else returns a new problem.
    pub(crate) fn poll_event(
        &mut self,
        cx: &mut Context<'_>,
        reader: &mut Reader,
        out: &mut [u8],
    ) -> Option<PolledEvent> {
        let topic = reader.topic()?;
        self.begin_poll(cx, reader);
        if let Some(event) = self.assignment.next_change(cx, topic) {
            // The program drops all its uncommitted records now, also those of the partitions that stay.
            if matches!(event, Event::Lost)
                && self.rewind(cx, topic, false, AssignedPartition::has_uncommitted_records)
            {
                self.assignment.subscriptions.get_mut(topic)?.loss = Loss::Unreported;
            }
            return Some(PolledEvent::Other(event));
        }
        self.take_next(cx, reader, topic, out).map(PolledEvent::Next).or_else(|| {
            // A key may have moved.
            self.assignment.subscriptions.get_mut(topic)?.events_from = 0;
            let change = self.assignment.next_change(cx, topic);
            change
                .or_else(|| self.assignment.next_obstacle(cx, topic).map(Event::Problem))
                .map(PolledEvent::Other)
        })
    }

    /// Ends the last record of a handle that may be a follower, after those of the followers that are gone.
    pub(super) fn mark_processed(&mut self, cx: &mut Context<'_>, reader: &Reader) -> Option<()> {
        self.collect_dropped(cx, reader.topic()?, !reader.has_polled);
        self.end_record(cx, reader)
    }

    /// Notes that the program has processed the last record of a handle.
    pub(super) fn end_record(&mut self, cx: &mut Context<'_>, reader: &Reader) -> Option<()> {
        let topic = reader.topic()?;
        if self.assignment.subscriptions.get(topic)?.hold.is_none_or(|newest| reader.owns(&newest))
        {
            self.collector.end_long_record(&mut self.assignment, cx, topic);
        }
        for number in [reader.number, ANY_HANDLE] {
            self.holds.release_hold(&mut self.assignment, cx, topic, number);
        }
        self.assignment.pass_skipped(topic);
        Some(())
    }

    /// Notes that a follower on a host is dropped. After a panic, its record comes again, whoever polls next.
    #[cfg(feature = "std")]
    pub(crate) fn drop_follower(&mut self, cx: &mut Context<'_>, reader: &Reader) -> Option<()> {
        let topic = reader.topic().filter(|_| reader.has_polled)?;
        if std::thread::panicking() {
            self.abandon_hold(cx, topic, reader.number, false);
        }
        self.holds.mark_dropped(&mut self.assignment, cx, topic, reader.number)
    }

    /// Ends the holds of a topic's dropped followers. Their records come again, unless the followers `are_replaced`.
    fn collect_dropped(
        &mut self,
        cx: &mut Context<'_>,
        topic: TopicId,
        are_replaced: bool,
    ) -> Option<()> {
        loop {
            let (number, its_topic) = self.holds.next_orphan(&self.assignment, topic)?;
            self.abandon_hold(cx, its_topic, number, are_replaced && its_topic == topic);
        }
    }

    /// Returns `true` if a follower may be waiting for the record of another one.
    pub(crate) fn has_other_holds(&self, reader: &Reader) -> bool {
        self.holds.has_other_holds(&self.assignment, reader)
    }

    /// Ends the hold of a follower that is gone, perhaps after an error in the middle of its record.
    ///
    /// If it `is_replaced`, the next follower continues in its place. Otherwise, the record comes again.
    fn abandon_hold(
        &mut self,
        cx: &mut Context<'_>,
        topic: TopicId,
        number: u32,
        is_replaced: bool,
    ) -> Option<()> {
        let Hold { offset, partition: id, .. } =
            self.holds.release_hold(&mut self.assignment, cx, topic, number)?;
        let partition = self.assignment.partitions.get_mut(id)?;
        if is_replaced {
            // The replacement may read the rest of a long record, which is always the newest.
            if let newest @ None = &mut self.assignment.subscriptions.get_mut(topic)?.hold {
                *newest = Some(Hold::new(offset, id, ANY_HANDLE));
                partition.lower_commit_limit(offset.get());
            }
        } else if Some(offset.get()) <= partition.position() {
            partition.rewind(offset.get());
            self.collector.drop_records(&mut self.assignment, cx, topic);
            cx.wake(Interest::Network);
        }
        Some(())
    }

    /// Notes that the followers have processed all records that they have read to their end, except dropped ones that shared a topic.
    pub(crate) fn mark_all_processed(&mut self, cx: &mut Context<'_>) {
        for topic in cx.topics.ids() {
            // Only a host knows whether there are followers without a record.
            let has_peers = !self.holds.has_seats()
                && self.assignment.subscriptions.get(topic).is_some_and(|known| known.handles > 0);
            self.collect_dropped(
                cx,
                topic,
                !has_peers && self.holds.of(&self.assignment, topic).nth(1).is_none(),
            );
        }
        for partition in self.assignment.partitions.values_mut() {
            if partition.commits() == Commits::Automatic {
                partition.set_commit_limit(None);
            }
        }
    }
}
