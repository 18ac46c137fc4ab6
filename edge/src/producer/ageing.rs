//! Holds records with a key back while their topic's number of partitions is too old.
//!
//! Metadata expires only when such a record needs it, so an idle device stays asleep.

use crate::base::ids::TopicId;
use crate::base::wakers::Interest;
use crate::context::Context;
use crate::producer::Producer;
use crate::schedule::Schedule;

impl Producer<'_> {
    /// Has the age of a topic's metadata checked before the next record gets a partition, unless it is surely current.
    pub(super) fn question_metadata(&mut self, cx: &Context<'_>, id: TopicId) {
        if self.may_be_old(cx, id)
            && cx.topics.partition_count(id) > 0
            && let Some(topic) = self.topics.get_mut(id)
        {
            topic.request_age_check();
        }
    }

    pub(super) fn may_be_old(&self, cx: &Context<'_>, id: TopicId) -> bool {
        // The clock stands still while the driver has nothing to do.
        self.is_idle() || !cx.brokers.is_connected() || cx.topics.is_expired(id, cx.now())
    }

    /// Checks those ages, now that the driver has told the time.
    pub(crate) fn review_metadata(&mut self, cx: &mut Context<'_>) {
        let mut has_released = false;
        for id in self.topics.ids() {
            let Some(topic) = self.topics.get_mut(id) else { continue };
            has_released |= topic
                .check_age(|| cx.topics.is_expired(id, cx.now()), cx.now() + self.settings.linger);
            if let Some(due_at) = topic.refresh_at() {
                let is_due = cx.now() >= due_at
                    || self.is_flushing
                    || topic.deferred_size() >= self.settings.batch_size;
                if is_due || cx.brokers.is_connected() {
                    cx.topics.invalidate(id);
                }
            }
        }
        if has_released {
            self.assign_unpartitioned(cx);
            cx.wake(Interest::Store);
        }
    }

    pub(super) fn schedule_refreshes(&self, cx: &Context<'_>, schedule: &mut Schedule) {
        for topic in self.topics.values() {
            if let Some(due_at) = topic.refresh_at()
                && due_at > cx.now()
            {
                schedule.add(cx, None, due_at);
            }
        }
    }

    /// Notes that a topic's number of partitions is current.
    pub(super) fn handle_refreshed(&mut self, cx: &mut Context<'_>, id: TopicId) {
        if self.topics.get_mut(id).is_some_and(|topic| topic.handle_refreshed()) {
            // The records have lingered already.
            self.flush(cx);
        }
    }
}
