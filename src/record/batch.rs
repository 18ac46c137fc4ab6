//! Record batches of magic 2 (KIP-98): a read-only view, and a view that can change the header.
//!
//! [`RecordBatch::decode`] checks the magic byte and the length, so getters cannot fail. The
//! methods that read or copy the records compare the checksum first.

use super::crc::Crc32c;
use super::field::{self, BATCH_HEADER_LEN};
use super::{BatchHeader, Compression, RecordIter, TimestampType};
use crate::error::{BatchFault, Error, ErrorKind, Result};
use core::fmt;

/// A record batch, borrowed from a Fetch or ShareFetch response, a Produce request or a log segment.
///
/// Each method that reads or copies the records verifies the checksum first, unless the batch comes from
/// [`without_crc_checks`](Self::without_crc_checks). The getters return the header's fields and the bytes as they are.
#[derive(Clone, Copy, Eq)]
pub struct RecordBatch<'a> {
    header: &'a [u8; BATCH_HEADER_LEN],
    /// The records, which may be compressed.
    body: &'a [u8],
    bytes: &'a [u8],
    checks_crc: bool,
}

/// Compares the bytes of the batches.
impl PartialEq for RecordBatch<'_> {
    fn eq(&self, other: &Self) -> bool {
        self.bytes == other.bytes
    }
}

/// The magic byte of record batches (KIP-98).
pub(super) const MAGIC: i8 = 2;
/// The minimum value of the batch length field. The field counts all bytes after itself: the rest of
/// the header, and the records.
pub(super) const MIN_LENGTH: usize = BATCH_HEADER_LEN - field::LENGTH_FROM;

/// Returns an error with the byte offset of a header field.
#[cold]
pub(super) const fn fault_at(fault: BatchFault, at: &field::Field) -> Error {
    Error::new(ErrorKind::Batch(fault), at.start as u32)
}

/// Checks the magic byte and the length of the batch at the start of `bytes`, and returns its size.
fn check(bytes: &[u8]) -> Result<usize> {
    let remaining = bytes.len() as u32;
    if bytes.get(field::MAGIC).is_some_and(|magic| magic != [MAGIC as u8]) {
        return Err(fault_at(BatchFault::Magic, &field::MAGIC));
    }
    if bytes.len() < BATCH_HEADER_LEN {
        let need = BATCH_HEADER_LEN as u32;
        return Err(Error::new(ErrorKind::Truncated { need, remaining }, 0));
    }
    let length: i32 = field::get(bytes, field::BATCH_LENGTH);
    if length < MIN_LENGTH as i32 {
        return Err(fault_at(BatchFault::Length, &field::BATCH_LENGTH));
    }
    let length = length as u32;
    let remaining = remaining - field::LENGTH_FROM as u32;
    if length > remaining {
        let kind = ErrorKind::LengthBeyondEnd { length, remaining };
        return Err(Error::new(kind, field::BATCH_LENGTH.start as u32));
    }
    Ok(field::LENGTH_FROM + length as usize)
}

impl<'a> RecordBatch<'a> {
    /// Decodes a batch that takes all of `bytes`.
    ///
    /// # Errors
    /// - The errors of [`decode_prefix`](Self::decode_prefix).
    /// - [`ErrorKind::TrailingBytes`] if there are bytes after the batch.
    pub fn decode(bytes: &'a [u8]) -> Result<Self> {
        let (this, rest) = Self::decode_prefix(bytes)?;
        if !rest.is_empty() {
            let remaining = rest.len() as u32;
            let kind = ErrorKind::TrailingBytes { remaining };
            return Err(Error::new(kind, this.bytes.len() as u32));
        }
        Ok(this)
    }

    /// Decodes the batch at the start of `bytes`, and returns it with the bytes after it.
    ///
    /// # Errors
    /// - [`BatchFault::Magic`] if the magic byte is not 2.
    /// - [`BatchFault::Length`] if the length field is too small for the header.
    /// - [`ErrorKind::Truncated`] if the header is incomplete.
    /// - [`ErrorKind::LengthBeyondEnd`] if the records are incomplete.
    pub fn decode_prefix(bytes: &'a [u8]) -> Result<(Self, &'a [u8])> {
        let size = check(bytes)?;
        let split = bytes.split_at_checked(size).and_then(|(bytes, rest)| {
            let (header, body) = bytes.split_first_chunk()?;
            Some((Self { header, body, bytes, checks_crc: true }, rest))
        });
        // Never fails, since `check` has compared the size.
        split.ok_or(fault_at(BatchFault::Length, &field::BATCH_LENGTH))
    }

