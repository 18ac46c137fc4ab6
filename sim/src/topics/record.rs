//! A stored record, as tests see it.

/// A record in the log of a partition.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Record {
    /// The offset in the partition.
    pub offset: i64,
    /// The key.
    pub key: Option<Vec<u8>>,
    /// The value, which is empty for a tombstone.
    pub value: Vec<u8>,
    /// The time in milliseconds since 1970.
    pub timestamp: i64,
    /// The epoch of the leader that stored the record.
    pub leader_epoch: i32,
    /// The id of the producer, or -1 if it was not idempotent.
    pub producer_id: i64,
}
