//! Builds a batch that takes the place of another one in a log or a Fetch response.
//!
//! This is a type of its own, so that programs that only build new batches need neither its code nor memory for
//! a second header.

use super::{BatchBuilder, BatchOptions, MAGIC, seal};
use crate::error::Result;
use crate::record::{BatchHeader, Compression, Record};

/// Writes a batch again with fewer or changed records, and keeps the header values that outlive the records.
///
/// A batch in a log covers the same offsets even after compaction has removed its last record, or all of them.
/// Consumers continue after those offsets, so they would fetch a batch again forever if it ended earlier.
///
/// ```
/// use kafka_codec::record::{BatchRebuilder, RecordBatch};
/// # use kafka_codec::record::{BatchOptions, Record, encode_batch};
///
/// # fn main() -> kafka_codec::Result<()> {
/// # let records = [b"public", b"secret"].map(|key| Record { key: Some(key), ..Record::default() });
/// # let mut fetched = [0; 128];
/// # let len = encode_batch(BatchOptions::default(), records, &mut fetched)?;
/// # let batch = RecordBatch::decode(&fetched[..len])?;
/// let mut buffer = [0; 128];
/// let mut builder = BatchRebuilder::new(&mut buffer, &batch.header())?;
/// for record in batch.records()?.with_own_timestamps() {
///     let record = record?;
///     if record.key != Some(b"secret") {
///         builder.append(&record)?;
///     }
/// }
/// let len = builder.finish();
///
/// let rebuilt = RecordBatch::decode(&buffer[..len])?;
/// assert_eq!((rebuilt.record_count(), rebuilt.next_offset()), (1, batch.next_offset()));
/// # Ok(())
/// # }
/// ```
///
/// Only these values of the header change:
/// - The length, the checksum and the number of records.
/// - The max timestamp becomes the highest timestamp of the appended records. It stays the same if there are none,
///   or if it is the time at which the broker appended the batch.
/// - The result is not compressed. [`compress_into`](crate::record::RecordBatch::compress_into) compresses it, and
///   keeps the rest of the header.
///
/// So an uncompressed batch from a broker gets the same bytes again if all its records are appended
/// [with their own timestamps](crate::record::RecordIter::with_own_timestamps).
///
/// Do not remove the record of a control batch, since consumers need it to find the end of a transaction. Do not
/// remove records for a Produce request either: brokers refuse a batch that has fewer records than offsets.
#[derive(Debug)]
#[doc(alias("filterTo", "overrideLastOffset"))]
pub struct BatchRebuilder<'b> {
    builder: BatchBuilder<'b>,
    original: BatchHeader,
}

impl<'b> BatchRebuilder<'b> {
    /// Creates an empty batch at the start of `buffer`, to replace the batch that has the header `original`.
    ///
    /// # Errors
    /// The errors of [`BatchBuilder::new`].
    pub fn new(buffer: &'b mut [u8], original: &BatchHeader) -> Result<Self> {
        let mut builder = BatchBuilder::new(buffer, BatchOptions::from_header(original))?;
        // With the same base, a record has the same timestamp delta and size, whichever records are removed.
        builder.base_timestamp = Some(original.base_timestamp);
        Ok(Self { builder, original: *original })
    }

    /// Appends a record with the offset in `record`. Offsets must increase, but may have gaps.
    ///
    /// # Errors
    /// - The errors of [`BatchBuilder::append_with_offset`].
    /// - [`BatchFault::Delta`](crate::BatchFault::Delta) if the offset is after the last offset of the original
    ///   batch.
    pub fn append(&mut self, record: &Record<'_>) -> Result<()> {
        if record.offset > self.original.last_offset() {
            return Err(self.builder.delta_fault());
        }
        self.builder.append_with_offset(record)
    }

    /// Writes the header, and returns the size of the batch in bytes.
    pub fn finish(self) -> usize {
        let Self { builder, original } = self;
        // Brokers expire a producer by the max timestamp of its last batch, which may be empty. Kafka's log cleaner
        // keeps the timestamp in the same cases.
        let keeps_max = builder.is_empty() || original.log_append_time().is_some();
        let header = BatchHeader {
            magic: MAGIC,
            attributes: original.attributes.with_compression(Compression::None),
            max_timestamp: if keeps_max { original.max_timestamp } else { builder.max_timestamp },
            record_count: builder.count,
            ..original
        };
        if let Some(batch) = builder.buffer.get_mut(..builder.position) {
            seal(&header, batch);
        }
        builder.position
    }
}
