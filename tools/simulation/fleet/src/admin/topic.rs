//! Creates and deletes topics, restricts them, and moves their leaders.

use crate::admin::Socket;
use crate::cluster::{Cluster, wait_for};
use kafka_codec::Uuid;
use kafka_codec::api::alter_partition_reassignments::{
    AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse, ReassignablePartition,
    ReassignableTopic,
};
use kafka_codec::api::create_acls::{AclCreation, CreateAclsRequest, CreateAclsResponse};
use kafka_codec::api::create_topics::{
    CreatableTopic, CreatableTopicConfig, CreateTopicsRequest, CreateTopicsResponse,
};
use kafka_codec::api::delete_topics::{
    DeleteTopicState, DeleteTopicsRequest, DeleteTopicsResponse,
};
use kafka_codec::api::describe_acls::{DescribeAclsRequest, DescribeAclsResponse};
use kafka_codec::api::elect_leaders::{ElectLeadersRequest, ElectLeadersResponse, TopicPartitions};
use kafka_codec::api::list_offsets::{
    ListOffsetsPartition, ListOffsetsRequest, ListOffsetsResponse, ListOffsetsTopic,
};
use kafka_codec::api::metadata::{MetadataRequest, MetadataRequestTopic, MetadataResponse};

// The operations of ACLs.
const READ: i8 = 3;
const WRITE: i8 = 4;

/// A topic with a replica on each broker.
pub(crate) struct Topic<'c> {
    pub(crate) cluster: &'c Cluster,
    pub(crate) name: String,
    pub(crate) id: Uuid,
    pub(crate) partitions: i32,
}

impl<'c> Topic<'c> {
    /// Creates a topic, and waits until all partitions have leaders.
    pub(crate) fn create(
        cluster: &'c Cluster,
        name: &str,
        partitions: i32,
        settings: &[(&str, &str)],
    ) -> Self {
        let configs = Vec::from_iter(settings.iter().map(|&(name, value)| CreatableTopicConfig {
            name,
            value: Some(value),
            ..Default::default()
        }));
        let topics = [CreatableTopic {
            num_partitions: partitions,
            replication_factor: cluster.brokers.len() as i16,
            configs: configs[..].into(),
            ..CreatableTopic::new(name)
        }];
        let request = CreateTopicsRequest { topics: (&topics).into(), ..Default::default() };
        let mut socket = Socket::open(cluster.address());
        let response: CreateTopicsResponse<'_> = socket.call(7, &request);
        let created = response.topics.get(0).expect("is in the response");
        assert_eq!(created.error_code, 0, "{name}: {:?}", created.error_message);
        let topic = Self { cluster, name: name.into(), id: created.topic_id, partitions };
        for partition in 0..partitions {
            topic.leader(partition);
        }
        topic
    }

    /// Deletes the topic, and waits until no broker lists it.
    pub(crate) fn delete(&self) {
        let topics = [DeleteTopicState { topic_id: self.id, ..Default::default() }];
        let mut socket = Socket::open(self.cluster.address());
        let response: DeleteTopicsResponse<'_> =
            socket.call(6, &DeleteTopicsRequest::new((&topics).into()));
        assert!(response.responses.iter().all(|result| result.error_code == 0), "{response:?}");
        for broker in &self.cluster.brokers {
            wait_for("the deletion", || self.leader_at(&broker.address, 0).is_none().then_some(()));
        }
    }

    /// Lets the user "alice" write, and nothing else. Without an ACL, everybody may do everything.
    pub(crate) fn allow_only_write(&self) {
        self.allow(WRITE);
    }

    /// Lets the user "alice" read, and nothing else.
    pub(crate) fn allow_only_read(&self) {
        self.allow(READ);
    }

