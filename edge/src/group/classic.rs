//! The classic group protocol. In each rebalance, all members give up their partitions and join again, and their leader assigns
//! the partitions.
//!
//! The members and the assignment arrive in the consumer's fetch buffer, which is free while the member has no partitions.

use crate::base::bytes::copy;
use crate::base::ids::ConnectionId;
use crate::base::time::Time;
use crate::base::wakers::Interest;
use crate::connection::request::{Api, RequestWriter};
use crate::connection::response::Response;
use crate::consumer::Consumer;
use crate::context::Context;
use crate::group::assignor::RangeAssignor;
use crate::group::{Member, Stage};
use crate::status::cause::{Cause, Limit};
use crate::status::problems::Scope;
use kafka_codec::api::data::consumer_protocol_assignment::{
    ConsumerProtocolAssignment, TopicPartition,
};
use kafka_codec::api::data::consumer_protocol_subscription::ConsumerProtocolSubscription;
use kafka_codec::api::heartbeat::{HeartbeatRequest, HeartbeatResponse};
use kafka_codec::api::join_group::{
    JoinGroupRequest, JoinGroupRequestProtocol, JoinGroupResponse, JoinGroupResponseMember,
};
use kafka_codec::api::leave_group::{LeaveGroupRequest, LeaveGroupResponse};
use kafka_codec::api::sync_group::{
    SyncGroupRequest, SyncGroupRequestAssignment, SyncGroupResponse,
};
use kafka_codec::pinned::{self, Source, StrBytes};
use kafka_codec::{Array, Chunk, ErrorCode, EventKind, Message, Mode, Pinned, compose};

/// The number of heartbeats in a session timeout.
pub(super) const HEARTBEATS: u32 = 9;

/// The number of turns for which the leader waits for the metadata of topics that only others subscribe to.
const METADATA_TURNS: Time = 5;

/// The time after which a member checks again whether memory or metadata has arrived.
const RECHECK: Time = 100;

/// The version of subscriptions and assignments that the client writes.
const VERSION: u8 = 0;

static JOIN: Api<JoinGroupRequest<'_>, 2, 4> = Api::new()
    .throttle(JoinGroupResponse::throttle_time_ms.id())
    .error(JoinGroupResponse::error_code.id());

static SYNC: Api<SyncGroupRequest<'_>, 0, 2> = Api::new()
    .throttle(SyncGroupResponse::throttle_time_ms.id())
    .error(SyncGroupResponse::error_code.id());

static HEARTBEAT: Api<HeartbeatRequest<'_>, 0, 2> = Api::new()
    .throttle(HeartbeatResponse::throttle_time_ms.id())
    .error(HeartbeatResponse::error_code.id());

static LEAVE: Api<LeaveGroupRequest<'_>, 0, 2> =
    Api::new().throttle(LeaveGroupResponse::throttle_time_ms.id());

/// A request of the classic protocol in flight. The lengths count what its response has put into the scratch memory.
pub(crate) enum ClassicRequest {
    Join { generation: i32, members_len: usize },
    Sync { assignment_len: usize },
    Heartbeat,
    Leave,
}

