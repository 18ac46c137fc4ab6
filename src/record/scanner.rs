//! Finds the batches in records that arrive in chunks, without decoding the records.

use super::BatchHeader;
use super::batch::MIN_LENGTH;
use super::field::BATCH_HEADER_LEN;
use crate::stream::Chunk;

/// Splits chunks of any size into the headers and the bodies of batches of magic 2.
///
/// A producer needs only the headers to find its own batch in a log. The scanner checks nothing, so it takes less flash
/// than a [`RecordDecoder`](super::RecordDecoder). [`BatchCrc`](super::BatchCrc) can verify the checksums.
///
/// ```
/// use kafka_codec::record::{BatchHeader, BatchOptions, BatchScanner, Record, encode_batch};
///
/// # fn main() -> kafka_codec::Result<()> {
/// let mut log = [0; 100];
/// let len = encode_batch(BatchOptions::idempotent(7, 0), [Record::default()], &mut log)?;
///
/// let (mut scanner, mut producers) = (BatchScanner::new(), Vec::new());
/// for mut input in log[..len].chunks(10) {
///     while let Some(body) = scanner.next(&mut input) {
///         if body.is_first {
///             producers.push(BatchHeader::read(scanner.header()).producer_id);
///         }
///     }
/// }
/// assert_eq!(producers, [7]);
/// # Ok(())
/// # }
/// ```
#[derive(Clone, Debug)]
pub struct BatchScanner {
    header: [u8; BATCH_HEADER_LEN],
    /// The number of bytes of the next header that have arrived.
    filled: u8,
    /// The number of bytes before the next header.
    left: u32,
}

impl Default for BatchScanner {
    fn default() -> Self {
        Self::new()
    }
}

impl BatchScanner {
    /// Returns a scanner that expects the first byte of a batch.
    pub const fn new() -> Self {
        Self { header: [0; BATCH_HEADER_LEN], filled: 0, left: 0 }
    }

    /// Returns the next chunk of the bytes that follow a header, or `None` if `input` is used up. The first chunk of
    /// a batch comes as soon as its header is complete, and may be empty.
    pub fn next<'i>(&mut self, input: &mut &'i [u8]) -> Option<Chunk<'i>> {
        let is_first = self.left == 0;
        if is_first {
            while let Some(byte) = self.header.get_mut(usize::from(self.filled)) {
                *byte = *input.split_off_first()?;
                self.filled += 1;
            }
            let length = BatchHeader::read(&self.header).batch_length as u32;
            (self.filled, self.left) = (0, length.saturating_sub(MIN_LENGTH as u32));
        } else if input.is_empty() {
            return None;
        }
        let bytes = input.split_off(..input.len().min(self.left as usize))?;
        self.left -= bytes.len() as u32;
        Some(Chunk { bytes, is_first, left: self.left })
    }

    /// Returns the header that belongs to the chunk which [`next`](Self::next) has just returned.
    pub const fn header(&self) -> &[u8; BATCH_HEADER_LEN] {
        &self.header
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::record::{BatchOptions, Record, encode_batch};
    use std::vec::Vec;

    #[test]
    fn batches_are_found_in_chunks_of_any_size() {
        let batches = [2, 0, 1].map(|count| {
            let (mut buffer, options) = ([0; 100], BatchOptions::idempotent(count, 0));
            let len = encode_batch(options, (0..count).map(|_| Record::default()), &mut buffer);
            buffer[..len.unwrap()].to_vec()
        });
        let log = batches.concat();
        for size in 1..=log.len() {
            let (mut scanner, mut found, mut batch) = (BatchScanner::new(), Vec::new(), Vec::new());
            for mut input in log.chunks(size) {
                while let Some(body) = scanner.next(&mut input) {
                    if body.is_first {
                        batch = scanner.header().to_vec();
                    }
                    batch.extend(body.bytes);
                    found.extend(body.is_last().then(|| batch.clone()));
                }
            }
            assert_eq!(found, batches, "chunks of {size}");
        }
    }
}
