//! One of the program's handles to a subscription, and the record that it has.

use crate::base::ids::TopicId;
use crate::consumer::offset::Offset;
use crate::consumer::partition::AssignmentId;
use crate::consumer::seat::{self, SeatId};

/// The number of a hold that the topic's next poll or commit ends, from any handle.
pub(super) const ANY_HANDLE: u32 = seat::FREE;

/// The state of one of the program's handles to a subscription.
#[derive(Clone, Copy)]
pub(crate) struct Reader {
    /// `None` if the subscription has failed.
    topic: Option<TopicId>,
    /// The number of the last hold of this handle.
    pub(super) number: u32,
    /// `true` once it counts among the followers of its topic.
    pub(super) has_polled: bool,
    pub(super) identity: Identity,
}

/// The means by which the client tells a handle from the others of its topic, and learns that it is dropped.
#[derive(Clone, Copy)]
pub(crate) enum Identity {
    /// The client cannot tell this handle from others, so any handle ends its holds.
    Anonymous,
    /// The handle frees this seat when it is dropped.
    Seated(SeatId),
    /// The handle calls the client when it is dropped.
    #[cfg(feature = "std")]
    Attached,
}

impl Reader {
    pub(crate) fn new(topic: Option<TopicId>) -> Self {
        Self::with_identity(topic, Identity::Anonymous)
    }

    pub(crate) fn with_identity(topic: Option<TopicId>, identity: Identity) -> Self {
        Self { topic, number: ANY_HANDLE, has_polled: false, identity }
    }

    pub(crate) fn topic(&self) -> Option<TopicId> {
        self.topic
    }

    /// Takes the number for a new hold.
    pub(super) fn renew(&mut self) {
        self.number = match self.identity {
            Identity::Anonymous => ANY_HANDLE,
            Identity::Seated(seat) => seat.renew().unwrap_or(ANY_HANDLE),
            #[cfg(feature = "std")]
            Identity::Attached => seat::TABLE.next_number(),
        };
    }

    pub(super) fn owns(&self, hold: &Hold) -> bool {
        hold.number == self.number || hold.number == ANY_HANDLE
    }
}

/// The capacity of [`EarlierHolds`] without a heap.
pub(super) const MAX_EARLIER_HOLDS: usize = 3;

/// The holds that are not the newest of their topic.
#[cfg(feature = "std")]
pub(super) type EarlierHolds = Vec<Hold>;
#[cfg(not(feature = "std"))]
pub(super) type EarlierHolds = heapless::Vec<Hold, MAX_EARLIER_HOLDS, u8>;

/// A record that a handle has.
#[derive(Clone, Copy)]
pub(super) struct Hold {
    pub(super) offset: Offset,
    pub(super) partition: AssignmentId,
    /// A [number](seat::Table::next_number) that orders the records of followers, or [`ANY_HANDLE`].
    pub(super) number: u32,
    /// `true` once the destructor of a follower on a host has run.
    #[cfg(feature = "std")]
    pub(super) is_dropped: bool,
}

impl Hold {
    pub(super) fn new(offset: Offset, partition: AssignmentId, number: u32) -> Self {
        Self {
            offset,
            partition,
            number,
            #[cfg(feature = "std")]
            is_dropped: false,
        }
    }

    /// Returns `true` if the follower that got the record no longer exists.
    pub(super) fn is_orphan(&self, seats: Option<&seat::Table>) -> bool {
        #[cfg(feature = "std")]
        if self.is_dropped {
            return true;
        }
        self.number != ANY_HANDLE && seats.is_some_and(|seats| !seats.shows(self.number))
    }
}
