//! The records that the program has, and has not processed yet.
//!
//! Each handle holds the last record that it got, until it polls again or commits. No automatic commit passes a held record, so
//! the followers of a topic can work at different speeds.

use crate::base::ids::TopicId;
use crate::base::wakers::Interest;
use crate::consumer::assignment::Assignment;
use crate::consumer::offset::Offset;
use crate::consumer::partition::{AssignmentId, Commits};
use crate::consumer::reader::{
    ANY_HANDLE, EarlierHolds, Hold, Identity, MAX_EARLIER_HOLDS, Reader,
};
use crate::consumer::seat::Table;
use crate::context::Context;

/// The records that handles hold. The newest one of each topic is in its subscription, so that one handle needs no room here.
#[derive(Default)]
pub(super) struct Holds {
    earlier: EarlierHolds,
    /// The table of seats, once a follower on a device has had a record.
    seats: Option<&'static Table>,
}

impl Holds {
    /// Returns `true` if a handle, which has no record now, may take the next one.
    pub(super) fn admit(
        &mut self,
        assignment: &mut Assignment<'_>,
        reader: &mut Reader,
        topic: TopicId,
    ) -> bool {
        #[cfg(feature = "std")]
        let has_room = true;
        #[cfg(not(feature = "std"))]
        let has_room = !self.earlier.is_full();
        let Some(subscription) = assignment.subscriptions.get_mut(topic) else { return false };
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
        assignment: &mut Assignment<'_>,
        reader: &mut Reader,
        id: AssignmentId,
        offset: i64,
    ) -> Option<()> {
        let partition = assignment.partitions.get_mut(id)?;
        let subscription = assignment.subscriptions.get_mut(partition.topic())?;
        partition.handle_polled(offset);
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
        let _ = self.earlier.push(subscription.hold.replace(hold)?);
        Some(())
    }

    /// Ends the hold with this number, and returns it.
    pub(super) fn release_hold(
        &mut self,
        assignment: &mut Assignment<'_>,
        cx: &mut Context<'_>,
        topic: TopicId,
        number: u32,
    ) -> Option<Hold> {
        let subscription = assignment.subscriptions.get_mut(topic)?;
        let hold = subscription.hold.take_if(|newest| newest.number == number).or_else(|| {
            let position = self.earlier.iter().position(|hold| hold.number == number)?;
            // `swap_remove` would link a panic.
            let last = self.earlier.pop()?;
            Some(self.earlier.get_mut(position).map_or(last, |hold| core::mem::replace(hold, last)))
        })?;
        if subscription.handles > 1 {
            // Another follower may wait for this record to end.
            cx.wake(Interest::Progress);
        }
        if subscription.commits == Commits::Automatic
            && let Some(partition) = assignment.partitions.get_mut(hold.partition)
        {
            partition.set_commit_limit(None);
            for other in self.earlier.iter().chain(&subscription.hold) {
                if other.partition == hold.partition {
                    partition.lower_commit_limit(other.offset.get());
                }
            }
        }
        assignment.note_progress();
        Some(hold)
    }

    /// Notes that the follower whose hold has this number is dropped.
    #[cfg(feature = "std")]
    pub(super) fn mark_dropped(
        &mut self,
        assignment: &mut Assignment<'_>,
        cx: &mut Context<'_>,
        topic: TopicId,
        number: u32,
    ) -> Option<()> {
        let subscription = assignment.subscriptions.get_mut(topic)?;
        subscription.handles = subscription.handles.saturating_sub(1);
        let mut holds = self.earlier.iter_mut().chain(&mut subscription.hold);
        holds.find(|hold| hold.number == number && number != ANY_HANDLE)?.is_dropped = true;
        cx.wake(Interest::Progress);
        Some(())
    }

    /// Returns the number and the topic of a hold whose follower is gone, and that a poll of `topic` has to end.
    pub(super) fn next_orphan(
        &self,
        assignment: &Assignment<'_>,
        topic: TopicId,
    ) -> Option<(u32, TopicId)> {
        // The holds of another topic wait for its next poll, unless a device needs their room.
        let needs_room = self.has_seats() && self.earlier.len() >= MAX_EARLIER_HOLDS;
        let topic_of = |hold: &Hold| assignment.topic_of(hold.partition).unwrap_or(topic);
        let mut holds = self.earlier.iter().chain(&assignment.subscriptions.get(topic)?.hold);
        let hold = holds
            .find(|hold| hold.is_orphan(self.seats) && (needs_room || topic_of(hold) == topic))?;
        Some((hold.number, topic_of(hold)))
    }

    pub(super) fn has_seats(&self) -> bool {
        self.seats.is_some()
    }

    /// Returns `true` if a follower may be waiting for the record of another one.
    pub(super) fn has_other_holds(&self, assignment: &Assignment<'_>, reader: &Reader) -> bool {
        let subscription = reader.topic().and_then(|topic| assignment.subscriptions.get(topic));
        let newest = subscription.and_then(|known| known.hold.as_ref());
        self.earlier.iter().chain(newest).any(|hold| !reader.owns(hold))
    }

    /// Returns `true` if a handle has a record of a topic.
    pub(super) fn has_holds(&self, assignment: &Assignment<'_>, topic: TopicId) -> bool {
        self.of(assignment, topic).next().is_some()
    }

    /// Returns `true` if another handle still has a record that came before the last one of this handle.
    pub(super) fn has_earlier_hold(
        &self,
        assignment: &Assignment<'_>,
        reader: &Reader,
        topic: TopicId,
    ) -> bool {
        let is_earlier = |hold: &Hold| (reader.number.wrapping_sub(hold.number) as i32) > 0;
        reader.number != ANY_HANDLE && self.of(assignment, topic).any(is_earlier)
    }

    /// Returns the holds in the partitions of a topic that the consumer still has.
    pub(super) fn of<'a>(
        &'a self,
        assignment: &'a Assignment<'_>,
        topic: TopicId,
    ) -> impl Iterator<Item = &'a Hold> {
        let newest = assignment.subscriptions.get(topic).and_then(|known| known.hold.as_ref());
        let holds = self.earlier.iter().chain(newest);
        holds.filter(move |hold| assignment.topic_of(hold.partition) == Some(topic))
    }
}
