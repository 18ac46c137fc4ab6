//! Returns the records of a Fetch response that is in memory.

use super::{Epoch, PartitionReader, located};
#[cfg(doc)]
use crate::ErrorKind;
use crate::api::fetch::PartitionData;
use crate::error::{Error, Result, Subject};
use crate::record::aborted::Aborted;
use crate::record::control::split_key;
use crate::record::{
    Batch, Batches, Compression, ControlType, Decompress, LegacyMessage, LegacyMessages, Record,
    RecordBatch, RecordIter,
};
use crate::wire::FromWire;
use core::fmt;
use core::ops::Range;

/// The records of a partition in one Fetch response.
///
/// A record borrows the response or, if its batch was compressed, the buffer, which the next compressed
/// batch reuses. So this type cannot be an `Iterator`. Write `while let Some(record) = records.next()? {}`.
pub struct FetchedRecords<'r> {
    reader: &'r mut PartitionReader,
    /// The batches that have not been opened.
    batches: Batches<'r>,
    /// The end of the partition, as the response states it.
    log_end: i64,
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
    pub(super) fn new(
        reader: &'r mut PartitionReader,
        partition: &PartitionData<'r>,
        buffer: &'r mut [u8],
    ) -> Self {
        let bytes = partition.records.unwrap_or_default().0;
        let aborted = partition.aborted_transactions.unwrap_or_default();
        Self {
            end: reader.next_offset,
            reader,
            batches: Batches::new(bytes),
            log_end: partition.high_watermark,
            size: bytes.len(),
            start: 0,
            open: Open::Nothing,
            aborted: Aborted::new(aborted, bytes.len()),
            buffer,
            codec: None,
            failed: None,
        }
    }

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
        self.find().map_err(|error| self.fail(error.in_buffer(Subject::Decompressed)))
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
                Batch::Records(batch) if self.doubts(batch.base_offset(), batch.last_offset()) => {
                    // The checksum covers the distance to the last offset.
                    let verdict = if self.reader.checks_crcs { batch.verify_crc() } else { Ok(()) };
                    verdict.map(|()| self.postpone())
                }
                Batch::Legacy(message) if self.doubts(message.offset, message.offset) => {
                    Ok(self.postpone())
                }
                Batch::Records(batch) => {
                    self.end = batch.next_offset();
                    self.follow(batch.header().partition_leader_epoch);
                    self.open_batch(batch)
                }
                Batch::Legacy(message) => {
                    self.end = message.offset.wrapping_add(1);
                    self.follow(Epoch::NONE);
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

    fn doubts(&self, first: i64, last: i64) -> bool {
        self.reader.doubts(first, last, self.log_end)
    }

    /// Gives the reader the leader epoch of the current batch, unless the reader is already after that batch.
    const fn follow(&mut self, epoch: i32) {
        if self.end > self.reader.next_offset {
            self.reader.epoch.follow(epoch);
        }
    }

    /// Ends the response before the current batch.
    fn postpone(&mut self) -> Open<'r> {
        self.batches = Batches::new(&[]);
        self.end = self.reader.next_offset;
        Open::Nothing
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
        let batch = batch.without_crc_checks();
        // Markers before `position` are needed too: they end aborted transactions that the response lists.
        if self.end <= position && !is_control {
            return Ok(Open::Nothing);
        }
        if is_control {
            // Compaction may remove the record of a marker. Only the key is read, since Redpanda writes
            // control records without a value.
            if let Some(record) = batch.records_with(self.buffer)?.next()
                && let (_, ControlType::Abort) = split_key(record?.key)?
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
        let counted = batch.base_offset().wrapping_add(i64::from(batch.record_count()));
        let end = self.next_base_offset().unwrap_or(counted);
        (end.min(self.end), end.max(self.end))
    }

    /// Returns the offset with which the next batch or message begins, or `None` if the response ends before it.
    fn next_base_offset(&self) -> Option<i64> {
        self.batches.rest().first_chunk().map(|bytes| i64::from_wire(*bytes))
    }

    /// Opens a message of magic 0 or 1, and decompresses the messages in it, if it is a wrapper. Returns
    /// `Open::Nothing` if all of them have been read.
    fn open_message(&mut self, message: LegacyMessage<'r>) -> Result<Open<'r>> {
        let position = self.reader.next_offset;
        let is_wanted = self.end > position;
        // The last message before the position may be a batch with a damaged magic byte, whose later records are wanted.
        if self.reader.checks_crcs
            && (is_wanted || self.next_base_offset().is_none_or(|next| next > position))
            && let Err(error) = message.verify_crc()
        {
            self.end = self.end.max(position.saturating_add(1));
            return Err(error);
        }
        if !is_wanted {
            return Ok(Open::Nothing);
        }
        if message.compression() == Compression::None {
            return Ok(Open::Message(message));
        }
        let messages = message.without_crc_checks().messages_with(self.buffer)?;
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
                let mut messages = messages.resume(bytes, checks_crc);
                let message = messages.next()?;
                let left = messages.rest().len();
                Some(
                    message
                        .map(|message| (message.record(), Self::Messages(messages.park()), left)),
                )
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
