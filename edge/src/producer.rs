//! The idempotent producer.
//!
//! The [`sender`] turns the queued records of each partition into Produce requests. A [`keeper`] above it accepts records, gives them
//! their partitions, and decides what the result of a batch means. The keeper of records in memory is the [`accumulator`].
//!
//! A [`record`] waits as an [`entry`] in the [`buffer`], and joins the [`queue`] of its [`partition`]. [`outcomes`] and [`refusals`]
//! remember what became of it.
//!
//! Some rules have a file of their own. [`admission`] limits the room of missing and forbidden topics, and [`pace`] the size of a
//! request. [`timestamp`] handles records with their own time, and [`exposure`] estimates for how long a broker recognizes a retry.
//! [`record_errors`], [`isolation`] and [`keyless`] find the invalid records of a rejected batch. `host` has what only a host needs.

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
