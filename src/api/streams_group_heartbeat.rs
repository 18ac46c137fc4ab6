//! StreamsGroupHeartbeat (key 88): joins a streams group, stays in it or leaves it (KIP-1071).

pub use request::StreamsGroupHeartbeatRequest;
pub use response::StreamsGroupHeartbeatResponse;

/// The request and its structures. The response has other structures with the same names, so each
/// has its own module.
pub mod request {
    use crate::define::prelude::*;

    message! {
        /// A Kafka Streams member reports its state and its tasks to the coordinator. Version 1
        /// only changes the response (KIP-1331).
        #[api(88, Request, response = super::StreamsGroupHeartbeatResponse,
            versions = 0..=1, flexible = 0..)]
        #[listeners(broker)]
        pub struct StreamsGroupHeartbeatRequest<'a> {
            /// Id of the streams group.
            pub group_id: &'a str = since(0).entity(Entity::GroupId),
            /// Id of the member, which the client chooses and keeps until its process ends.
            pub member_id: &'a str = since(0),
            /// Epoch of the member; 0 to join, -1 to leave, -2 to leave for a while as a static
            /// member.
            pub member_epoch: i32 = since(0),
            /// Epoch of the newest endpoint information the member has received.
            pub endpoint_information_epoch: i32 = since(0),
            /// Instance id of a static member; null for a dynamic one or if unchanged.
            pub instance_id: Option<&'a str> = since(0).nullable_since(0).default(None),
            /// Rack of the member; null for none or if unchanged.
            pub rack_id: Option<&'a str> = since(0).nullable_since(0).default(None),
            /// Time that the member has to give up tasks, in milliseconds; -1 if unchanged.
            pub rebalance_timeout_ms: i32 = since(0).default(-1),
            /// Topology of the application, sent on joining only; null in all later heartbeats.
            pub topology: Option<Topology<'a>> = since(0).nullable_since(0).default(None),
            /// Active tasks the member has; null if unchanged.
            pub active_tasks: Option<Array<'a, TaskIds<'a>>> = since(0).nullable_since(0).default(None),
            /// Standby tasks the member has; null if unchanged.
            pub standby_tasks: Option<Array<'a, TaskIds<'a>>> = since(0).nullable_since(0).default(None),
            /// Warm-up tasks the member has; null if unchanged.
            pub warmup_tasks: Option<Array<'a, TaskIds<'a>>> = since(0).nullable_since(0).default(None),
            /// Id of the Streams instance, which may run several members; null if unchanged.
            pub process_id: Option<&'a str> = since(0).nullable_since(0).default(None),
            /// Endpoint of this instance for Interactive Queries; null for none or if unchanged.
            pub user_endpoint: Option<Endpoint<'a>> = since(0).nullable_since(0).default(None),
            /// Tags for the rack-aware placement of tasks; null if unchanged.
            pub client_tags: Option<Array<'a, KeyValue<'a>>> = since(0).nullable_since(0).default(None),
            /// Offsets that each task has restored from its changelogs, as sums; null if unchanged.
            pub task_offsets: Option<Array<'a, TaskOffset<'a>>> = since(0).nullable_since(0).default(None),
            /// End offsets of each task's changelogs, as sums; null if unchanged.
            pub task_end_offsets: Option<Array<'a, TaskOffset<'a>>> = since(0).nullable_since(0).default(None),
            /// True to make all clients of the group shut down.
            pub shutdown_application: bool = since(0),
        }
    }

    structure! {
        /// Topology of a Streams application.
        pub struct Topology<'a> {
            /// Epoch of the topology, compared with the one the group has.
            pub epoch: i32 = since(0),
            /// Independent parts of the topology.
            pub subtopologies: Array<'a, Subtopology<'a>> = since(0),
        }
    }

    structure! {
        /// One part of the topology. Each of its tasks processes one partition of its input.
        pub struct Subtopology<'a> {
            /// Id of the subtopology, derived from the topology.
            pub subtopology_id: &'a str = since(0),
            /// Topics that are read, by name.
            pub source_topics: Array<'a, &'a str> = since(0).entity(Entity::TopicName),
            /// Topics that are read, by regular expression.
            pub source_topic_regex: Array<'a, &'a str> = since(0),
            /// Changelog topics of the state stores; the coordinator creates them.
            pub state_changelog_topics: Array<'a, TopicInfo<'a>> = since(0),
            /// Repartition topics that are written to.
            pub repartition_sink_topics: Array<'a, &'a str> = since(0).entity(Entity::TopicName),
            /// Repartition topics that are read; the coordinator creates them.
            pub repartition_source_topics: Array<'a, TopicInfo<'a>> = since(0),
            /// Sets of source topics that need the same number of partitions.
            pub copartition_groups: Array<'a, CopartitionGroup<'a>> = since(0),
        }
    }

    structure! {
        /// One internal topic and how to create it.
        pub struct TopicInfo<'a> {
            /// Name of the topic.
            pub name: &'a str = since(0).entity(Entity::TopicName),
            /// Number of partitions; 0 leaves it to the coordinator, as always for changelogs.
            pub partitions: i32 = since(0),
            /// Number of replicas; 0 takes the default of the brokers.
            pub replication_factor: i16 = since(0),
            /// Configurations of the topic.
            pub topic_configs: Array<'a, KeyValue<'a>> = since(0),
        }
    }

    structure! {
        /// A name with its value.
        pub struct KeyValue<'a> {
            /// Name of the configuration or tag.
            pub key: &'a str = since(0),
            /// Value of the configuration or tag.
            pub value: &'a str = since(0),
        }
    }

    structure! {
        /// One set of copartitioned topics, as positions in the arrays of the subtopology.
        pub struct CopartitionGroup<'a> {
            /// Positions in `source_topics`.
            pub source_topics: Array<'a, i16> = since(0),
            /// Positions in `source_topic_regex`.
            pub source_topic_regex: Array<'a, i16> = since(0),
            /// Positions in `repartition_source_topics`.
            pub repartition_source_topics: Array<'a, i16> = since(0),
        }
    }

    structure! {
        /// Tasks of one subtopology.
        pub struct TaskIds<'a> {
            /// Id of the subtopology.
            pub subtopology_id: &'a str = since(0),
            /// Partitions of the input topics, one task each.
            pub partitions: Array<'a, i32> = since(0),
        }
    }

    structure! {
        /// Endpoint of an instance.
        pub struct Endpoint<'a> {
            /// Host name or address of the endpoint.
            pub host: &'a str = since(0),
            /// TCP port of the endpoint.
            pub port: u16 = since(0),
        }
    }

    structure! {
        /// Summed changelog offset of one task.
        pub struct TaskOffset<'a> {
            /// Id of the subtopology.
            pub subtopology_id: &'a str = since(0),
            /// Partition of the task.
            pub partition: i32 = since(0),
            /// Sum of the offsets over the changelogs of the task.
            pub offset: i64 = since(0),
        }
    }
}

