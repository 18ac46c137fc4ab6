//! Metadata (key 3): tells clients the brokers, topics and partition leaders of the cluster.

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Asks for topics, the leaders of their partitions, and brokers. Version 4 makes the
        /// creation of topics optional, 8 adds permitted operations (KIP-430), 11 leaves those on the
        /// cluster to DescribeCluster (KIP-700), 12 adds topic ids (KIP-516).
        #[api(3, Request, response = super::MetadataResponse, versions = 0..=13, flexible = 9..)]
        #[listeners(broker)]
        pub struct MetadataRequest<'a> {
            /// Topics to look up; null for all. An empty array, the default, means none, except in
            /// version 0, where it means all.
            pub topics: Option<Array<'a, MetadataRequestTopic<'a>>> = since(0).nullable_since(1),
            /// Lets the broker create missing topics, if its settings permit it too. On by default,
            /// so a misspelt name can create a topic.
            pub allow_auto_topic_creation: bool = since(4).default(true),
            /// Also return the operations that the client may perform on the cluster, up to version
            /// 10.
            pub include_cluster_authorized_operations: bool = versions(8, 10),
            /// Also return the operations that the client may perform on each topic (KIP-430).
            pub include_topic_authorized_operations: bool = since(8),
        }
    }

    structure! {
        /// One topic, by name or, from version 12, by id.
        pub struct MetadataRequestTopic<'a> {
            /// Id of the topic; zero to look it up by name. Ids work only since version 12.
            pub topic_id: Uuid = since(10).ignorable(),
            /// Name of the topic; null to look it up by id, which works only since version 12.
            pub name: Option<&'a str> = since(0).nullable_since(10).entity(Entity::TopicName),
        }
    }
}

mod response {
    use crate::ErrorCode;
    use crate::define::prelude::*;

