//! The client's view of the cluster. Producer and consumer cache the leaders of their own partitions.

pub(crate) mod address;
pub(crate) mod brokers;
pub(crate) mod directory;
pub(crate) mod identity;
mod leaders;
pub(crate) mod profile;
pub(crate) mod topics;
