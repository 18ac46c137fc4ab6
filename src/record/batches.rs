//! Iterates over the batches of a `records` field or a log segment. These may be batches of magic 2
//! and messages of magic 0 and 1.
//!
//! Brokers limit the size of a response, so its last batch may be incomplete. The iterator then
//! returns [`Batch::Incomplete`], not an error.

use super::{LegacyMessage, RecordBatch, field};
use crate::error::{BatchFault, Error, ErrorKind, Result};

/// One entry of a `records` field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[non_exhaustive]
pub enum Batch<'a> {
    /// A batch of magic 2.
    Records(RecordBatch<'a>),
    /// A message of magic 0 or 1. If it is compressed, it contains other messages.
    Legacy(LegacyMessage<'a>),
    /// The start of a batch that is not complete. It is always the last entry.
    Incomplete(Incomplete),
}

/// The size of the present and of the missing part of an incomplete batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub struct Incomplete {
    /// The number of bytes that are present.
    pub present: usize,
    /// The number of bytes that are missing. If the length field is incomplete, this is only a
    /// lower bound.
    pub missing: usize,
    /// The absolute offset of the first record, or `None` if that field is incomplete.
    pub base_offset: Option<i64>,
}

/// An iterator over batches and messages. It ends after an error or an incomplete batch.
#[derive(Clone, Debug)]
pub struct Batches<'a> {
    rest: &'a [u8],
    /// The size of all batches in bytes, including those that have been read.
    size: usize,
}

impl<'a> Batches<'a> {
    /// Creates an iterator over the batches in `bytes`.
    pub const fn new(bytes: &'a [u8]) -> Self {
        Self { rest: bytes, size: bytes.len() }
    }

    /// Returns the bytes that have not been read.
    pub const fn rest(&self) -> &'a [u8] {
        self.rest
    }

    fn batch(&mut self) -> Result<Batch<'a>> {
        let missing = match missing(self.rest)? {
            0 => return self.whole(),
            missing => missing,
        };
        let present = self.rest.len();
        let base_offset =
            (present >= field::BASE_OFFSET.end).then(|| field::get(self.rest, field::BASE_OFFSET));
        self.rest = &[];
        Ok(Batch::Incomplete(Incomplete { present, missing, base_offset }))
    }

    fn whole(&mut self) -> Result<Batch<'a>> {
        let (batch, rest) = match field::get(self.rest, field::MAGIC) {
            0..=1i8 => {
                let (message, rest) = LegacyMessage::decode_prefix(self.rest)?;
                (Batch::Legacy(message), rest)
            }
            _ => {
                let (batch, rest) = RecordBatch::decode_prefix(self.rest)?;
                (Batch::Records(batch), rest)
            }
        };
        self.rest = rest;
        Ok(batch)
    }
}

/// Returns the number of bytes missing from the batch at the start of `bytes`, or 0 if the batch is
/// complete. If the length field is incomplete, this is only a lower bound.
fn missing(bytes: &[u8]) -> Result<usize> {
    if let Some(missing) = field::LENGTH_FROM.checked_sub(bytes.len())
        && missing > 0
    {
        return Ok(missing);
    }
    let length: i32 = field::get(bytes, field::BATCH_LENGTH);
    match usize::try_from(length) {
        Ok(length) if length >= super::legacy::MIN_LENGTH => {
            Ok(length.saturating_sub(bytes.len() - field::LENGTH_FROM))
        }
        _ => Err(super::batch::fault_at(BatchFault::Length, &field::BATCH_LENGTH)),
    }
}

impl<'a> Iterator for Batches<'a> {
    type Item = Result<Batch<'a>>;

    fn next(&mut self) -> Option<Result<Batch<'a>>> {
        if self.rest.is_empty() {
            return None;
        }
        let start = self.size - self.rest.len();
        let batch = self.batch();
        Some(batch.map_err(|error: Error| {
            self.rest = &[];
            error.at(u32::try_from(start).unwrap_or(u32::MAX))
        }))
    }
}

impl core::iter::FusedIterator for Batches<'_> {}

impl Incomplete {
    /// Returns an error that says how many bytes are missing, for callers that need complete
    /// batches.
    pub fn into_error(self) -> Error {
        let (need, remaining) = (self.present.saturating_add(self.missing), self.present);
        let need = u32::try_from(need).unwrap_or(u32::MAX);
        Error::new(ErrorKind::Truncated { need, remaining: remaining as u32 }, 0)
    }
}
