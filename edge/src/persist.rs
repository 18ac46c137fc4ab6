//! Keeps the client's state in a store, and continues after a loss of power.
//!
//! A store holds a queue of *entries*, one for each record, and a few small *values* under keys.
//!
//! - The [`journal`] chooses the next [`operation`] that the store performs.
//! - [`intake`] turns new records into entries, and [`overflow`] decides what happens when the store is full.
//! - [`state`] saves the state of the producer and the consumer as values, and restores it from them. [`budget`] divides the
//!   space that the store has for values.
//! - [`caching`] saves the metadata of partitions as [`hints`]. [`recall`] reads them at the next start, which saves a
//!   Metadata request.
//!
//! The stored bytes are defined in [`entry`], [`value`], [`hint`] and [`varint`], and those of release 0.1.0 in [`format1`].

mod budget;
mod caching;
pub(crate) mod entry;
pub(crate) mod format1;
pub(crate) mod hint;
pub(crate) mod hints;
mod intake;
pub(crate) mod journal;
pub(crate) mod operation;
pub(crate) mod overflow;
mod recall;
pub(crate) mod state;
pub(crate) mod value;
mod varint;
