//! The members of a group of the new protocol, who rebalance with heartbeats (KIP-848).

use crate::error::{Result, ensure};
use crate::time::Time;
use crate::topics::Topics;
use kafka_codec::ErrorCode;
use kafka_codec::Uuid;
use kafka_codec::api::consumer_group_heartbeat::ConsumerGroupHeartbeatRequest as Request;
use std::collections::{BTreeMap, BTreeSet};

const SESSION_TIMEOUT: Time = Time::from_secs(45);

// Epochs with a meaning.
const JOINS: i32 = 0;
const LEAVES: i32 = -1;
/// A member with an instance id leaves, and will come back.
const LEAVES_FOR_NOW: i32 = -2;

/// Partitions, as topic ids and indexes.
pub(crate) type Parts = BTreeSet<(Uuid, i32)>;

#[derive(Clone, Debug, Default)]
pub(crate) struct Consumer {
    /// The epoch of the group, which rises with each change of its members and topics.
    epoch: i32,
    /// The epoch of the newest assignment.
    assigned: i32,
    /// The partitions of the topics that members are subscribed to, by the names of the topics.
    topics: BTreeMap<String, Parts>,
    members: BTreeMap<String, Member>,
}

#[derive(Clone, Debug, Default)]
struct Member {
    epoch: i32,
    previous_epoch: i32,
    instance_id: Option<String>,
    topics: Vec<String>,
    /// The partitions that the member should have in the end.
    target: Parts,
    assigned: Parts,
    /// The partitions that the member has to give up before it enters the next epoch.
    revoked: Parts,
    /// The end of the session.
    expires: Time,
}

/// The result of a heartbeat.
pub(crate) struct Membership {
    pub(crate) epoch: i32,
    /// The partitions of the member, if the response has to contain them.
    pub(crate) assignment: Option<Parts>,
}

/// Checks what can be checked without the group.
pub(crate) fn check_heartbeat(request: &Request) -> Result {
    let is_valid = match request.member_epoch {
        JOINS => {
            request.rebalance_timeout_ms != -1
                && request.topic_partitions.is_some_and(|owned| owned.is_empty())
                && request.subscribed_topic_names.is_some_and(|names| !names.is_empty())
        }
        LEAVES_FOR_NOW => request.instance_id.is_some(),
        epoch => epoch >= LEAVES,
    };
    let ids = [Some(request.group_id), Some(request.member_id), request.instance_id];
    let has_ids = !ids.contains(&Some("")) && request.rack_id != Some("");
    ensure(is_valid && has_ids, ErrorCode::InvalidRequest)?;
    let is_known = matches!(request.server_assignor, None | Some("uniform" | "range"));
    ensure(is_known, ErrorCode::UnsupportedAssignor)
}

impl Consumer {
    pub(crate) fn is_empty(&self) -> bool {
        self.members.is_empty()
    }

    /// Processes a heartbeat.
    pub(crate) fn heartbeat(
        &mut self,
        request: &Request,
        topics: &Topics,
        now: Time,
    ) -> Result<Membership> {
        let (id, epoch) = (request.member_id, request.member_epoch);
        // A group without an epoch has never had members of this protocol.
        ensure(epoch == JOINS || self.epoch > 0, ErrorCode::GroupIdNotFound)?;
        if epoch < JOINS {
            return self.leave(request).map(|()| Membership { epoch, assignment: None });
        }
        let owned = request.topic_partitions.map(|topics| {
            let parts = topics.iter().flat_map(|topic| {
                topic.partitions.into_iter().map(move |index| (topic.topic_id, index))
            });
            parts.collect::<Parts>()
        });
        let mut member = self.enter(request, owned.as_ref())?;
        let before = member.assigned.clone();
        let names = request.subscribed_topic_names;
        let names = names.map(|names| names.iter().map(String::from).collect());
        let has_new_topics = names.as_ref().is_some_and(|names| *names != member.topics);
        member.topics = names.unwrap_or(member.topics);
        member.expires = now + SESSION_TIMEOUT;
        self.members.insert(id.into(), member);

        let names = self.members.values().flat_map(|member| &member.topics);
        let found = names.filter_map(|name| {
            let topic = topics.get(name).ok()?;
            let parts = (0..topic.partitions().len() as i32).map(|index| (topic.id(), index));
            Some((name.clone(), parts.collect()))
        });
        let found = found.collect();
        if has_new_topics || found != self.topics {
            self.topics = found;
            self.epoch += 1;
        }
        // The epoch of the first assignment is 2, as in Kafka.
        self.epoch = self.epoch.max(2);
        if self.epoch > self.assigned {
            self.assign();
            self.assigned = self.epoch;
        }
        self.reconcile(id, owned.as_ref());
        let member = &self.members[id];
        let is_full = request.rebalance_timeout_ms != -1
            && request.subscribed_topic_names.is_some()
            && owned.is_some();
        let tells = epoch == JOINS || is_full || member.assigned != before;
        Ok(Membership { epoch: member.epoch, assignment: tells.then(|| member.assigned.clone()) })
    }

