//! Chooses the broker from which each partition is read: its leader, or an in-sync follower (KIP-392).

use crate::base::ids::{NodeId, TopicId};
use crate::consumer::partition::AssignedPartition;
use crate::consumer::table::AssignedPartitions;
use crate::context::Context;

impl AssignedPartitions<'_> {
    pub(crate) fn set_leader(&mut self, topic: TopicId, index: i32, leader: Option<NodeId>) {
        if let Some(partition) = self.find_mut(topic, index) {
            (partition.leader, partition.read_replica) = (leader, leader);
            partition.followers = [None; 2];
        }
    }

    pub(crate) fn set_leader_epoch(&mut self, topic: TopicId, index: i32, epoch: i32) {
        if let Some(partition) = self.find_mut(topic, index)
            && partition.leader_epoch != epoch
        {
            // The response to a request in flight would be taken for one of this epoch.
            (partition.leader_epoch, partition.requested_by) = (epoch, None);
            // An election explains why a follower has refused a request.
            partition.leader_requests = 0;
        }
    }

    /// Notes an in-sync replica of a partition, and reads from it if it `is_connected` and no follower has refused lately.
    pub(crate) fn add_replica(
        &mut self,
        topic: TopicId,
        index: i32,
        node: NodeId,
        is_connected: bool,
    ) {
        let Some(partition) = self.find_mut(topic, index) else { return };
        if is_connected && partition.leader_requests == 0 {
            partition.read_replica = Some(node);
        }
        if partition.leader != Some(node)
            && let Some(free) = partition.followers.iter_mut().find(|slot| slot.is_none())
        {
            *free = Some(node);
        }
    }

    /// Reads from the broker that the only connection has reached, wherever that is known to be in sync.
    // Inlining this takes more flash.
    #[inline(never)]
    pub(crate) fn prefer_replica(&mut self, node: NodeId) {
        let may_move =
            |known: &AssignedPartition| known.leader.is_some() && known.leader_requests == 0;
        for partition in self.values_mut().filter(|known| may_move(known)) {
            if partition.leader == Some(node) || partition.followers.contains(&Some(node)) {
                partition.read_replica = Some(node);
            }
        }
    }

    /// Stops using a broker, since it cannot be reached.
    pub(crate) fn forget_broker(&mut self, cx: &mut Context<'_>, node: Option<NodeId>) {
        for partition in self.values_mut().filter(|known| node.is_some() && known.uses(node)) {
            (partition.leader, partition.read_replica) = (None, None);
            partition.back_off(cx);
        }
    }

    /// Returns `true` if the next request of a partition goes to a broker.
    pub(crate) fn has_work_at(&self, node: NodeId) -> bool {
        self.values().any(|known| known.broker() == Some(node))
    }

    pub(crate) fn needs_broker(&self, node: NodeId) -> bool {
        self.values().any(|known| known.uses(Some(node)))
    }
}
