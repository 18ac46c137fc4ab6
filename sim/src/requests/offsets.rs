//! FindCoordinator, OffsetCommit and OffsetFetch.

use super::*;
use kafka_codec::api::find_coordinator::*;
use kafka_codec::api::offset_commit::*;
use kafka_codec::api::offset_fetch::*;

/// The maximum length of the text that is committed with an offset (`offset.metadata.max.bytes`).
const MAX_METADATA: usize = 4_096;

impl State {
    /// Returns the broker that coordinates all groups, or an error if all are down.
    fn coordinator(&self) -> Result<i32> {
        let found = self.brokers.iter().find(|broker| broker.is_listed());
        found.map(|broker| broker.node).ok_or(ErrorCode::CoordinatorNotAvailable)
    }

    /// Checks if a request about a group has gone to the right broker.
    pub(super) fn check_coordinator(&self, call: &Call) -> Result {
        ensure(self.coordinator() == Ok(call.node), ErrorCode::NotCoordinator)
    }

    pub(super) fn find_coordinator(&mut self, call: &Call) -> Handled {
        let request: FindCoordinatorRequest = call.decode()?;
        // 0 is for groups and 1 for transactions.
        let is_known = ensure(matches!(request.key_type, 0 | 1), ErrorCode::InvalidRequest);
        let found = is_known.and_then(|()| self.coordinator());
        let (error_code, node_id) = (call.code_of(&found), found.unwrap_or(-1));
        let (host, port) = found.map_or(("", -1), |node| self.settings.address(node));
        let answer = |key| new!(Coordinator { key, node_id, host, port, error_code });
        call.respond(&if call.version < 4 {
            new!(FindCoordinatorResponse { error_code, node_id, host, port })
        } else {
            let coordinators = call.list(request.coordinator_keys.iter().map(answer));
            new!(FindCoordinatorResponse { coordinators })
        })
    }

    pub(super) fn offset_commit(&mut self, call: &Call) -> Handled {
        let request: OffsetCommitRequest = call.decode()?;
        let allowed = self.check_commit(call, &request);
        let mut answers = Vec::new();
        for topic in request.topics {
            let key = (topic.name, topic.topic_id);
            for partition in topic.partitions {
                let partition_index = partition.partition_index;
                let metadata = partition.committed_metadata.unwrap_or_default();
                let is_short = metadata.len() <= MAX_METADATA;
                let found = self.topics.readable(call.by_id, key, partition_index).and(allowed);
                let found = found.and(ensure(is_short, ErrorCode::OffsetMetadataTooLarge));
                let found = found.and(self.topics.find(call.by_id, key));
                if let Ok(topic) = found {
                    let epoch = partition.committed_leader_epoch;
                    let committed = (partition.committed_offset, epoch, metadata.into());
                    let group = self.groups.entry(request.group_id.into()).or_default();
                    group.offsets.insert((topic.name.clone(), partition_index), committed);
                }
                let error_code = call.code_of(&found);
                let answer = new!(OffsetCommitResponsePartition { partition_index, error_code });
                answers.push((key, answer));
            }
        }
        let topics = call.topics(&answers, |(name, topic_id), partitions| {
            new!(OffsetCommitResponseTopic { name, topic_id, partitions })
        });
        call.respond(&new!(OffsetCommitResponse { topics }))
    }

    fn check_commit(&mut self, call: &Call, request: &OffsetCommitRequest) -> Result {
        // In version 0, offsets were in ZooKeeper.
        ensure(call.version > 0, ErrorCode::UnsupportedVersion)?;
        self.check_coordinator(call)?;
        let (id, epoch) = (request.member_id, request.generation_id_or_member_epoch);
        let Some(group) = self.groups.get_mut(request.group_id) else {
            let is_new = call.version >= 9 && self.settings.release != Release::V3_9;
            let unknown =
                if is_new { ErrorCode::GroupIdNotFound } else { ErrorCode::IllegalGeneration };
            return ensure(epoch < 0, unknown);
        };
        if group.consumer.is_empty() {
            return group.classic.check_commit((id, request.group_instance_id), epoch, self.now);
        }
        match group.consumer.check_member(id, epoch) {
            Ok(()) | Err(ErrorCode::StaleMemberEpoch) if call.version < 9 => {
                Err(ErrorCode::UnsupportedVersion)
            }
            result => result,
        }
    }