    /// Returns the member that sent a heartbeat, which may be a new one.
    fn enter(&mut self, request: &Request, owned: Option<&Parts>) -> Result<Member> {
        let epoch = request.member_epoch;
        if let Some(holder) = self.holder(request)?.filter(|_| epoch == JOINS) {
            let is_free = self.members[&holder].epoch == LEAVES_FOR_NOW;
            ensure(is_free, ErrorCode::UnreleasedInstanceId)?;
            let member = self.members.remove(&holder).unwrap_or_default();
            return Ok(Member { epoch: 0, previous_epoch: 0, ..member });
        }
        let Some(member) = self.members.get(request.member_id) else {
            ensure(epoch == JOINS, ErrorCode::UnknownMemberId)?;
            return Ok(new!(Member { instance_id: request.instance_id.map(Into::into) }));
        };
        // A member that did not get the last response sends the epoch before.
        let repeats = epoch == member.previous_epoch
            && owned.is_some_and(|owned| owned.is_subset(&member.assigned));
        let is_right = epoch == JOINS || epoch == member.epoch || repeats;
        ensure(is_right, ErrorCode::FencedMemberEpoch)?;
        Ok(member.clone())
    }

    /// Returns the id of the member that has the instance id of a request.
    fn holder(&self, request: &Request) -> Result<Option<String>> {
        let mut members = self.members.iter();
        let is_holder = |member: &Member| member.instance_id.as_deref() == request.instance_id;
        let holder = members.find(|(_, member)| is_holder(member)).map(|(id, _)| id.clone());
        if request.instance_id.is_some() && request.member_epoch != JOINS {
            let holder = holder.as_ref().ok_or(ErrorCode::UnknownMemberId)?;
            ensure(holder == request.member_id, ErrorCode::FencedInstanceId)?;
        }
        Ok(holder.filter(|_| request.instance_id.is_some()))
    }

    fn leave(&mut self, request: &Request) -> Result {
        self.holder(request)?;
        let member = self.members.get_mut(request.member_id).ok_or(ErrorCode::UnknownMemberId)?;
        if request.member_epoch == LEAVES_FOR_NOW {
            member.epoch = LEAVES_FOR_NOW;
            member.revoked.clear();
        } else {
            self.members.remove(request.member_id);
            self.epoch += 1;
        }
        Ok(())
    }

    /// Assigns about the same number of partitions to each member, and moves as few of them as possible.
    fn assign(&mut self) {
        let old = self.members.clone();
        self.members.values_mut().for_each(|member| member.target.clear());
        for (name, parts) in &self.topics {
            for part in parts {
                let willing = self.members.iter_mut().filter(|(_, own)| own.topics.contains(name));
                let next = willing.min_by_key(|(id, member)| {
                    (member.target.len(), !old[*id].target.contains(part))
                });
                next.into_iter().for_each(|(_, member)| _ = member.target.insert(*part));
            }
        }
    }

    /// Brings a member, which reports that it has the partitions `owned`, closer to its target.
    fn reconcile(&mut self, id: &str, owned: Option<&Parts>) {
        let Some(mut member) = self.members.remove(id) else { return };
        let has_given_up = |parts: &Parts| owned.is_some_and(|owned| owned.is_disjoint(parts));
        if member.revoked.is_empty() || has_given_up(&member.revoked) {
            member.revoked = &member.assigned - &member.target;
            member.assigned = &member.assigned & &member.target;
        }
        if member.revoked.is_empty() || has_given_up(&member.revoked) {
            let is_free = |part: &&(Uuid, i32)| {
                let mut others = self.members.values();
                others.all(|own| !own.assigned.contains(*part) && !own.revoked.contains(*part))
            };
            member.assigned.extend(member.target.iter().filter(is_free));
            member.revoked.clear();
            if self.assigned != member.epoch {
                (member.previous_epoch, member.epoch) = (member.epoch, self.assigned);
            }
        }
        self.members.insert(id.into(), member);
    }

    /// Checks if `epoch` is the current epoch of a member, if the group has ever had members.
    pub(crate) fn check_member(&self, id: &str, epoch: i32) -> Result {
        if self.epoch == 0 {
            return Ok(());
        }
        let member = self.members.get(id).ok_or(ErrorCode::UnknownMemberId)?;
        ensure(member.epoch == epoch, ErrorCode::StaleMemberEpoch)
    }

    /// Returns the first time at which a session ends.
    pub(super) fn deadline(&self) -> Option<Time> {
        self.members.values().map(|member| member.expires).min()
    }

    /// Removes members whose session is over.
    pub(crate) fn tick(&mut self, now: Time) {
        let before = self.members.len();
        self.members.retain(|_, member| member.expires > now);
        self.epoch += i32::from(self.members.len() < before);
    }
}
