//! Metadata and CreateTopics.

use super::*;
use crate::partition::{Partition, is_listed};
use crate::topic::{Topic, TopicConfig, is_valid_name};
use kafka_codec::api::create_topics::*;
use kafka_codec::api::metadata::*;

/// The bit of READ in a set of authorized operations.
const READ: i32 = 1 << 3;

impl State {
    pub(super) fn metadata(&mut self, call: &Call) -> Handled {
        let request: MetadataRequest = call.decode()?;
        let asked = request.topics.unwrap_or_default();
        let by_id = asked.iter().any(|topic| topic.topic_id != Uuid::default());
        let has_names = asked.iter().all(|topic| topic.name.is_some());
        ensure(call.version >= 12 || (has_names && !by_id), ErrorCode::InvalidRequest)?;
        ensure(by_id || has_names, ErrorCode::UnknownServerError)?;
        let mut found: Vec<(Key, Result<&Topic>)> = Vec::new();
        if request.topics.is_none() || (call.version == 0 && asked.is_empty()) {
            found.extend(self.topics.0.values().map(|own| ((&*own.name, own.id), Ok(own))));
        }
        // If one topic has an id, brokers ignore those without.
        for topic in asked.iter().filter(|topic| !by_id || topic.topic_id != Uuid::default()) {
            let key = (topic.name.unwrap_or_default(), topic.topic_id);
            let is_valid = by_id || is_valid_name(key.0);
            let topic = ensure(is_valid, ErrorCode::InvalidTopicException)
                .and_then(|()| self.topics.find(by_id, key));
            if found.iter().all(|(other, _)| *other != key) {
                found.push((key, topic));
            }
        }
        let brokers = call.list(self.brokers.iter().filter(|own| own.is_listed()).map(|broker| {
            let (host, port) = self.settings.address(broker.node);
            new!(MetadataResponseBroker { node_id: broker.node, host, port })
        }));
        // All operations on a topic and on the cluster, as sets of bits (KIP-430).
        let operations = |is_wanted, bits| if is_wanted { bits } else { i32::MIN };
        let all = operations(request.include_cluster_authorized_operations, 8_096);
        let is_down = |node: &i32| !is_listed(&self.brokers, *node);
        let partition = |(partition, partition_index): (&Partition, i32)| {
            let nodes = || partition.replicas.iter().map(|replica| replica.node);
            let leader = partition.leader.ok_or(ErrorCode::LeaderNotAvailable);
            new!(MetadataResponsePartition {
                error_code: call.code_of(&leader),
                partition_index,
                leader_id: leader.unwrap_or(-1),
                leader_epoch: partition.epoch,
                replica_nodes: call.list(nodes()),
                isr_nodes: call.list(partition.in_sync().map(|replica| replica.node)),
                offline_replicas: call.list(nodes().filter(is_down))
            })
        };
        let topics = call.list(found.iter().map(|((name, topic_id), topic)| {
            let partitions = topic.iter().flat_map(|topic| &topic.partitions);
            let is_unknown_id = matches!(topic, Err(ErrorCode::UnknownTopicId));
            let denied = if topic.is_ok_and(|own| !own.is_readable) { READ } else { 0 };
            let own = operations(request.include_topic_authorized_operations, 3_576 & !denied);
            new!(MetadataResponseTopic {
                error_code: call.code_of(topic),
                name: topic.map_or(Some(*name).filter(|_| !is_unknown_id), |own| Some(&own.name)),
                topic_id: topic.map_or(*topic_id, |own| own.id),
                partitions: call.list(partitions.zip(0..).map(partition)),
                topic_authorized_operations: if is_unknown_id { i32::MIN } else { own }
            })
        }));
        let answer = call.respond(&new!(MetadataResponse {
            brokers,
            cluster_id: Some(&self.cluster_id),
            controller_id: brokers.get(0).map_or(-1, |broker| broker.node_id),
            topics,
            cluster_authorized_operations: all
        }));
        // Like a broker, this creates topics after the answer, and reports no errors.
        let creates = self.settings.creates_topics && request.allow_auto_topic_creation && !by_id;
        for name in asked.iter().filter_map(|topic| topic.name).filter(|_| creates) {
            let _ = self.create_topic(&CreatableTopic::new(name), false);
        }
        answer
    }

