//! Reads the records of a partition in order, from one Fetch response after another.
//!
//! [`PartitionReader`] keeps the offset to fetch next. [`FetchedRecords`] returns the records of one
//! response, and [`StreamedRecords`] those of a response that is read in chunks. Records of all formats are
//! returned as [`Record`]s, so callers do not see how they were stored.

// `transactions` remembers the aborted transactions. `streamed` reads a response in chunks, with `parts` to join a
// record, and `unpack` for compressed batches.

mod parts;
mod streamed;
mod transactions;
mod unpack;

pub use streamed::{StreamedRecord, StreamedRecords};
#[cfg(any(feature = "gzip", feature = "lz4"))]
pub(super) use unpack::{Unpack, compressed};

use super::aborted::Aborted;
use super::control::split_key;
use super::{
    Batch, Batches, Compression, ControlType, Decompress, LegacyMessage, LegacyMessages, Record,
    RecordBatch, RecordIter,
};
use crate::ErrorCode;
use crate::api::fetch::PartitionData;
use crate::error::{Error, ErrorKind, Result, SessionFault};
use crate::wire::FromWire;
use core::fmt;
use core::ops::Range;

/// Reads one partition in order, and keeps the offset to fetch next.
///
/// Send a Fetch request for [`next_offset`](Self::next_offset), and pass the response to
/// [`read`](Self::read). It returns the records for the application, and skips everything else: records
/// before the requested offset, control records, records of aborted transactions, and batches that
/// compaction has emptied. If a response contains only the start of its last batch, the next response
/// contains the complete batch.
///
/// ```
/// use kafka_codec::api::fetch::FetchPartition;
/// use kafka_codec::api::fetch::PartitionData;
/// use kafka_codec::record::{BatchBuilder, BatchOptions, PartitionReader, Record};
/// use kafka_codec::Records;
///
/// # fn main() -> kafka_codec::Result<()> {
/// let mut reader = PartitionReader::new(7);
/// let _request = FetchPartition { fetch_offset: reader.next_offset(), ..Default::default() };
///
/// // A possible response: the batch that holds offset 7 begins at offset 6.
/// # let mut buffer = [0; 256];
/// # let options = BatchOptions { base_offset: 6, ..BatchOptions::default() };
/// # let mut batch = BatchBuilder::new(&mut buffer, options)?;
/// # for value in ["20.5", "20.7", "20.6"] {
/// #     batch.append(&Record { value: Some(value.as_bytes()), ..Record::default() })?;
/// # }
/// # let len = batch.finish();
/// # let records = Some(Records(&buffer[..len]));
/// let partition = PartitionData { records, ..Default::default() };
///
/// let mut decompressed = [0; 1_024];
/// let mut records = reader.read(&partition, &mut decompressed)?;
/// while let Some(record) = records.next()? {
///     assert!(record.offset >= 7);
/// }
/// assert_eq!(reader.next_offset(), 9);
/// # Ok(())
/// # }
/// ```
///
/// Brokers list aborted transactions only if the request has the isolation level
/// [`READ_COMMITTED`](crate::api::constants::IsolationLevel::READ_COMMITTED), as
/// [`FetchRequest::new`](crate::api::fetch::FetchRequest::new) sets it. With `READ_UNCOMMITTED`, records of
/// aborted transactions are returned like all others.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[doc(alias("consumer", "read_committed", "isolation.level"))]
pub struct PartitionReader {
    next_offset: i64,
    checks_crcs: bool,
}

impl PartitionReader {
    /// Creates a reader that starts at `offset`.
    pub const fn new(offset: i64) -> Self {
        Self { next_offset: offset, checks_crcs: true }
    }

    /// Disables the check of checksums, which detect damage on disks and in transit.
    #[must_use]
    #[doc(alias = "check.crcs")]
    pub const fn without_crc_checks(mut self) -> Self {
        self.checks_crcs = false;
        self
    }

    /// Returns the offset to fetch next, and to commit.
    ///
    /// It is the offset after the last returned record, or a later one if the records in between are not
    /// for the application. If a record could not be processed, [`seek`](Self::seek) to its offset to read
    /// it again.
    #[doc(alias = "position")]
    pub const fn next_offset(&self) -> i64 {
        self.next_offset
    }

