//! Keeps the client's state in a store, and continues after a loss of power.
//!
//! The [`journal`] decides what the store does next.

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