    pub(super) fn create_topics(&mut self, call: &Call) -> Handled {
        let request: CreateTopicsRequest = call.decode()?;
        ensure(request.timeout_ms > 0, ErrorCode::RequestTimedOut)?;
        let mut results: Vec<CreatableTopicResult> = Vec::new();
        for topic in request.topics {
            let name = topic.name;
            let is_twice = request.topics.iter().filter(|other| other.name == name).count() > 1;
            if !is_twice || results.iter().all(|result| result.name != name) {
                let created = ensure(!is_twice, ErrorCode::InvalidRequest)
                    .and_then(|()| self.create_topic(&topic, request.validate_only));
                let error_code = call.code_of(&created);
                results.push(created.unwrap_or(new!(CreatableTopicResult { name, error_code })));
            }
        }
        call.respond(&new!(CreateTopicsResponse { topics: call.list(results) }))
    }

    /// Creates a topic, or only checks if that is possible. Returns the result for the client.
    pub(crate) fn create_topic<'a>(
        &mut self,
        topic: &CreatableTopic<'a>,
        only_checks: bool,
    ) -> Result<CreatableTopicResult<'a>> {
        let name = topic.name;
        let is_same = |other: &String| other.replace('.', "_") == name.replace('.', "_");
        ensure(!self.topics.0.contains_key(name), ErrorCode::TopicAlreadyExists)?;
        let is_valid = is_valid_name(name) && !self.topics.0.keys().any(is_same);
        ensure(is_valid, ErrorCode::InvalidTopicException)?;
        let mut config = TopicConfig::new(self.settings.min_in_sync);
        topic.configs.iter().try_for_each(|setting| config.set(setting.name, setting.value))?;
        let replicas = self.replicas(topic)?;
        // Like Kafka's ids, it looks random, but the same run always gives the same one.
        let id = Uuid(fastrand::Rng::with_seed(self.next_id()).u128(1..).to_be_bytes());
        if !only_checks {
            let partitions = replicas.iter().map(|nodes| Partition::new(nodes)).collect();
            let topic = Topic { name: name.into(), id, partitions, config, is_readable: true };
            self.topics.0.insert(name.into(), topic);
        }
        let (num_partitions, count) = (replicas.len() as i32, replicas[0].len() as i16);
        let result = new!(CreatableTopicResult { name, topic_id: id, num_partitions });
        Ok(CreatableTopicResult { replication_factor: count, ..result })
    }

    /// Returns the replicas for each partition of a new topic.
    pub(crate) fn replicas(&self, topic: &CreatableTopic) -> Result<Vec<Vec<i32>>> {
        let own = &self.settings;
        let brokers = i32::from(own.brokers);
        if topic.assignments.is_empty() {
            let count = match topic.replication_factor {
                -1 => i32::from(own.replicas).min(brokers),
                count => count.into(),
            };
            let partitions = Some(topic.num_partitions).filter(|partitions| *partitions != -1);
            let partitions = partitions.unwrap_or(own.partitions);
            ensure((1..=brokers).contains(&count), ErrorCode::InvalidReplicationFactor)?;
            ensure(partitions > 0, ErrorCode::InvalidPartitions)?;
            let nodes = |first| {
                (first..first + count).map(|node| own.nodes().start + node % brokers).collect()
            };
            return Ok((0..partitions).map(nodes).collect());
        }
        // Otherwise the client has chosen the replicas.
        let has_numbers = (topic.num_partitions, topic.replication_factor) != (-1, -1);
        ensure(!has_numbers, ErrorCode::InvalidRequest)?;
        let mut assigned: Vec<_> = topic.assignments.iter().collect();
        assigned.sort_by_key(|assignment| assignment.partition_index);
        let indexes = assigned.iter().map(|assignment| assignment.partition_index);
        ensure(indexes.eq(0..assigned.len() as i32), ErrorCode::InvalidReplicaAssignment)?;
        let nodes = assigned.iter().map(|assignment| assignment.broker_ids.iter().collect());
        let assigned: Vec<Vec<i32>> = nodes.collect();
        let count = assigned[0].len();
        let is_valid = |nodes: &Vec<i32>| {
            let known = nodes.iter().filter(|node| own.nodes().contains(node));
            count > 0 && nodes.len() == count && known.collect::<BTreeSet<_>>().len() == count
        };
        ensure(assigned.iter().all(is_valid), ErrorCode::InvalidReplicaAssignment)?;
        Ok(assigned)
    }
}
