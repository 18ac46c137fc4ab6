//! Chooses the broker for a partition's next request.

use crate::base::ids::NodeId;
use crate::cluster::topics::TopicTag;
use crate::consumer::partition::route::Route;
use crate::consumer::partition::{AssignedPartition, Kind};

impl AssignedPartition {
    pub(crate) fn leader(&self) -> Option<NodeId> {
        self.route.leader
    }

    pub(crate) fn leader_epoch(&self) -> i32 {
        self.route.leader_epoch
    }

    /// Returns the leader's epoch, or until that is known the epoch of the position, if it is in the topic with this tag.
    pub(crate) fn reached_epoch(&self, tag: TopicTag) -> i32 {
        let lineage = self.lineage();
        let is_same_topic = [TopicTag::NONE, tag].contains(&lineage.topic());
        if self.leader_epoch() < 0 && is_same_topic {
            lineage.leader_epoch()
        } else {
            self.leader_epoch()
        }
    }

    /// Forgets a leader that is older than the position. Returns `true` in that case.
    pub(crate) fn forget_replaced_leader(&mut self) -> bool {
        let is_replaced = (0..self.lineage().leader_epoch()).contains(&self.leader_epoch());
        if is_replaced {
            self.route = Route::UNKNOWN;
        }
        is_replaced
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
