//! Paces a consumer whose fetch buffer has megabytes. A smaller buffer never reaches these limits.
//!
//! A large response saves round trips, but it need not be in memory at once. While the program keeps up, the response waits in the
//! socket, and passes through the first [`WINDOW`] bytes of the buffer, which stay in the processor's cache. For a slower program,
//! or if the connection has other work, the buffer takes the rest of it.
//!
//! While a broker has more records, the next request leaves before the program has read the last ones. If the program
//! has been quick, it asks for more than the buffer takes at once.

use crate::base::ids::NodeId;
use crate::base::time::Time;
use crate::consumer::assignment::Assignment;
use crate::consumer::buffer::{Arrival, MAX_FETCH, SPEEDUP, WINDOW};
use crate::consumer::collector::Collector;
use crate::consumer::collector::sharing::HOLD;
use crate::consumer::request::ConsumerRequest;
use crate::context::Context;

impl Collector<'_> {
    /// Gives the buffer to the response to a Fetch request.
    pub(super) fn begin_response(
        &mut self,
        assignment: &mut Assignment<'_>,
        cx: &Context<'_>,
        request: &ConsumerRequest,
    ) {
        (self.buffer_user, self.paced_until) = (Some(request.connection), cx.now() + HOLD);
        self.has_new_batches = false;
        if self.buffer.used() > WINDOW && self.is_almost_read(assignment) {
            self.evict(assignment, cx, request.topic, usize::MAX);
        }
    }

    /// Returns the broker of a response that should wait until the program has read the buffered records.
    pub(in crate::consumer) fn paced_broker(
        &self,
        assignment: &Assignment<'_>,
        now: Time,
        request: &ConsumerRequest,
    ) -> Option<NodeId> {
        let is_paced = self.buffer.used() > WINDOW
            && now < self.paced_until
            && self.buffer.arrival() == Arrival::Header
            && self.buffer_user == Some(request.connection)
            // Otherwise, the program may be waiting for a topic that comes later in the response.
            && (assignment.subscriptions.values())
                .all(|known| known.cursor.is_some() && now < known.arrived_at + HOLD);
        is_paced.then(|| assignment.partitions.get(request.first)?.broker())?
    }

    /// Lets the buffer take the rest of the current response.
    pub(in crate::consumer) fn stop_pacing(&mut self) {
        self.paced_until = 0;
    }

    /// Returns `true` if the buffer is large, and has so few unread records that another response may follow them.
    pub(in crate::consumer) fn is_almost_read(&self, assignment: &Assignment<'_>) -> bool {
        let mut cursors = assignment.subscriptions.values().filter_map(|known| known.cursor);
        self.buffer.is_large() && cursors.all(|start| self.buffer.is_near_end(start as usize))
    }

    /// Lets all partitions be fetched before the buffer is empty. While one broker is read ahead, it never is.
    pub(in crate::consumer) fn allow_read_ahead(&mut self, assignment: &mut Assignment<'_>) {
        for partition in
            assignment.partitions.values_mut().filter(|known| known.requested_by().is_none())
        {
            let subscription = assignment.subscriptions.get(partition.topic());
            partition.set_reads_ahead(subscription.is_some_and(|known| !known.is_paused));
        }
    }

    /// Acts on a Fetch response that is complete. Returns `true` if it has brought records, and left others behind.
    pub(in crate::consumer) fn end_response(
        &mut self,
        assignment: &mut Assignment<'_>,
        cx: &Context<'_>,
        request: &ConsumerRequest,
    ) -> bool {
        let is_behind = self.buffer_user == Some(request.connection)
            && self.has_new_batches
            && assignment.seeks_end(request);
        if is_behind && cx.now() < self.paced_until {
            self.halvings = self.halvings.saturating_sub(1);
        }
        // At this pace, the larger response has to end in time too.
        let reserve = if self.is_quick { 0 } else { HOLD - HOLD / SPEEDUP as Time };
        self.is_quick = is_behind
            && !request.is_small
            && cx.now() + reserve < self.paced_until
            && self.buffer.usable() > MAX_FETCH
            && self.buffer.used() < MAX_FETCH / 2;
        is_behind
    }
}
