//! Keeps the client's state in a store, and continues after a loss of power.
//!
//! A record is stored with its number in its partition before it is sent. The number determines its sequence number, so nothing
//! has to be stored for each batch. After a restart, [`recovery`] asks the leader which records it has.

pub(crate) mod format;
pub(crate) mod journal;
pub(crate) mod recovery;
