//! The client's view of the cluster. Producer and consumer cache the leaders of their own partitions.
//!
//! - `brokers` chooses the next `address` to try. `directory` caches the addresses, and `profile` the API versions.
//! - `topics` has names, ids, partition counts and the age of the metadata, and `leaders` the leaders of whole topics.
//! - `identity` has the cluster id.

pub(crate) mod address;
pub(crate) mod brokers;
pub(crate) mod directory;
pub(crate) mod identity;
mod leaders;
pub(crate) mod profile;
pub(crate) mod topics;
