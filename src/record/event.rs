//! The events of a [`RecordDecoder`](super::RecordDecoder).

use super::batch::fault_at;
use super::{BatchHeader, field};
use crate::error::{BatchFault, Result};
use crate::stream::Chunk;

/// An event of a [`RecordDecoder`](super::RecordDecoder).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[non_exhaustive]
pub enum RecordEvent<'a> {
    /// A batch begins.
    Batch(BatchHeader),
    /// A chunk of the compressed records. A compressed batch has these events instead of records.
    Compressed(Chunk<'a>),
    /// A record begins. At least one [`Key`](Self::Key) and one [`Value`](Self::Value) follow.
    Record(RecordBegin),
    /// A chunk of the key, or `None` for null.
    Key(Option<Chunk<'a>>),
    /// A chunk of the value, or `None` for null.
    Value(Option<Chunk<'a>>),
    /// Headers follow, each with chunks of its key and then of its value. This event is omitted if the
    /// record has no headers.
    Headers {
        /// The number of headers.
        count: u32,
    },
    /// A chunk of the key of a header, which is never null.
    HeaderKey(Chunk<'a>),
    /// A chunk of the value of a header, or `None` for null.
    HeaderValue(Option<Chunk<'a>>),
    /// The record is complete.
    RecordEnd,
    /// The batch is complete, and its checksum matches. Only after `without_crc_checks` can the verdict say otherwise.
    BatchEnd(CrcVerdict),
}

/// The part of a record that precedes its key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub struct RecordBegin {
    /// The attributes of the record. Kafka has not defined any yet.
    pub attributes: i8,
    /// The time in milliseconds since 1970, or -1 for none. If the broker set the timestamps of the batch,
    /// this is the time at which the broker appended the batch.
    pub timestamp: i64,
    /// The offset in the partition.
    pub offset: i64,
    /// The size of the record in bytes, without its length field.
    pub length: u32,
}

/// The expected and the computed checksum of a batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub struct CrcVerdict {
    /// The checksum in the header of the batch.
    pub expected: u32,
    /// The checksum of the bytes that were read.
    pub computed: u32,
}

impl CrcVerdict {
    /// Compares the two checksums.
    ///
    /// # Errors
    /// [`BatchFault::Crc`] if they differ.
    pub fn check(&self) -> Result<()> {
        if self.expected != self.computed {
            return Err(fault_at(BatchFault::Crc, &field::CRC));
        }
        Ok(())
    }
}
