//! CreateTopics (key 19): creates topics, or checks whether they could be created (KIP-4).

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Asks the controller for new topics. Version 1 adds `validate_only`, 4 defaults for the
        /// numbers of partitions and replicas (KIP-464), 6 throttling (KIP-599).
        #[api(19, Request, response = super::CreateTopicsResponse,
            versions = 0..=7, flexible = 5.., current = 2..=7)]
        #[listeners(broker, controller)]
        pub struct CreateTopicsRequest<'a> {
            /// Topics to create.
            pub topics: Array<'a, CreatableTopic<'a>> = since(0),
            /// Time to wait until the topics exist, in milliseconds.
            pub timeout_ms: i32 = since(0).default(60000),
            /// True to check the request without creating topics.
            pub validate_only: bool = since(1),
        }
    }

    structure! {
        /// One topic to create.
        pub struct CreatableTopic<'a> {
            /// Name of the topic.
            pub name: &'a str = since(0).map_key().entity(Entity::TopicName),
            /// Number of partitions; -1 for the broker's default (KIP-464) or for that of
            /// `assignments`. Brokers refuse 0.
            pub num_partitions: i32 = since(0).preset(-1),
            /// Number of replicas of each partition; -1 for the broker's default (KIP-464) or for
            /// that of `assignments`. Brokers refuse 0.
            pub replication_factor: i16 = since(0).preset(-1),
            /// Brokers for each partition; empty to let the cluster choose them.
            pub assignments: Array<'a, CreatableReplicaAssignment<'a>> = since(0),
            /// Settings that differ from the broker's defaults.
            pub configs: Array<'a, CreatableTopicConfig<'a>> = since(0),
        }
    }

    structure! {
        /// Brokers for one partition.
        pub struct CreatableReplicaAssignment<'a> {
            /// Partition number within the topic.
            pub partition_index: i32 = since(0).map_key(),
            /// Ids of the brokers that store the partition, with the preferred leader first.
            pub broker_ids: Array<'a, i32> = since(0).entity(Entity::BrokerId),
        }
    }

    structure! {
        /// One setting of the topic.
        pub struct CreatableTopicConfig<'a> {
            /// Name of the setting, such as retention.ms.
            pub name: &'a str = since(0).map_key(),
            /// Value of the setting, as text. Brokers refuse null.
            pub value: Option<&'a str> = since(0).nullable_since(0),
        }
    }

    impl<'a> CreatableTopic<'a> {
        /// Returns a topic with the broker's default numbers of partitions and replicas. Needs
        /// version 4.
        #[inline]
        pub fn new(name: &'a str) -> Self {
            Self { name, ..Self::default() }
        }
    }
}

mod response {
    use crate::define::prelude::*;

    message! {
        /// Contains a result for each topic. Version 5 adds the settings of the topic (KIP-525), 7
        /// its id (KIP-516).
        #[api(19, Response, versions = 0..=7, flexible = 5.., current = 2..=7)]
        pub struct CreateTopicsResponse<'a> {
            /// Delay because the client exceeded a quota, in milliseconds; 0 for none.
            pub throttle_time_ms: i32 = since(2).ignorable(),
            /// Results by topic.
            pub topics: Array<'a, CreatableTopicResult<'a>> = since(0),
        }
    }

    structure! {
        /// Result for one topic.
        pub struct CreatableTopicResult<'a> {
            /// Name of the topic.
            pub name: &'a str = since(0).map_key().entity(Entity::TopicName),
            /// Id of the new topic (KIP-516); zero if it was not created. For a moment brokers still answer
            /// UNKNOWN_TOPIC_ID: retry, or wait until Metadata names a leader.
            pub topic_id: Uuid = since(7).ignorable(),
            /// Error for this topic; 0 for success, 89 if the request was throttled (KIP-599).
            pub error_code: i16 = since(0),
            /// Message for the error; null if there is none.
            pub error_message: Option<&'a str> = since(1).nullable_since(1).ignorable(),
            /// Reason why `configs` is missing, as an error code; 0 if it is there (KIP-525).
            pub topic_config_error_code: i16 = since(5).tagged(0).ignorable(),
            /// Number of partitions; -1 if unknown.
            pub num_partitions: i32 = since(5).default(-1).ignorable(),
            /// Number of replicas of each partition; -1 if unknown.
            pub replication_factor: i16 = since(5).default(-1).ignorable(),
            /// Settings that apply to the topic; null if unknown.
            pub configs: Option<Array<'a, CreatableTopicConfigs<'a>>> = since(5).nullable_since(5).ignorable(),
        }
    }

    structure! {
        /// One setting that applies to the topic.
        pub struct CreatableTopicConfigs<'a> {
            /// Name of the setting, such as retention.ms.
            pub name: &'a str = since(5),
            /// Value of the setting, as text; null if it is secret or not set.
            pub value: Option<&'a str> = since(5).nullable_since(5),
            /// True if clients cannot change the setting.
            pub read_only: bool = since(5),
            /// Source of the value: 1 topic, 2 one broker, 3 all brokers (both dynamic), 4 file of
            /// the broker, 5 default; -1 if unknown.
            pub config_source: i8 = since(5).default(-1).ignorable(),
            /// True if the value is secret, such as a password.
            pub is_sensitive: bool = since(5),
        }
    }
}