    /// Continues at `offset`. Do not pass responses to earlier requests to [`read`](Self::read).
    pub const fn seek(&mut self, offset: i64) {
        self.next_offset = offset;
    }

    /// Reads the records of the partition from a Fetch response.
    ///
    /// The reader cannot tell for which partition and offset a response is. Pass only responses to requests
    /// for [`next_offset`](Self::next_offset). A response that was partly read can be passed again. Reading
    /// then continues after the last returned record.
    ///
    /// `buffer` must have space for the decompressed records of the largest batch. It can be empty if no
    /// batch is compressed.
    ///
    /// # Errors
    /// [`SessionFault::Refused`] if the response has an error code for the partition. After
    /// OFFSET_OUT_OF_RANGE, ask for the first offset that the partition still has with
    /// [`ListOffsetsPartition::earliest`], and [`seek`](Self::seek) to it.
    ///
    /// [`ListOffsetsPartition::earliest`]:
    ///     crate::api::list_offsets::ListOffsetsPartition::earliest
    #[doc(alias = "poll")]
    pub fn read<'r>(
        &'r mut self,
        partition: &PartitionData<'r>,
        buffer: &'r mut [u8],
    ) -> Result<FetchedRecords<'r>> {
        match ErrorCode::from_code(partition.error_code) {
            ErrorCode::None => {}
            code => {
                let kind = ErrorKind::Session(SessionFault::Refused(code));
                return Err(Error { kind, offset: 0, field: PartitionData::error_code.id() });
            }
        }
        let bytes = partition.records.unwrap_or_default().0;
        let aborted = partition.aborted_transactions.unwrap_or_default();
        Ok(FetchedRecords {
            end: self.next_offset,
            reader: self,
            batches: Batches::new(bytes),
            size: bytes.len(),
            start: 0,
            open: Open::Nothing,
            aborted: Aborted::new(aborted, bytes.len()),
            buffer,
            codec: None,
            failed: None,
        })
    }

    /// Reads the records of the partition from the events of a Fetch response, which may be larger than memory.
    ///
    /// `buffer` must have space for the largest record. Larger records are skipped, and reported as
    /// [`StreamedRecord::TooLarge`].
    ///
    /// ```
    /// # #[cfg(feature = "embedded-io")]
    /// # fn consume<T>(mut kafka: kafka_codec::Connection<'_, T>) -> Result<(), Box<dyn std::error::Error>>
    /// # where
    /// #     T: embedded_io::Read + embedded_io::Write,
    /// #     T::Error: 'static,
    /// # {
    /// use kafka_codec::Array;
    /// use kafka_codec::api::fetch::{FetchPartition, FetchRequest, FetchTopic};
    /// use kafka_codec::record::{PartitionReader, StreamedRecord};
    ///
    /// let mut reader = PartitionReader::new(0);
    /// let mut buffer = [0; 512];
    /// loop {
    ///     let partitions = Array::Items(&[FetchPartition::new(0, reader.next_offset())]);
    ///     let topics = Array::Items(&[FetchTopic { topic: "events", partitions, ..Default::default() }]);
    ///     let sent = kafka.send(&FetchRequest::new(topics, 16_384))?;
    ///
    ///     let mut records = reader.stream(&mut buffer);
    ///     kafka.walk(sent, |event| {
    ///         while let Some(record) = records.next(event)? {
    ///             match record {
    ///                 StreamedRecord::Whole(record) => println!("{:?}", record.value),
    ///                 StreamedRecord::TooLarge { offset, .. } => println!("{offset} is too large"),
    ///             }
    ///         }
    ///         Ok(())
    ///     })?;
    /// }
    /// # }
    /// ```
    ///
    /// This reads the same records as [`read`](Self::read), with these differences:
    ///
    /// - The response must have only one partition. If it has several, pass only the events of one partition.
    /// - Compressed batches are errors, unless they are compressed with gzip or LZ4 and there is an
    ///   `Unpacker`. Either read the response with [`read`](Self::read), or [skip the
    ///   batch](StreamedRecords::skip_batch).
    /// - The checksum of a batch is compared after its records have been returned.
    /// - At most 8 aborted transactions may overlap. There is no limit with `READ_UNCOMMITTED`, which also
    ///   returns the records of aborted transactions.
    ///
    /// If the connection fails in the middle of a response, [`next_offset`](Self::next_offset) is after the last
    /// returned record, so the next request continues there.
    pub fn stream<'r>(&'r mut self, buffer: &'r mut [u8]) -> StreamedRecords<'r> {
        StreamedRecords::new(self, buffer)
    }

    /// Continues at `next_offset`, unless the reader is already after it.
    fn pass(&mut self, next_offset: i64) {
        self.next_offset = self.next_offset.max(next_offset);
    }
}

