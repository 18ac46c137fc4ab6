//! The requests of members of groups.

use super::call::{Call, Handled};
use super::offsets::check_group_access;
use super::pending::{Outcome, Wait};
use crate::error::{Result, ensure};
use crate::groups::{Classic, Joined, Membership, Name, check_heartbeat};
use crate::settings::Release;
use crate::state::State;
use crate::time::Time;
use crate::topics::Key;
use kafka_codec::ErrorCode;
use kafka_codec::api::consumer_group_heartbeat::response::{Assignment, TopicPartitions};
use kafka_codec::api::consumer_group_heartbeat::*;
use kafka_codec::api::heartbeat::*;
use kafka_codec::api::join_group::*;
use kafka_codec::api::leave_group::*;
use kafka_codec::api::sync_group::*;

/// The allowed lengths of a session (`group.min.session.timeout.ms` to `group.max.session.timeout.ms`).
const SESSIONS: std::ops::RangeInclusive<i32> = 6_000..=1_800_000;
/// The interval in which members of the new protocol have to send heartbeats.
const HEARTBEAT_INTERVAL_MS: i32 = 5_000;

/// Checks if a request of a classic member has gone to the right broker.
fn check_group(state: &State, call: &Call, id: &str) -> Result {
    ensure(!id.is_empty(), ErrorCode::InvalidGroupId)?;
    check_group_access(state, call, id)
}

/// Returns the members of a classic group.
fn classic<'a>(state: &'a mut State, call: &Call, id: &str) -> Result<&'a mut Classic> {
    check_group(state, call, id)?;
    state.groups.classic(id)
}

pub(super) fn join_group(state: &mut State, call: &Call) -> Handled {
    let request: JoinGroupRequest = call.decode()?;
    // The ids of Kafka end with a random UUID.
    let client = request.group_instance_id.or(call.frame().header.client_id);
    let new_id = format!("{}-{:032x}", client.unwrap_or_default(), state.next_id());
    let joined = match call.waited() {
        Wait::Join { member_id } => Ok(Joined { id: member_id, old_leader: None }),
        _ => join(state, call, &request, &new_id),
    };
    let Joined { id, old_leader } = match joined {
        Ok(joined) => joined,
        Err(error) => {
            let is_new = error == ErrorCode::MemberIdRequired;
            return call.respond(&new!(JoinGroupResponse {
                error_code: call.code(error),
                protocol_name: (call.version() < 7).then_some(""),
                member_id: if is_new { &new_id } else { request.member_id }
            }));
        }
    };
    let group = classic(state, call, request.group_id)?;
    if !group.has_answer(Name { id: &id, instance_id: request.group_instance_id })? {
        return Ok(Outcome::Wait(Wait::Join { member_id: id }, Time::MAX));
    }
    // Before version 9, a leader cannot be told to skip the assignment. So it is told that its old id leads.
    let hides_leader = old_leader.is_some() && call.version() < 9;
    let is_leader = id == group.leader() && !hides_leader;
    let protocol = group.protocol();
    let members = call.list(group.members().iter().filter(|_| is_leader).map(|member| {
        new!(JoinGroupResponseMember {
            member_id: member.id(),
            group_instance_id: member.instance_id(),
            metadata: protocol.and_then(|name| member.metadata(name)).unwrap_or_default()
        })
    }));
    call.respond(&new!(JoinGroupResponse {
        generation_id: group.generation(),
        protocol_type: group.protocol_type(),
        protocol_name: protocol,
        leader: old_leader.as_deref().filter(|_| hides_leader).unwrap_or(group.leader()),
        skip_assignment: old_leader.is_some() && !hides_leader,
        member_id: &id,
        members
    }))
}

/// Adds a member to a group, which need not exist.
fn join(
    state: &mut State,
    call: &Call,
    request: &JoinGroupRequest,
    new_id: &str,
) -> Result<Joined> {
    check_group(state, call, request.group_id)?;
    let has_right_session = SESSIONS.contains(&request.session_timeout_ms);
    ensure(has_right_session, ErrorCode::InvalidSessionTimeout)?;
    state.groups.join(request, call.version(), new_id, state.now())
}

pub(super) fn sync_group(state: &mut State, call: &Call) -> Handled {
    let request: SyncGroupRequest = call.decode()?;
    let now = state.now();
    let has_protocol = request.protocol_type.is_some() && request.protocol_name.is_some();
    ensure(has_protocol || call.version() < 5, ErrorCode::InconsistentGroupProtocol)?;
    let group = classic(state, call, request.group_id)?;
    let (protocol_type, protocol_name) =
        (group.protocol_type().map(String::from), group.protocol().map(String::from));
    let Some(assignment) = group.sync(&request, now)? else {
        return Ok(Outcome::Wait(Wait::Sync, Time::MAX));
    };
    call.respond(&new!(SyncGroupResponse {
        protocol_type: protocol_type.as_deref(),
        protocol_name: protocol_name.as_deref(),
        assignment
    }))
}

pub(super) fn heartbeat(state: &mut State, call: &Call) -> Handled {
    let request: HeartbeatRequest = call.decode()?;
    let (now, name) =
        (state.now(), Name { id: request.member_id, instance_id: request.group_instance_id });
    classic(state, call, request.group_id)?.heartbeat(name, request.generation_id, now)?;
    call.respond(&HeartbeatResponse::default())
}

pub(super) fn leave_group(state: &mut State, call: &Call) -> Handled {
    let request: LeaveGroupRequest = call.decode()?;
    check_group(state, call, request.group_id)?;
    let only = [new!(MemberIdentity { member_id: request.member_id })];
    let members = if call.version() < 3 { (&only).into() } else { request.members };
    let now = state.now();
    let members = call.list(members.iter().map(|member| {
        let (member_id, group_instance_id) = (member.member_id, member.group_instance_id);
        let group = classic(state, call, request.group_id);
        let left = group.and_then(|group| {
            group.leave(Name { id: member_id, instance_id: group_instance_id }, now)
        });
        let error_code = call.code_of(&left);
        new!(MemberResponse { member_id, group_instance_id, error_code })
    }));
    if call.version() < 3 {
        ensure(!call.error().is_error(), call.error())?;
        return call.respond(&LeaveGroupResponse::default());
    }
    call.respond(&new!(LeaveGroupResponse { members }))
}

pub(super) fn consumer_group_heartbeat(state: &mut State, call: &Call) -> Handled {
    let mut request: ConsumerGroupHeartbeatRequest = call.decode()?;
    let new_id = format!("{:032x}", state.next_id());
    if call.version() == 0 && request.member_epoch == 0 && request.member_id.is_empty() {
        request.member_id = &new_id;
    }
    ensure(state.settings().release != Release::V3_9, ErrorCode::UnsupportedVersion)?;
    check_heartbeat(&request)?;
    check_group_access(state, call, request.group_id)?;
    let Membership { epoch: member_epoch, assignment } =
        state.groups.heartbeat(&request, &state.topics, state.now())?;
    let assignment = assignment.map(|parts| {
        let parts: Vec<_> =
            parts.iter().map(|(id, index)| (new!(Key { id: *id }), *index)).collect();
        let topic_partitions = call.topics(&parts, |Key { id: topic_id, .. }, partitions| {
            new!(TopicPartitions { topic_id, partitions })
        });
        new!(Assignment { topic_partitions })
    });
    call.respond(&new!(ConsumerGroupHeartbeatResponse {
        member_id: Some(request.member_id),
        member_epoch,
        heartbeat_interval_ms: if member_epoch < 0 { 0 } else { HEARTBEAT_INTERVAL_MS },
        assignment
    }))
}
