//! Reads the records of a partition from the events of a Fetch response, which may be larger than memory.

use super::parts::Parts;
use super::transactions::Transactions;
use super::unpack::{Unpack, compressed};
use super::{PartitionReader, located};
use crate::ErrorCode;
use crate::api::fetch::{AbortedTransaction, FetchResponse, FetchableTopicResponse, PartitionData};
use crate::error::{BatchFault, Error, ErrorKind, Result, SessionFault};
use crate::record::batch::fault_at;
use crate::record::control::split_key;
use crate::record::{
    BatchHeader, Compression, ControlType, LegacyMessage, Record, RecordBegin, RecordDecoder,
    RecordEvent, field, legacy,
};
use crate::stream::{Chunk, Event, EventKind};

/// The records of a partition in one Fetch response, which is read in chunks.
///
/// [`PartitionReader::stream`] has an example. On a 32-bit microcontroller, this type takes half a kilobyte of RAM
/// besides the buffer.
#[derive(Debug)]
pub struct StreamedRecords<'r> {
    reader: &'r mut PartitionReader,
    unpacker: Option<&'r mut dyn Unpack>,
    parts: Parts<'r>,
    aborted: Transactions,
    decoder: RecordDecoder,
    /// The size of the `records` field in bytes.
    size: u32,
    /// The number of bytes of the `records` field that have not been read, or `None` before its first chunk.
    left: Option<u32>,
    state: State,
    /// The first bytes of the current batch, of which `filled` have arrived.
    front: [u8; FRONT_LEN],
    filled: u8,
    /// The byte offset of the current batch in the `records` field.
    start: u32,
    /// The position of the reader before the current batch.
    position: i64,
    /// The record offset after the current batch.
    end: i64,
    /// The base offset of the current batch plus the number of its records. If the batch is damaged, `end` may
    /// be too high.
    least_end: i64,
    content: Content,
    /// The record whose parts are being read.
    record: RecordBegin,
    /// `true` if `record` is for the application.
    is_wanted: bool,
    failed: Option<Error>,
}

/// A record from a response that is read in chunks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum StreamedRecord<'b> {
    /// A record that fits into the buffer.
    Whole(Record<'b>),
    /// A record that does not fit, and is skipped. To read it after all, [`seek`](PartitionReader::seek) to its
    /// offset and use a larger buffer.
    TooLarge {
        /// The offset of the record in the partition.
        offset: i64,
        /// The size that the buffer should have, in bytes.
        need: u32,
    },
}

/// The number of bytes that are needed to distinguish batches from messages of magic 0 and 1. They end with
/// the attributes of a message. All batches and messages are longer.
const FRONT_LEN: usize = field::MAGIC.end + 1;

/// `true` if there can be an unpacker. Otherwise, the compiler removes the code that uses it.
const HAS_CODEC: bool = cfg!(any(feature = "gzip", feature = "lz4"));

/// The part of the `records` field to read next.
#[derive(Clone, Copy, Debug)]
enum State {
    /// The first bytes of a batch or message.
    Front,
    Batch,
    /// The compressed records of a batch.
    Packed,
    /// A message of magic 0 or 1, of which this number of bytes is left.
    Message(u32),
    /// Nothing. The next response continues with the current batch.
    Done,
}

/// The treatment of the records of a batch.
#[derive(Clone, Copy, Debug)]
enum Content {
    /// Return them.
    Records,
    /// Look for the marker of this producer that aborts a transaction.
    Control { producer_id: i64 },
    /// Ignore them, since they have been read or were aborted.
    Ignored,
    /// Return this error after the checksum has been compared.
    Refused(ErrorKind),
}

