//! The client's view of the cluster. Producer and consumer cache the leaders of their own partitions.
//!
//! - `brokers` chooses the next `address` to connect to. `directory` caches the brokers' addresses, and `profile` caches
//!   their API versions.
//! - `topics` has the name, id and partition count of each topic, and the age of its metadata.
//! - `leaders` also caches, for some topics, the leaders of all partitions, so that the first record for a partition needs
//!   no Metadata request.
//! - `identity` has the cluster id.

pub(crate) mod address;
pub(crate) mod brokers;
pub(crate) mod directory;
pub(crate) mod identity;
mod leaders;
pub(crate) mod profile;
pub(crate) mod topics;
