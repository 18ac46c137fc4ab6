//! Hands new records to the store, in the order in which they were accepted.

use crate::base::ids::{BacklogId, TopicId};
use crate::base::wakers::Interest;
use crate::context::Context;
use crate::producer::Producer;
use crate::producer::backlog::Backlog;
use crate::producer::entry::{Position, State};
use crate::producer::record::Target;
use crate::producer::saved::Saved;
use crate::producer::spool::StoredRecord;
use crate::status::cause::{Cause, Limit, StoreFault};
use crate::status::problems::Scope;
use crate::status::report::RefusalCause;

impl Producer<'_> {
    pub(super) fn unpushed(&self) -> Option<(TopicId, Target, &[u8])> {
        let (entry, bytes) = self.buffer.record(self.spool.unpushed?)?;
        let State::Unpartitioned { topic, target } = entry.state else { return None };
        Some((topic, target, bytes))
    }

    /// Returns the oldest record that the store does not have, once the store knows its topic.
    pub(crate) fn next_unpushed(&self) -> Option<StoredRecord<'_>> {
        self.as_stored(self.spool.unpushed?, self.spool.pushed_end)
    }

    /// Returns the records that the store may take one after another without a look at its room for other topics.
    #[cfg(feature = "std")]
    pub(crate) fn unpushed_run(&self) -> impl Iterator<Item = StoredRecord<'_>> {
        let entries = self
            .buffer
            .entries(self.spool.unpushed)
            .filter(|(_, entry)| matches!(entry.state, State::Unpartitioned { .. }));
        let records = entries
            .zip(self.spool.pushed_end..)
            .map_while(|((position, _), number)| self.as_stored(position, number));
        records.take(if self.spool.is_nearly_full { 1 } else { usize::MAX })
    }

    fn as_stored(&self, position: Position, number: u64) -> Option<StoredRecord<'_>> {
        let (entry, bytes) = self.buffer.record(position)?;
        let State::Unpartitioned { topic, target } = entry.state else { return None };
        let backlog = self
            .backlogs
            .get(self.backlogs.own(topic)?)
            .filter(|known| known.saved() == Saved::Current)?;
        Some(StoredRecord {
            owner: backlog.key()?,
            number,
            target: Some(target),
            has_timestamp: entry.has_timestamp,
            bytes,
        })
    }

    /// Returns `true` if the next record to push waits for the sync interval.
    pub(crate) fn is_intake_deferred(&self) -> bool {
        self.spool
            .released
            .is_some_and(|released| self.spool.pushed_end >= self.outcomes.first() + released)
    }

    /// Returns the topic of the next record to push, if that needs a new backlog.
    pub(crate) fn topic_without_backlog(&self) -> Option<TopicId> {
        self.unpushed().map(|(topic, ..)| topic).filter(|topic| self.backlogs.own(*topic).is_none())
    }

    pub(crate) fn topic_of(&self, id: BacklogId) -> Option<TopicId> {
        self.backlogs.get(id).map(|known| known.topic())
    }

    /// Adds a backlog for the next record if it has none, or frees a slot for that. Returns `None` if nothing changes.
    pub(super) fn prepare_intake(
        &mut self,
        cx: &mut Context<'_>,
        new_backlogs: usize,
    ) -> Option<()> {
        let admits_backlog = new_backlogs > 0;
        let (topic, ..) = self.unpushed()?;
        let lacked_backlog = core::mem::take(&mut self.spool.lacks_backlog);
        if self.backlogs.own(topic).is_some() {
            cx.resolve(Scope::Intake);
            return self
                .gives_way(cx)
                .then(|| self.refuse_unpushed(cx, RefusalCause::TopicUnavailable));
        }
        if !self.can_store_name(cx.topic_name(topic)) {
            self.refuse_unpushed(cx, RefusalCause::TooLarge);
        } else if admits_backlog && self.add_backlog(cx, topic).is_some() {
            // The topics of later records share its sync.
            let others = self.topics.ids().filter_map(|other| self.add_backlog(cx, other));
            others.take(new_backlogs - 1).for_each(drop);
        } else if let Some(id) = self.spare_backlog() {
            self.retire_backlog(id);
        } else {
            self.spool.lacks_backlog = true;
            self.flush(cx);
            let no_room = Cause::Store(StoreFault::NoRoomForValues);
            cx.raise(
                Scope::Intake,
                if admits_backlog { Cause::Limit(Limit::Topics) } else { no_room },
            );
            // Stored records may use more memory now.
            return (!lacked_backlog).then_some(());
        }
        Some(())
    }

    /// Adds a backlog for a topic whose records wait for one. Returns `None` if there are none, or if there is no slot.
    fn add_backlog(&mut self, cx: &Context<'_>, topic: TopicId) -> Option<()> {
        let name = cx.topic_name(topic);
        let is_needed = self.topic(topic).unpartitioned() > 0
            && self.backlogs.own(topic).is_none()
            && self.can_store_name(name);
        (is_needed && self.backlogs.add(Backlog::new(topic, name, self.spool.pushed_end)))
            .then_some(())
    }

    /// Returns an empty backlog, if possible of a topic that the program does not use.
    fn spare_backlog(&self) -> Option<BacklogId> {
        let empty = self.backlogs.iter().filter(|(id, _)| self.pending(*id) == 0);
        empty.min_by_key(|(_, known)| known.topic() != TopicId::NONE).map(|(id, _)| id)
    }

    /// Notes that the record of [`next_unpushed`](Self::next_unpushed) was pushed. Returns the memory that it has taken.
    pub(crate) fn handle_pushed(&mut self, cx: &mut Context<'_>) -> usize {
        let id = self.unpushed().and_then(|(topic, ..)| self.backlogs.own(topic));
        let Some(backlog) = id.and_then(|id| self.backlogs.get_mut(id)) else { return 0 };
        backlog.push(self.spool.pushed_end);
        if backlog.candidate().is_none() {
            cx.topics.invalidate(backlog.topic());
        }
        let before = self.spool.unpushed_size;
        self.remove_unpushed();
        (before - self.spool.unpushed_size) as usize
    }

    /// Refuses the next record to push. Earlier records must be synced.
    pub(crate) fn refuse_unpushed(&mut self, cx: &mut Context<'_>, cause: RefusalCause) {
        self.outcomes.note_refusal(self.spool.pushed_end, cause, false);
        self.remove_unpushed();
        self.spool.totals.stored = self.spool.pushed_end;
        self.spool.totals.refused += 1;
        self.save_identity(cx);
        cx.wake(Interest::Room);
    }

    fn remove_unpushed(&mut self) {
        let Some(position) = self.spool.unpushed else { return };
        if let Some((id, len)) = self.unpushed().map(|(id, _, bytes)| (id, bytes.len()))
            && let Some(topic) = self.topics.get_mut(id)
        {
            topic.remove_unpartitioned(len as u32);
        }
        let mut newer = self.buffer.entries(self.buffer.following(position));
        let next = newer.find(|(_, entry)| matches!(entry.state, State::Unpartitioned { .. }));
        drop(newer);
        self.spool.unpushed = next.map(|(position, _)| position);
        self.spool.pushed_end += 1;
        self.spool.lacks_room = false;
        self.spool.unpushed_size -= self.buffer.remove(position).map_or(0, |entry| entry.size());
    }
}
