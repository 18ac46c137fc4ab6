//! The history of a group tells why it rebalances.

use super::wire::{self, BROKER, CLIENT, Connection, Format};
use super::{Read, read, request, response};
use kafka_codec::api::heartbeat::{HeartbeatRequest, HeartbeatResponse};
use kafka_codec::api::join_group::{JoinGroupRequest, JoinGroupResponse};
use kafka_codec::api::leave_group::{LeaveGroupRequest, LeaveGroupResponse, MemberIdentity};
use kafka_codec::{Array, ErrorCode};

/// A consumer with its connection.
struct Consumer {
    connection: Connection,
    member_id: &'static str,
    id: i32,
}

impl Consumer {
    fn new(port: u16, member_id: &'static str) -> Self {
        let connection = Connection::open(&format!("10.0.0.1:{port}"), "10.0.0.2:9092", [0; 2]);
        Self { connection, member_id, id: 0 }
    }

    fn call(&mut self, millis: u64, request: &[u8], response: &[u8]) {
        self.connection.at(millis);
        self.connection.send(CLIENT, request, 10_000);
        self.connection.send(BROKER, response, 10_000);
        self.id += 1;
    }

    fn join(&mut self, millis: u64, generation_id: i32, reason: Option<&str>) {
        let member_id = self.member_id;
        let join = JoinGroupRequest {
            member_id,
            session_timeout_ms: 10_000,
            reason,
            ..JoinGroupRequest::new("payments", Array::default())
        };
        let joined = JoinGroupResponse { member_id, generation_id, ..Default::default() };
        self.call(millis, &request(9, self.id, &join), &response(9, self.id, &joined));
    }

    fn heartbeat(&mut self, millis: u64, error: ErrorCode) {
        let heartbeat = HeartbeatRequest {
            group_id: "payments",
            member_id: self.member_id,
            ..Default::default()
        };
        let answer = HeartbeatResponse { error_code: error.code(), ..Default::default() };
        self.call(millis, &request(4, self.id, &heartbeat), &response(4, self.id, &answer));
    }

    fn leave(&mut self, millis: u64, reason: &str) {
        let member = [MemberIdentity {
            member_id: self.member_id,
            reason: Some(reason),
            ..Default::default()
        }];
        let leave = LeaveGroupRequest {
            group_id: "payments",
            members: Array::Items(&member),
            ..Default::default()
        };
        self.call(
            millis,
            &request(5, self.id, &leave),
            &response(5, self.id, &LeaveGroupResponse::default()),
        );
    }
}

/// Reads the connections of all consumers.
fn read_all(consumers: &[Consumer]) -> Read {
    let segments = consumers.iter().flat_map(|consumer| &consumer.connection.segments);
    let mut segments: Vec<_> = segments.cloned().collect();
    segments.sort_by_key(|segment| segment.time);
    read(&wire::capture(&segments, Format::default()), &[], 1 << 20)
}

#[test]
fn a_rebalance_has_a_reason() {
    let (mut a, mut b) = (Consumer::new(50_001, "a"), Consumer::new(50_002, "b"));
    a.join(1_000, 1, None);
    a.heartbeat(2_000, ErrorCode::None);
    b.join(3_000, 2, Some("new\x1b[2J topic"));
    a.heartbeat(4_000, ErrorCode::RebalanceInProgress);
    a.join(4_100, 2, None);
    // The other one is silent from now on, for longer than its session timeout.
    for second in 5..16 {
        a.heartbeat(
            second * 1_000,
            if second < 15 { ErrorCode::None } else { ErrorCode::RebalanceInProgress },
        );
    }
    a.join(15_100, 3, None);
    a.leave(20_000, "consumer poll timeout has expired.");
    let read = read_all(&[a, b]);
    assert_eq!(
        read.groups,
        "Group payments\n\
         18:42:35.000 me#1 at 10.0.0.1 joins\n\
         18:42:35.002 generation 1 begins, since me#1 has joined\n\
         18:42:37.000 me#2 at 10.0.0.1 joins: new\u{fffd}[2J topic\n\
         18:42:37.002 generation 2 begins, since me#2 has joined\n\
         18:42:38.002 me#1 has to join again (REBALANCE_IN_PROGRESS)\n\
         18:42:49.002 me#2 is connected, but silent for 12 s: its session has ended\n\
         18:42:49.002 me#1 has to join again (REBALANCE_IN_PROGRESS)\n\
         18:42:49.102 generation 3 begins, since the session of me#2 has ended\n\
         18:42:54.000 me#1 leaves: no poll within max.poll.interval.ms=300000\n"
    );
}

