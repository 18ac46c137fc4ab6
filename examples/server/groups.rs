//! Consumer groups of one member each, as in Kafka with `group.max.size=1`. They are here for clients that cannot consume
//! without a group, such as kafkajs.

use super::{Request, Result, limit_partitions, partition_error, refuse, respond};
use kafka_codec::api::{heartbeat::*, join_group::*, leave_group::*, sync_group::*};
use kafka_codec::api::{offset_commit::*, offset_fetch::*};
use kafka_codec::pinned::from_iter;
use kafka_codec::{ErrorCode, compose};
use std::collections::BTreeMap;
use std::sync::Mutex;
use std::thread;
use std::time::{Duration, Instant};

#[derive(Default)]
pub(super) struct Groups(Mutex<BTreeMap<String, Group>>);

#[derive(Default)]
struct Group {
    member: Option<Member>,
    generation: i32,
    /// The number of requests that have shown a member to be alive. Its JoinGroup does not, since that may have waited.
    renewals: u64,
    /// The committed offset and its metadata for the only partition of each topic.
    offsets: BTreeMap<String, (i64, Option<String>)>,
}

struct Member {
    id: String,
    session_timeout: Duration,
    expiry: Instant,
}

/// The new generation and the member id, or the error for the consumer.
type Admission = std::result::Result<(i32, String), ErrorCode>;

impl Groups {
    pub(super) fn join(&self, request: &Request<'_>) -> Result<Vec<u8>> {
        let join: JoinGroupRequest<'_> = request.decode()?;
        let Some(protocol) = join.protocols.iter().next() else {
            return refuse(request, ErrorCode::InconsistentGroupProtocol);
        };
        let (generation_id, id) = match self.admit_in_turn(&join) {
            Ok(admitted) => admitted,
            Err(error) => return refuse(request, error),
        };
        // The only member is the leader, so it assigns the partitions to itself.
        let member_id = id.as_str();
        let response = compose!(JoinGroupResponse {
            generation_id,
            protocol_name: Some(protocol.name),
            leader: member_id,
            member_id,
            members: [compose!(JoinGroupResponseMember { member_id, metadata: protocol.metadata })],
        });
        respond(request, &response)
    }

    pub(super) fn sync(&self, request: &Request<'_>) -> Result<Vec<u8>> {
        let SyncGroupRequest { group_id, member_id, assignments, .. } = request.decode()?;
        let error_code = self.with(group_id, |group| group.renew(member_id)).code();
        let own = assignments.iter().find(|assignment| assignment.member_id == member_id);
        let assignment = own.map_or(&[][..], |own| own.assignment);
        respond(request, &compose!(SyncGroupResponse { error_code, assignment }))
    }

    pub(super) fn heartbeat(&self, request: &Request<'_>) -> Result<Vec<u8>> {
        let HeartbeatRequest { group_id, member_id, .. } = request.decode()?;
        let error_code = self.with(group_id, |group| group.renew(member_id)).code();
        respond(request, &compose!(HeartbeatResponse { error_code }))
    }

    pub(super) fn leave(&self, request: &Request<'_>) -> Result<Vec<u8>> {
        let LeaveGroupRequest { group_id, member_id, .. } = request.decode()?;
        let left = self.with(group_id, |group| group.member.take_if(|own| own.id == member_id));
        let error_code = left.map_or(ErrorCode::UnknownMemberId.code(), |_| 0);
        respond(request, &compose!(LeaveGroupResponse { error_code }))
    }

    pub(super) fn commit(&self, request: &Request<'_>) -> Result<Vec<u8>> {
        let OffsetCommitRequest { group_id, member_id, topics, .. } = request.decode()?;
        limit_partitions(topics.iter().map(|topic| topic.partitions.len()))?;
        let error = self.with(group_id, |group| {
            // A consumer that assigns its partitions has no member id. It may commit while the group is empty.
            let is_outside = member_id.is_empty() && group.member.is_none();
            let error = if is_outside { ErrorCode::None } else { group.renew(member_id) };
            if error.is_error() {
                return error;
            }
            for topic in topics {
                for partition in topic.partitions.iter().filter(|own| own.partition_index == 0) {
                    let metadata = partition.committed_metadata.map(str::to_owned);
                    group
                        .offsets
                        .insert(topic.name.to_owned(), (partition.committed_offset, metadata));
                }
            }
            ErrorCode::None
        });
        let topics = from_iter(topics.iter().map(|topic| {
            let partitions = from_iter(topic.partitions.iter().map(|partition| {
                let partition_index = partition.partition_index;
                let error_code = partition_error(partition_index).unwrap_or(error).code();
                compose!(OffsetCommitResponsePartition { partition_index, error_code })
            }));
            compose!(OffsetCommitResponseTopic { name: topic.name, partitions })
        }));
        respond(request, &compose!(OffsetCommitResponse { topics }))
    }

