//! Counters of what clients cost.

/// The traffic of all clients since the start of a cluster. Bytes do not include the headers of TCP and IP.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Traffic {
    /// The number of connections that were established.
    pub connections: u64,
    /// The number of attempts to connect that failed, also while offline.
    pub refused_connections: u64,
    /// The number of connections that clients have not dropped yet.
    pub open_connections: u64,
    /// The number of requests that brokers have read.
    pub requests: u64,
    /// The number of bytes that clients have written, including those that were lost.
    pub bytes_sent: u64,
    /// The number of bytes that clients have read.
    pub bytes_received: u64,
}
