//! Finds the group's coordinator, and decides which request it gets next.

use crate::base::ids::{ConnectionId, NodeId};
use crate::base::time::{NEVER, Time};
use crate::base::wakers::Interest;
use crate::cluster::address::Address;
use crate::connection::request::{Api, RequestWriter};
use crate::connection::response::Response;
use crate::consumer::Consumer;
use crate::context::Context;
use crate::group::classic::ClassicRequest;
use crate::group::consumer_protocol::HeartbeatRequest;
use crate::group::offsets::OffsetsRequest;
use crate::group::{Member, Protocol, Stage};
use crate::schedule::Schedule;
use kafka_codec::api::find_coordinator::{FindCoordinatorRequest, FindCoordinatorResponse};
use kafka_codec::pinned::StrBytes;
use kafka_codec::{ErrorCode, EventKind, compose};

/// The number of heartbeats that may be missed while the connection serves another broker. The session times out after nine.
const SKIPPED_HEARTBEATS: Time = 2;

/// The time for which other connections leave FindCoordinator to the one that has sent it.
const LOOKUP_CLAIM: Time = 1_000;

static FIND_COORDINATOR: Api<FindCoordinatorRequest<'_>, 1, 2> = Api::new()
    .throttle(FindCoordinatorResponse::throttle_time_ms.id())
    .error(FindCoordinatorResponse::error_code.id());

/// A request of the member in flight.
pub(crate) enum GroupRequest {
    /// Has the node that the response has named.
    FindCoordinator(Option<NodeId>),
    Heartbeat(HeartbeatRequest),
    Classic(ClassicRequest),
    Offsets(OffsetsRequest),
}

impl GroupRequest {
    /// Returns `true` if a response shows that the connection gets the member's work done.
    pub(crate) fn is_work(&self) -> bool {
        !matches!(self, Self::FindCoordinator(_) | Self::Classic(ClassicRequest::Leave))
    }
}

impl Member<'_> {
    pub(crate) fn schedule(
        &self,
        cx: &Context<'_>,
        consumer: &Consumer<'_>,
        schedule: &mut Schedule,
    ) {
        let time = self.next_request_at(consumer, schedule.current_broker());
        // The connection moves to the coordinator only once the request is due.
        schedule.add_priority(cx, self.coordinator.filter(|_| cx.now() >= time), time);
    }

    /// Returns the time of the next request, for a connection to `node`.
    fn next_request_at(&self, consumer: &Consumer<'_>, node: Option<NodeId>) -> Time {
        let has_work = consumer.assignment().topics().next().is_some() || self.departure.is_some();
        if !has_work || !consumer.assignment().is_started() || self.has_left() {
            return NEVER;
        }
        let is_settled =
            self.stage == Stage::Stable && self.is_reconciled && self.departure.is_none();
        let mut time =
            if self.coordinator.is_none() || !is_settled && !consumer.assignment().has_revoked() {
                0
            } else if node == self.coordinator {
                self.heartbeat_at
            } else {
                self.heartbeat_at + SKIPPED_HEARTBEATS * self.heartbeat_interval
            };
        for partition in consumer.assignment().partitions() {
            if partition.awaits_group_offset() {
                time = 0;
            }
            time = time.min(consumer.assignment().coordinator_due_at(partition).unwrap_or(NEVER));
        }
        time.max(self.paused_until)
    }

    /// Writes the member's next request, if one is due and `node` is the broker for it.
    pub(crate) fn poll_request(
        &mut self,
        cx: &mut Context<'_>,
        consumer: &mut Consumer<'_>,
        connection: ConnectionId,
        node: Option<NodeId>,
        out: &mut RequestWriter<'_>,
    ) -> Option<GroupRequest> {
        if cx.now() < self.next_request_at(consumer, node) {
            return None;
        }
        if self.coordinator.is_none() {
            self.paused_until = cx.now() + LOOKUP_CLAIM;
            let key = StrBytes(cx.strings.get(self.group_id));
            out.write(cx, &FIND_COORDINATOR, compose!(FindCoordinatorRequest { key }));
            return Some(GroupRequest::FindCoordinator(None));
        }
        if self.coordinator != node {
            return None;
        }
        if let Some(reason) = self
            .departure
            .filter(|_| consumer.assignment().partitions().any(|known| !known.is_revoked()))
        {
            // A response has brought partitions since the member began to leave.
            self.depart(cx, consumer, reason);
        }
        let is_heartbeat_due = self.stage == Stage::Stable && cx.now() >= self.heartbeat_at;
        if is_heartbeat_due {
            // In a healthy rebalance, the program has committed by the next heartbeat.
            consumer.assignment().report_holdups(cx);
        } else {
            if let Some(request) = self.poll_offset_commit(cx, consumer, out) {
                return Some(GroupRequest::Offsets(request));
            }
            consumer.assignment_mut().give_up_revoked(cx);
            if let Some(request) = self.poll_offset_fetch(cx, consumer, out) {
                return Some(GroupRequest::Offsets(request));
            }
            if consumer.assignment().has_revoked() {
                return None;
            }
            if self.departure.is_some() && !self.id.is_empty() {
                self.abort_sync(consumer);
                self.stage = Stage::Leaving;
            }
        }
        if self.stage == Stage::Unjoined
            && !self.is_protocol_forced
            && cx.timing.has_own_session_timeout()
        {
            self.protocol = Protocol::Classic;
        }
        if !matches!(self.stage, Stage::Syncing { .. }) {
            self.asked_at = cx.now();
        }
        match self.protocol {
            Protocol::Consumer => {
                self.poll_heartbeat(cx, consumer, out).map(GroupRequest::Heartbeat)
            }
            Protocol::Classic => {
                self.poll_classic(cx, consumer, connection, out).map(GroupRequest::Classic)
            }
        }
    }

    /// Handles a response. Returns the coordinator when it is found, with its address in `address`.
    pub(crate) fn handle_response(
        &mut self,
        cx: &mut Context<'_>,
        consumer: &mut Consumer<'_>,
        request: &mut GroupRequest,
        response: Response<'_>,
        address: &mut Address,
    ) -> Option<NodeId> {
        match (request, response) {
            (GroupRequest::Heartbeat(request), _) => {
                self.handle_heartbeat(cx, consumer, request, response)
            }
            (GroupRequest::Classic(request), _) => {
                self.handle_classic(cx, consumer, request, response)
            }
            (GroupRequest::Offsets(request), _) => {
                self.handle_offsets(cx, consumer, request, response)
            }
            (GroupRequest::FindCoordinator(node), Response::Field(field)) => match *field {
                EventKind::I32(FindCoordinatorResponse::node_id, id) => {
                    *node = NodeId::new(id);
                    address.clear();
                }
                EventKind::Str(FindCoordinatorResponse::host, chunk) => {
                    address.push_host(chunk.bytes)
                }
                EventKind::I32(FindCoordinatorResponse::port, port) => address.set_port(port),
                _ => {}
            },
            (GroupRequest::FindCoordinator(node), Response::Complete(error)) => {
                cx.wake(Interest::Network);
                match (error, *node) {
                    (ErrorCode::None, Some(_)) => {
                        // The failures stay, since the cluster may have named the same coordinator as before.
                        (self.coordinator, self.paused_until) = (*node, 0);
                        return *node;
                    }
                    (ErrorCode::None, None) => {
                        self.handle_error_code(cx, consumer, ErrorCode::CoordinatorNotAvailable)
                    }
                    _ => self.handle_error_code(cx, consumer, error),
                }
            }
            (GroupRequest::FindCoordinator(_), Response::Lost) => {}
        }
        None
    }
}