    message! {
        /// Brokers, topics and leaders. Version 2 adds the cluster id (KIP-78), 5 offline replicas
        /// (KIP-112), 7 leader epochs (KIP-320), 10 topic ids (KIP-516), 13 an overall error
        /// (KIP-1102).
        #[api(3, Response, versions = 0..=13, flexible = 9..)]
        pub struct MetadataResponse<'a> {
            /// Delay because the client exceeded a quota, in milliseconds; 0 for none.
            pub throttle_time_ms: i32 = since(3).ignorable(),
            /// Running brokers, with their addresses for clients.
            pub brokers: Array<'a, MetadataResponseBroker<'a>> = since(0),
            /// Id of the cluster; null if unknown (KIP-78).
            pub cluster_id: Option<&'a str> = since(2).nullable_since(2).default(None).ignorable(),
            /// Broker that accepts requests for the controller; -1 if unknown. With KRaft, this is
            /// any running broker.
            pub controller_id: i32 = since(1).default(-1).ignorable().entity(Entity::BrokerId),
            /// Results by topic.
            pub topics: Array<'a, MetadataResponseTopic<'a>> = since(0),
            /// Operations that the client may perform on the cluster: bit n stands for ACL
            /// operation n; -2147483648 if they were not asked for.
            pub cluster_authorized_operations: i32 = versions(8, 10).default(-2147483648),
            /// Error of the whole request, since version 13; 0 for success. After
            /// REBOOTSTRAP_REQUIRED, connect to the bootstrap servers again.
            pub error_code: i16 = since(13).ignorable(),
        }
    }

    structure! {
        /// One broker and its address.
        pub struct MetadataResponseBroker<'a> {
            /// Id of the broker.
            pub node_id: i32 = since(0).map_key().entity(Entity::BrokerId),
            /// Host name or address that the broker advertises to clients. Proxies replace it.
            pub host: &'a str = since(0),
            /// TCP port that the broker advertises to clients.
            pub port: i32 = since(0),
            /// Rack of the broker; null if it has none.
            pub rack: Option<&'a str> = since(1).nullable_since(1).default(None).ignorable(),
        }
    }

    structure! {
        /// One topic and its partitions.
        pub struct MetadataResponseTopic<'a> {
            /// Error for this topic, such as UNKNOWN_TOPIC_OR_PARTITION; 0 for success.
            pub error_code: i16 = since(0),
            /// Name of the topic; null if it was looked up by an unknown id, since version 12.
            pub name: Option<&'a str> = since(0).nullable_since(12).map_key().entity(Entity::TopicName),
            /// Id of the topic; zero if it was looked up by an unknown name (KIP-516).
            pub topic_id: Uuid = since(10).ignorable(),
            /// True for Kafka's own topics, such as `__consumer_offsets`.
            pub is_internal: bool = since(1).ignorable(),
            /// Partitions of the topic.
            pub partitions: Array<'a, MetadataResponsePartition<'a>> = since(0),
            /// Operations that the client may perform on the topic: bit n stands for ACL operation
            /// n; -2147483648 if they were not asked for.
            pub topic_authorized_operations: i32 = since(8).default(-2147483648),
        }
    }

    structure! {
        /// One partition with its leader and replicas.
        pub struct MetadataResponsePartition<'a> {
            /// Error for this partition, such as LEADER_NOT_AVAILABLE; 0 for success.
            pub error_code: i16 = since(0),
            /// Partition number within the topic.
            pub partition_index: i32 = since(0),
            /// Broker id of the leader; -1 if there is none.
            pub leader_id: i32 = since(0).entity(Entity::BrokerId),
            /// Epoch of the leader; -1 if unknown (KIP-320).
            pub leader_epoch: i32 = since(7).default(-1).ignorable(),
            /// Brokers that should have a replica of the partition.
            pub replica_nodes: Array<'a, i32> = since(0).entity(Entity::BrokerId),
            /// Brokers whose replicas have caught up with the leader (ISR).
            pub isr_nodes: Array<'a, i32> = since(0).entity(Entity::BrokerId),
            /// Brokers whose replicas are offline (KIP-112).
            pub offline_replicas: Array<'a, i32> = since(5).ignorable().entity(Entity::BrokerId),
        }
    }

    /// The broker that leads a partition.
    #[derive(Clone, Copy, Debug, PartialEq)]
    pub struct PartitionLeader<'a> {
        /// The broker, with the address to connect to.
        pub broker: MetadataResponseBroker<'a>,
        /// The epoch of the leader; -1 if unknown.
        pub leader_epoch: i32,
        /// The id of the topic. Newer Produce and Fetch requests contain it instead of the name.
        pub topic_id: Uuid,
    }

    impl<'a> MetadataResponse<'a> {
        /// Returns the broker with this id, if it is alive.
        pub fn broker(&self, node_id: i32) -> Option<MetadataResponseBroker<'a>> {
            self.brokers.iter().find(|broker| broker.node_id == node_id)
        }

        /// Returns the broker that leads a partition. Send Produce, Fetch and ListOffsets requests
        /// for the partition to it.
        ///
        /// ```
        /// use kafka_codec::ErrorCode;
        /// use kafka_codec::api::metadata::MetadataResponse;
        ///
        /// let response = MetadataResponse::default();
        /// match response.leader("readings", 0) {
        ///     Ok(leader) => println!("connect to {}:{}", leader.broker.host, leader.broker.port),
        ///     Err(error) if error.is_retriable() => println!("{error}: wait and ask again"),
        ///     Err(error) => println!("{error}: give up"),
        /// }
        /// # assert_eq!(response.leader("readings", 0), Err(ErrorCode::UnknownTopicOrPartition));
        /// ```
        ///
        /// This reads the response from its start. To look up many partitions, iterate over
        /// [`topics`](Self::topics) and pass each `leader_id` to [`broker`](Self::broker).
        ///
        /// # Errors
        /// The error of the topic or partition. If the broker has only just created the topic, the
        /// topic is unknown for a moment, and then has no leader. Both errors are retriable.
        pub fn leader(
            &self,
            topic: &str,
            partition: i32,
        ) -> core::result::Result<PartitionLeader<'a>, ErrorCode> {
            let of_code = |code, otherwise| match ErrorCode::from_code(code) {
                ErrorCode::None => otherwise,
                error => error,
            };
            let unknown = ErrorCode::UnknownTopicOrPartition;
            let topic = self.topics.iter().find(|found| found.name == Some(topic));
            let topic = topic.ok_or(of_code(self.error_code, unknown))?;
            let mut partitions = topic.partitions.iter();
            let found = partitions.find(|found| found.partition_index == partition);
            let found = found.ok_or(of_code(topic.error_code, unknown))?;
            // A partition can have both an error and a leader, for example if one of its replicas
            // is offline.
            let broker = self.broker(found.leader_id);
            let broker = broker.ok_or(of_code(found.error_code, ErrorCode::LeaderNotAvailable))?;
            Ok(PartitionLeader {
                broker,
                leader_epoch: found.leader_epoch,
                topic_id: topic.topic_id,
            })
        }
    }

    #[cfg(test)]
    mod tests {
        use super::*;

        #[test]
        fn a_leader_is_found_or_the_reason_why_not() {
            let partition = |partition_index, leader_id, error: ErrorCode| {
                let error_code = error.code();
                MetadataResponsePartition {
                    partition_index,
                    leader_id,
                    leader_epoch: 5,
                    error_code,
                    ..Default::default()
                }
            };
            let partitions = [
                partition(1, 2, ErrorCode::ReplicaNotAvailable),
                partition(0, 1, ErrorCode::None),
                partition(2, -1, ErrorCode::LeaderNotAvailable),
                // Its leader is not among the live brokers.
                partition(3, 9, ErrorCode::None),
            ];
            let broker =
                |node_id| MetadataResponseBroker { node_id, host: "b", ..Default::default() };
            let brokers = [broker(1), broker(2)];
            let topic_id = Uuid([7; 16]);
            let topic = |name, error: ErrorCode| MetadataResponseTopic {
                name: Some(name),
                topic_id,
                error_code: error.code(),
                ..Default::default()
            };
            let refused = ErrorCode::TopicAuthorizationFailed;
            let topics = [
                topic("closed", refused),
                MetadataResponseTopic {
                    partitions: (&partitions).into(),
                    ..topic("open", ErrorCode::None)
                },
            ];
            let response = MetadataResponse {
                brokers: (&brokers).into(),
                topics: (&topics).into(),
                ..Default::default()
            };
            for (partition, node_id) in [(0, 1), (1, 2)] {
                let broker = broker(node_id);
                let leader = PartitionLeader { broker, leader_epoch: 5, topic_id };
                assert_eq!(response.leader("open", partition), Ok(leader));
            }
            for (topic, partition, error) in [
                ("open", 2, ErrorCode::LeaderNotAvailable),
                ("open", 3, ErrorCode::LeaderNotAvailable),
                ("open", 4, ErrorCode::UnknownTopicOrPartition),
                ("closed", 0, refused),
                ("none", 0, ErrorCode::UnknownTopicOrPartition),
            ] {
                assert_eq!(response.leader(topic, partition), Err(error), "{topic} {partition}");
            }
            let error_code = ErrorCode::RebootstrapRequired.code();
            let response = MetadataResponse { error_code, ..Default::default() };
            assert_eq!(response.leader("open", 0), Err(ErrorCode::RebootstrapRequired));
        }
    }
}