impl Member<'_> {
    pub(super) fn poll_classic(
        &mut self,
        cx: &mut Context<'_>,
        consumer: &mut Consumer<'_>,
        connection: ConnectionId,
        out: &mut RequestWriter<'_>,
    ) -> Option<ClassicRequest> {
        if self.stage == Stage::Stable
            && !self.is_reconciled
            && !consumer.assignment().has_revoked()
        {
            self.rejoin(cx, consumer);
            if !consumer.assignment().has_revoked() {
                self.stage = Stage::Unjoined;
            }
            cx.wake(Interest::Network);
            return None;
        }
        if matches!(self.stage, Stage::Unjoined | Stage::Joining)
            && consumer.reserve_scratch(cx, connection)
        {
            return Some(self.write_join(cx, consumer, out));
        }
        let (group_id, member_id) =
            (StrBytes(cx.strings.get(self.group_id)), StrBytes(self.id.get(cx)));
        match self.stage {
            Stage::Syncing { members_len, deadline }
                if cx.now() >= deadline || !self.assignor.lacks_metadata(cx) =>
            {
                self.write_sync(cx, consumer, members_len, out)
            }
            Stage::Unjoined | Stage::Joining | Stage::Syncing { .. } => {
                self.paused_until = cx.now() + RECHECK;
                None
            }
            Stage::Stable => {
                let request =
                    compose!(HeartbeatRequest { group_id, generation_id: self.epoch, member_id });
                out.write(cx, &HEARTBEAT, request);
                Some(ClassicRequest::Heartbeat)
            }
            Stage::Leaving => {
                out.write(cx, &LEAVE, compose!(LeaveGroupRequest { group_id, member_id }));
                Some(ClassicRequest::Leave)
            }
        }
    }

    fn session_timeout(&self, cx: &Context<'_>) -> u32 {
        cx.timing.session_timeout().min(self.max_session_timeout)
    }

    /// Returns the time in which the member rejoins. It learns of a rebalance only at a heartbeat, which can take a session.
    fn rebalance_timeout(&self, cx: &Context<'_>, consumer: &Consumer<'_>) -> Time {
        consumer.assignment().max_poll_interval().max(self.session_timeout(cx).into())
    }

    /// Writes JoinGroup. The response comes once all members have joined.
    fn write_join(
        &mut self,
        cx: &Context<'_>,
        consumer: &Consumer<'_>,
        out: &mut RequestWriter<'_>,
    ) -> ClassicRequest {
        let metadata = pinned::in_place(|room| {
            let topics = pinned::from_iter(
                consumer.assignment().topics().map(|topic| StrBytes(cx.topic_name(topic))),
            );
            encode_embedded::<ConsumerProtocolSubscription<'_>>(
                compose!(ConsumerProtocolSubscription { topics }),
                room,
            )
        });
        let request = compose!(JoinGroupRequest {
            group_id: StrBytes(cx.strings.get(self.group_id)),
            session_timeout_ms: self.session_timeout(cx) as i32,
            rebalance_timeout_ms: self.rebalance_timeout(cx, consumer) as i32,
            member_id: StrBytes(self.id.get(cx)),
            protocol_type: "consumer",
            protocols: [compose!(JoinGroupRequestProtocol { name: RangeAssignor::NAME, metadata })],
        });
        out.write(cx, &JOIN, request);
        out.allow_hold(self.rebalance_timeout(cx, consumer));
        self.heartbeat_interval = (self.session_timeout(cx) / HEARTBEATS).into();
        (self.stage, self.is_reconciled) = (Stage::Joining, true);
        ClassicRequest::Join { generation: 0, members_len: 0 }
    }

    /// Writes SyncGroup, which asks for the member's partitions. That of the leader has the assignments of all.
    fn write_sync(
        &mut self,
        cx: &mut Context<'_>,
        consumer: &mut Consumer<'_>,
        members_len: usize,
        out: &mut RequestWriter<'_>,
    ) -> Option<ClassicRequest> {
        let stashed = consumer.scratch().0.get(..members_len).unwrap_or_default();
        let assignments = pinned::from_fn(|assignments| {
            for (id, topics) in members(stashed) {
                let assignment = pinned::in_place(|room| {
                    encode_assignment(cx, &mut self.assignor, topics, room)
                });
                assignments.push(compose!(SyncGroupRequestAssignment {
                    member_id: StrBytes(id),
                    assignment
                }));
            }
        });
        let request = compose!(SyncGroupRequest {
            group_id: StrBytes(cx.strings.get(self.group_id)),
            generation_id: self.epoch,
            member_id: StrBytes(self.id.get(cx)),
            // These versions lack both fields.
            protocol_type: None,
            protocol_name: None,
            assignments,
        });
        out.write(cx, &SYNC, request);
        // The leader has to respond within its session.
        out.allow_hold(self.session_timeout(cx).into());
        if !out.fits() {
            self.resign(cx, consumer, Limit::RequestBuffer);
            return None;
        }
        Some(ClassicRequest::Sync { assignment_len: 0 })
    }

    pub(super) fn handle_classic(
        &mut self,
        cx: &mut Context<'_>,
        consumer: &mut Consumer<'_>,
        request: &mut ClassicRequest,
        response: Response<'_>,
    ) {
        use ClassicRequest::{Heartbeat, Join, Leave, Sync};
        match (request, response) {
            (Join { generation, members_len }, Response::Field(field)) => match *field {
                EventKind::I32(JoinGroupResponse::generation_id, id) => *generation = id,
                EventKind::Str(JoinGroupResponse::member_id, chunk) => {
                    self.id.handle_chunk(cx, chunk)
                }
                // Only the leader gets these.
                EventKind::Str(JoinGroupResponseMember::member_id, chunk)
                | EventKind::Bytes(JoinGroupResponseMember::metadata, chunk) => {
                    stash(consumer.scratch().0, members_len, chunk);
                }
                _ => {}
            },
            (Join { generation, members_len }, Response::Complete(error)) => {
                self.handle_error_code(cx, consumer, error);
                match error {
                    ErrorCode::None => self.handle_joined(cx, consumer, *generation, *members_len),
                    _ => self.end_rebalance(cx, consumer),
                }
            }
            (Sync { assignment_len }, Response::Field(field)) => {
                if let EventKind::Bytes(SyncGroupResponse::assignment, chunk) = *field {
                    stash(consumer.scratch().0, assignment_len, chunk);
                }
            }
            (Sync { assignment_len }, Response::Complete(error)) => {
                self.handle_error_code(cx, consumer, error);
                if error == ErrorCode::None {
                    self.handle_synced(cx, consumer, *assignment_len);
                }
                self.end_rebalance(cx, consumer);
            }
            (Join { .. } | Sync { .. }, Response::Lost) => self.end_rebalance(cx, consumer),
            (Heartbeat, Response::Complete(error)) => {
                self.handle_error_code(cx, consumer, error);
                if matches!(error, ErrorCode::None | ErrorCode::RebalanceInProgress) {
                    self.renew(cx, consumer);
                }
            }
            (Leave, Response::Complete(_)) => self.handle_left(cx, consumer),
            (Heartbeat | Leave, Response::Field(_) | Response::Lost) => {}
        }
    }

    fn handle_joined(
        &mut self,
        cx: &mut Context<'_>,
        consumer: &mut Consumer<'_>,
        generation: i32,
        members_len: usize,
    ) {
        self.epoch = generation;
        let deadline = cx.now() + METADATA_TURNS * cx.timing.turn();
        self.stage = Stage::Syncing { members_len, deadline };
        self.assignor.clear();
        cx.resolve(Scope::GroupLeader);
        let Some(stashed) = consumer.scratch().0.get(..members_len) else {
            return self.resign(cx, consumer, Limit::FetchBuffer);
        };
        let added = members(stashed).try_for_each(|(_, topics)| {
            topics.iter().try_for_each(|name| self.assignor.add_subscriber(cx, name))
        });
        if let Err(limit) = added {
            // Nobody would read the topics that are left out.
            self.assignor.undo(cx);
            self.resign(cx, consumer, limit);
        }
    }

    fn handle_synced(
        &mut self,
        cx: &mut Context<'_>,
        consumer: &mut Consumer<'_>,
        assignment_len: usize,
    ) {
        if assignment_len > consumer.scratch().0.len() {
            return self.resign(cx, consumer, Limit::FetchBuffer);
        }
        let (scratch, assignment) = consumer.scratch();
        assignment.begin_assignment(cx);
        let stashed = unstash(&mut scratch.get(..assignment_len).unwrap_or_default());
        for assigned in partitions_of(stashed.unwrap_or_default()) {
            let Ok(topic) = cx.intern_topic(assigned.topic.as_bytes()) else { continue };
            for index in assigned.partitions {
                assignment.assign(cx, topic, index);
            }
        }
        assignment.end_assignment(cx);
        // The session begins with the end of the rebalance.
        self.asked_at = cx.now();
        self.renew(cx, consumer);
    }

    /// Leaves the group for a while, since there is too little memory for the rebalance.
    fn resign(&mut self, cx: &mut Context<'_>, consumer: &mut Consumer<'_>, limit: Limit) {
        cx.raise(Scope::GroupLeader, Cause::Limit(limit));
        self.end_rebalance(cx, consumer);
        // The longest backoff, so that another member becomes the leader.
        (self.stage, self.failures) = (Stage::Leaving, u8::MAX);
    }

    /// Returns the scratch memory. A member that has not got its partitions has to join again.
    fn end_rebalance(&mut self, cx: &mut Context<'_>, consumer: &mut Consumer<'_>) {
        consumer.release_scratch();
        self.abort_join();
        cx.wake(Interest::Network);
    }
}