    #[inline(always)]
    pub(super) fn header_bytes(&self) -> &[u8] {
        self.header
    }

    /// Returns the header.
    pub fn header(&self) -> BatchHeader {
        BatchHeader::read(self.header)
    }

    /// Returns the bytes of the complete batch.
    pub const fn bytes(&self) -> &'a [u8] {
        self.bytes
    }

    /// Returns the bytes after the header, which are the records or their compressed form.
    pub const fn body(&self) -> &'a [u8] {
        self.body
    }

    /// Returns the codec of the records.
    pub fn compression(&self) -> Compression {
        self.attributes().compression()
    }

    /// Returns the absolute offset of the last record.
    pub fn last_offset(&self) -> i64 {
        self.base_offset().wrapping_add(i64::from(self.last_offset_delta()))
    }

    /// Returns the offset after the last record, which consumers fetch next.
    pub fn next_offset(&self) -> i64 {
        self.last_offset().wrapping_add(1)
    }

    /// Returns `true` if an idempotent producer wrote the batch (KIP-98).
    pub fn has_producer_id(&self) -> bool {
        self.producer_id() >= 0
    }

    /// Returns the sequence number of the last record, or -1 if the records have none. The number
    /// after 2^31 - 1 is 0.
    pub fn last_sequence(&self) -> i32 {
        match self.base_sequence() {
            -1 => -1,
            base => base.wrapping_add(self.last_offset_delta()) & i32::MAX,
        }
    }

    /// Returns the time at which the broker appended the batch, or `None` if the producer set the
    /// timestamps.
    pub fn log_append_time(&self) -> Option<i64> {
        match self.attributes().timestamp_type() {
            TimestampType::LogAppendTime => Some(self.max_timestamp()),
            TimestampType::CreateTime => None,
        }
    }

    /// Returns the time after which tombstones and transaction markers of the batch may be removed,
    /// or `None` if it is not set (KIP-534).
    pub fn delete_horizon(&self) -> Option<i64> {
        self.attributes().has_delete_horizon().then(|| self.base_timestamp())
    }

    /// Computes the checksum from the bytes of the batch.
    pub fn computed_crc(&self) -> u32 {
        Crc32c::of(self.bytes.get(field::CRC_FROM..).unwrap_or(&[]))
    }

    /// Compares the checksum in the header with the computed one.
    ///
    /// # Errors
    /// [`BatchFault::Crc`] if they differ.
    pub fn verify_crc(&self) -> Result<()> {
        if self.crc() != self.computed_crc() {
            return Err(fault_at(BatchFault::Crc, &field::CRC));
        }
        Ok(())
    }

    /// Returns the batch with methods that read and copy its records without verifying the checksum.
    ///
    /// Use this to salvage a damaged batch, or to save time on one that the program has just built or
    /// [verified](Self::verify_crc). A compressed, decompressed or rebuilt copy gets a new checksum, so its readers cannot
    /// detect any damage that it has inherited.
    #[must_use]
    #[doc(alias = "check.crcs")]
    pub const fn without_crc_checks(self) -> Self {
        Self { checks_crc: false, ..self }
    }

    /// Verifies the checksum unless the checks are off, and returns a batch that does not verify it again.
    #[inline]
    pub(super) fn checked(self) -> Result<Self> {
        if self.checks_crc {
            self.verify_crc()?;
        }
        Ok(self.without_crc_checks())
    }

    /// Returns an iterator over the records of a batch that is not compressed.
    ///
    /// # Errors
    /// - [`BatchFault::Codec`] if the batch is compressed. Use [`records_with`](Self::records_with)
    ///   then.
    /// - The errors of [`records_in`](Self::records_in).
    pub fn records(&self) -> Result<RecordIter<'a>> {
        if self.compression() != Compression::None {
            return Err(fault_at(BatchFault::Codec, &field::ATTRIBUTES));
        }
        RecordIter::new(&self.checked()?.header(), self.body, BATCH_HEADER_LEN)
    }

    /// Returns an iterator over the records of this batch, given its decompressed body.
    ///
    /// The byte offset in an error of the iterator counts from the start of `decompressed`.
    ///
    /// # Errors
    /// - [`BatchFault::Crc`] if the checksum does not match.
    /// - [`ErrorKind::NegativeLength`] or [`ErrorKind::CountBeyondEnd`] if the number of records in
    ///   the header is negative or too high for the size of `decompressed`.
    pub fn records_in<'b>(&self, decompressed: &'b [u8]) -> Result<RecordIter<'b>> {
        RecordIter::new(&self.checked()?.header(), decompressed, 0)
    }
}

