//! The records that the program has, and has not processed yet.
//!
//! Each handle holds the last record that it got, until it polls again or commits. No automatic commit passes a held record, so
//! the followers of a topic can work at different speeds.

use crate::base::ids::TopicId;
use crate::base::wakers::Interest;
use crate::consumer::Consumer;
use crate::consumer::partition::{AssignmentId, Commits, Offset};
use crate::consumer::reader::{ANY_HANDLE, Hold, Identity, MAX_EARLIER_HOLDS, Reader};
use crate::context::Context;

impl Consumer<'_> {
    /// Returns `true` if a handle, which has no record now, may take the next one.
    pub(super) fn admit(&mut self, reader: &mut Reader, topic: TopicId) -> bool {
        #[cfg(feature = "std")]
        let has_room = true;
        #[cfg(not(feature = "std"))]
        let has_room = !self.earlier_holds.is_full();
        let Some(subscription) = self.subscriptions.get_mut(topic) else { return false };
        if subscription.commits == Commits::Automatic && !reader.has_polled {
            reader.has_polled = true;
            subscription.handles = subscription.handles.saturating_add(1);
        }
        // The rest of another follower's long record comes first.
        subscription.hold.is_none() || has_room && subscription.long_record.is_none()
    }

    /// Notes that a handle has got the record at `offset`.
    pub(super) fn hold(
        &mut self,
        reader: &mut Reader,
        id: AssignmentId,
        offset: i64,
    ) -> Option<()> {
        let partition = self.partitions.get_mut(id)?;
        let subscription = self.subscriptions.get_mut(partition.topic())?;
        partition.last_polled = Offset::new(offset);
        if subscription.commits == Commits::Automatic {
            partition.lower_commit_limit(offset);
            reader.renew();
            if let Identity::Seated(seat) = reader.identity {
                self.seats = Some(seat.table);
            }
        }
        let hold = Hold::new(Offset::new(offset)?, id, reader.number);
        // `admit` has checked that there is room.
        #[allow(clippy::let_unit_value, reason = "with a heap, `push` cannot fail")]
        let _ = self.earlier_holds.push(subscription.hold.replace(hold)?);
        Some(())
    }

    /// Notes that the program has processed the last record of a handle.
    pub(crate) fn mark_processed(&mut self, cx: &mut Context<'_>, reader: &Reader) -> Option<()> {
        let topic = reader.topic()?;
        self.collect_dropped(cx, topic, !reader.has_polled);
        if self.subscriptions.get(topic)?.hold.is_none_or(|newest| reader.owns(&newest)) {
            self.end_long_record(cx, topic);
        }
        for number in [reader.number, ANY_HANDLE] {
            self.release_hold(cx, topic, number);
        }
        self.pass_skipped(topic);
        Some(())
    }

    /// Ends the hold with this number, and returns it.
    fn release_hold(&mut self, cx: &mut Context<'_>, topic: TopicId, number: u32) -> Option<Hold> {
        let subscription = self.subscriptions.get_mut(topic)?;
        let hold = subscription.hold.take_if(|newest| newest.number == number).or_else(|| {
            let position = self.earlier_holds.iter().position(|hold| hold.number == number)?;
            // `swap_remove` would link a panic.
            let last = self.earlier_holds.pop()?;
            Some(
                self.earlier_holds
                    .get_mut(position)
                    .map_or(last, |hold| core::mem::replace(hold, last)),
            )
        })?;
        if subscription.handles > 1 {
            // Another follower may wait for this record to end.
            cx.wake(Interest::Progress);
        }
        if subscription.commits == Commits::Automatic
            && let Some(partition) = self.partitions.get_mut(hold.partition)
        {
            partition.commit_limit = None;
            for other in self.earlier_holds.iter().chain(&subscription.hold) {
                if other.partition == hold.partition {
                    partition.lower_commit_limit(other.offset.get());
                }
            }
        }
        Some(hold)
    }

    /// Notes that a follower on a host is dropped. After a panic, its record comes again, whoever polls next.
    #[cfg(feature = "std")]
    pub(crate) fn drop_follower(&mut self, cx: &mut Context<'_>, reader: &Reader) -> Option<()> {
        let topic = reader.topic().filter(|_| reader.has_polled)?;
        if std::thread::panicking() {
            self.abandon_hold(cx, topic, reader.number, false);
        }
        let subscription = self.subscriptions.get_mut(topic)?;
        subscription.handles = subscription.handles.saturating_sub(1);
        let mut holds = self.earlier_holds.iter_mut().chain(&mut subscription.hold);
        holds.find(|hold| hold.number == reader.number && hold.number != ANY_HANDLE)?.is_dropped =
            true;
        cx.wake(Interest::Progress);
        Some(())
    }

    /// Ends the holds of a topic's dropped followers. Their records come again, unless the followers `are_replaced`.
    pub(super) fn collect_dropped(
        &mut self,
        cx: &mut Context<'_>,
        topic: TopicId,
        are_replaced: bool,
    ) -> Option<()> {
        loop {
            // The holds of another topic wait for its next poll, unless a device needs their room.
            let needs_room = self.seats.is_some() && self.earlier_holds.len() >= MAX_EARLIER_HOLDS;
            let topic_of = |hold: &Hold| self.topic_of(hold.partition).unwrap_or(topic);
            let mut holds = self.earlier_holds.iter().chain(&self.subscriptions.get(topic)?.hold);
            let hold = holds.find(|hold| {
                hold.is_orphan(self.seats) && (needs_room || topic_of(hold) == topic)
            })?;
            let its_topic = topic_of(hold);
            self.abandon_hold(cx, its_topic, hold.number, are_replaced && its_topic == topic);
        }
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
        let Hold { offset, partition: id, .. } = self.release_hold(cx, topic, number)?;
        let partition = self.partitions.get_mut(id)?;
        if is_replaced {
            // The replacement may read the rest of a long record, which is always the newest.
            if let newest @ None = &mut self.subscriptions.get_mut(topic)?.hold {
                *newest = Some(Hold::new(offset, id, ANY_HANDLE));
                partition.lower_commit_limit(offset.get());
            }
        } else if offset.get() <= partition.position {
            partition.rewind(offset.get());
            self.drop_records(cx, topic);
            cx.wake(Interest::Network);
        }
        Some(())
    }

    /// Returns `true` if a follower may be waiting for the record of another one.
    pub(crate) fn has_other_holds(&self, reader: &Reader) -> bool {
        let subscription = reader.topic().and_then(|topic| self.subscriptions.get(topic));
        let newest = subscription.and_then(|known| known.hold.as_ref());
        self.earlier_holds.iter().chain(newest).any(|hold| !reader.owns(hold))
    }

    /// Notes that the followers have processed all records that they have read to their end, except dropped ones that shared a topic.
    pub(crate) fn mark_all_processed(&mut self, cx: &mut Context<'_>) {
        for topic in cx.topics.ids() {
            // Only a host knows whether there are followers without a record.
            let has_peers = self.seats.is_none()
                && self.subscriptions.get(topic).is_some_and(|known| known.handles > 0);
            self.collect_dropped(cx, topic, !has_peers && self.holds(topic).nth(1).is_none());
        }
        for partition in self.partitions.values_mut() {
            if partition.commits() == Commits::Automatic {
                partition.commit_limit = None;
            }
        }
    }

    /// Returns `true` if a handle has a record of a topic.
    pub(super) fn has_holds(&self, topic: TopicId) -> bool {
        self.holds(topic).next().is_some()
    }

    /// Returns `true` if another handle still has a record that came before the last one of this handle.
    pub(super) fn has_earlier_hold(&self, reader: &Reader, topic: TopicId) -> bool {
        let is_earlier = |hold: &Hold| (reader.number.wrapping_sub(hold.number) as i32) > 0;
        reader.number != ANY_HANDLE && self.holds(topic).any(is_earlier)
    }

    /// Returns the holds in the partitions of a topic that the consumer still has.
    fn holds(&self, topic: TopicId) -> impl Iterator<Item = &Hold> {
        let newest = self.subscriptions.get(topic).and_then(|known| known.hold.as_ref());
        let holds = self.earlier_holds.iter().chain(newest);
        holds.filter(move |hold| self.topic_of(hold.partition) == Some(topic))
    }
}
