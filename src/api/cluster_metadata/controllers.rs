//! Records of controllers: their registrations.

use crate::define::prelude::*;

message! {
    /// Registers a controller that has started (KIP-919).
    #[message(Data, versions = 0..=0, flexible = 0..)]
    pub struct RegisterControllerRecord<'a> {
        /// Node id of the controller.
        pub controller_id: i32 = since(0),
        /// Random id that the controller chooses at each start.
        pub incarnation_id: Uuid = since(0),
        /// True if the controller is set up to migrate the cluster from ZooKeeper.
        pub zk_migration_ready: bool = since(0),
        /// Listeners of the controller.
        pub end_points: Array<'a, ControllerEndpoint<'a>> = since(0),
        /// Feature levels that the controller supports.
        pub features: Array<'a, ControllerFeature<'a>> = since(0),
    }
}

structure! {
    /// One listener of a controller.
    pub struct ControllerEndpoint<'a> {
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
    /// Levels of one feature that a controller supports.
    pub struct ControllerFeature<'a> {
        /// Name of the feature, for example `metadata.version`.
        pub name: &'a str = since(0).map_key(),
        /// Lowest level that the node can run.
        pub min_supported_version: i16 = since(0),
        /// Highest level that the node can run.
        pub max_supported_version: i16 = since(0),
    }
}

message! {
    /// Removes the registration of a controller.
    #[message(Data, versions = 0..=0, flexible = 0..)]
    pub struct UnregisterControllerRecord<'a> {
        /// Node id of the controller.
        pub controller_id: i32 = since(0),
    }
}
