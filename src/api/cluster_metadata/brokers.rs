//! Records of brokers: their registrations and their blocks of producer ids.

use crate::define::prelude::*;

message! {
    /// Registers a broker that has started, and replaces its earlier registration.
    #[message(Data, versions = 0..=4, flexible = 0..)]
    pub struct RegisterBrokerRecord<'a> {
        /// Node id of the broker.
        pub broker_id: i32 = since(0).entity(Entity::BrokerId),
        /// True if the broker still uses ZooKeeper while the cluster migrates to KRaft (KIP-866).
        pub is_migrating_zk_broker: bool = since(2),
        /// Random id that the broker chooses at each start.
        pub incarnation_id: Uuid = since(0),
        /// Epoch of this registration, which is its offset in the metadata log.
        pub broker_epoch: i64 = since(0),
        /// Advertised listeners of the broker.
        pub end_points: Array<'a, BrokerEndpoint<'a>> = since(0),
        /// Feature levels that the broker supports.
        pub features: Array<'a, BrokerFeature<'a>> = since(0),
        /// Value of `broker.rack`; null if it is not set.
        pub rack: Option<&'a str> = since(0).nullable_since(0),
        /// True while the broker is hidden from clients and cannot lead partitions.
        pub fenced: bool = since(0).default(true),
        /// True while the broker hands over its partitions in order to stop (KIP-841).
        pub in_controlled_shutdown: bool = since(1),
        /// Ids of the log directories that are online (KIP-858).
        pub log_dirs: Array<'a, Uuid> = since(3).tagged(0),
        /// Ids of the log directories that take no new partitions (KIP-1066); null until a heartbeat reports them.
        pub cordoned_log_dirs: Option<Array<'a, Uuid>> =
            since(4).tagged(1).nullable_since(4).default(None),
    }
}

structure! {
    /// One listener of a broker.
    pub struct BrokerEndpoint<'a> {
        /// Listener name, for example PLAINTEXT or CONTROLLER.
        pub name: &'a str = since(0).map_key(),
        /// Host name or address to connect to.
        pub host: &'a str = since(0),
        /// TCP port to connect to.
        pub port: u16 = since(0),
        /// 0 for PLAINTEXT, 1 for SSL, 2 for SASL_PLAINTEXT, 3 for SASL_SSL.
        pub security_protocol: i16 = since(0),
    }
}

structure! {
    /// Levels of one feature that a broker supports.
    pub struct BrokerFeature<'a> {
        /// Name of the feature, for example `metadata.version`.
        pub name: &'a str = since(0).map_key(),
        /// Lowest level that the node can run.
        pub min_supported_version: i16 = since(0),
        /// Highest level that the node can run.
        pub max_supported_version: i16 = since(0),
    }
}

message! {
    /// Changes the state of a registered broker.
    #[message(Data, versions = 0..=3, flexible = 0..)]
    pub struct BrokerRegistrationChangeRecord<'a> {
        /// Node id of the broker.
        pub broker_id: i32 = since(0).entity(Entity::BrokerId),
        /// Epoch of the registration that is meant.
        pub broker_epoch: i64 = since(0),
        /// 1 fences the broker, -1 unfences it, and 0 leaves it as it is.
        pub fenced: i8 = since(0).tagged(0),
        /// 1 begins a controlled shutdown, and 0 changes nothing.
        pub in_controlled_shutdown: i8 = since(1).tagged(1),
        /// Ids of the log directories that are still online; empty if unchanged.
        pub log_dirs: Array<'a, Uuid> = since(2).tagged(2),
        /// Ids of the log directories that take no new partitions; null if unchanged.
        pub cordoned_log_dirs: Option<Array<'a, Uuid>> =
            since(3).tagged(3).nullable_since(3).default(None),
    }
}

message! {
    /// Removes the registration of a broker.
    #[message(Data, versions = 0..=0, flexible = 0..)]
    pub struct UnregisterBrokerRecord<'a> {
        /// Node id of the broker.
        pub broker_id: i32 = since(0).entity(Entity::BrokerId),
        /// Epoch of the registration that is meant.
        pub broker_epoch: i64 = since(0),
    }
}

message! {
    /// Fences a broker. Current controllers write BrokerRegistrationChangeRecord instead.
    #[message(Data, versions = 0..=0, flexible = 0..)]
    pub struct FenceBrokerRecord<'a> {
        /// Node id of the broker.
        pub id: i32 = since(0).entity(Entity::BrokerId),
        /// Epoch of the registration that is meant.
        pub epoch: i64 = since(0),
    }
}

message! {
    /// Unfences a broker. Current controllers write BrokerRegistrationChangeRecord instead.
    #[message(Data, versions = 0..=0, flexible = 0..)]
    pub struct UnfenceBrokerRecord<'a> {
        /// Node id of the broker.
        pub id: i32 = since(0).entity(Entity::BrokerId),
        /// Epoch of the registration that is meant.
        pub epoch: i64 = since(0),
    }
}

message! {
    /// Hands a block of producer ids to a broker.
    #[message(Data, versions = 0..=0, flexible = 0..)]
    pub struct ProducerIdsRecord<'a> {
        /// Node id of the broker.
        pub broker_id: i32 = since(0).entity(Entity::BrokerId),
        /// Epoch of the registration of that broker; -1 if unknown.
        pub broker_epoch: i64 = since(0).default(-1),
        /// Lowest producer id that is still free after this block.
        pub next_producer_id: i64 = since(0),
    }
}
