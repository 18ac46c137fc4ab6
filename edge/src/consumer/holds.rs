//! The records that the program has, and has not processed yet.
//!
//! Each handle holds the last record that it got, until it polls again or commits. No automatic commit passes a held record, so
//! the followers of a topic can work at different speeds.

use crate::base::ids::TopicId;
use crate::base::wakers::Interest;
use crate::consumer::Consumer;
use crate::consumer::partition::{AssignmentId, Commits, Offset};
use crate::consumer::reader::{ANY_HANDLE, Hold, Identity, Reader};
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
        }
        let hold = Hold { offset: Offset::new(offset)?, partition: id, number: reader.number };
        // `admit` has checked that there is room.
        #[allow(clippy::let_unit_value, reason = "with a heap, `push` cannot fail")]
        let _ = self.earlier_holds.push(subscription.hold.replace(hold)?);
        Some(())
    }

    /// Notes that the program has processed the last record of a handle.
    pub(crate) fn mark_processed(&mut self, cx: &mut Context<'_>, reader: &Reader) -> Option<()> {
        let topic = reader.topic()?;
        self.collect_dropped(cx, reader);
        if self.subscriptions.get(topic)?.hold.is_none_or(|newest| reader.owns(&newest)) {
            self.end_long_record(cx, topic);
        }
        // A handle can own two holds: its own, and one with the number `ANY_HANDLE`.
        while self.release_hold(cx, reader).is_some() {}
        self.pass_skipped(topic);
        Some(())
    }

    /// Ends the hold of a handle, and returns it.
    fn release_hold(&mut self, cx: &mut Context<'_>, reader: &Reader) -> Option<Hold> {
        let subscription = self.subscriptions.get_mut(reader.topic()?)?;
        let hold = subscription.hold.take_if(|newest| reader.owns(newest)).or_else(|| {
            let position = self.earlier_holds.iter().position(|hold| reader.owns(hold))?;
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

    /// Notes that a follower on a host is gone. Its record comes again if others read the topic, or after a panic.
    #[cfg(feature = "std")]
    pub(crate) fn drop_follower(&mut self, cx: &mut Context<'_>, reader: &Reader) -> Option<()> {
        let topic = reader.topic().filter(|_| reader.has_polled)?;
        let handles = self.subscriptions.get(topic)?.handles.saturating_sub(1);
        self.abandon_hold(cx, reader, handles == 0 && !std::thread::panicking());
        self.subscriptions.get_mut(topic)?.handles = handles;
        Some(())
    }

    /// Ends the holds of the followers on a device that are gone. Their records come again, unless `reader` has never polled
    /// and no other follower has a record of the topic. Then `reader` counts as the replacement.
    pub(super) fn collect_dropped(&mut self, cx: &mut Context<'_>, reader: &Reader) -> Option<()> {
        let Identity::Seated(seat) = reader.identity else { return None };
        let topic = reader.topic()?;
        loop {
            let is_dropped = |hold: &&Hold| !reader.owns(hold) && !seat.table.shows(hold.number);
            // The earlier holds of other topics count too, since they take room.
            let earlier = self.earlier_holds.iter().find(is_dropped);
            let hold =
                earlier.or(self.subscriptions.get(topic)?.hold.as_ref().filter(is_dropped))?;
            let mut dropped = Reader::new(self.topic_of(hold.partition).or(Some(topic)));
            dropped.number = hold.number;
            let is_replaced =
                !reader.has_polled && earlier.is_none() && !self.has_earlier_hold(&dropped, topic);
            self.abandon_hold(cx, &dropped, is_replaced);
        }
    }

    /// Ends the hold of a follower that is gone, perhaps after an error in the middle of its record.
    ///
    /// If it `is_replaced`, the next follower continues in its place. Otherwise, the record comes again.
    fn abandon_hold(
        &mut self,
        cx: &mut Context<'_>,
        reader: &Reader,
        is_replaced: bool,
    ) -> Option<()> {
        let topic = reader.topic()?;
        let Hold { offset, partition: id, .. } = self.release_hold(cx, reader)?;
        let partition = self.partitions.get_mut(id)?;
        if is_replaced {
            let hold = Hold { offset, partition: id, number: ANY_HANDLE };
            self.subscriptions.get_mut(topic)?.hold = Some(hold);
            partition.lower_commit_limit(offset.get());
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

    /// Notes that the followers have processed all records that they have read to their end.
    pub(crate) fn mark_all_processed(&mut self) {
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
