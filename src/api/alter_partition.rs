//! AlterPartition (key 56): a partition leader asks the controller to change the ISR (KIP-497).

pub use request::AlterPartitionRequest;
pub use response::AlterPartitionResponse;

/// The request and its structures. The response has other structures with the same names, so each
/// has its own module.
pub mod request {
    use crate::define::prelude::*;

    message! {
        /// Proposes new in-sync replica sets for partitions that the sender leads. Only controllers
        /// serve this API, or brokers with ZooKeeper. Version 1 adds the recovery state (KIP-704),
        /// 2 topic ids (KIP-841), 3 broker epochs (KIP-903).
        #[api(56, Request, response = super::AlterPartitionResponse,
            versions = 0..=3, flexible = 0.., current = 2..=3)]
        #[listeners(controller)]
        pub struct AlterPartitionRequest<'a> {
            /// Id of the broker that sends the request.
            pub broker_id: i32 = since(0).entity(Entity::BrokerId),
            /// Epoch the controller gave that broker at registration; -1 if it has none.
            pub broker_epoch: i64 = since(0).default(-1),
            /// Topics with partitions to change.
            pub topics: Array<'a, TopicData<'a>> = since(0),
        }
    }

    structure! {
        /// Proposed changes within one topic.
        pub struct TopicData<'a> {
            /// Topic by name; up to version 1.
            pub topic_name: &'a str = versions(0, 1).ignorable().entity(Entity::TopicName),
            /// Topic by id, in place of the name (KIP-841).
            pub topic_id: Uuid = since(2).ignorable(),
            /// Partitions to change.
            pub partitions: Array<'a, PartitionData<'a>> = since(0),
        }
    }

    structure! {
        /// Proposed state of one partition.
        pub struct PartitionData<'a> {
            /// Partition number within the topic.
            pub partition_index: i32 = since(0),
            /// Leader epoch of the sender; the controller refuses an outdated one.
            pub leader_epoch: i32 = since(0),
            /// Broker ids of the proposed in-sync set; up to version 2.
            pub new_isr: Array<'a, i32> = versions(0, 2).entity(Entity::BrokerId),
            /// Proposed in-sync set with each broker's epoch (KIP-903), so that the controller can
            /// refuse brokers that have restarted since.
            pub new_isr_with_epochs: Array<'a, BrokerState<'a>> = since(3),
            /// 1 while the leader still recovers from an unclean election, 0 once it has (KIP-704).
            pub leader_recovery_state: i8 = since(1),
            /// Partition epoch that the sender knows; the controller refuses an outdated one.
            pub partition_epoch: i32 = since(0),
        }
    }

    structure! {
        /// One member of the proposed in-sync set.
        pub struct BrokerState<'a> {
            /// Id of the in-sync broker.
            pub broker_id: i32 = since(3).entity(Entity::BrokerId),
            /// Epoch of that broker; -1 for no check.
            pub broker_epoch: i64 = since(3).default(-1),
        }
    }
}

/// The response and its structures.
pub mod response {
    use crate::define::prelude::*;

    message! {
        /// Contains the current state of each partition, or an error. Version 1 adds the recovery
        /// state (KIP-704), 2 topic ids (KIP-841).
        #[api(56, Response, versions = 0..=3, flexible = 0.., current = 2..=3)]
        pub struct AlterPartitionResponse<'a> {
            /// Delay because the client exceeded a quota, in milliseconds; 0 for none.
            pub throttle_time_ms: i32 = since(0),
            /// Error of the whole request; 0 if there is none.
            pub error_code: i16 = since(0),
            /// Outcome by topic.
            pub topics: Array<'a, TopicData<'a>> = since(0),
        }
    }

    structure! {
        /// Outcome within one topic.
        pub struct TopicData<'a> {
            /// Topic by name; up to version 1.
            pub topic_name: &'a str = versions(0, 1).ignorable().entity(Entity::TopicName),
            /// Topic by id, in place of the name (KIP-841).
            pub topic_id: Uuid = since(2).ignorable(),
            /// Outcome by partition.
            pub partitions: Array<'a, PartitionData<'a>> = since(0),
        }
    }

    structure! {
        /// Outcome for one partition.
        pub struct PartitionData<'a> {
            /// Partition number within the topic.
            pub partition_index: i32 = since(0),
            /// Error for this partition; 0 if the change was made. Version 2 adds UNKNOWN_TOPIC_ID,
            /// INELIGIBLE_REPLICA if a proposed broker may not join the set, and NEW_LEADER_ELECTED if
            /// the change was made but the sender no longer leads.
            pub error_code: i16 = since(0),
            /// Broker id of the leader.
            pub leader_id: i32 = since(0).entity(Entity::BrokerId),
            /// Epoch of that leader.
            pub leader_epoch: i32 = since(0),
            /// Broker ids of the current in-sync set.
            pub isr: Array<'a, i32> = since(0).entity(Entity::BrokerId),
            /// 1 while the leader still recovers from an unclean election, otherwise 0 (KIP-704).
            pub leader_recovery_state: i8 = since(1).ignorable(),
            /// Partition epoch after the change, which the next request has to contain.
            pub partition_epoch: i32 = since(0),
        }
    }
}
