//! Records of configurations, quotas and the modes of the cluster.

use crate::define::prelude::*;

message! {
    /// Sets or removes one dynamic configuration.
    #[message(Data, versions = 0..=0, flexible = 0..)]
    pub struct ConfigRecord<'a> {
        /// 2 for a topic, 4 for a broker, 16 for client metrics, 32 for a group.
        pub resource_type: i8 = since(0),
        /// Name of the topic or other resource, or id of the broker. Empty for the default of all brokers.
        pub resource_name: &'a str = since(0),
        /// Name of the configuration, for example `retention.ms`.
        pub name: &'a str = since(0),
        /// New value; null removes the configuration.
        pub value: Option<&'a str> = since(0).nullable_since(0),
    }
}

message! {
    /// Sets or removes one quota of clients.
    #[message(Data, versions = 0..=0, flexible = 0..)]
    pub struct ClientQuotaRecord<'a> {
        /// Clients that the quota applies to.
        pub entity: Array<'a, EntityData<'a>> = since(0),
        /// Name of the quota, for example `producer_byte_rate`.
        pub key: &'a str = since(0),
        /// New limit. Has no meaning if `remove` is true.
        pub value: f64 = since(0),
        /// True to remove the quota.
        pub remove: bool = since(0),
    }
}

structure! {
    /// One condition that selects clients.
    pub struct EntityData<'a> {
        /// Property of a client: `user`, `client-id` or `ip`.
        pub entity_type: &'a str = since(0),
        /// Value of the property; null for all clients without a quota of their own.
        pub entity_name: Option<&'a str> = since(0).nullable_since(0),
    }
}

message! {
    /// Sets the level of a feature for the whole cluster (KIP-584).
    #[message(Data, versions = 0..=0, flexible = 0..)]
    pub struct FeatureLevelRecord<'a> {
        /// Name of the feature, for example `metadata.version`.
        pub name: &'a str = since(0),
        /// Level from this offset on; 0 turns the feature off.
        pub feature_level: i16 = since(0),
    }
}

message! {
    /// Tells how far the migration from ZooKeeper has come (KIP-866). Only Kafka 3 writes it.
    #[message(Data, versions = 0..=0, flexible = 0..)]
    pub struct ZkMigrationStateRecord<'a> {
        /// 0 without a migration, 2 before it, 1 during it, 3 after it.
        pub zk_migration_state: i8 = since(0),
    }
}