/// The records of a partition in one Fetch response.
///
/// A record borrows the response or, if its batch was compressed, the buffer, which the next compressed
/// batch reuses. So this type cannot be an `Iterator`. Write `while let Some(record) = records.next()? {}`.
pub struct FetchedRecords<'r> {
    reader: &'r mut PartitionReader,
    /// The batches that have not been opened.
    batches: Batches<'r>,
    /// The size of all batches in bytes.
    size: usize,
    /// The byte offset in the `records` field of the batch that was opened last.
    start: usize,
    /// The record offset after the batch that was opened last.
    end: i64,
    open: Open<'r>,
    aborted: Aborted<'r>,
    /// The decompressed records of the open batch, if it was compressed.
    buffer: &'r mut [u8],
    /// The codec of the caller, and the batches that it decompresses.
    codec: Option<(Compression, &'r mut (dyn Decompress + Send))>,
    failed: Option<Error>,
}

/// The batch whose records are being returned.
enum Open<'r> {
    Nothing,
    /// Records that are not compressed. They are read from the response. This is the fastest case.
    Batch(RecordIter<'r>),
    /// A message of magic 0 or 1 that is not compressed, so it is one record.
    Message(LegacyMessage<'r>),
    /// Decompressed records or messages. The range is the part of the buffer that has not been read.
    Unpacked(Unpacked, Range<usize>),
}

/// An iterator that does not hold the bytes that it reads. [`next`](Self::next) gets them for each record,
/// since the iterator cannot borrow the buffer between two calls.
#[derive(Clone)]
enum Unpacked {
    Batch(RecordIter<'static>),
    Messages(LegacyMessages<'static>),
}

impl<'r> FetchedRecords<'r> {
    /// Decompresses all batches that have this `compression` with a codec of your choice. [`Decompress`] has an
    /// example with the reference implementation of Zstandard, which is faster on servers. Batches with another
    /// compression, and messages of magic 0 and 1, are still decompressed by this crate.
    #[must_use]
    pub fn with_codec(
        self,
        compression: Compression,
        codec: &'r mut (dyn Decompress + Send),
    ) -> Self {
        Self { codec: Some((compression, codec)), ..self }
    }

    /// Returns the next record for the application, or `None` at the end of the response. Then fetch again.
    ///
    /// # Errors
    /// Returns the first fault of a batch, such as
    /// - [`BatchFault::Crc`](crate::error::BatchFault::Crc) if its checksum does not match,
    /// - [`BatchFault::Codec`](crate::error::BatchFault::Codec) if the feature of its codec is off,
    /// - [`ErrorKind::BufferTooSmall`] if its records need a larger buffer once they are decompressed,
    /// - [`ErrorKind::Truncated`] if the response contains only the start of one batch. Fetch it again with
    ///   a larger `partition_max_bytes`.
    ///
    /// Each later call returns the same error, and [`PartitionReader::next_offset`] stays after the last
    /// returned record. Either read the response again with a larger buffer, or [skip the
    /// batch](Self::skip_batch). The byte offset in an error counts from the start of the `records` field.
    /// If the error is in decompressed records, it counts from the start of the buffer.
    #[allow(clippy::should_implement_trait, reason = "an `Iterator` cannot lend its buffer")]
    #[inline]
    pub fn next(&mut self) -> Result<Option<Record<'_>>> {
        loop {
            while let Open::Batch(records) = &mut self.open
                && let Some(record) = records.next()
            {
                match record {
                    Ok(record) if record.offset >= self.reader.next_offset => {
                        self.reader.next_offset = after(&record, self.end);
                        return Ok(Some(record));
                    }
                    Ok(_) => {}
                    Err(error) => return Err(self.fail(located(error, self.start))),
                }
            }
            if !self.advance()? {
                return Ok(None);
            }
            if !matches!(self.open, Open::Batch(_)) {
                return self.take();
            }
        }
    }

    /// Skips the rest of the current batch: the batch of the last returned record or, after an error, the
    /// batch with the error.
    ///
    /// This also ends the reading of this response. To read the batches that follow, send a Fetch request for
    /// [`PartitionReader::next_offset`].
    ///
    /// If the batch is so damaged that its end is uncertain, this may skip only a part of the batch, but at
    /// least one offset. It never skips records of later batches. The next response may then start with the
    /// same batch, which can be skipped again.
    pub fn skip_batch(self) {
        self.reader.pass(self.end);
    }

    #[cold]
    fn fail(&mut self, error: Error) -> Error {
        *self.failed.insert(error)
    }

    /// Moves to the next record, as [`find`](Self::find) does. Stores an error, and returns it again in all
    /// later calls.
    fn advance(&mut self) -> Result<bool> {
        if let Some(error) = self.failed {
            return Err(error);
        }
        self.find().map_err(|error| self.fail(error))
    }

    /// Moves to the next decompressed record, or opens the next batch or message that is not compressed.
    /// Returns `false` at the end of the response.
    fn find(&mut self) -> Result<bool> {
        loop {
            while let Open::Unpacked(records, unread) = &mut self.open {
                let bytes = self.buffer.get(unread.clone()).unwrap_or(&[]);
                let Some(next) = records.clone().next(bytes, self.reader.checks_crcs) else {
                    break;
                };
                let (record, rest, left) = next?;
                if record.offset >= self.reader.next_offset {
                    return Ok(true);
                }
                (*records, unread.start) = (rest, unread.end - left);
            }
            // Compaction may have removed the records at the end of the batch.
            self.reader.pass(self.end);
            if self.aborted.is_used_up() {
                return Ok(false);
            }
            self.start = self.size - self.batches.rest().len();
            let Some(batch) = self.batches.next() else { return Ok(false) };
            if self.start > 0 && matches!(batch, Ok(Batch::Incomplete(_))) {
                // The next request gets the complete batch.
                return Ok(false);
            }
            // `skip_batch` uses this value if the end of the batch is unknown.
            self.end = self.reader.next_offset.wrapping_add(1);
            let opened = match batch? {
                Batch::Records(batch) => {
                    self.end = batch.next_offset();
                    self.open_batch(batch)
                }
                Batch::Legacy(message) => {
                    self.end = message.offset.wrapping_add(1);
                    self.open_message(message)
                }
                Batch::Incomplete(incomplete) => Err(incomplete.into_error()),
            };
            self.open = opened.map_err(|error| located(error, self.start))?;
            if let Open::Batch(_) | Open::Message(_) = self.open {
                return Ok(true);
            }
        }
    }

    /// Opens a batch. Returns `Open::Nothing` if it has no records for the application.
    fn open_batch(&mut self, batch: RecordBatch<'r>) -> Result<Open<'r>> {
        let position = self.reader.next_offset;
        let is_control = batch.attributes().is_control();
        let (least, most) = self.ends(&batch);
        // If a program reads a response again, the batches before `position` have already been checked.
        if self.reader.checks_crcs
            && (most > position || is_control)
            && let Err(error) = batch.verify_crc()
        {
            self.end = position.saturating_add(1).max(least).min(most);
            return Err(error);
        }
        // Markers before `position` are needed too: they end aborted transactions that the response lists.
        if self.end <= position && !is_control {
            return Ok(Open::Nothing);
        }
        if is_control {
            // Compaction may remove the record of a marker. Only the key is read, since Redpanda writes
            // control records without a value.
            if let Some(record) = batch.records_with(self.buffer)?.next()
                && let (_, ControlType::Abort) = split_key(&record?)?
            {
                self.aborted.end(&batch);
            }
            return Ok(Open::Nothing);
        }
        if self.aborted.has(&batch) {
            return Ok(Open::Nothing);
        }
        if batch.compression() == Compression::None {
            return Ok(Open::Batch(batch.records()?));
        }
        let records = match &mut self.codec {
            Some((compression, codec)) if *compression == batch.compression() => {
                batch.records_using(codec, self.buffer)?
            }
            _ => batch.records_with(self.buffer)?,
        };
        let len = records.rest().len();
        Ok(Open::Unpacked(Unpacked::Batch(records.park()), 0..len))
    }

    /// Returns the two offsets at which a damaged batch may end, the lower offset first. One is the end
    /// according to the header of the batch. The other is the base offset of the next batch or, for the last
    /// batch, its own base offset plus the number of its records.
    fn ends(&self, batch: &RecordBatch<'_>) -> (i64, i64) {
        let end = match self.batches.rest().first_chunk() {
            Some(base_offset) => i64::from_wire(*base_offset),
            None => batch.base_offset().wrapping_add(i64::from(batch.record_count())),
        };
        (end.min(self.end), end.max(self.end))
    }

    /// Opens a message of magic 0 or 1, and decompresses the messages in it, if it is a wrapper. Returns
    /// `Open::Nothing` if all of them have been read.
    fn open_message(&mut self, message: LegacyMessage<'r>) -> Result<Open<'r>> {
        if self.end <= self.reader.next_offset {
            return Ok(Open::Nothing);
        }
        if self.reader.checks_crcs {
            message.verify_crc()?;
        }
        if message.compression() == Compression::None {
            return Ok(Open::Message(message));
        }
        let messages = message.messages_with(self.buffer)?;
        let len = messages.rest().len();
        Ok(Open::Unpacked(Unpacked::Messages(messages.park()), 0..len))
    }

    /// Returns the record to which [`find`](Self::find) has moved, and continues after it.
    fn take(&mut self) -> Result<Option<Record<'_>>> {
        let record = match &mut self.open {
            Open::Message(message) => {
                let record = message.record();
                self.open = Open::Nothing;
                Some(record)
            }
            Open::Unpacked(records, unread) => {
                let bytes = self.buffer.get(unread.clone()).unwrap_or(&[]);
                let next = records.clone().next(bytes, false).transpose()?;
                next.map(|(record, rest, left)| {
                    (*records, unread.start) = (rest, unread.end - left);
                    record
                })
            }
            Open::Batch(_) | Open::Nothing => None,
        };
        if let Some(record) = record {
            self.reader.next_offset = after(&record, self.end);
        }
        Ok(record)
    }
}

impl fmt::Debug for FetchedRecords<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("FetchedRecords")
            .field("reader", &self.reader)
            .field("failed", &self.failed)
            .finish_non_exhaustive()
    }
}

impl Unpacked {
    /// Returns the first record in `bytes`, the iterator after it, and the number of bytes left.
    fn next(self, bytes: &[u8], checks_crc: bool) -> Option<Result<(Record<'_>, Self, usize)>> {
        match self {
            Self::Batch(records) => {
                let mut records = records.resume(bytes);
                let record = records.next()?;
                let left = records.rest().len();
                Some(record.map(|record| (record, Self::Batch(records.park()), left)))
            }
            Self::Messages(messages) => {
                let mut messages = messages.resume(bytes);
                let message = messages.next()?;
                let left = messages.rest().len();
                Some(message.and_then(|message| {
                    if checks_crc {
                        message.verify_crc()?;
                    }
                    Ok((message.record(), Self::Messages(messages.park()), left))
                }))
            }
        }
    }
}

/// Returns the offset after `record`, but at most `end`, the offset after its batch.
// Brokers do not check record offsets in uncompressed batches. An offset that is too high must not make the
// consumer skip the batches that follow.
#[inline(always)]
fn after(record: &Record<'_>, end: i64) -> i64 {
    record.offset.saturating_add(1).min(end)
}

/// Adds `at`, the byte offset of the batch in the `records` field, to the byte offset in an error. Leaves
/// `BufferTooSmall` unchanged, whose byte offset is the size of the buffer.
#[cold]
fn located(error: Error, at: usize) -> Error {
    if error.needed().is_some() { error } else { error.at(at as u32) }
}
