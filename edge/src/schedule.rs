//! The time and the broker of a connection's next work.

use crate::base::ids::{ConnectionId, NodeId};
use crate::base::time::{NEVER, Time};
use crate::context::Context;

/// The pending work of all parts, as one connection sees it.
pub(crate) struct Schedule {
    connection: ConnectionId,
    /// The broker that the connection serves, or served last.
    current: Option<NodeId>,
    next_broker: Option<NodeId>,
    has_work_here: bool,
    is_due: bool,
    wake_at: Time,
    priority_at: Time,
}

impl Schedule {
    pub(crate) const fn new(connection: ConnectionId, current: Option<NodeId>) -> Self {
        Self {
            connection,
            current,
            next_broker: None,
            has_work_here: false,
            is_due: false,
            wake_at: NEVER,
            priority_at: NEVER,
        }
    }

    /// Adds work for a broker, or for any broker if `node` is `None`. Its next request is due at `time`.
    #[inline(never)]
    pub(crate) fn add(&mut self, cx: &Context<'_>, node: Option<NodeId>, time: Time) {
        match time > cx.now() {
            true => self.wake_at = self.wake_at.min(time),
            false => self.is_due = true,
        }
        self.has_work_here |= node == self.current;
        // Brokers take turns in the order of their ids, so the current one comes last.
        let first = self.current.map_or(0, |current| current.get().wrapping_add(1));
        let distance = |node: NodeId| node.get().wrapping_sub(first) as u32;
        if let Some(node) = node
            && self.next_broker.is_none_or(|next| distance(node) < distance(next))
            && cx.brokers.contains(node)
            && !cx.brokers.is_served_by_other(self.connection, node)
        {
            self.next_broker = Some(node);
        }
    }

    /// Adds work that must not wait behind Produce and Fetch requests.
    pub(crate) fn add_priority(&mut self, cx: &Context<'_>, node: Option<NodeId>, time: Time) {
        if node.is_none() || node == self.current {
            self.priority_at = self.priority_at.min(time);
        }
        self.add(cx, node, time);
    }

    pub(crate) fn current_broker(&self) -> Option<NodeId> {
        self.current
    }

    /// Returns the broker to connect to next: one that has work, and that no other connection serves.
    pub(crate) fn next_broker(&self) -> Option<NodeId> {
        self.next_broker
    }

    /// Returns `true` if a request is due now, at any broker.
    pub(crate) fn is_due(&self) -> bool {
        self.is_due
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
        match self.next_broker {
            next if next.is_none() || next == self.current => NEVER,
            _ if self.has_work_here => turn_ends_at,
            _ => 0,
        }
    }
}
