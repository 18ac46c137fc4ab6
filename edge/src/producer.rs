//! The idempotent producer.
//!
//! The producer has two layers. The [`sender`] turns the queued records of each partition into Produce requests. A
//! [`keeper`] owns the records: it accepts them from the program, assigns them to partitions, and decides what to do with
//! the result of each batch. The keeper is the [`accumulator`] if records are kept only in memory, and the outbox
//! (`crate::outbox`) if the client has a store.
//!
//! A [`record`] waits as an [`entry`] in the [`buffer`], and joins the [`queue`] of its [`partition`]. [`outcomes`] and [`refusals`]
//! remember what became of it.
//!
//! Some rules have a module of their own:
//!
//! - [`admission`] limits the buffer space for records whose topic does not exist or is not authorized.
//! - [`pace`] limits the size of a request to suit the speed of the link.
//! - [`timestamp`] handles records to which the program has given a timestamp.
//! - [`exposure`] estimates for how long a broker still recognizes a retry as a duplicate.
//! - [`record_errors`], [`isolation`] and [`keyless`] find the invalid records of a rejected batch.
//! - `host` has the code that is needed only on a host.

pub(crate) mod accumulator;
pub(crate) mod admission;
pub(crate) mod buffer;
pub(crate) mod compression;
pub(crate) mod draft;
mod entry;
mod exposure;
mod flights;
#[cfg_attr(not(feature = "std"), path = "producer/no_host.rs")]
pub(crate) mod host;
pub(crate) mod identity;
pub(crate) mod inbox;
mod isolation;
pub(crate) mod keeper;
mod keyless;
pub(crate) mod outcomes;
mod pace;
pub(crate) mod partition;
pub(crate) mod permit;
mod queue;
pub(crate) mod record;
mod record_errors;
pub(crate) mod refusals;
pub(crate) mod sender;
pub(crate) mod sticky;
#[cfg(test)]
mod tests;
mod timestamp;
pub(crate) mod topic;
