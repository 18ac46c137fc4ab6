//! A record as the store keeps it.

use crate::base::ids::ValueKey;
use crate::producer::record::Target;

/// A record as the store keeps it.
#[derive(Clone, Copy)]
pub(crate) struct StoredRecord<'r> {
    /// The key of its backlog or, in format 1, of its partition.
    pub(crate) owner: ValueKey,
    pub(crate) number: u64,
    /// `None` in format 1.
    pub(crate) target: Option<Target>,
    /// `true` if `bytes` begin with the record's own timestamp.
    pub(crate) has_timestamp: bool,
    pub(crate) bytes: &'r [u8],
}
