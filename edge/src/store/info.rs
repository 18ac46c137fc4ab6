//! The description of a store.

/// The description of a store, from [`Store::open_store`](crate::Store::open_store).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[non_exhaustive]
pub struct StoreInfo {
    /// The highest key for [`Store::save_deferred`](crate::Store::save_deferred) and [`Store::load_value`](crate::Store::load_value).
    /// Defaults to `u16::MAX`.
    ///
    /// Topics with waiting records can take a quarter of the keys, and consumed partitions half of them. Partitions that send take
    /// the last quarter, and further ones take turns.
    pub max_key: u16,
    /// The size of the longest value, if that is less than [`Store::longest`](crate::Store::longest). Defaults to no such limit.
    pub max_value: usize,
    /// The number of bytes that a value takes besides its contents, for [`Store::reserve_values`](crate::Store::reserve_values).
    /// Defaults to 0.
    pub value_overhead: u16,
    /// The number after that of the newest synced entry from [`Store::push_numbered`](crate::Store::push_numbered), even if that
    /// entry is damaged or forgotten, or 0 if there has been none. The client counts missing records before it as lost.
    pub synced_end: u64,
    /// `true` if a synced value may be missing or out of date, since the medium is damaged. An interrupted write is no damage.
    /// Defaults to `false`.
    pub has_lost_values: bool,
}

impl StoreInfo {
    /// Returns the description of a store with this [`synced_end`](Self::synced_end), and the defaults for the other fields.
    pub const fn new(synced_end: u64) -> Self {
        Self {
            max_key: u16::MAX,
            max_value: usize::MAX,
            value_overhead: 0,
            synced_end,
            has_lost_values: false,
        }
    }
}
