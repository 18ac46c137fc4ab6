//! Chooses the broker from which a partition is read: its leader, or another in-sync replica (KIP-392).

use crate::base::ids::NodeId;
use crate::consumer::partition::{AssignedPartition, Kind};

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

impl AssignedPartition {
    pub(crate) fn leader(&self) -> Option<NodeId> {
        self.route.leader
    }

    pub(crate) fn leader_epoch(&self) -> i32 {
        self.route.leader_epoch
    }

    pub(crate) fn read_replica(&self) -> Option<NodeId> {
        self.route.read_replica
    }

    /// Returns the broker for the next request.
    pub(crate) fn broker(&self) -> Option<NodeId> {
        if self.next_request() == Kind::Fetch { self.read_replica() } else { self.leader() }
    }

    /// Returns `true` if the next request goes to a broker, and looks an offset up.
    pub(crate) fn needs_lookup_at(&self, node: NodeId) -> bool {
        self.leader() == Some(node) && self.next_request() != Kind::Fetch
    }

    pub(crate) fn uses(&self, node: NodeId) -> bool {
        self.leader() == Some(node) || self.read_replica() == Some(node)
    }

    pub(crate) fn set_leader(&mut self, leader: Option<NodeId>) {
        self.route = Route { leader, read_replica: leader, replicas: [None; 2], ..self.route };
    }

    pub(crate) fn set_leader_epoch(&mut self, epoch: i32) {
        if self.leader_epoch() != epoch {
            // An election explains why a replica has refused a request.
            (self.route.leader_epoch, self.route.leader_requests) = (epoch, 0);
            // The response to a request in flight would be taken for one of this epoch.
            self.leave_request();
        }
    }

    /// Notes an in-sync replica, and reads from it if it `is_connected` and no replica has refused lately.
    pub(crate) fn add_replica(&mut self, node: NodeId, is_connected: bool) {
        let route = &mut self.route;
        if is_connected && route.leader_requests == 0 {
            route.read_replica = Some(node);
        }
        if route.leader != Some(node)
            && let Some(free) = route.replicas.iter_mut().find(|slot| slot.is_none())
        {
            *free = Some(node);
        }
    }

    /// Reads from the broker that the only connection has reached, if that is known to be in sync.
    pub(crate) fn prefer_replica(&mut self, node: NodeId) {
        let route = &mut self.route;
        let is_in_sync = route.leader == Some(node) || route.replicas.contains(&Some(node));
        if is_in_sync && route.leader.is_some() && route.leader_requests == 0 {
            route.read_replica = Some(node);
        }
    }
}
