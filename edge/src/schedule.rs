//! Decides when a connection next has work, and at which broker.
//!
//! If more brokers have work than there are connections, a connection serves them one after another, in the order of their
//! node ids. The time that it stays with one broker is a *turn*. A turn begins once the connection is set up. It normally
//! lasts one second, or as long as the setup took if that is longer, and it ends early if the broker has no more work.
//!
//! A turn is extended until each partition that has a batch due has sent one, and the consumer has received a response. This
//! ensures that every turn makes progress, however slow the link is. Requests for the group's coordinator do not wait for
//! that broker's turn.

use crate::base::ids::NodeId;
use crate::base::time::{NEVER, Time};
use crate::context::Context;

/// The pending work of all parts, as one connection sees it.
pub(crate) struct Schedule {
    /// The broker that the connection serves.
    current: Option<NodeId>,
    /// `true` if no other connection can do the work, even one to the same broker.
    is_exclusive: bool,
    /// The unserved broker whose work begins first, and that time.
    next: Option<(NodeId, Time)>,
    /// An unserved broker with a priority request that is due. It does not wait for its turn.
    urgent: Option<NodeId>,
    /// The time at which work begins at the current broker.
    here_at: Time,
    /// The time at which work begins at another broker that no connection serves.
    elsewhere_at: Time,
    /// `true` if a closed connection is ready to serve that broker.
    has_spare: bool,
    /// `true` if a request is due that the current broker can take.
    is_due_here: bool,
    /// `true` if a request is due at a broker that no connection serves.
    is_due_unserved: bool,
    wake_at: Time,
    priority_at: Time,
}

impl Schedule {
    pub(crate) fn new(cx: &Context<'_>, current: Option<NodeId>) -> Self {
        Self {
            current,
            is_exclusive: false,
            next: None,
            urgent: None,
            here_at: NEVER,
            elsewhere_at: NEVER,
            has_spare: cx.brokers.has_spare_connection(),
            is_due_here: false,
            is_due_unserved: false,
            wake_at: NEVER,
            priority_at: NEVER,
        }
    }

    /// Returns a schedule for work that has a connection of its own.
    pub(crate) fn exclusive(cx: &Context<'_>, current: Option<NodeId>) -> Self {
        Self { is_exclusive: true, has_spare: false, ..Self::new(cx, current) }
    }

    fn is_served(&self, cx: &Context<'_>, node: NodeId) -> bool {
        if self.is_exclusive { self.current == Some(node) } else { cx.brokers.is_served(node) }
    }

    /// Adds work for a broker, or for any broker if `node` is `None`. Its next request is due at `time`. [`NEVER`] stands for
    /// work that is under way, such as a record that the store is saving.
    #[inline(never)]
    pub(crate) fn add(&mut self, cx: &Context<'_>, node: Option<NodeId>, time: Time) {
        let is_due = time <= cx.now();
        let begins_at = if is_due || time == NEVER { 0 } else { time };
        if !is_due {
            self.wake_at = self.wake_at.min(time);
        }
        let is_here = node == self.current;
        if is_here {
            self.here_at = self.here_at.min(begins_at);
        }
        self.is_due_here |= is_due && (is_here || node.is_none());
        let Some(node) = node.filter(|node| !self.is_served(cx, *node)) else { return };
        self.is_due_unserved |= is_due;
        if !is_here {
            self.elsewhere_at = self.elsewhere_at.min(begins_at);
        }
        let rank = |(node, time): (NodeId, Time)| (time, cx.brokers.turn_of(node));
        if self.next.is_none_or(|next| rank((node, begins_at)) < rank(next)) {
            self.next = Some((node, begins_at));
        }
    }

    /// Adds work that must not wait behind Produce and Fetch requests.
    pub(crate) fn add_priority(&mut self, cx: &Context<'_>, node: Option<NodeId>, time: Time) {
        if node.is_none() || node == self.current {
            self.priority_at = self.priority_at.min(time);
        }
        self.urgent =
            node.filter(|node| time <= cx.now() && !self.is_served(cx, *node)).or(self.urgent);
        self.add(cx, node, time);
    }

    pub(crate) fn current_broker(&self) -> Option<NodeId> {
        self.current
    }

    /// Returns the broker to connect to next: one that has work, and that no connection serves.
    pub(crate) fn next_broker(&self) -> Option<NodeId> {
        self.urgent.or(self.next_turn())
    }

    /// Returns the next broker, unless it comes out of turn.
    pub(crate) fn next_turn(&self) -> Option<NodeId> {
        self.next.filter(|_| self.urgent.is_none()).map(|(node, _)| node)
    }

    /// Returns the next broker if its work has begun, and its address has to be looked up.
    pub(crate) fn unlocated(&self, cx: &Context<'_>) -> Option<NodeId> {
        let has_begun = matches!(self.next, Some((_, 0)));
        self.next_broker().filter(|node| has_begun && !cx.brokers.contains(*node))
    }

    /// Returns `true` if a request is due that the connection can send where it is.
    pub(crate) fn is_due_here(&self) -> bool {
        self.is_due_here
    }

    /// Returns `true` if the connection, which is closed, has a reason to open.
    pub(crate) fn needs_connection(&self, cx: &Context<'_>) -> bool {
        // Requests for any broker need only one connection.
        self.is_due_unserved && self.unlocated(cx).is_none()
            || self.is_due_here && (self.is_exclusive || !cx.brokers.is_connected())
    }

    /// Returns `true` if a request is due that the connection leaves to a spare one.
    pub(crate) fn needs_spare(&self) -> bool {
        self.has_spare && self.is_due_unserved && !self.is_due_here
    }

    /// Returns `true` if a request is due that no other connection can take.
    pub(crate) fn is_due_without_spare(&self) -> bool {
        self.is_due_here || self.is_due_unserved && !self.has_spare
    }

    /// Returns `true` if a priority request is due that no other connection can take.
    pub(crate) fn has_due_priority(&self, now: Time) -> bool {
        self.priority_at <= now || self.urgent.is_some() && !self.has_spare
    }

    /// Returns the next time in the future at which a request becomes due.
    pub(crate) fn wake_at(&self) -> Time {
        self.wake_at
    }

    /// Returns the time of the next priority request for the current broker.
    pub(crate) fn priority_at(&self) -> Time {
        self.priority_at
    }

    /// Returns the time at which the connection moves to another broker. It stays until `turn_ends_at` if it has work here.
    pub(crate) fn leave_at(&self, turn_ends_at: Time) -> Time {
        if self.has_spare {
            NEVER
        } else if self.here_at < turn_ends_at {
            self.elsewhere_at.max(turn_ends_at)
        } else {
            self.elsewhere_at
        }
    }
}
