//! The broker from which a partition is read: its leader, or another in-sync replica (KIP-392).

mod choice;

use crate::base::ids::NodeId;

/// The number of requests that go to the leader after another replica has refused one. Then the others get another try, since the
/// error may have passed. Requests are counted instead of time, so that the leader gets its turn however slow the link is.
const LEADER_REQUESTS: u8 = 64;

#[derive(Clone, Copy)]
pub(super) struct Route {
    leader: Option<NodeId>,
    /// The epoch of the leader, or -1 as in Kafka's messages if the cluster has none.
    leader_epoch: i32,
    /// The broker to fetch from: the leader, or another in-sync replica.
    read_replica: Option<NodeId>,
    /// Other in-sync replicas to which a single connection can take the partition along.
    replicas: [Option<NodeId>; 2],
    /// The number of requests that must go to the leader before another replica gets one again.
    leader_requests: u8,
}

impl Route {
    pub(super) const UNKNOWN: Self = Self {
        leader: None,
        leader_epoch: -1,
        read_replica: None,
        replicas: [None; 2],
        leader_requests: 0,
    };

    pub(super) fn count_request(&mut self) {
        self.leader_requests = self.leader_requests.saturating_sub(1);
    }

    pub(super) fn return_to_leader(&mut self) {
        (self.read_replica, self.leader_requests) = (self.leader, LEADER_REQUESTS);
    }
}
