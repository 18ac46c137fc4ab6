//! AlterReplicaLogDirs (key 34): moves replicas between log directories of a broker (KIP-113).

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Tells a broker in which of its log directories to store replicas. Version 2 is flexible
        /// (KIP-482). Kafka 4.0 removed version 0.
        #[api(34, Request, response = super::AlterReplicaLogDirsResponse,
            versions = 0..=2, flexible = 2.., current = 1..=2)]
        #[listeners(broker)]
        pub struct AlterReplicaLogDirsRequest<'a> {
            /// Target directories with the replicas to place in each.
            pub dirs: Array<'a, AlterReplicaLogDir<'a>> = since(0),
        }
    }

    structure! {
        /// One target directory and its replicas.
        pub struct AlterReplicaLogDir<'a> {
            /// Absolute path of the log directory on the broker.
            pub path: &'a str = since(0).map_key(),
            /// Topics with replicas to place there.
            pub topics: Array<'a, AlterReplicaLogDirTopic<'a>> = since(0),
        }
    }

    structure! {
        /// Replicas of one topic.
        pub struct AlterReplicaLogDirTopic<'a> {
            /// Name of the topic.
            pub name: &'a str = since(0).map_key().entity(Entity::TopicName),
            /// Indexes of the partitions whose replicas go to the directory.
            pub partitions: Array<'a, i32> = since(0),
        }
    }
}

mod response {
    use crate::define::prelude::*;

    message! {
        /// Tells for each partition whether the placement was accepted. Since version 1, the broker
        /// answers before it throttles (KIP-219).
        #[api(34, Response, versions = 0..=2, flexible = 2.., current = 1..=2)]
        pub struct AlterReplicaLogDirsResponse<'a> {
            /// Delay because the client exceeded a quota, in milliseconds; 0 for none.
            pub throttle_time_ms: i32 = since(0),
            /// Results by topic.
            pub results: Array<'a, AlterReplicaLogDirTopicResult<'a>> = since(0),
        }
    }

    structure! {
        /// Results for one topic.
        pub struct AlterReplicaLogDirTopicResult<'a> {
            /// Name of the topic.
            pub topic_name: &'a str = since(0).entity(Entity::TopicName),
            /// Results by partition.
            pub partitions: Array<'a, AlterReplicaLogDirPartitionResult<'a>> = since(0),
        }
    }

    structure! {
        /// Result for one partition.
        pub struct AlterReplicaLogDirPartitionResult<'a> {
            /// Index of the partition.
            pub partition_index: i32 = since(0),
            /// Error for this partition; 0 for success.
            pub error_code: i16 = since(0),
        }
    }
}
