//! One of the program's handles to a subscription, and the record that it has.

use crate::base::ids::TopicId;
use crate::consumer::partition::{AssignmentId, Offset};

/// The number of a hold that the topic's next poll or commit ends, from any handle.
pub(super) const ANY_HANDLE: u32 = 0;

/// The state of one of the program's handles to a subscription.
#[derive(Clone, Copy)]
pub(crate) struct Reader {
    /// `None` if the subscription has failed.
    topic: Option<TopicId>,
    /// The number of the last hold of this handle.
    pub(super) number: u32,
    /// `true` once it counts among the followers of its topic.
    pub(super) has_polled: bool,
}

impl Reader {
    pub(crate) fn new(topic: Option<TopicId>) -> Self {
        Self { topic, number: ANY_HANDLE, has_polled: false }
    }

    pub(crate) fn topic(&self) -> Option<TopicId> {
        self.topic
    }

    pub(super) fn owns(&self, hold: &Hold) -> bool {
        hold.number == self.number || hold.number == ANY_HANDLE
    }
}

/// The holds that are not the newest of their topic.
#[cfg(feature = "std")]
pub(super) type EarlierHolds = Vec<Hold>;
#[cfg(not(feature = "std"))]
pub(super) type EarlierHolds = heapless::Vec<Hold, 3, u8>;

/// A record that a handle has.
#[derive(Clone, Copy)]
pub(super) struct Hold {
    pub(super) offset: Offset,
    pub(super) partition: AssignmentId,
    /// Counts the records that followers have got. It wraps around.
    pub(super) number: u32,
}