/// Writes the offsets, the size and the attributes in one line.
impl fmt::Display for RecordBatch<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (count, attributes) = (self.record_count(), self.attributes());
        write!(f, "batch {}-{}, {count} records, ", self.base_offset(), self.last_offset())?;
        write!(f, "{} bytes, {}", self.bytes.len(), attributes.compression())?;
        if self.has_producer_id() {
            let (id, epoch) = (self.producer_id(), self.producer_epoch());
            write!(f, ", producer {id} epoch {epoch} sequence {}", self.base_sequence())?;
        }
        for (is, name) in [
            (attributes.is_transactional(), ", transactional"),
            (attributes.is_control(), ", control"),
            (attributes.has_delete_horizon(), ", delete horizon"),
            (self.log_append_time().is_some(), ", log append time"),
        ] {
            f.write_str(if is { name } else { "" })?;
        }
        Ok(())
    }
}

impl fmt::Debug for RecordBatch<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "RecordBatch({self})")
    }
}

/// A batch whose header can be changed in place.
///
/// Brokers can set the base offset and the leader epoch without reading the records, since the
/// checksum does not cover them. Call [`update_crc`](Self::update_crc) after any other change.
#[derive(Debug)]
pub struct RecordBatchMut<'a> {
    bytes: &'a mut [u8],
}

impl<'a> RecordBatchMut<'a> {
    /// Decodes a batch that takes all of `bytes`.
    ///
    /// # Errors
    /// The errors of [`RecordBatch::decode`].
    pub fn decode(bytes: &'a mut [u8]) -> Result<Self> {
        RecordBatch::decode(bytes)?;
        Ok(Self { bytes })
    }

    /// Writes an empty batch to the start of `buffer`. Length, magic byte and checksum are set, all
    /// other fields are 0.
    ///
    /// # Errors
    /// [`ErrorKind::BufferTooSmall`] if the buffer is shorter than a header.
    pub fn empty(buffer: &'a mut [u8]) -> Result<Self> {
        let room = buffer.len() as u32;
        let Some(bytes) = buffer.get_mut(..BATCH_HEADER_LEN) else {
            let kind = ErrorKind::BufferTooSmall { need: BATCH_HEADER_LEN as u32 };
            return Err(Error::new(kind, room));
        };
        bytes.fill(0);
        let mut this = Self { bytes };
        this.set_batch_length(MIN_LENGTH as i32).set_magic(MAGIC).update_crc();
        Ok(this)
    }

    #[inline(always)]
    pub(super) fn header_bytes_mut(&mut self) -> &mut [u8] {
        self.bytes
    }

    /// Returns a read-only view of the batch.
    ///
    /// # Errors
    /// The errors of [`RecordBatch::decode`], if the length or the magic byte were set to invalid
    /// values.
    pub fn as_batch(&self) -> Result<RecordBatch<'_>> {
        RecordBatch::decode(self.bytes)
    }

    /// Computes the checksum from the current bytes, and sets it in the header.
    ///
    /// This makes any bytes valid. For a batch from the network or a disk, call [`RecordBatch::verify_crc`] before you
    /// change it.
    pub fn update_crc(&mut self) -> &mut Self {
        let crc = Crc32c::of(self.bytes.get(field::CRC_FROM..).unwrap_or(&[]));
        self.set_crc(crc)
    }
}
