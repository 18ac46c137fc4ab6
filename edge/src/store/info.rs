//! The description of a store.

use crate::store::pairs::MAX_KEY;

/// The description of a store, from [`Store::open_store`](crate::Store::open_store).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct StoreInfo {
    /// The highest key for [`Store::save_deferred`](crate::Store::save_deferred) and [`Store::load_value`](crate::Store::load_value). Defaults to 511.
    pub max_key: u16,
    /// The size of the longest value, if that is less than [`Store::longest`](crate::Store::longest). Defaults to no such limit.
    pub max_value: usize,
    /// The number of bytes that a value takes besides its contents, for [`Store::reserve_values`](crate::Store::reserve_values).
    pub value_overhead: u16,
    /// The number after that of the newest synced entry from [`Store::push_numbered`](crate::Store::push_numbered), even if that entry is damaged. Defaults
    /// to 0, for unknown.
    pub synced_end: u64,
    /// `true` if a synced value may be missing or out of date, since the medium is damaged. An interrupted write is no damage.
    pub has_lost_values: bool,
}

impl Default for StoreInfo {
    fn default() -> Self {
        Self {
            max_key: MAX_KEY,
            max_value: usize::MAX,
            value_overhead: 0,
            synced_end: 0,
            has_lost_values: false,
        }
    }
}