#[test]
fn a_process_that_ends_is_told_from_one_that_hangs() {
    let (mut a, mut b) = (Consumer::new(50_001, "a"), Consumer::new(50_002, "b"));
    let mut c = Consumer::new(50_003, "c");
    a.join(1_000, 1, None);
    b.join(2_000, 2, None);
    b.connection.close();
    c.join(3_000, 3, None);
    c.leave(4_000, "");
    c.connection.close();
    a.heartbeat(9_000, ErrorCode::None);
    a.heartbeat(14_000, ErrorCode::RebalanceInProgress);
    let read = read_all(&[a, b, c]);
    let of_b: Vec<_> = read.groups.lines().filter(|line| line.contains(" me#2 ")).collect();
    assert_eq!(
        of_b[2..],
        [
            "18:42:36.004 me#2 closes its connection without leaving the group",
            "18:42:48.002 me#2 has not come back: its session has ended",
        ]
    );
    assert!(read.groups.contains(" me#3 leaves\n18:42:48.002 "), "{}", read.groups);
}

#[test]
fn a_member_whose_requests_cannot_be_read_is_not_accused() {
    for closes in [false, true] {
        let (mut a, mut b) = (Consumer::new(50_001, "a"), Consumer::new(50_002, "b"));
        a.join(1_000, 1, None);
        b.join(2_000, 2, None);
        // This is a LeaveGroup request in an unknown version.
        let (request, response) = super::newer::call([13, 50], 1, Some("me"), 10);
        b.call(3_000, &request, &response);
        if closes {
            b.connection.close();
        }
        a.heartbeat(14_000, ErrorCode::RebalanceInProgress);
        let groups = read_all(&[a, b]).groups;
        assert!(
            groups.contains(
                "me#2 is silent, or the capture lacks its requests, or they cannot be read"
            ),
            "{groups}"
        );
        assert!(!groups.contains("without leaving") && !groups.contains("ended"), "{groups}");
    }
}

#[test]
fn members_keep_their_name_on_other_connections() {
    let (mut a, mut b) = (Consumer::new(50_001, "a"), Consumer::new(50_002, "a"));
    let join = JoinGroupRequest {
        session_timeout_ms: 10_000,
        ..JoinGroupRequest::new("payments", Array::default())
    };
    let joined =
        JoinGroupResponse { member_id: "a", protocol_name: Some(""), ..Default::default() };
    a.call(1_000, &request(3, 0, &join), &response(3, 0, &joined));
    b.leave(2_000, "");
    let read = read_all(&[a, b]);
    assert!(read.groups.ends_with("me#1 leaves\n"), "{}", read.groups);
}

#[test]
fn late_responses_do_not_bring_a_member_back() {
    let (mut a, mut b) = (Consumer::new(50_001, "a"), Consumer::new(50_002, "b"));
    a.join(1_000, 1, None);
    b.join(2_000, 2, None);
    let join = JoinGroupRequest {
        member_id: "b",
        session_timeout_ms: 10_000,
        ..JoinGroupRequest::new("payments", Array::default())
    };
    b.connection.at(3_000);
    b.connection.send(CLIENT, &request(9, 1, &join), 10_000);
    b.connection.close();
    let joined = JoinGroupResponse { member_id: "b", generation_id: 3, ..Default::default() };
    b.connection.at(9_000);
    b.connection.send(BROKER, &response(9, 1, &joined), 10_000);
    a.heartbeat(8_000, ErrorCode::None);
    a.heartbeat(15_000, ErrorCode::RebalanceInProgress);
    let groups = read_all(&[a, b]).groups;
    let of_b: Vec<_> = groups.lines().filter(|line| line.contains(" me#2 ")).collect();
    assert_eq!(
        of_b[3..],
        [
            "18:42:37.002 me#2 closes its connection without leaving the group",
            "18:42:49.002 me#2 has not come back: its session has ended",
        ],
        "{groups}"
    );
}
