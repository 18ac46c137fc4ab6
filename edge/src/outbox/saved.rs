//! The state of a value in the store, compared with its owner in memory.

/// The state of a value in the store.
#[derive(Clone, Copy, Default, PartialEq)]
pub(crate) enum Saved {
    /// A restart would find the state that memory has.
    #[default]
    Current,
    /// The value has to be saved.
    Dirty,
    /// The value is current after the next sync.
    Unsynced,
}

impl Saved {
    /// Notes a sync. A value that has changed again since its save stays dirty.
    pub(super) fn sync(&mut self) {
        if *self == Self::Unsynced {
            *self = Self::Current;
        }
    }
}
