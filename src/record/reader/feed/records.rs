//! Returns whole records, for a connection's `fetch`, and none before a checksum has vouched for its bytes.

use super::Feed;
use super::pieces::{Mode, Piece, Pieces};
use crate::error::Result;
use crate::record::decoder::CrcUse;
use crate::record::reader::selector::Selector;
use crate::record::reader::streamed::Whole;
use crate::record::{PartitionReader, StreamedRecord};
use crate::schema::FieldId;
use crate::stream::Chunk;
use core::mem;

/// The least and the most bytes that a request asks for.
const MIN_BYTES: u32 = 16_384;
const MAX_BYTES: u32 = 1 << 20;

/// Returns whole records. It passes one piece at a time to the selector, and compares the checksums in the selector's place.
pub(crate) struct RecordFeed<'r> {
    pieces: Pieces,
    /// `true` if the program has a record that the reader has not passed.
    is_due: bool,
    pub(super) selector: Selector<'r, Whole<'r>>,
}

impl<'r> RecordFeed<'r> {
    pub(crate) fn new(reader: &'r mut PartitionReader, buffer: &'r mut [u8]) -> Self {
        let selector = Selector::new(reader, Whole::new(buffer));
        Self { pieces: Pieces::START, is_due: false, selector }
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
            if self.pieces.is_intact {
                self.selector.keep_passed();
            }
        }
    }
}

impl Feed for RecordFeed<'_> {
    const CHECKS_EPOCH: bool = true;

    fn reader_mut(&mut self) -> &mut PartitionReader {
        self.selector.reader_mut()
    }

    fn begin(&mut self, room: usize) -> u32 {
        self.pieces = Pieces::START;
        self.selector.restart(CrcUse::Skipped, Self::CHECKS_EPOCH);
        let reader = self.selector.reader_mut();
        // A response that was cut short leaves marks that nothing has confirmed.
        reader.marks.end_batch(false);
        let max_bytes = (room.min(reader.useful_bytes as usize) as u32).clamp(MIN_BYTES, MAX_BYTES);
        // Growing slowly wastes little while the cause of a lower limit lasts.
        reader.useful_bytes = max_bytes + max_bytes / 8;
        max_bytes
    }

    fn note_throttle(&mut self) {
        self.selector.reader_mut().useful_bytes /= 2;
    }

    fn read_number(&mut self, field: FieldId, value: i64) -> Result<()> {
        self.selector.read_number(field, value)
    }

    fn log_end_mut(&mut self) -> &mut i64 {
        &mut self.selector.log_end
    }

    fn read_records(&mut self, input: &mut Chunk<'_>, room: usize) -> Result<bool> {
        let Self { pieces, selector, .. } = self;
        loop {
            let before = input.total();
            let has_record = if pieces.mode == Mode::Marking {
                input.bytes = input.bytes.get(pieces.unread as usize..).unwrap_or_default();
                false
            } else {
                selector.read_records(input, pieces.unread)?
            };
            pieces.unread -= before - input.total();
            if has_record {
                // Of a record that does not fit, the program gets no bytes that could be wrong.
                match pieces.mode {
                    Mode::Returning if pieces.is_intact || !selector.form.fits() => {
                        return Ok(true);
                    }
                    Mode::Returning => pieces.withhold(selector.reader_mut()),
                    Mode::Withholding | Mode::Marking => {}
                }
            } else if pieces.unread > 0 || input.total() == 0 {
                return Ok(false);
            } else {
                match pieces.begin(input, room as u32, selector.reader_mut()) {
                    Piece::Incomplete => return Ok(false),
                    Piece::Ready => {}
                    Piece::Damaged => selector.set_damaged(),
                }
            }
        }
    }
}
