//! Fetch with its sessions, and ListOffsets.

use super::*;
use kafka_codec::Records;
use kafka_codec::api::fetch::*;
use kafka_codec::api::list_offsets::*;
use std::collections::BTreeMap;

/// The replica id of clients that also read records above the high watermark.
const DEBUGGER: i32 = -2;

impl State {
    pub(super) fn fetch(&mut self, call: &Call) -> Handled {
        let request: FetchRequest = call.decode()?;
        ensure((0..=1).contains(&request.isolation_level), ErrorCode::UnknownServerError)?;
        let (session, is_over) = match call.waited.take() {
            Wait::Records(id, wanted) => (Ok((id, wanted)), call.is_over),
            _ => (self.sessions.enter(call, &request), request.max_wait_ms <= 0),
        };
        let error_code = call.code_of(&session);
        let Ok((session_id, all_wanted)) = session else {
            return call.respond(&new!(FetchResponse { error_code }));
        };
        let (mut answers, mut size) = (Vec::new(), 0);
        for wanted in &all_wanted {
            let read = self.read(call, &request, wanted, size);
            let mut answer = read.unwrap_or_else(|error| {
                new!(PartitionData { error_code: call.code(error), high_watermark: -1 })
            });
            // Clients of all versions get empty records instead of null.
            let records = answer.records.unwrap_or_default();
            (answer.partition_index, answer.records) = (wanted.part.partition, Some(records));
            size += records.0.len();
            // A request that continues a session gets only partitions with news.
            let has_news = !records.0.is_empty()
                || answer.error_code != 0
                || answer.diverging_epoch != EpochEndOffset::default();
            if has_news || request.session_epoch <= 0 {
                answers.push((wanted.key(), answer));
            }
        }
        let is_enough = size as i64 >= request.min_bytes.into() || call.error.get().is_error();
        if !is_over && !is_enough && !all_wanted.is_empty() {
            let until = self.now + millis(request.max_wait_ms);
            return Ok(Outcome::Wait(Wait::Records(session_id, all_wanted), until));
        }
        let leaders = answers.iter().map(|(_, answer)| answer.current_leader.leader_id);
        let leaders = leaders.filter(|node| *node != -1 && *node != call.node);
        let node_endpoints = leaders.collect::<BTreeSet<_>>().into_iter().map(|node_id| {
            let (host, port) = self.settings.address(node_id);
            new!(NodeEndpoint { node_id, host, port })
        });
        call.respond(&new!(FetchResponse {
            session_id,
            responses: call.topics(&answers, |(topic, topic_id), partitions| {
                new!(FetchableTopicResponse { topic, topic_id, partitions })
            }),
            node_endpoints: call.list(node_endpoints)
        }))
    }

