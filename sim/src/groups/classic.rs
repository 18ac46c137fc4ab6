//! The members of a classic group, who rebalance with JoinGroup and SyncGroup.

use crate::error::{Result, ensure};
use crate::time::{Time, millis};
use kafka_codec::ErrorCode;
use kafka_codec::api::join_group::JoinGroupRequest;
use kafka_codec::api::sync_group::SyncGroupRequest;
use std::collections::BTreeMap;
use std::mem::replace;

/// The id and the instance id by which a request names a member.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Name<'a> {
    pub(crate) id: &'a str,
    pub(crate) instance_id: Option<&'a str>,
}

/// A member that has joined.
pub(crate) struct Joined {
    pub(crate) id: String,
    /// Its old id, if it was the leader before a restart and still is.
    pub(crate) old_leader: Option<String>,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Classic {
    phase: Phase,
    generation: i32,
    protocol_type: Option<String>,
    protocol: Option<String>,
    /// The id of the member that assigns the partitions.
    leader: String,
    members: Vec<Member>,
    /// The ids that clients have received but not joined with yet, and the times at which they expire.
    pending: BTreeMap<String, Time>,
    /// The time by which members have to join or sync.
    deadline: Option<Time>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Phase {
    #[default]
    Empty,
    /// Members join. Kafka calls this `PreparingRebalance`.
    Joining,
    /// The leader assigns the partitions, `CompletingRebalance`.
    Syncing,
    Stable,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Member {
    id: String,
    instance_id: Option<String>,
    /// The names of the protocols that the member supports, each with its metadata.
    protocols: Vec<(String, Vec<u8>)>,
    session_timeout: Time,
    rebalance_timeout: Time,
    /// The end of the session, unless the member waits for an answer.
    expires: Time,
    assignment: Vec<u8>,
    /// `true` if the member waits for the end of the first phase.
    has_joined: bool,
    has_synced: bool,
}

impl Member {
    pub(crate) fn id(&self) -> &str {
        &self.id
    }

    pub(crate) fn instance_id(&self) -> Option<&str> {
        self.instance_id.as_deref()
    }

    pub(crate) fn metadata(&self, protocol: &str) -> Option<&[u8]> {
        let own = self.protocols.iter().find(|(name, _)| name == protocol);
        own.map(|(_, metadata)| &**metadata)
    }

    /// Returns `true` if the member waits for an answer. Its session does not end then.
    fn is_waiting(&self, phase: Phase) -> bool {
        self.has_joined || (self.has_synced && phase == Phase::Syncing)
    }
}

impl Classic {
    pub(crate) fn generation(&self) -> i32 {
        self.generation
    }

    pub(crate) fn protocol_type(&self) -> Option<&str> {
        self.protocol_type.as_deref()
    }

    pub(crate) fn protocol(&self) -> Option<&str> {
        self.protocol.as_deref()
    }

    pub(crate) fn leader(&self) -> &str {
        &self.leader
    }

    pub(crate) fn members(&self) -> &[Member] {
        &self.members
    }

    /// Adds or updates a member. Its id becomes `new_id` if it had none.
    pub(crate) fn join(
        &mut self,
        request: &JoinGroupRequest,
        version: i16,
        new_id: &str,
        now: Time,
    ) -> Result<Joined> {
        let (id, instance_id) = (request.member_id, request.group_instance_id);
        let is_right = match self.phase {
            Phase::Empty => !request.protocol_type.is_empty() && !request.protocols.is_empty(),
            _ => {
                self.protocol_type.as_deref() == Some(request.protocol_type)
                    && request.protocols.iter().any(|own| self.is_common(own.name))
            }
        };
        ensure(is_right, ErrorCode::InconsistentGroupProtocol)?;
        let session_timeout = millis(request.session_timeout_ms);
        if id.is_empty() && instance_id.is_none() && version >= 4 {
            self.pending.insert(new_id.into(), now + session_timeout);
            return Err(ErrorCode::MemberIdRequired);
        }
        let holder = self.holder(instance_id).filter(|_| id.is_empty());
        let is_new = holder.is_none() && (id.is_empty() || self.pending.remove(id).is_some());
        if is_new {
            self.members.push(Member::default());
        }
        let newest = self.members.len().checked_sub(1).filter(|_| is_new);
        let index = holder.or(newest).map_or_else(|| self.find(Name { id, instance_id }), Ok)?;
        let protocols = request.protocols.iter();
        let id = if id.is_empty() { new_id } else { id };
        let member = Member {
            id: id.into(),
            instance_id: instance_id.map(Into::into).or(self.members[index].instance_id.take()),
            protocols: protocols.map(|own| (own.name.into(), own.metadata.into())).collect(),
            session_timeout,
            rebalance_timeout: match request.rebalance_timeout_ms {
                // Version 0 has no timeout for rebalances.
                -1 if version == 0 => session_timeout,
                timeout => millis(timeout),
            },
            expires: now + session_timeout,
            ..self.members[index].clone()
        };
        let old = replace(&mut self.members[index], member);
        let is_same = old.protocols == self.members[index].protocols;
        let was_leader = self.leader == old.id;
        if was_leader || self.members.len() == 1 {
            (self.leader, self.protocol_type) = (id.into(), Some(request.protocol_type.into()));
        }
        let is_settled = match self.phase {
            Phase::Stable if holder.is_some() => self.protocol == self.select(),
            Phase::Stable => is_same && !was_leader,
            Phase::Syncing => is_same && holder.is_none(),
            _ => false,
        };
        if is_new || !is_settled {
            self.members[index].has_joined = true;
            self.rebalance(now);
        }
        let old_leader = (holder.is_some() && was_leader && is_settled).then_some(old.id);
        Ok(Joined { id: id.into(), old_leader })
    }

    /// Returns the index of the member with this instance id.
    fn holder(&self, instance_id: Option<&str>) -> Option<usize> {
        let is_holder = |member: &Member| member.instance_id.as_deref() == instance_id;
        self.members.iter().position(is_holder).filter(|_| instance_id.is_some())
    }

    /// Returns the index of a member, or an error if its id and its instance id do not belong together.
    fn find(&self, Name { id, instance_id }: Name) -> Result<usize> {
        let index = self.members.iter().position(|member| member.id == id);
        match self.holder(instance_id) {
            None if instance_id.is_some() => Err(ErrorCode::UnknownMemberId),
            Some(holder) if index != Some(holder) => Err(ErrorCode::FencedInstanceId),
            _ => index.ok_or(ErrorCode::UnknownMemberId),
        }
    }

    /// Returns `true` if a member has its answer to JoinGroup, and `false` if it has to wait.
    pub(crate) fn has_answer(&self, name: Name) -> Result<bool> {
        Ok(!self.members[self.find(name)?].has_joined)
    }

    /// Returns `true` if all members support a protocol.
    fn is_common(&self, protocol: &str) -> bool {
        self.members.iter().all(|member| member.metadata(protocol).is_some())
    }

    /// Returns the protocol that most members prefer, of those that all support.
    fn select(&self) -> Option<String> {
        let mut votes = BTreeMap::<&String, usize>::new();
        for member in &self.members {
            let mut names = member.protocols.iter().map(|(name, _)| name);
            let preferred = names.find(|name| self.is_common(name))?;
            *votes.entry(preferred).or_default() += 1;
        }
        votes.into_iter().max_by_key(|(_, votes)| *votes).map(|(name, _)| name.clone())
    }

    /// Returns the time by which members have to join or sync.
    fn timeout(&self, now: Time) -> Time {
        let timeouts = self.members.iter().map(|member| member.rebalance_timeout);
        now + timeouts.max().unwrap_or_default()
    }

    /// Begins a rebalance. Ends its first phase if all members have joined, or the first one of a new group.
    fn rebalance(&mut self, now: Time) {
        let have_joined = self.pending.is_empty() && self.members.iter().all(|own| own.has_joined);
        if have_joined || self.phase == Phase::Empty {
            self.complete_join(now);
        } else if replace(&mut self.phase, Phase::Joining) != Phase::Joining {
            self.members.iter_mut().for_each(|member| member.has_synced = false);
            self.deadline = Some(self.timeout(now));
        }
    }

    /// Ends the first phase of a rebalance, without the members that have not joined.
    fn complete_join(&mut self, now: Time) {
        self.members.retain(|member| member.has_joined || member.instance_id.is_some());
        self.deadline = Some(self.timeout(now)).filter(|_| !self.members.is_empty());
        let joined = || self.members.iter().filter(|member| member.has_joined);
        match joined().find(|member| member.id == self.leader).or_else(|| joined().next()) {
            Some(leader) => self.leader = leader.id.clone(),
            // Only static members are left, and none has joined yet.
            None if !self.members.is_empty() => return,
            None => {}
        }
        self.generation += 1;
        self.protocol = self.select();
        self.phase = if self.members.is_empty() { Phase::Empty } else { Phase::Syncing };
        for member in &mut self.members {
            (member.has_joined, member.has_synced) = (false, false);
            member.expires = now + member.session_timeout;
        }
    }

    /// Returns the assignment of a member, or `None` as long as the leader has not sent it.
    pub(crate) fn sync(&mut self, request: &SyncGroupRequest, now: Time) -> Result<Option<&[u8]>> {
        let index =
            self.find(Name { id: request.member_id, instance_id: request.group_instance_id })?;
        let is_right =
            |own: &Option<String>, named: Option<&str>| named.is_none() || own.as_deref() == named;
        ensure(request.generation_id == self.generation, ErrorCode::IllegalGeneration)?;
        let is_right = is_right(&self.protocol_type, request.protocol_type)
            && is_right(&self.protocol, request.protocol_name);
        ensure(is_right, ErrorCode::InconsistentGroupProtocol)?;
        ensure(self.phase != Phase::Joining, ErrorCode::RebalanceInProgress)?;
        self.members[index].has_synced = true;
        if self.phase == Phase::Syncing && self.leader == request.member_id {
            self.phase = Phase::Stable;
            for member in &mut self.members {
                let own = request.assignments.iter().find(|own| own.member_id == member.id);
                member.assignment = own.map(|own| own.assignment.to_vec()).unwrap_or_default();
                member.expires = now + member.session_timeout;
            }
        }
        Ok(Some(&*self.members[index].assignment).filter(|_| self.phase == Phase::Stable))
    }

    /// Prolongs the session of a member.
    pub(crate) fn heartbeat(&mut self, name: Name, generation: i32, now: Time) -> Result {
        let index = self.find(name)?;
        ensure(generation == self.generation, ErrorCode::IllegalGeneration)?;
        let member = &mut self.members[index];
        member.expires = now + member.session_timeout;
        ensure(self.phase != Phase::Joining, ErrorCode::RebalanceInProgress)
    }

    /// Checks if a member may commit offsets, and prolongs its session.
    pub(crate) fn check_commit(&mut self, name: Name, generation: i32, now: Time) -> Result {
        if generation < 0 && self.phase == Phase::Empty {
            return Ok(());
        }
        match self.heartbeat(name, generation, now) {
            Err(ErrorCode::RebalanceInProgress) => Ok(()),
            Ok(()) => ensure(self.phase != Phase::Syncing, ErrorCode::RebalanceInProgress),
            result => result,
        }
    }

    /// Removes a member. Its name can be an id, an instance id or both.
    pub(crate) fn leave(&mut self, name: Name, now: Time) -> Result {
        if self.pending.remove(name.id).is_none() {
            let holder = self.holder(name.instance_id).filter(|_| name.id.is_empty());
            self.members.remove(holder.map_or_else(|| self.find(name), Ok)?);
        }
        if self.phase != Phase::Empty {
            self.rebalance(now);
        }
        Ok(())
    }

    /// Returns the first time at which a phase or a session ends.
    pub(super) fn deadline(&self) -> Option<Time> {
        let sessions = self.members.iter().filter(|member| !member.is_waiting(self.phase));
        let sessions = sessions.map(|member| member.expires);
        sessions.chain(self.pending.values().copied()).chain(self.deadline).min()
    }

    /// Ends phases and sessions whose time is over.
    pub(crate) fn tick(&mut self, now: Time) {
        let count = self.members.len() + self.pending.len();
        if self.deadline.take_if(|deadline| *deadline <= now).is_some() {
            match self.phase {
                Phase::Joining => return self.complete_join(now),
                _ => self.members.retain(|member| member.has_synced),
            }
        }
        let phase = self.phase;
        self.pending.retain(|_, expires| *expires > now);
        self.members.retain(|member| member.expires > now || member.is_waiting(phase));
        if self.members.len() + self.pending.len() < count && phase != Phase::Empty {
            self.rebalance(now);
        }
    }
}
