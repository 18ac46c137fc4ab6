//! DescribeCluster (key 60): lists the nodes of the cluster and its id (KIP-700).

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Asks for the id, the controller and the nodes of the cluster. Version 1 can ask for
        /// controllers (KIP-919), 2 for fenced brokers (KIP-1073).
        #[api(60, Request, response = super::DescribeClusterResponse,
            versions = 0..=2, flexible = 0..)]
        #[listeners(broker, controller)]
        pub struct DescribeClusterRequest<'a> {
            /// True to also return the operations that the client may perform on the cluster.
            pub include_cluster_authorized_operations: bool = since(0),
            /// Kind of nodes to list: 1 brokers, 2 controllers (KIP-919).
            pub endpoint_type: i8 = since(1).default(1),
            /// True to list fenced brokers as well (KIP-1073).
            pub include_fenced_brokers: bool = since(2),
        }
    }
}

mod response {
    use crate::define::prelude::*;

    message! {
        /// Id, controller and nodes of the cluster. Version 1 tells the kind of nodes (KIP-919), 2
        /// which are fenced (KIP-1073).
        #[api(60, Response, versions = 0..=2, flexible = 0..)]
        pub struct DescribeClusterResponse<'a> {
            /// Delay because the client exceeded a quota, in milliseconds; 0 for none.
            pub throttle_time_ms: i32 = since(0),
            /// Error of the whole request; 0 for none.
            pub error_code: i16 = since(0),
            /// Message for the error; null if there is none.
            pub error_message: Option<&'a str> = since(0).nullable_since(0).default(None),
            /// Kind of the listed nodes: 1 brokers, 2 controllers (KIP-919).
            pub endpoint_type: i8 = since(1).default(1),
            /// Id of the cluster.
            pub cluster_id: &'a str = since(0),
            /// Id of the active controller or, if a broker answers, of any live broker; -1 if
            /// unknown.
            pub controller_id: i32 = since(0).default(-1).entity(Entity::BrokerId),
            /// Nodes of the requested kind.
            pub brokers: Array<'a, DescribeClusterBroker<'a>> = since(0),
            /// Operations that the client may perform on the cluster: bit n stands for ACL
            /// operation n; -2147483648 if they were not asked for.
            pub cluster_authorized_operations: i32 = since(0).default(-2147483648),
        }
    }

    structure! {
        /// One node and its address.
        pub struct DescribeClusterBroker<'a> {
            /// Id of the node.
            pub broker_id: i32 = since(0).map_key().entity(Entity::BrokerId),
            /// Host name or address to connect to.
            pub host: &'a str = since(0),
            /// TCP port to connect to.
            pub port: i32 = since(0),
            /// Rack of the node; null if it has none.
            pub rack: Option<&'a str> = since(0).nullable_since(0).default(None),
            /// True if the broker is fenced: registered, but not available to clients (KIP-1073).
            pub is_fenced: bool = since(2),
        }
    }
}