    /// Reads records of a partition for a response that already contains `size` bytes of others.
    fn read<'a>(
        &'a self,
        call: &'a Call,
        request: &FetchRequest,
        wanted: &Wanted,
        size: usize,
    ) -> Result<PartitionData<'a>> {
        let partition = self.topics.readable(call.by_id, wanted.key(), wanted.part.partition)?;
        // Simulated followers copy without requests, so the client only pretends to be one.
        let is_follower = request.replica_id >= 0 || request.replica_state.replica_id >= 0;
        // Since version 11, consumers may read from followers (KIP-392).
        let checked =
            partition.check_epoch(call.node, wanted.part.current_leader_epoch, call.version < 11);
        let checked = checked.and(ensure(!is_follower, ErrorCode::NotLeaderOrFollower));
        if let Err(error) = checked
            && error != ErrorCode::UnknownLeaderEpoch
            && call.version >= 16
        {
            let (leader_id, leader_epoch) = (partition.leader.unwrap_or(-1), partition.epoch);
            return Ok(new!(PartitionData {
                error_code: call.code(error),
                high_watermark: -1,
                current_leader: new!(LeaderIdAndEpoch { leader_id, leader_epoch })
            }));
        }
        checked?;
        let replica = partition.replica(call.node)?;
        let log = &partition.log;
        let high_watermark = partition.high_watermark.min(replica.end);
        ensure(wanted.part.last_fetched_epoch <= partition.epoch, ErrorCode::OffsetOutOfRange)?;
        // If the client has read more of an epoch than the log has, the log was truncated since then.
        let end_offset = log.end_of_epoch(wanted.part.last_fetched_epoch).min(replica.end);
        if wanted.part.last_fetched_epoch >= 0 && end_offset < wanted.part.fetch_offset {
            return Ok(new!(PartitionData {
                high_watermark,
                last_stable_offset: high_watermark,
                log_start_offset: log.start,
                diverging_epoch: new!(EpochEndOffset {
                    epoch: wanted.part.last_fetched_epoch,
                    end_offset
                })
            }));
        }
        let is_known = (log.start..=replica.end).contains(&wanted.part.fetch_offset);
        ensure(is_known, ErrorCode::OffsetOutOfRange)?;
        ensure(wanted.part.partition_max_bytes >= 0, ErrorCode::UnknownServerError)?;
        let end = if request.replica_id == DEBUGGER { replica.end } else { high_watermark };
        let max = (request.max_bytes.max(0) as usize).saturating_sub(size);
        let max = max.min(wanted.part.partition_max_bytes as usize);
        let mut records = log.read(wanted.part.fetch_offset, end, max, size == 0);
        if call.is_corrupt && !records.is_empty() {
            let copy = call.arrays.alloc_slice_copy(records);
            copy[records.len() - 1] ^= 1;
            records = copy;
        }
        Ok(new!(PartitionData {
            high_watermark,
            last_stable_offset: high_watermark,
            log_start_offset: log.start,
            records: Some(Records(records))
        }))
    }

    pub(super) fn list_offsets(&mut self, call: &Call) -> Handled {
        let request: ListOffsetsRequest = call.decode()?;
        let mut answers = Vec::new();
        for topic in request.topics {
            let key = (topic.name, Uuid::default());
            for asked in topic.partitions {
                let partition_index = asked.partition_index;
                let indexes = topic.partitions.iter().map(|other| other.partition_index);
                let count = indexes.filter(|index| *index == partition_index).count();
                let found = ensure(count == 1 || call.version == 0, ErrorCode::InvalidRequest)
                    .and_then(|()| self.find_offset(call, request.replica_id, key, &asked));
                let (offset, timestamp, leader_epoch) = found.unwrap_or((-1, -1, -1));
                let error_code = call.code_of(&found);
                let mut answer = new!(ListOffsetsPartitionResponse { partition_index, error_code });
                if call.version == 0 {
                    // In version 0, brokers find no offsets by the timestamps of records.
                    answer.old_style_offsets = call.list((asked.timestamp < 0).then_some(offset));
                } else {
                    (answer.timestamp, answer.offset) = (timestamp, offset);
                }
                if call.version >= 4 {
                    answer.leader_epoch = leader_epoch;
                }
                // If a request names a partition twice, Kafka 4.4 answers with only one error.
                if self.settings.release == Release::V3_9 || !answers.contains(&(key, answer)) {
                    answers.push((key, answer));
                }
            }
        }
        let topics = call.topics(&answers, |(name, _), partitions| {
            new!(ListOffsetsTopicResponse { name, partitions })
        });
        call.respond(&new!(ListOffsetsResponse { topics }))
    }

    /// Returns the offset, timestamp and leader epoch that a client asks for.
    fn find_offset(
        &self,
        call: &Call,
        replica_id: i32,
        key: (&str, Uuid),
        asked: &ListOffsetsPartition,
    ) -> Result<(i64, i64, i32)> {
        // The versions that introduced the special times.
        let first_version = match asked.timestamp {
            -2.. => 0,
            -5..=-3 => 4 - asked.timestamp,
            -6 => 11,
            _ => i64::MAX,
        };
        ensure(i64::from(call.version) >= first_version, ErrorCode::UnsupportedVersion)?;
        let partition = self.topics.partition(false, key, asked.partition_index)?;
        partition.check_epoch(call.node, asked.current_leader_epoch, replica_id != DEBUGGER)?;
        let replica = partition.replica(call.node)?;
        let log = &partition.log;
        let end = if replica_id == -1 { partition.high_watermark } else { replica.end };
        let timestamp = match asked.timestamp {
            -1 => return Ok((end, -1, partition.epoch)),
            -2 | -4 if end == 0 => return Ok((end, -1, partition.epoch)),
            -2 | -4 => return Ok((log.start, -1, log.epoch_at(log.start))),
            -3 => log.records().iter().map(|(_, timestamp, _)| *timestamp).max(),
            ..-3 => None,
            timestamp => Some(timestamp),
        };
        let is_wanted = |own: i64| timestamp.is_some_and(|timestamp| own >= timestamp);
        match log.records().into_iter().find(|(_, own, _)| is_wanted(*own)) {
            Some((offset, own, _)) if offset < end => Ok((offset, own, log.epoch_at(offset))),
            _ => Ok((-1, -1, -1)),
        }
    }
}

