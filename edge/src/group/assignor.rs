//! Assigns partitions as the leader of a classic group.

use crate::base::fingerprint::Fingerprint;
use crate::base::ids::TopicId;
use crate::base::slots::{SlotMemory, Slots};
use crate::context::Context;
use crate::status::cause::Limit;
use core::ops::Range;

/// The assignor that all clients know: each subscriber of a topic gets a range of its partitions.
pub(super) struct RangeAssignor<'d>(Slots<'d, TopicId, Subscribers>);

/// The members that subscribe to a topic.
#[derive(Clone, Copy, Default)]
pub(crate) struct Subscribers {
    count: u16,
    /// The number of those that have got their range.
    served: u16,
    /// `true` if the topic has got its slot for this assignment.
    is_new: bool,
}

impl<'d> RangeAssignor<'d> {
    pub(super) const NAME: &'static str = "range";

    pub(super) fn new(memory: SlotMemory<'d, Subscribers>) -> Self {
        Self(Slots::new(memory))
    }

    pub(super) fn clear(&mut self) {
        self.0.clear();
    }

    /// Counts a subscriber of the topic with this name, unless there is no room for the topic.
    pub(super) fn add_subscriber(&mut self, cx: &mut Context<'_>, name: &str) -> Result<(), Limit> {
        let is_new = cx.topics.find(&cx.strings, Fingerprint::of(name.as_bytes())).is_none();
        let topic = cx.intern_topic(name.as_bytes())?;
        let before =
            self.0.get(topic).copied().unwrap_or(Subscribers { is_new, ..Subscribers::default() });
        self.0.insert(topic, Subscribers { count: before.count.saturating_add(1), ..before });
        Ok(())
    }

    /// Forgets the subscribers that were just added, and leaves the slots of their topics to the program.
    pub(super) fn undo(&mut self, cx: &mut Context<'_>) {
        for (topic, _) in self.0.iter().filter(|(_, subscribers)| subscribers.is_new) {
            cx.remove_topic(topic);
        }
        self.clear();
    }

    pub(super) fn has_subscribers(&self, topic: TopicId) -> bool {
        self.0.get(topic).is_some()
    }

    pub(super) fn lacks_metadata(&self, cx: &Context<'_>) -> bool {
        self.0.iter().any(|(topic, _)| cx.topics.partition_count(topic) == 0)
    }

    /// Returns the partitions of a topic for its next subscriber.
    pub(super) fn next_range(&mut self, cx: &Context<'_>, name: &str) -> Range<i32> {
        let Some((topic, _)) =
            self.0.iter().find(|(topic, _)| cx.topic_name(*topic) == name.as_bytes())
        else {
            return 0..0;
        };
        let Some(subscribers) = self.0.get_mut(topic) else { return 0..0 };
        let (partitions, members) =
            (cx.topics.partition_count(topic), i32::from(subscribers.count.max(1)));
        let member = i32::from(subscribers.served);
        subscribers.served = subscribers.served.saturating_add(1);
        let start =
            |member: i32| member * (partitions / members) + member.min(partitions % members);
        start(member)..start(member + 1)
    }
}
