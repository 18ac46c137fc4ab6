//! ControlledShutdown (key 7): finds new leaders for the partitions of a broker that is about to
//! stop. Removed in Kafka 4.0.

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// A broker that is about to stop asks the controller for new leaders of its partitions.
        /// Only controllers serve this API, or brokers with ZooKeeper. Version 0 has a header
        /// without client id; version 2 adds the broker epoch (KIP-380).
        #[api(7, Request, response = super::ControlledShutdownResponse,
            versions = 0..=3, flexible = 3.., current = none, header = 0..=0 => 0)]
        #[listeners(zkBroker, controller)]
        pub struct ControlledShutdownRequest<'a> {
            /// Id of the broker that is about to stop.
            pub broker_id: i32 = since(0).entity(Entity::BrokerId),
            /// Epoch of that broker's registration, which changes with each restart; -1 if unknown.
            pub broker_epoch: i64 = since(2).default(-1).ignorable(),
        }
    }
}

mod response {
    use crate::define::prelude::*;

    message! {
        /// Lists the partitions that the broker still leads.
        #[api(7, Response, versions = 0..=3, flexible = 3.., current = none)]
        pub struct ControlledShutdownResponse<'a> {
            /// Error of the request; 0 for success.
            pub error_code: i16 = since(0),
            /// Partitions without a new leader so far; empty once the broker may stop.
            pub remaining_partitions: Array<'a, RemainingPartition<'a>> = since(0),
        }
    }

    structure! {
        /// One partition that the stopping broker still leads.
        pub struct RemainingPartition<'a> {
            /// Topic of the partition.
            pub topic_name: &'a str = since(0).map_key().entity(Entity::TopicName),
            /// Partition number within the topic.
            pub partition_index: i32 = since(0).map_key(),
        }
    }
}