/// Appends a chunk of a field to the first `len` bytes of `scratch`, each field after its size. Without room, only counts it.
fn stash(scratch: &mut [u8], len: &mut usize, chunk: Chunk<'_>) {
    let mut append =
        |bytes: &[u8]| *len += copy(bytes, scratch.get_mut(*len..).unwrap_or_default());
    if chunk.is_first {
        append(&chunk.total().to_le_bytes());
    }
    append(chunk.bytes);
}

/// Removes the first of the fields that [`stash`] has written, and returns it.
fn unstash<'s>(stashed: &mut &'s [u8]) -> Option<&'s [u8]> {
    let (size, rest) = stashed.split_first_chunk()?;
    let (field, rest) = rest.split_at_checked(u32::from_le_bytes(*size) as usize)?;
    *stashed = rest;
    Some(field)
}

/// Encodes the assignment of the next member, which subscribes to `topics`.
fn encode_assignment(
    cx: &Context<'_>,
    assignor: &mut RangeAssignor<'_>,
    topics: Array<'_, &str>,
    room: &mut [u8],
) -> kafka_codec::Result<usize> {
    let assigned_partitions = pinned::from_iter(topics.iter().map(|topic| {
        let partitions = pinned::from_iter(assignor.next_range(cx, topic));
        compose!(TopicPartition { topic, partitions })
    }));
    let assignment = compose!(ConsumerProtocolAssignment { assigned_partitions });
    encode_embedded::<ConsumerProtocolAssignment<'_>>(assignment, room)
}

