//! Consumer groups: their members and committed offsets.

mod classic;
mod consumer;

pub(crate) use classic::{Classic, Joined, Name};
pub(crate) use consumer::{Membership, check_heartbeat};

use crate::error::{Result, ensure};
use crate::time::Time;
use crate::topics::Topics;
use consumer::Consumer;
use kafka_codec::ErrorCode;
use kafka_codec::api::consumer_group_heartbeat::ConsumerGroupHeartbeatRequest;
use kafka_codec::api::join_group::JoinGroupRequest;
use kafka_codec::api::offset_commit::OffsetCommitRequest;
use std::collections::BTreeMap;

/// The groups of a cluster, by id.
#[derive(Debug, Default)]
pub(crate) struct Groups(BTreeMap<String, Group>);

/// A group of consumers, which has members of one protocol only.
#[derive(Debug, Default)]
struct Group {
    classic: Classic,
    /// The members of the protocol of KIP-848.
    consumer: Consumer,
    offsets: Offsets,
}

/// The committed offsets of a group, by topic and partition.
pub(crate) type Offsets = BTreeMap<String, BTreeMap<i32, Committed>>;

#[derive(Debug)]
pub(crate) struct Committed {
    pub(crate) offset: i64,
    pub(crate) leader_epoch: i32,
    pub(crate) metadata: String,
}

impl Groups {
    pub(crate) fn contains(&self, id: &str) -> bool {
        self.0.contains_key(id)
    }

    /// Returns the members of a classic group.
    pub(crate) fn classic(&mut self, id: &str) -> Result<&mut Classic> {
        self.0.get_mut(id).map(|group| &mut group.classic).ok_or(ErrorCode::UnknownMemberId)
    }

    /// Adds a member to a classic group, which need not exist.
    pub(crate) fn join(
        &mut self,
        request: &JoinGroupRequest,
        version: i16,
        new_id: &str,
        now: Time,
    ) -> Result<Joined> {
        let exists = self.contains(request.group_id);
        ensure(exists || request.member_id.is_empty(), ErrorCode::UnknownMemberId)?;
        let group = self.0.entry(request.group_id.into()).or_default();
        ensure(group.consumer.is_empty(), ErrorCode::InconsistentGroupProtocol)?;
        group.consumer = Consumer::default();
        group.classic.join(request, version, new_id, now)
    }

    /// Processes a heartbeat of the protocol of KIP-848.
    pub(crate) fn heartbeat(
        &mut self,
        request: &ConsumerGroupHeartbeatRequest,
        topics: &Topics,
        now: Time,
    ) -> Result<Membership> {
        if request.member_epoch == 0 {
            self.0.entry(request.group_id.into()).or_default();
        }
        let group = self.0.get_mut(request.group_id).filter(|own| own.classic.members().is_empty());
        group.ok_or(ErrorCode::GroupIdNotFound)?.consumer.heartbeat(request, topics, now)
    }

    /// Checks if the sender of a request may commit offsets for an existing group.
    pub(crate) fn check_commit(
        &mut self,
        request: &OffsetCommitRequest,
        version: i16,
        now: Time,
    ) -> Result {
        let group = self.0.get_mut(request.group_id).ok_or(ErrorCode::GroupIdNotFound)?;
        let (id, epoch) = (request.member_id, request.generation_id_or_member_epoch);
        if group.consumer.is_empty() {
            let name = Name { id, instance_id: request.group_instance_id };
            return group.classic.check_commit(name, epoch, now);
        }
        match group.consumer.check_member(id, epoch) {
            Ok(()) | Err(ErrorCode::StaleMemberEpoch) if version < 9 => {
                Err(ErrorCode::UnsupportedVersion)
            }
            result => result,
        }
    }

    /// Checks the epoch of a member that asks for committed offsets.
    pub(crate) fn check_member(&self, group: &str, member: &str, epoch: i32) -> Result {
        self.0.get(group).map_or(Ok(()), |group| group.consumer.check_member(member, epoch))
    }

    pub(crate) fn commit(&mut self, group: &str, topic: String, index: i32, committed: Committed) {
        let group = self.0.entry(group.into()).or_default();
        group.offsets.entry(topic).or_default().insert(index, committed);
    }

    pub(crate) fn offsets(&self, group: &str) -> Option<&Offsets> {
        self.0.get(group).map(|group| &group.offsets)
    }

    pub(crate) fn committed(&self, group: &str, topic: &str, index: i32) -> Option<&Committed> {
        self.offsets(group)?.get(topic)?.get(&index)
    }

    /// Deletes the offsets of all groups for a topic.
    pub(crate) fn forget_topic(&mut self, topic: &str) {
        for group in self.0.values_mut() {
            group.offsets.remove(topic);
        }
    }

    /// Returns the first time at which a session or a phase of a rebalance ends.
    pub(crate) fn deadline(&self) -> Option<Time> {
        let all = self.0.values().flat_map(|own| [own.classic.deadline(), own.consumer.deadline()]);
        all.flatten().min()
    }

    pub(crate) fn tick(&mut self, now: Time) {
        for group in self.0.values_mut() {
            group.classic.tick(now);
            group.consumer.tick(now);
        }
    }
}
