//! Records that structure the log and change no metadata.

use crate::define::prelude::*;

message! {
    /// Changes nothing. An idle controller writes it so that the log keeps advancing (KIP-835).
    #[message(Data, versions = 0..=0, flexible = 0..)]
    pub struct NoOpRecord<'a> {}
}

message! {
    /// Begins a series of records that take effect together, even if they span batches (KIP-868).
    #[message(Data, versions = 0..=0, flexible = 0..)]
    pub struct BeginTransactionRecord<'a> {
        /// Purpose of the transaction, for people to read; may be null.
        pub name: Option<&'a str> = since(0).tagged(0).nullable_since(0).default(None),
    }
}

message! {
    /// Commits the records since the BeginTransactionRecord.
    #[message(Data, versions = 0..=0, flexible = 0..)]
    pub struct EndTransactionRecord<'a> {}
}

message! {
    /// Discards the records since the BeginTransactionRecord.
    #[message(Data, versions = 0..=0, flexible = 0..)]
    pub struct AbortTransactionRecord<'a> {
        /// Cause of the abort, for people to read; may be null.
        pub reason: Option<&'a str> = since(0).tagged(0).nullable_since(0).default(None),
    }
}