/// Encodes a subscription or an assignment, after its version.
fn encode_embedded<'a, M: Message<'static>>(
    message: impl Source<M::With<'a>, Pinned<M, VERSION>>,
    room: &mut [u8],
) -> kafka_codec::Result<usize> {
    let start = copy(&i16::from(VERSION).to_be_bytes(), room);
    let body = room.get_mut(start..).unwrap_or_default();
    Ok(start + Pinned::<M, VERSION>::NEWEST.encode(message, body)?)
}

/// Returns the id and the topics of each stashed member.
fn members(mut stashed: &[u8]) -> impl Iterator<Item = (&[u8], Array<'_, &str>)> {
    core::iter::from_fn(move || Some((unstash(&mut stashed)?, topics_of(unstash(&mut stashed)?))))
}

fn topics_of(subscription: &[u8]) -> Array<'_, &str> {
    let decoded = ConsumerProtocolSubscription::decode_prefix(
        Mode::default(),
        0,
        without_version(subscription),
    );
    decoded.map(|(subscription, _)| subscription.topics).unwrap_or_default()
}

fn partitions_of(assignment: &[u8]) -> Array<'_, TopicPartition<'_>> {
    let decoded =
        ConsumerProtocolAssignment::decode_prefix(Mode::default(), 0, without_version(assignment));
    decoded.map(|(assignment, _)| assignment.assigned_partitions).unwrap_or_default()
}

/// Skips the version of a subscription or an assignment. Later versions only add fields.
fn without_version(data: &[u8]) -> &[u8] {
    data.get(size_of::<i16>()..).unwrap_or_default()
}
