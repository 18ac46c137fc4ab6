//! BrokerRegistration (key 62): a broker announces itself to the KRaft controller (KIP-631).

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Sent when a broker starts. Only controllers serve this API. Version 1 adds the migration
        /// from ZooKeeper (KIP-866), 2 log directories (KIP-858), 3 the previous epoch (KIP-966).
        #[api(62, Request, response = super::BrokerRegistrationResponse,
            versions = 0..=4, flexible = 0..)]
        #[listeners(controller)]
        pub struct BrokerRegistrationRequest<'a> {
            /// Id of the broker that registers.
            pub broker_id: i32 = since(0).entity(Entity::BrokerId),
            /// Id of the cluster the broker belongs to.
            pub cluster_id: &'a str = since(0),
            /// Id of the broker process, which changes with each restart.
            pub incarnation_id: Uuid = since(0),
            /// Endpoints on which the broker can be reached.
            pub listeners: Array<'a, Listener<'a>> = since(0),
            /// Feature levels that the broker supports. Before version 4, features whose minimum is
            /// 0 are missing.
            pub features: Array<'a, Feature<'a>> = since(0),
            /// Rack of the broker; null if it has none.
            pub rack: Option<&'a str> = since(0).nullable_since(0),
            /// True if the broker still uses ZooKeeper and is configured to migrate (KIP-866).
            pub is_migrating_zk_broker: bool = since(1),
            /// Ids of the broker's log directories that are online (KIP-858).
            pub log_dirs: Array<'a, Uuid> = since(2).ignorable(),
            /// Broker epoch before the last clean shutdown; -1 if there was none (KIP-966).
            pub previous_broker_epoch: i64 = since(3).default(-1).ignorable(),
        }
    }

    structure! {
        /// One endpoint of the broker.
        pub struct Listener<'a> {
            /// Listener name, for example PLAINTEXT.
            pub name: &'a str = since(0).map_key(),
            /// Host name or address to connect to.
            pub host: &'a str = since(0),
            /// TCP port to connect to.
            pub port: u16 = since(0),
            /// 0 plaintext, 1 TLS, 2 SASL over plaintext, 3 SASL over TLS.
            pub security_protocol: i16 = since(0),
        }
    }

    structure! {
        /// Supported levels of one feature.
        pub struct Feature<'a> {
            /// Feature name, for example metadata.version.
            pub name: &'a str = since(0).map_key(),
            /// Lowest level that the broker supports.
            pub min_supported_version: i16 = since(0),
            /// Highest level that the broker supports.
            pub max_supported_version: i16 = since(0),
        }
    }
}

mod response {
    use crate::define::prelude::*;

    message! {
        /// Contains the epoch that the broker has to send in later requests to the controller.
        #[api(62, Response, versions = 0..=4, flexible = 0..)]
        pub struct BrokerRegistrationResponse<'a> {
            /// Delay because the client exceeded a quota, in milliseconds; 0 for none.
            pub throttle_time_ms: i32 = since(0),
            /// Error of the request; 0 for success.
            pub error_code: i16 = since(0),
            /// Epoch assigned to this registration; -1 when refused.
            pub broker_epoch: i64 = since(0).default(-1),
        }
    }
}