    pub(super) fn fetch_offsets(&self, request: &Request<'_>) -> Result<Vec<u8>> {
        let OffsetFetchRequest { group_id, topics, .. } = request.decode()?;
        limit_partitions(topics.iter().flatten().map(|topic| topic.partition_indexes.len()))?;
        self.with(group_id, |group| {
            let offsets = &group.offsets;
            let asked: Vec<(&str, Vec<i32>)> = match topics {
                Some(topics) => topics
                    .iter()
                    .map(|topic| (topic.name, topic.partition_indexes.iter().collect()))
                    .collect(),
                // The client wants all.
                None => offsets.keys().map(|name| (name.as_str(), vec![0])).collect(),
            };
            let topics = from_iter(asked.iter().map(|(name, partitions)| {
                let partitions = from_iter(partitions.iter().map(|&partition_index| {
                    let committed = offsets.get(*name).filter(|_| partition_index == 0);
                    compose!(OffsetFetchResponsePartition {
                        partition_index,
                        committed_offset: committed.map_or(-1, |(offset, _)| *offset),
                        metadata: committed.map_or(Some(""), |(_, metadata)| metadata.as_deref()),
                    })
                }));
                compose!(OffsetFetchResponseTopic { name: *name, partitions })
            }));
            respond(request, &compose!(OffsetFetchResponse { topics }))
        })
    }

    /// Waits until the group's member shows that it is alive, or is gone. So a consumer can replace one that has crashed.
    fn admit_in_turn(&self, join: &JoinGroupRequest<'_>) -> Admission {
        let renewals = self.with(join.group_id, |group| group.renewals);
        loop {
            match self.with(join.group_id, |group| (group.admit(join), group.renewals)) {
                (Err(ErrorCode::GroupMaxSizeReached), now) if now == renewals => {
                    thread::sleep(Duration::from_millis(100));
                }
                (admission, _) => return admission,
            }
        }
    }

    /// Passes a group to `change`, without a member whose session has ended.
    fn with<T>(&self, group_id: &str, change: impl FnOnce(&mut Group) -> T) -> T {
        let mut groups = self.0.lock().unwrap();
        let group = groups.entry(group_id.to_owned()).or_default();
        group.member.take_if(|member| member.expiry < Instant::now());
        change(group)
    }
}

impl Group {
    /// Makes a consumer the member, unless the group has another one.
    fn admit(&mut self, join: &JoinGroupRequest<'_>) -> Admission {
        // These are the limits of Kafka's brokers.
        if !(6_000..=1_800_000).contains(&join.session_timeout_ms) {
            return Err(ErrorCode::InvalidSessionTimeout);
        }
        let id = match (&self.member, join.member_id) {
            // The process id keeps the members of an earlier run of the server apart.
            (None, "") => format!("member-{}-{}", std::process::id(), self.generation),
            (Some(_), "") => return Err(ErrorCode::GroupMaxSizeReached),
            (Some(member), id) if member.id == id => id.to_owned(),
            _ => return Err(ErrorCode::UnknownMemberId),
        };
        let session_timeout = Duration::from_millis(join.session_timeout_ms as u64);
        let expiry = Instant::now() + session_timeout;
        self.member = Some(Member { id: id.clone(), session_timeout, expiry });
        self.generation += 1;
        Ok((self.generation, id))
    }

    /// Extends the session of the member, and returns the error code for its request.
    fn renew(&mut self, member_id: &str) -> ErrorCode {
        match &mut self.member {
            Some(member) if member.id == member_id => {
                member.expiry = Instant::now() + member.session_timeout;
                self.renewals += 1;
                ErrorCode::None
            }
            _ => ErrorCode::UnknownMemberId,
        }
    }
}