    /// Adds an ACL for the user "alice", and waits until all brokers have it.
    fn allow(&self, operation: i8) {
        let (topic, literal, allow) = (2, 3, 3);
        let creations = [AclCreation {
            resource_type: topic,
            resource_name: &self.name,
            principal: "User:alice",
            host: "*",
            operation,
            permission_type: allow,
            ..Default::default()
        }];
        let request = CreateAclsRequest { creations: (&creations).into(), ..Default::default() };
        let mut socket = Socket::open(self.cluster.address());
        let response: CreateAclsResponse<'_> = socket.call(3, &request);
        assert!(response.results.iter().all(|result| result.error_code == 0), "{response:?}");
        let request = DescribeAclsRequest {
            resource_type_filter: topic,
            resource_name_filter: Some(&self.name),
            pattern_type_filter: literal,
            principal_filter: None,
            host_filter: None,
            operation,
            permission_type: allow,
            ..Default::default()
        };
        for broker in &self.cluster.brokers {
            wait_for("the ACL", || {
                let mut socket = Socket::open(&broker.address);
                socket.call::<_, DescribeAclsResponse<'_>>(3, &request).resources.get(0).map(drop)
            });
        }
    }

    /// Returns the id of the leader, once all brokers agree on it and it serves the partition.
    pub(crate) fn leader(&self, partition: i32) -> i32 {
        wait_for("a leader", || {
            let brokers = self.cluster.brokers.iter();
            let mut opinions = brokers.map(|broker| self.leader_at(&broker.address, partition));
            let leader = opinions.next()??;
            let is_agreed = opinions.all(|other| other == Some(leader));
            (is_agreed && self.offset(leader, ListOffsetsPartition::latest(partition)).is_some())
                .then_some(leader)
        })
    }

    pub(crate) fn connect(&self, broker: i32) -> Socket {
        Socket::open(&self.cluster.brokers[broker as usize - 1].address)
    }

    fn leader_at(&self, address: &str, partition: i32) -> Option<i32> {
        let topics = [MetadataRequestTopic { name: Some(&self.name), ..Default::default() }];
        let request = MetadataRequest {
            topics: Some((&topics).into()),
            allow_auto_topic_creation: false,
            ..Default::default()
        };
        let mut socket = Socket::open(address);
        let response: MetadataResponse<'_> = socket.call(12, &request);
        let topic = response.topics.get(0).filter(|topic| topic.topic_id == self.id)?;
        let found = topic.partitions.iter().find(|found| found.partition_index == partition)?;
        Some(found.leader_id).filter(|id| *id > 0)
    }

    /// Returns an offset of a log, unless the broker does not serve it.
    pub(crate) fn offset(&self, broker: i32, wanted: ListOffsetsPartition<'_>) -> Option<i64> {
        let partitions = [wanted];
        let partitions = (&partitions).into();
        let topics = [ListOffsetsTopic { name: &self.name, partitions, ..Default::default() }];
        let mut socket = self.connect(broker);
        let response: ListOffsetsResponse<'_> =
            socket.call(7, &ListOffsetsRequest::new((&topics).into()));
        let found = response.topics.get(0)?.partitions.get(0)?;
        (found.error_code == 0).then_some(found.offset)
    }

    /// Makes the next broker the leader of a partition, and waits until it is.
    pub(crate) fn move_leader(&self, partition: i32) {
        let mut replicas = Vec::from_iter(1..=self.cluster.brokers.len() as i32);
        replicas.rotate_left(self.leader(partition) as usize);
        let partitions = [ReassignablePartition {
            partition_index: partition,
            replicas: Some(replicas[..].into()),
            ..Default::default()
        }];
        let partitions = (&partitions).into();
        let topics = [ReassignableTopic { name: &self.name, partitions, ..Default::default() }];
        let request =
            AlterPartitionReassignmentsRequest { topics: (&topics).into(), ..Default::default() };
        let mut socket = Socket::open(self.cluster.address());
        let response: AlterPartitionReassignmentsResponse<'_> = socket.call(0, &request);
        assert_eq!(response.error_code, 0, "{response:?}");

        let partitions = [partition];
        let partitions = (&partitions).into();
        let topics = [TopicPartitions { topic: &self.name, partitions, ..Default::default() }];
        let request =
            ElectLeadersRequest { topic_partitions: Some((&topics).into()), ..Default::default() };
        wait_for("the preferred leader", || {
            let _: ElectLeadersResponse<'_> = socket.call(2, &request);
            (self.leader(partition) == replicas[0]).then_some(())
        });
    }
}
