//! The settings of a cluster.

use std::time::Duration;

/// A release of Kafka whose behavior a cluster has.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum Release {
    /// Kafka 3.9. As long as it is not configured otherwise, it refuses the group protocol of KIP-848.
    V3_9,
    /// Kafka 4.4.
    #[default]
    V4_4,
}

/// The settings of a [`Cluster`](crate::Cluster).
#[derive(Clone, Debug)]
pub struct Settings {
    /// The release of Kafka, by default 4.4.
    pub release: Release,
    /// The number of brokers, by default 3.
    pub brokers: u16,
    /// The id of the first broker, by default 1. Clusters often begin with 0, which clients can mistake for no broker.
    pub first_node: u16,
    /// The host name of all brokers, by default `localhost`.
    pub host: String,
    /// The port of the first broker, by default 9092. The other brokers have the ports after it.
    pub port: u16,
    /// The number of partitions of topics that are created without one, as by Metadata requests. By default, it is 1.
    pub partitions: i32,
    /// The number of replicas of such topics, by default 3, but at most one for each broker.
    pub replicas: u16,
    /// `min.insync.replicas` of all topics, by default 1.
    pub min_in_sync: usize,
    /// `true`, the default, if Metadata requests create topics that do not exist.
    pub creates_topics: bool,
    /// The time that a response or a refused connection takes to reach the client, by default 1 ms.
    pub latency: Duration,
    /// The time in milliseconds since 1970 at which the cluster begins, by default the start of 2026 in UTC.
    pub begins_at: i64,
    /// Names and passwords, by default none. If there are any, clients have to log in with SASL, by default with PLAIN.
    pub users: Vec<(String, String)>,
}

/// Three brokers of Kafka 4.4 with the addresses `localhost:9092` to `localhost:9094`.
impl Default for Settings {
    fn default() -> Self {
        Self {
            release: Release::default(),
            brokers: 3,
            first_node: 1,
            host: "localhost".into(),
            port: 9092,
            partitions: 1,
            replicas: 3,
            min_in_sync: 1,
            creates_topics: true,
            latency: Duration::from_millis(1),
            begins_at: 1_767_225_600_000,
            users: Vec::new(),
        }
    }
}
