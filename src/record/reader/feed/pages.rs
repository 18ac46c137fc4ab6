//! Returns values in pages, for a connection's `download`.

use super::Feed;
use crate::error::{BatchFault, Result, Subject};
use crate::record::batch::fault_at;
use crate::record::decoder::CrcUse;
use crate::record::reader::form::Form;
use crate::record::reader::front::Front;
use crate::record::reader::selector::Selector;
use crate::record::{PartitionReader, RecordEvent, field};
use crate::schema::FieldId;
use crate::stream::Chunk;
use crate::wire::copy_exact;
use core::mem;

/// A step of a connection's `download`.
///
/// Each value has one `Begin`, and then its `Bytes`. The values of a batch share one checksum, so one `Verified` follows the
/// last of them. Keys, headers and tombstones are left out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[non_exhaustive]
pub enum Page<'b> {
    /// A value begins. To refuse it, ignore its `Bytes`, or call the download's `skip_batch`.
    #[non_exhaustive]
    Begin {
        /// The offset of its record.
        offset: i64,
        /// Its length in bytes, which can be 0.
        len: usize,
    },
    /// The next bytes of the value, which have not been verified yet.
    #[non_exhaustive]
    Bytes {
        /// Their position in the value.
        at: usize,
        /// The bytes. They fill the buffer, except at the end of the value, and are never empty.
        bytes: &'b [u8],
    },
    /// The checksum of the batch matches, so all values since the previous `Verified` are complete and intact.
    #[non_exhaustive]
    Verified {
        /// The offset of the record with the last of these values.
        offset: i64,
        /// The length of that value in bytes.
        len: usize,
    },
}

/// Returns values in pages.
pub(crate) struct PageFeed<'r> {
    /// `true` if the program has a `Verified` that the reader has not passed.
    is_due: bool,
    pub(super) selector: Selector<'r, Paged<'r>>,
}

impl<'r> PageFeed<'r> {
    pub(crate) fn new(reader: &'r mut PartitionReader, buffer: &'r mut [u8]) -> Self {
        Self { is_due: false, selector: Selector::new(reader, Paged::new(buffer)) }
    }

    /// Returns the page that `read_records` has announced.
    pub(crate) fn take(&mut self) -> Result<Page<'_>> {
        if self.selector.form.has_verified {
            self.selector.hold_batch();
            self.is_due = true;
        }
        Ok(self.selector.form.take())
    }

    /// Moves the reader past the batch if `take` has returned `Verified`.
    pub(crate) fn pass(&mut self) {
        if mem::take(&mut self.is_due) {
            self.selector.skip_batch();
        }
    }
}

impl Feed for PageFeed<'_> {
    // A doubted batch is received twice, which would double the cost of an image after each restart of a broker.
    const CHECKS_EPOCH: bool = false;

    fn reader_mut(&mut self) -> &mut PartitionReader {
        self.selector.reader_mut()
    }

    fn begin(&mut self, _: usize) -> u32 {
        self.selector.restart(Paged::CRC, Self::CHECKS_EPOCH);
        // A broker sends the first batch even if it is above the limit.
        1
    }

    fn read_number(&mut self, field: FieldId, value: i64) -> Result<()> {
        self.selector.read_number(field, value)
    }

    fn log_end_mut(&mut self) -> &mut i64 {
        &mut self.selector.log_end
    }

    fn read_records(&mut self, input: &mut Chunk<'_>, _: usize) -> Result<bool> {
        if self.selector.form.buffer.is_empty() {
            return Err(Subject::Page.too_small(1));
        }
        while !self.selector.form.has_page() {
            if !self.selector.read_records(input, u32::MAX)? {
                return Ok(false);
            }
        }
        Ok(true)
    }
}

/// Joins the chunks of values to pages.
pub(super) struct Paged<'b> {
    buffer: &'b mut [u8],
    /// The number of bytes in `buffer`.
    filled: usize,
    /// The position of these bytes in their value.
    at: usize,
    /// The offset of the current record, which may be a tombstone.
    record_offset: i64,
    /// The offset of the last record with a value.
    offset: i64,
    /// The length of that value.
    len: usize,
    /// `true` if the current batch has had a value.
    has_unverified: bool,
    // These are the pages to return, in this order. The first chunk of a value can complete two.
    has_begin: bool,
    has_bytes: bool,
    has_verified: bool,
}

impl<'b> Paged<'b> {
    const fn new(buffer: &'b mut [u8]) -> Self {
        Self {
            buffer,
            filled: 0,
            at: 0,
            record_offset: 0,
            offset: 0,
            len: 0,
            has_unverified: false,
            has_begin: false,
            has_bytes: false,
            has_verified: false,
        }
    }

    const fn has_page(&self) -> bool {
        self.has_begin || self.has_bytes || self.has_verified
    }

    /// Removes the next page, and returns it.
    fn take(&mut self) -> Page<'_> {
        debug_assert!(self.has_page());
        let Self { at, offset, len, .. } = *self;
        if mem::take(&mut self.has_begin) {
            Page::Begin { offset, len }
        } else if mem::take(&mut self.has_verified) {
            Page::Verified { offset, len }
        } else {
            self.has_bytes = false;
            self.at += self.filled;
            Page::Bytes { at, bytes: self.buffer.get(..mem::take(&mut self.filled)).unwrap_or(&[]) }
        }
    }

    fn join(&mut self, chunk: &Chunk<'_>) {
        if chunk.is_first {
            self.offset = self.record_offset;
            self.len = chunk.total() as usize;
            self.at = 0;
            self.has_begin = true;
            self.has_unverified = true;
        }
        let end = self.filled + chunk.bytes.len();
        copy_exact(self.buffer.get_mut(self.filled..end).unwrap_or_default(), chunk.bytes);
        self.filled = end;
        self.has_bytes = end > 0 && (chunk.is_last() || self.room() == 0);
    }
}

impl Form for Paged<'_> {
    // The application is told that a batch is intact.
    const CRC: CrcUse = CrcUse::Required;

    fn room(&self) -> usize {
        self.buffer.len() - self.filled
    }

    fn add(&mut self, event: &RecordEvent<'_>) -> bool {
        match event {
            RecordEvent::Record(begin) => self.record_offset = begin.offset,
            RecordEvent::Value(Some(chunk)) => {
                self.join(chunk);
                // Even without a page, the room has changed.
                return true;
            }
            RecordEvent::BatchEnd(_) => self.has_verified = mem::take(&mut self.has_unverified),
            _ => {}
        }
        self.has_verified
    }

    fn begin_message(&mut self, _: &Front, _: u32) -> Result<()> {
        Err(fault_at(BatchFault::Magic, &field::MAGIC))
    }
}
