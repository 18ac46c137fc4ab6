//! The example's groups of one member. tools/conformance/clients/server runs other people's consumers in them.

use super::Server;
use kafka_codec::api::{heartbeat::*, join_group::*, leave_group::*, offset_commit::*};
use kafka_codec::{Array, ErrorCode, Message};
use std::thread;
use std::time::Duration;

/// Returns the id of a new member.
fn join(server: &Server) -> Result<String, ErrorCode> {
    let protocols = [JoinGroupRequestProtocol { name: "range", ..Default::default() }];
    let request = JoinGroupRequest::new("g", Array::Items(&protocols));
    let body = server.call(4, &JoinGroupRequest { session_timeout_ms: 6_000, ..request });
    let response = JoinGroupResponse::decode(4, &body).unwrap();
    ErrorCode::check(response.error_code).map(|()| response.member_id.to_owned())
}

fn heartbeat(server: &Server, member_id: &str) -> Result<(), ErrorCode> {
    let body = server.call(2, &HeartbeatRequest { group_id: "g", member_id, ..Default::default() });
    ErrorCode::check(HeartbeatResponse::decode(2, &body).unwrap().error_code)
}

fn commit(server: &Server, member_id: &str) -> Result<(), ErrorCode> {
    let partitions = Array::Items(&[OffsetCommitRequestPartition::default()]);
    let topics = [OffsetCommitRequestTopic { name: "t", partitions, ..Default::default() }];
    let topics = Array::Items(&topics);
    let request = OffsetCommitRequest { group_id: "g", member_id, topics, ..Default::default() };
    let body = server.call(6, &request);
    let topic = OffsetCommitResponse::decode(6, &body).unwrap().topics.get(0).unwrap();
    ErrorCode::check(topic.partitions.get(0).unwrap().error_code)
}

#[test]
fn a_second_member_is_refused_until_the_first_leaves() {
    let server = Server::start();
    let member_id = &join(&server).unwrap();
    thread::scope(|scope| {
        let second = scope.spawn(|| join(&server));
        while !second.is_finished() {
            heartbeat(&server, member_id).unwrap();
            thread::sleep(Duration::from_millis(20));
        }
        assert_eq!(second.join().unwrap(), Err(ErrorCode::GroupMaxSizeReached));
    });
    assert_eq!(commit(&server, ""), Err(ErrorCode::UnknownMemberId));
    server.call(2, &LeaveGroupRequest { group_id: "g", member_id, ..Default::default() });
    assert_eq!(commit(&server, ""), Ok(()));
    assert!(join(&server).is_ok());
}

#[test]
fn a_silent_member_is_replaced_and_cannot_commit() {
    let server = Server::start();
    let (first, second) = (join(&server).unwrap(), join(&server).unwrap());
    assert_eq!(commit(&server, &first), Err(ErrorCode::UnknownMemberId));
    assert_eq!(commit(&server, &second), Ok(()));
}

#[test]
fn a_member_that_was_admitted_after_its_end_is_replaced_too() {
    let server = Server::start();
    join(&server).unwrap();
    thread::scope(|scope| {
        for waiting in [(); 2].map(|()| scope.spawn(|| join(&server))) {
            waiting.join().unwrap().unwrap();
        }
    });
}
