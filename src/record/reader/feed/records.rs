//! Returns whole records, for a connection's `fetch`.

use super::Feed;
use crate::error::Result;
use crate::record::batch::MAGIC;
use crate::record::crc::Crc32c;
use crate::record::reader::selector::Selector;
use crate::record::reader::streamed::Whole;
use crate::record::{PartitionReader, StreamedRecord, field};
use crate::schema::FieldId;
use crate::stream::Chunk;
use core::mem;

/// Returns whole records. It passes one batch at a time to the selector, and compares the checksum first, in the selector's
/// place, if there is room for the batch.
pub(crate) struct RecordFeed<'r> {
    /// The number of bytes of the current batch that the selector has not got.
    batch_left: u32,
    /// `true` if the checksum of the current batch is wrong. The selector still reads the batch, so that the error and the
    /// position of the reader are those of `stream`.
    is_damaged: bool,
    /// `true` if the program has a record that the reader has not passed.
    is_due: bool,
    pub(super) selector: Selector<'r, Whole<'r>>,
}

impl<'r> RecordFeed<'r> {
    pub(crate) fn new(reader: &'r mut PartitionReader, buffer: &'r mut [u8]) -> Self {
        let selector = Selector::new(reader, Whole::new(buffer));
        Self { batch_left: 0, is_damaged: false, is_due: false, selector }
    }

    /// Returns the record that `read_records` has announced.
    pub(crate) fn take(&mut self) -> Result<StreamedRecord<'_>> {
        let record = self.selector.form.record()?;
        self.is_due = true;
        Ok(record)
    }

    /// Moves the reader past the record that `take` has returned.
    pub(crate) fn pass(&mut self) {
        if mem::take(&mut self.is_due) {
            self.selector.pass_record();
        }
    }

    /// Begins the batch at the start of `input`. Returns `false` if more of it has to arrive first.
    fn begin_batch(&mut self, input: &Chunk<'_>, room: usize) -> bool {
        // Until the length has arrived, this is only the size of the bytes that end with it.
        let front = input.bytes.get(..field::LENGTH_FROM);
        let length: u32 = field::get(front.unwrap_or_default(), field::BATCH_LENGTH);
        let size = length.saturating_add(field::LENGTH_FROM as u32);
        let is_checked_first = size as usize <= room && size <= input.total();
        if is_checked_first {
            let Some(batch) = input.bytes.get(..size as usize) else { return false };
            self.is_damaged |= self.selector.reader().checks_crcs && has_wrong_crc(batch);
        }
        self.selector.set_verified(is_checked_first && !self.is_damaged);
        // A buffer that cannot hold a length never holds a whole batch, so the selector then gets all batches at once.
        self.batch_left = if front.is_some() { size } else { u32::MAX };
        true
    }
}

impl Feed for RecordFeed<'_> {
    fn read_number(&mut self, field: FieldId, value: i64) -> Result<()> {
        self.selector.read_number(field, value)
    }

    fn read_records(&mut self, input: &mut Chunk<'_>, room: usize) -> Result<bool> {
        loop {
            let before = input.total();
            let is_paused = self.selector.read_records(input, self.batch_left)?;
            self.batch_left -= before - input.total();
            if is_paused {
                if !self.is_damaged {
                    return Ok(true);
                }
            } else if self.batch_left > 0 || input.total() == 0 || !self.begin_batch(input, room) {
                return Ok(false);
            }
        }
    }
}

/// Returns `true` for a batch whose checksum does not match. The selector checks a message of magic 0 or 1 by itself.
fn has_wrong_crc(batch: &[u8]) -> bool {
    batch.split_first_chunk::<{ field::CRC_FROM }>().is_some_and(|(front, rest)| {
        field::get::<i8>(front, field::MAGIC) == MAGIC
            && field::get::<u32>(front, field::CRC) != Crc32c::append(0, rest)
    })
}