impl<'r> StreamedRecords<'r> {
    pub(super) fn new(reader: &'r mut PartitionReader, buffer: &'r mut [u8]) -> Self {
        let position = reader.next_offset;
        Self {
            reader,
            unpacker: None,
            parts: Parts::new(buffer),
            aborted: Transactions::new(),
            decoder: RecordDecoder::new(),
            size: 0,
            left: None,
            state: State::Front,
            front: [0; FRONT_LEN],
            filled: 0,
            start: 0,
            position,
            end: position,
            least_end: position,
            content: Content::Ignored,
            record: RecordBegin { attributes: 0, timestamp: -1, offset: 0, length: 0 },
            is_wanted: false,
            failed: None,
        }
    }

    /// Decompresses batches with `unpacker`, which can also be used for the next responses.
    #[cfg(any(feature = "gzip", feature = "lz4"))]
    #[must_use]
    pub fn with_unpacker(self, unpacker: &'r mut crate::record::Unpacker<'_>) -> Self {
        Self { unpacker: Some(unpacker), ..self }
    }

    /// Returns the next record that ends in `event`, or `None` if the next event is needed.
    ///
    /// Call it with each event of the response until it returns `None`. If you stop earlier, no record is lost:
    /// the next response continues after the last returned record.
    ///
    /// # Errors
    /// - [`SessionFault::Refused`] if the response has an error code. After OFFSET_OUT_OF_RANGE, ask for the
    ///   first offset that the partition still has with [`ListOffsetsPartition::earliest`], and
    ///   [`seek`](PartitionReader::seek) to it.
    /// - [`BatchFault::Partitions`] if the response has several partitions.
    /// - [`ErrorKind::CompressedBatch`] if the records of a batch are compressed, and there is no
    ///   `Unpacker` that can read them. [`PartitionReader::read`] reads them.
    /// - [`ErrorKind::BufferTooSmall`] if the window of the unpacker is too small for a batch.
    /// - [`BatchFault::Compressed`] if compressed records are malformed.
    /// - [`BatchFault::Transactions`] if more than 8 aborted transactions overlap. Fetch with
    ///   the isolation level `READ_UNCOMMITTED` to read their records too.
    /// - [`BatchFault::Crc`] if the checksum of a batch does not match. Since it is compared at the end of the
    ///   batch, records with wrong contents may have been returned.
    /// - [`ErrorKind::Truncated`] if the response contains only the start of one batch. Fetch it again with a
    ///   larger `partition_max_bytes`.
    /// - [`BatchFault::Control`] if the key of a control record is malformed.
    /// - The errors of [`RecordDecoder::next`] and [`LegacyMessage::decode_prefix`] if a batch or message is
    ///   malformed.
    ///
    /// After an error in a batch, each later call returns the same error, and the position of the reader is
    /// before this batch. Either fetch the batch again, which also returns its records again, or [skip
    /// it](Self::skip_batch). The byte offset in the error counts from the start of the `records` field.
    ///
    /// [`ListOffsetsPartition::earliest`]:
    ///     crate::api::list_offsets::ListOffsetsPartition::earliest
    pub fn next(&mut self, event: &Event<'_, '_>) -> Result<Option<StreamedRecord<'_>>> {
        if let Some(error) = self.failed {
            return Err(error);
        }
        if let EventKind::Records(PartitionData::records, chunk) = event.kind {
            return if self.advance(chunk)? { self.take().map(Some) } else { Ok(None) };
        }
        self.prepare(&event.kind)?;
        Ok(None)
    }

    /// Skips the rest of the current batch: the batch of the last returned record or, after an error, the
    /// batch with the error. To read the batches that follow, fetch again.
    ///
    /// If the batch is damaged, its end is uncertain. This may then skip only a part of the batch, but at least
    /// one offset.
    pub fn skip_batch(self) {
        self.reader.pass(self.end);
    }

    /// Reads a field that precedes the records.
    fn prepare(&mut self, kind: &EventKind<'_>) -> Result<()> {
        let fault = |kind, field| Err(Error { kind, offset: 0, field });
        match *kind {
            EventKind::I16(
                field @ (FetchResponse::error_code | PartitionData::error_code),
                code,
            ) if code != 0 => {
                let refused = SessionFault::Refused(ErrorCode::from_code(code));
                fault(ErrorKind::Session(refused), field.id())
            }
            EventKind::Array(field, 2..)
                if field == FetchResponse::responses.id()
                    || field == FetchableTopicResponse::partitions.id() =>
            {
                fault(ErrorKind::Batch(BatchFault::Partitions), field)
            }
            EventKind::I32(field @ PartitionData::partition_index, _) if self.left.is_some() => {
                fault(ErrorKind::Batch(BatchFault::Partitions), field.id())
            }
            EventKind::I64(AbortedTransaction::producer_id, id) => {
                self.aborted.set_producer(id);
                Ok(())
            }
            EventKind::I64(AbortedTransaction::first_offset, offset) => {
                self.aborted.add(offset);
                Ok(())
            }
            _ => Ok(()),
        }
    }

    /// Reads up to the end of the next record for the application. Returns `false` if there is none in
    /// `chunk`.
    fn advance(&mut self, chunk: Chunk<'_>) -> Result<bool> {
        if chunk.is_first && self.left.is_none() {
            (self.size, self.left) = (chunk.total(), Some(chunk.total()));
        }
        // If the caller has not read an earlier chunk to its end, more is left than from this chunk on.
        let unread = self.left.and_then(|left| chunk.total().checked_sub(left));
        let Some(bytes) = unread.and_then(|read| chunk.bytes.get(read as usize..)) else {
            return Ok(false);
        };
        let mut input = Chunk { bytes, ..chunk };
        let found = self.find(&mut input);
        self.left = Some(input.total());
        found.map_err(|error| self.fail(located(error, self.start as usize)))
    }

    #[cold]
    fn fail(&mut self, error: Error) -> Error {
        self.reader.next_offset = self.position;
        self.end = self.end.max(self.position.saturating_add(1));
        *self.failed.insert(error)
    }

    /// Returns an error that may be due to a wrong byte anywhere in the batch.
    #[cold]
    fn damaged(&mut self, error: Error) -> Error {
        self.end = self.end.min(self.least_end);
        error
    }

    /// Does the work of [`advance`](Self::advance), and removes the bytes that were read from `input`.
    fn find(&mut self, input: &mut Chunk<'_>) -> Result<bool> {
        loop {
            match self.state {
                State::Front => {
                    if !self.open(input)? {
                        return Ok(false);
                    }
                }
                State::Batch => match self.decoder.next(&mut input.bytes) {
                    Ok(Some(event)) => {
                        if self.read(&event)? {
                            return Ok(true);
                        }
                    }
                    Ok(None) => return Ok(false),
                    Err(error) => return Err(self.damaged(error)),
                },
                State::Packed => match self.unpack(&mut input.bytes) {
                    Ok(Some(is_found)) => return Ok(is_found),
                    Ok(None) => self.state = State::Batch,
                    // If the checksum does not match, the end of the batch returns that error instead.
                    Err(kind) => {
                        (self.state, self.content) = (State::Batch, Content::Refused(kind))
                    }
                },
                State::Message(left) => {
                    let bytes = split_off(&mut input.bytes, left as usize);
                    self.parts.push(bytes);
                    self.state = State::Message(left - bytes.len() as u32);
                    if bytes.len() < left as usize {
                        return Ok(false);
                    }
                    if self.close_message()? {
                        return Ok(true);
                    }
                }
                State::Done => return Ok(false),
            }
        }
    }

    /// Reads the first bytes of a batch or message. Returns `false` if more input is needed, or if the rest of
    /// the batch is not in this response.
    fn open(&mut self, input: &mut Chunk<'_>) -> Result<bool> {
        if self.filled == 0 {
            if input.total() == 0 {
                return Ok(false);
            }
            self.start = self.size - input.total();
            self.position = self.reader.next_offset;
            self.end = self.position;
        }
        let room = self.front.get_mut(self.filled.into()..).unwrap_or_default();
        let bytes = split_off(&mut input.bytes, room.len());
        for (to, from) in room.iter_mut().zip(bytes) {
            *to = *from;
        }
        self.filled += bytes.len() as u8;
        if usize::from(self.filled) < FRONT_LEN && input.left > 0 {
            return Ok(false);
        }
        let (need, remaining) = (self.size_of_batch()?, u32::from(self.filled) + input.total());
        if need > remaining {
            if self.start == 0 {
                return Err(Error::new(ErrorKind::Truncated { need, remaining }, 0));
            }
            self.state = State::Done;
            return Ok(false);
        }
        self.filled = 0;
        if self.is_message() {
            self.open_message(need)?;
        } else {
            self.state = State::Batch;
            // There is no event yet, since this is only a part of the header.
            self.decoder.next(&mut &self.front[..])?;
        }
        Ok(true)
    }

    /// Returns the size of the current batch or message in bytes. If its length is incomplete, this is only a
    /// lower bound.
    fn size_of_batch(&self) -> Result<u32> {
        if usize::from(self.filled) < field::LENGTH_FROM {
            return Ok(field::LENGTH_FROM as u32);
        }
        let length: i32 = field::get(&self.front, field::BATCH_LENGTH);
        match u32::try_from(length) {
            Ok(length) if length >= legacy::MIN_LENGTH as u32 => {
                Ok(length + field::LENGTH_FROM as u32)
            }
            _ => Err(fault_at(BatchFault::Length, &field::BATCH_LENGTH)),
        }
    }

    /// Returns `true` if the current batch is a message of magic 0 or 1.
    fn is_message(&self) -> bool {
        matches!(field::get(&self.front, field::MAGIC), 0..=1i8)
    }

    fn open_message(&mut self, size: u32) -> Result<()> {
        let [.., attributes] = self.front;
        let offset: i64 = field::get(&self.front, field::BASE_OFFSET);
        self.end = offset.wrapping_add(1);
        self.is_wanted = self.end > self.position;
        if self.is_wanted && Compression::from_id(attributes) != Compression::None {
            return Err(Error::new(ErrorKind::CompressedBatch { size }, 0));
        }
        self.record = RecordBegin { attributes: 0, timestamp: -1, offset, length: size };
        self.parts.clear();
        self.parts.push(&self.front);
        self.state = State::Message(size - FRONT_LEN as u32);
        Ok(())
    }

    /// Checks a complete message. Returns `true` if it is for the application.
    fn close_message(&mut self) -> Result<bool> {
        self.state = State::Front;
        if self.is_wanted && self.fits() {
            let (message, _) = LegacyMessage::decode_prefix(self.parts.bytes())?;
            if self.reader.checks_crcs {
                message.verify_crc()?;
            }
        }
        Ok(self.is_wanted)
    }

    /// Reads a part of a batch. Returns `true` if it completes a record for the application.
    fn read(&mut self, event: &RecordEvent<'_>) -> Result<bool> {
        match event {
            RecordEvent::Batch(header) => self.open_batch(header),
            RecordEvent::Record(begin) => {
                self.parts.clear();
                self.record = *begin;
                let is_new = begin.offset >= self.reader.next_offset;
                self.is_wanted = is_new && matches!(self.content, Content::Records);
                if self.is_wanted && !self.fits() {
                    // Returned before its end. Otherwise, a connection that is often interrupted might never
                    // get past a large record.
                    self.is_wanted = false;
                    return Ok(true);
                }
            }
            RecordEvent::RecordEnd => {
                if let Content::Control { producer_id } = self.content {
                    self.read_marker(producer_id);
                }
                return Ok(self.is_wanted);
            }
            RecordEvent::BatchEnd(verdict) => {
                if self.reader.checks_crcs {
                    verdict.check().map_err(|error| self.damaged(error))?;
                }
                if let Content::Refused(kind) = self.content {
                    return Err(Error::new(kind, 0));
                }
                // Compaction may have removed the records at the end of the batch.
                self.reader.pass(self.end);
                self.state = State::Front;
            }
            part => self.parts.add(part),
        }
        Ok(false)
    }

    fn open_batch(&mut self, header: &BatchHeader) {
        self.end = header.last_offset().wrapping_add(1);
        self.least_end = header.base_offset.wrapping_add(i64::from(header.record_count));
        self.content = match self.aborted.has(header) {
            _ if header.record_count == 0 => Content::Ignored,
            _ if header.attributes.is_control() => {
                Content::Control { producer_id: header.producer_id }
            }
            _ if self.end <= self.position => Content::Ignored,
            Some(true) => Content::Ignored,
            Some(false) => Content::Records,
            None if self.start == 0 => Content::Refused(ErrorKind::Batch(BatchFault::Transactions)),
            None => {
                // The next response does not list the transactions that end before this batch.
                (self.state, self.end) = (State::Done, self.position);
                Content::Ignored
            }
        };
        if header.attributes.compression() != Compression::None
            && let Content::Records | Content::Control { .. } = self.content
        {
            let unpacker = self.unpacker.as_mut().filter(|_| HAS_CODEC);
            match unpacker.map_or(Err(compressed(header)), |unpacker| unpacker.start(header)) {
                Ok(()) => self.state = State::Packed,
                Err(kind) => self.content = Content::Refused(kind),
            }
        }
    }

    /// Decompresses a part of the batch. Returns `true` if it completes a record for the application, `false` if more
    /// input is needed, and `None` at the end of the batch.
    fn unpack(&mut self, input: &mut &[u8]) -> core::result::Result<Option<bool>, ErrorKind> {
        let Some(unpacker) = self.unpacker.take().filter(|_| HAS_CODEC) else { return Ok(None) };
        let batch = input.get(..self.decoder.missing()).unwrap_or(input);
        let mut rest = batch;
        // Errors are only returned for the end of a batch, which is not among these events.
        let is_found =
            unpacker.read(&mut rest, &mut |event| self.read(event).is_ok_and(|is_found| is_found));
        let is_complete = unpacker.finish();
        self.unpacker = Some(unpacker);
        let mut read = split_off(input, batch.len() - rest.len());
        if !read.is_empty() {
            // Adds the bytes to the checksum.
            self.decoder.next(&mut read).map_err(|error| error.kind)?;
        }
        match is_found? {
            false if self.decoder.missing() == 0 => is_complete.map(|()| None),
            is_found => Ok(Some(is_found)),
        }
    }

    fn read_marker(&mut self, producer_id: i64) {
        match split_key(&self.parts.record(&self.record)) {
            Ok((_, ControlType::Abort)) => self.aborted.end(producer_id, self.end.wrapping_sub(1)),
            Ok(_) => {}
            Err(error) => self.content = Content::Refused(error.kind),
        }
    }

    /// Returns `true` if the current record fits into the buffer.
    const fn fits(&self) -> bool {
        self.record.length as usize <= self.parts.capacity()
    }

    /// Returns the record that [`find`](Self::find) has found.
    fn take(&mut self) -> Result<StreamedRecord<'_>> {
        let RecordBegin { offset, length: need, .. } = self.record;
        self.reader.pass(offset.saturating_add(1).min(self.end));
        if !self.fits() {
            return Ok(StreamedRecord::TooLarge { offset, need });
        }
        Ok(StreamedRecord::Whole(if self.is_message() {
            // It has been checked, so this cannot fail.
            LegacyMessage::decode_prefix(self.parts.bytes())?.0.record()
        } else {
            self.parts.record(&self.record)
        }))
    }
}

/// Splits off the first `len` bytes, or all bytes if there are fewer.
fn split_off<'a>(bytes: &mut &'a [u8], len: usize) -> &'a [u8] {
    let (head, rest) = bytes.split_at_checked(len).unwrap_or((bytes, &[]));
    *bytes = rest;
    head
}
