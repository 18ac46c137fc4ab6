//! Keeps the client's state in a store, and continues after a loss of power.
//!
//! The [`journal`] chooses the store's next [`operation`]. [`intake`] turns records into entries, and [`overflow`] decides what
//! happens in a full store. [`state`] carries the state of the parts to values and back, within the [`budget`]. [`caching`] saves
//! metadata as [`hints`], and [`recall`] uses them at the next start.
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
