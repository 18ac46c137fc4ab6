//! A record that the program offers, before it is in the buffer.

use crate::base::bytes::copy;
use crate::producer::entry::{Entry, State};
use crate::producer::record::{Record, SendError, TIMESTAMP_LEN, Target};
use kafka_codec::record;

/// A record with its own timestamp, if it has one, and its size in the buffer.
pub(crate) struct Draft<'r> {
    record: record::Record<'r>,
    timestamp: Option<i64>,
    target: Target,
    len: usize,
}

impl<'r> Draft<'r> {
    pub(crate) fn new(record: &Record<'r>, timestamp: Option<i64>) -> Self {
        let Record { key, value, headers, partition } = *record;
        let record = record::Record { key, value, headers: headers.into(), ..Default::default() };
        let len = prefix_len(timestamp) + record.packed_len();
        Self { record, timestamp, target: Target::of(partition, key), len }
    }

    pub(super) fn target(&self) -> Target {
        self.target
    }

    /// Returns the memory that the record takes in the buffer, without a number.
    pub(crate) fn size(&self) -> usize {
        Entry::SIZE + self.len
    }

    /// Checks that the record has at most `limit` bytes, with its timestamp.
    pub(crate) fn check_len(&self, limit: usize) -> Result<(), SendError> {
        if self.len > limit {
            return Err(SendError::TooLarge {
                limit: limit.saturating_sub(prefix_len(self.timestamp)),
            });
        }
        Ok(())
    }

    pub(super) fn entry(&self, state: State) -> Entry {
        Entry { has_timestamp: self.timestamp.is_some(), ..Entry::new(state, self.len) }
    }

    /// Writes the record to the `room` of its entry.
    pub(super) fn write(&self, room: &mut [u8]) {
        if let Some(timestamp) = self.timestamp {
            // The delta to a record without a timestamp, which is -1, has to fit into an `i64`.
            copy(&timestamp.min(i64::MAX - 1).to_le_bytes(), room);
        }
        let packed =
            self.record.pack(room.get_mut(prefix_len(self.timestamp)..).unwrap_or_default());
        debug_assert!(packed.is_ok(), "the entry has no room for its record");
    }
}

fn prefix_len(timestamp: Option<i64>) -> usize {
    if timestamp.is_some() { TIMESTAMP_LEN } else { 0 }
}