    pub(super) fn offset_fetch(&mut self, call: &Call) -> Handled {
        let request: OffsetFetchRequest = call.decode()?;
        if call.version < 8 {
            let topics = request.topics.map(|topics| {
                call.list(topics.iter().map(|own| {
                    let (name, partition_indexes) = (own.name, own.partition_indexes);
                    new!(OffsetFetchRequestTopics { name, partition_indexes })
                }))
            });
            let group = new!(OffsetFetchRequestGroup { group_id: request.group_id, topics });
            let found = self.committed(call, &group);
            let error_code = if call.version >= 2 { call.code_of(&found) } else { 0 };
            let found = found.unwrap_or_default().into_iter().map(|(key, new)| {
                let mut old = new!(OffsetFetchResponsePartition { metadata: new.metadata });
                (old.partition_index, old.error_code) = (new.partition_index, new.error_code);
                old.committed_offset = new.committed_offset;
                old.committed_leader_epoch = new.committed_leader_epoch;
                (key, old)
            });
            let topics = call.topics(&found.collect::<Vec<_>>(), |(name, _), partitions| {
                new!(OffsetFetchResponseTopic { name, partitions })
            });
            return call.respond(&new!(OffsetFetchResponse { topics, error_code }));
        }
        if self.settings.release == Release::V3_9 && request.groups.is_empty() {
            return Ok(Outcome::Silence);
        }
        let groups = call.list(request.groups.iter().map(|group| {
            let found = self.committed(call, &group);
            let (group_id, error_code) = (group.group_id, call.code_of(&found));
            let topics = call.topics(&found.unwrap_or_default(), |(name, topic_id), partitions| {
                new!(OffsetFetchResponseTopics { name, topic_id, partitions })
            });
            new!(OffsetFetchResponseGroup { group_id, topics, error_code })
        }));
        call.respond(&new!(OffsetFetchResponse { groups }))
    }

    /// Returns the committed offsets that a client asks for, by topic.
    fn committed<'a>(
        &'a self,
        call: &Call,
        asked: &OffsetFetchRequestGroup<'a>,
    ) -> Result<Vec<(Key<'a>, OffsetFetchResponsePartitions<'a>)>> {
        self.check_coordinator(call)?;
        let group = self.groups.get(asked.group_id);
        if let (Some(group), Some(id)) = (group, asked.member_id) {
            group.consumer.check_member(id, asked.member_epoch)?;
        }
        let answer = |partition_index, error_code, committed: Option<&'a (i64, i32, String)>| {
            new!(OffsetFetchResponsePartitions {
                partition_index,
                committed_offset: committed.map_or(-1, |(offset, ..)| *offset),
                committed_leader_epoch: committed.map_or(-1, |(_, epoch, _)| *epoch),
                metadata: Some(committed.map_or("", |(.., metadata)| metadata)),
                error_code
            })
        };
        let mut answers = Vec::new();
        for ((name, index), committed) in group.iter().flat_map(|group| &group.offsets) {
            if asked.topics.is_none() {
                let id = self.topics.0.get(name).map(|topic| topic.id).unwrap_or_default();
                answers.push(((name.as_str(), id), answer(*index, 0, Some(committed))));
            }
        }
        for asked in asked.topics.unwrap_or_default() {
            let key = (asked.name, asked.topic_id);
            let topic = self.topics.find(call.by_id, key);
            let name = topic.map_or(key.0, |topic| &topic.name);
            let error_code = match call.version {
                // These offsets were in ZooKeeper.
                0 => ErrorCode::UnsupportedVersion.code(),
                _ if call.by_id => call.code_of(&topic),
                _ => 0,
            };
            answers.extend(asked.partition_indexes.iter().map(|index| {
                let committed = group.and_then(|group| group.offsets.get(&(name.into(), index)));
                (key, answer(index, error_code, committed.filter(|_| error_code == 0)))
            }));
        }
        Ok(answers)
    }
}
