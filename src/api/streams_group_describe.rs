//! StreamsGroupDescribe (key 89): returns the state, members and tasks of streams groups
//! (KIP-1071).

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Lists the groups to describe. Version 1 can ask for the full topology (KIP-1331).
        #[api(89, Request, response = super::StreamsGroupDescribeResponse,
            versions = 0..=1, flexible = 0..)]
        #[listeners(broker)]
        pub struct StreamsGroupDescribeRequest<'a> {
            /// Names of the groups.
            pub group_ids: Array<'a, &'a str> = since(0).entity(Entity::GroupId),
            /// True to also return the operations that the client may perform on each group.
            pub include_authorized_operations: bool = since(0),
            /// True to also return the full topology, with its processing nodes (KIP-1331).
            pub include_topology_description: bool = since(1),
        }
    }
}

mod response {
    use crate::define::prelude::*;

    message! {
        /// Contains a result for each group. Version 1 adds the full topology (KIP-1331) and the
        /// assignor (KIP-1357).
        #[api(89, Response, versions = 0..=1, flexible = 0..)]
        pub struct StreamsGroupDescribeResponse<'a> {
            /// Delay because the client exceeded a quota, in milliseconds; 0 for none.
            pub throttle_time_ms: i32 = since(0),
            /// Description of each group.
            pub groups: Array<'a, DescribedGroup<'a>> = since(0),
        }
    }

    structure! {
        /// State of one streams group.
        pub struct DescribedGroup<'a> {
            /// Error for this group; 0 for success.
            pub error_code: i16 = since(0),
            /// Message for the error; null if there is none.
            pub error_message: Option<&'a str> = since(0).nullable_since(0).default(None),
            /// Name of the group.
            pub group_id: &'a str = since(0).entity(Entity::GroupId),
            /// State of the group, for example Stable; may be empty on error.
            pub group_state: &'a str = since(0),
            /// Epoch of the group, which rises whenever its tasks must be assigned anew.
            pub group_epoch: i32 = since(0),
            /// Group epoch for which the target assignment was made.
            pub assignment_epoch: i32 = since(0),
            /// Topology the group runs now; may be null on error.
            pub topology: Option<Topology<'a>> = since(0).nullable_since(0).default(None),
            /// Members of the group.
            pub members: Array<'a, Member<'a>> = since(0),
            /// Operations that the client may perform on the group: bit n stands for ACL operation
            /// n; -2147483648 if they were not asked for.
            pub authorized_operations: i32 = since(0).default(-2147483648),
            /// Full topology; null unless the status below is 3 (KIP-1331).
            pub topology_description: Option<TopologyDescription<'a>> = since(1).nullable_since(1).default(None),
            /// Status of the full topology: 0 not asked for, 1 none stored, 2 could not be read, 3
            /// present (KIP-1331).
            pub topology_description_status: i8 = since(1),
            /// Assignor for the next assignment, which may differ from that of the current one;
            /// null on an error (KIP-1357).
            pub assignor_name: Option<&'a str> = since(1).nullable_since(1).default(None).ignorable(),
        }
    }

    structure! {
        /// Topology that the group runs.
        pub struct Topology<'a> {
            /// Epoch of this topology.
            pub epoch: i32 = since(0),
            /// Parts of the topology, with the names of their topics; null if the group is not
            /// initialized, or if source topics are missing or wrong.
            pub subtopologies: Option<Array<'a, Subtopology<'a>>> = since(0).nullable_since(0).default(None),
        }
    }

    structure! {
        /// One independent part of the topology.
        pub struct Subtopology<'a> {
            /// Identifier of the part.
            pub subtopology_id: &'a str = since(0),
            /// Topics that this part reads.
            pub source_topics: Array<'a, &'a str> = since(0).entity(Entity::TopicName),
            /// Repartition topics that this part writes.
            pub repartition_sink_topics: Array<'a, &'a str> = since(0).entity(Entity::TopicName),
            /// Internal topics that back up the state stores of this part.
            pub state_changelog_topics: Array<'a, TopicInfo<'a>> = since(0),
            /// Internal repartition topics that this part reads.
            pub repartition_source_topics: Array<'a, TopicInfo<'a>> = since(0),
        }
    }

    structure! {
        /// One internal topic.
        pub struct TopicInfo<'a> {
            /// Name of the topic.
            pub name: &'a str = since(0).entity(Entity::TopicName),
            /// Number of partitions; 0 if the coordinator chooses it, as always for changelogs.
            pub partitions: i32 = since(0),
            /// Number of replicas of each partition; 0 for the broker's default.
            pub replication_factor: i16 = since(0),
            /// Settings of the topic.
            pub topic_configs: Array<'a, KeyValue<'a>> = since(0),
        }
    }

    structure! {
        /// A name with its value: a topic setting or a client tag.
        pub struct KeyValue<'a> {
            /// Name of the setting or tag.
            pub key: &'a str = since(0),
            /// Value of the setting or tag.
            pub value: &'a str = since(0),
        }
    }

    structure! {
        /// One member of the group.
        pub struct Member<'a> {
            /// Id of the member.
            pub member_id: &'a str = since(0),
            /// Epoch of the assignment the member has reached.
            pub member_epoch: i32 = since(0),
            /// The name of a static member; null for a dynamic one.
            pub instance_id: Option<&'a str> = since(0).nullable_since(0).default(None),
            /// Rack of the member; null for none.
            pub rack_id: Option<&'a str> = since(0).nullable_since(0).default(None),
            /// Client id of the member.
            pub client_id: &'a str = since(0),
            /// Address the member connected from.
            pub client_host: &'a str = since(0),
            /// Epoch of the topology that the member runs.
            pub topology_epoch: i32 = since(0),
            /// Identifies the application instance, which may run several members.
            pub process_id: &'a str = since(0),
            /// Address where the application answers interactive queries; null for none.
            pub user_endpoint: Option<Endpoint<'a>> = since(0).nullable_since(0).default(None),
            /// Tags that the assignor uses to spread tasks over racks.
            pub client_tags: Array<'a, KeyValue<'a>> = since(0),
            /// Offsets that the member has restored from each task's changelogs, as sums.
            pub task_offsets: Array<'a, TaskOffset<'a>> = since(0),
            /// End offsets of each task's changelogs, as sums.
            pub task_end_offsets: Array<'a, TaskOffset<'a>> = since(0),
            /// Tasks the member has now.
            pub assignment: Assignment<'a> = since(0),
            /// Tasks that the member should have after the rebalance.
            pub target_assignment: Assignment<'a> = since(0),
            /// True if the member still uses the classic group protocol.
            pub is_classic: bool = since(0),
        }
    }

    structure! {
        /// A network address.
        pub struct Endpoint<'a> {
            /// Host name or address to connect to.
            pub host: &'a str = since(0),
            /// TCP port to connect to.
            pub port: u16 = since(0),
        }
    }

    structure! {
        /// A summed changelog offset of one task.
        pub struct TaskOffset<'a> {
            /// Part of the topology that the task belongs to.
            pub subtopology_id: &'a str = since(0),
            /// Partition that the task handles.
            pub partition: i32 = since(0),
            /// Sum of the offsets of the task's changelog partitions.
            pub offset: i64 = since(0),
        }
    }

    structure! {
        /// Tasks of a member, by role.
        pub struct Assignment<'a> {
            /// Tasks that process records.
            pub active_tasks: Array<'a, TaskIds<'a>> = since(0),
            /// Tasks that keep a copy of the state, to replace an active task that fails.
            pub standby_tasks: Array<'a, TaskIds<'a>> = since(0),
            /// Tasks that restore their state here, to become active tasks later.
            pub warmup_tasks: Array<'a, TaskIds<'a>> = since(0),
        }
    }

    structure! {
        /// Tasks of one part of the topology.
        pub struct TaskIds<'a> {
            /// Identifier of the part.
            pub subtopology_id: &'a str = since(0),
            /// Partition numbers, one for each task.
            pub partitions: Array<'a, i32> = since(0),
        }
    }

    structure! {
        /// Full topology of the application (KIP-1331).
        pub struct TopologyDescription<'a> {
            /// Independent parts, with their nodes.
            pub subtopologies: Array<'a, TopologyDescriptionSubtopology<'a>> = since(1),
            /// State stores of which every instance has a complete copy.
            pub global_stores: Array<'a, TopologyDescriptionGlobalStore<'a>> = since(1),
        }
    }

    structure! {
        /// One independent part and its nodes.
        pub struct TopologyDescriptionSubtopology<'a> {
            /// Identifier of the part.
            pub subtopology_id: &'a str = since(1),
            /// Sources, processors and sinks of the part.
            pub nodes: Array<'a, TopologyDescriptionNode<'a>> = since(1),
        }
    }

    structure! {
        /// One processing node.
        pub struct TopologyDescriptionNode<'a> {
            /// Name of the node within the topology.
            pub name: &'a str = since(1),
            /// 1 source, 2 processor, 3 sink.
            pub node_type: i8 = since(1),
            /// For a source, the topics it reads; empty when chosen at run time.
            pub source_topics: Array<'a, &'a str> = since(1).entity(Entity::TopicName),
            /// For a sink, the topic it writes; null when chosen at run time or for other nodes.
            pub sink_topic: Option<&'a str> = since(1).nullable_since(1).default(None).entity(Entity::TopicName),
            /// For a processor, the state stores it uses.
            pub stores: Array<'a, &'a str> = since(1),
            /// Names of the nodes that receive this node's output.
            pub successors: Array<'a, &'a str> = since(1),
        }
    }

    structure! {
        /// One global store, as the pair of nodes that feeds it.
        pub struct TopologyDescriptionGlobalStore<'a> {
            /// Node that reads the store's topic.
            pub source: TopologyDescriptionNode<'a> = since(1),
            /// Node that writes the records into the store.
            pub processor: TopologyDescriptionNode<'a> = since(1),
        }
    }
}
