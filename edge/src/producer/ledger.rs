//! Counts what became of records.

/// The numbers of records in each outcome, as the program may know them.
#[derive(Default)]
pub(super) struct Ledger {
    pub(super) accepted: u64,
    pub(super) stored: u64,
    pub(super) delivered: u64,
    pub(super) refused: u64,
    /// The number of refused records that were dropped from a full store.
    pub(super) dropped: u64,
    /// The number of inherited records that wait for the program's decision.
    pub(super) held: u64,
}