/// The response and its structures.
pub mod response {
    use crate::define::prelude::*;

    message! {
        /// Contains the epoch of the member, and its tasks if they have changed. Version 1 can ask
        /// for the topology description (KIP-1331) and adds status 6.
        #[api(88, Response, versions = 0..=1, flexible = 0..)]
        pub struct StreamsGroupHeartbeatResponse<'a> {
            /// Delay because the client exceeded a quota, in milliseconds; 0 for none.
            pub throttle_time_ms: i32 = since(0),
            /// Error of the heartbeat; 0 for success.
            pub error_code: i16 = since(0),
            /// Message for the error; null if there is none.
            pub error_message: Option<&'a str> = since(0).nullable_since(0).default(None),
            /// Id of the member, from the request.
            pub member_id: &'a str = since(0),
            /// Epoch of the member.
            pub member_epoch: i32 = since(0),
            /// Time until the next heartbeat is due, in milliseconds.
            pub heartbeat_interval_ms: i32 = since(0),
            /// Version 0 form of `acceptable_recovery_lag`, with 32 bits.
            pub acceptable_recovery_lag_legacy: i32 = versions(0, 0),
            /// Time between two reports of the member's task offsets, in milliseconds.
            pub task_offset_interval_ms: i32 = since(0),
            /// Number of offsets by which a client may lag and still get active tasks; -1 if the
            /// broker does not support this.
            pub acceptable_recovery_lag: i64 = since(1).default(-1).ignorable(),
            /// Conditions of the group that the member should know of; may be null.
            pub status: Option<Array<'a, Status<'a>>> = since(0).nullable_since(0),
            /// Active tasks for the member; null if unchanged.
            pub active_tasks: Option<Array<'a, TaskIds<'a>>> = since(0).nullable_since(0).default(None),
            /// Standby tasks for the member; null if unchanged.
            pub standby_tasks: Option<Array<'a, TaskIds<'a>>> = since(0).nullable_since(0).default(None),
            /// Warm-up tasks for the member; null if unchanged.
            pub warmup_tasks: Option<Array<'a, TaskIds<'a>>> = since(0).nullable_since(0).default(None),
            /// True if the member should send StreamsGroupTopologyDescriptionUpdate (KIP-1331).
            pub topology_description_required: bool = since(1),
            /// Epoch of the endpoint information.
            pub endpoint_information_epoch: i32 = since(0),
            /// Partitions of each member, for Interactive Queries; null if unchanged. Members of
            /// one instance have the same endpoint.
            pub partitions_by_user_endpoint: Option<Array<'a, EndpointToPartitions<'a>>> = since(0).nullable_since(0).default(None),
        }
    }

    structure! {
        /// One condition of the group.
        pub struct Status<'a> {
            /// 0 stale topology, 1 source topics missing, 2 wrong partition counts, 3 internal
            /// topics missing, 4 shutdown asked for, 5 assignment delayed, 6 client tags missing.
            pub status_code: i8 = since(0),
            /// Explanation in words, such as the topics concerned.
            pub status_detail: &'a str = since(0),
        }
    }

    structure! {
        /// Tasks of one subtopology.
        pub struct TaskIds<'a> {
            /// Id of the subtopology.
            pub subtopology_id: &'a str = since(0),
            /// Partitions of the input topics, one task each.
            pub partitions: Array<'a, i32> = since(0),
        }
    }

    structure! {
        /// Partitions of one member, and the endpoint of its instance.
        pub struct EndpointToPartitions<'a> {
            /// Endpoint of the member's instance.
            pub user_endpoint: Endpoint<'a> = since(0),
            /// Input partitions of its active tasks, repartition topics included.
            pub active_partitions: Array<'a, TopicPartition<'a>> = since(0),
            /// Input partitions of its warm-up and standby tasks, repartition topics included.
            pub standby_partitions: Array<'a, TopicPartition<'a>> = since(0),
        }
    }

    structure! {
        /// Endpoint of an instance.
        pub struct Endpoint<'a> {
            /// Host name or address of the endpoint.
            pub host: &'a str = since(0),
            /// TCP port of the endpoint.
            pub port: u16 = since(0),
        }
    }

    structure! {
        /// Partitions of one topic.
        pub struct TopicPartition<'a> {
            /// Name of the topic.
            pub topic: &'a str = since(0).entity(Entity::TopicName),
            /// Indexes of the partitions.
            pub partitions: Array<'a, i32> = since(0),
        }
    }
}