/// A partition that a client reads from.
#[derive(Clone, Debug)]
pub(crate) struct Wanted {
    topic: String,
    topic_id: Uuid,
    part: FetchPartition<'static>,
}

impl Wanted {
    pub(crate) fn key(&self) -> Key<'_> {
        (&self.topic, self.topic_id)
    }
}

#[derive(Clone, Debug)]
struct Session {
    node: i32,
    /// `true` if topics have ids instead of names.
    by_id: bool,
    next_epoch: i32,
    wanted: Vec<Wanted>,
}

/// The fetch sessions by id, in which brokers remember what a consumer reads (KIP-227).
#[derive(Clone, Debug, Default)]
pub(crate) struct Sessions {
    sessions: BTreeMap<i32, Session>,
    last_id: i32,
}

impl Sessions {
    /// Begins or continues a session. Returns its id, or 0 if the client wants none, and the partitions to read.
    fn enter(&mut self, call: &Call, request: &FetchRequest) -> Result<(i32, Vec<Wanted>)> {
        let (node, by_id) = (call.node, call.by_id);
        let (id, epoch) = (request.session_id, request.session_epoch);
        if epoch <= 0 {
            self.sessions.remove(&id);
            let mut wanted = Vec::new();
            add(&mut wanted, request);
            if epoch < 0 {
                return Ok((0, wanted));
            }
            self.last_id += 1;
            let session = Session { node, by_id, next_epoch: 1, wanted: wanted.clone() };
            self.sessions.insert(self.last_id, session);
            return Ok((self.last_id, wanted));
        }
        let session = self.sessions.get_mut(&id).filter(|session| session.node == node);
        let session = session.ok_or(ErrorCode::FetchSessionIdNotFound)?;
        ensure(session.next_epoch == epoch, ErrorCode::InvalidFetchSessionEpoch)?;
        ensure(session.by_id == by_id, ErrorCode::FetchSessionTopicIdError)?;
        session.next_epoch = epoch.checked_add(1).unwrap_or(1);
        for topic in request.forgotten_topics_data {
            session.wanted.retain(|old| {
                let is_same = old.key() == (topic.topic, topic.topic_id);
                !is_same || topic.partitions.iter().all(|partition| partition != old.part.partition)
            });
        }
        add(&mut session.wanted, request);
        Ok((id, session.wanted.clone()))
    }
}

/// Adds the partitions of a request, which replace older ones.
fn add(wanted: &mut Vec<Wanted>, request: &FetchRequest) {
    for topic in request.topics {
        for part in topic.partitions {
            let part = new!(FetchPartition {
                partition: part.partition,
                fetch_offset: part.fetch_offset,
                partition_max_bytes: part.partition_max_bytes,
                current_leader_epoch: part.current_leader_epoch,
                last_fetched_epoch: part.last_fetched_epoch
            });
            let new = Wanted { topic: topic.topic.into(), topic_id: topic.topic_id, part };
            wanted.retain(|old| (old.key(), old.part.partition) != (new.key(), new.part.partition));
            wanted.push(new);
        }
    }
}
