//! Cuts the batches of a response into pieces that fit in the incoming buffer, and verifies each before it is read.
//!
//! A batch is cut from its end, and its own checksum vouches for the last piece. A record that ends in an earlier piece has to
//! wait for the next response. The rest of this response is then only summed, and the reader keeps the running checksum at the
//! end of each piece as a *mark*. In the next response, a piece that ends at a mark is intact, with all pieces before it. It
//! would not be enough to verify a batch and then fetch it again, since the second copy can be damaged.

use crate::record::batch::MAGIC;
use crate::record::crc::Crc32c;
use crate::record::reader::front::Prefix;
use crate::record::{PartitionReader, field};
use crate::stream::Chunk;

/// The position in the batches of a response.
pub(super) struct Pieces {
    pub(super) mode: Mode,
    /// `true` if the batch is known to be intact up to the end of the current piece.
    pub(super) is_intact: bool,
    /// The number of bytes of the current piece that have not been read.
    pub(super) unread: u32,
    /// The number of bytes of the batch after that piece.
    batch_left: u32,
    /// The checksum in the batch, and that of its bytes up to the end of the piece.
    expected: u32,
    sum: u32,
    /// The bytes of the next batch that its checksum does not cover.
    front: Prefix<{ field::CRC_FROM }>,
}

/// The use of the rest of a response.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Mode {
    /// The program gets the records.
    Returning,
    /// A record has ended in a piece that is not known to be intact. The batch is still read, but without returning records, so
    /// that an error and the position of the reader are those of `stream`.
    Withholding,
    /// That batch is intact. The pieces of the remaining ones are only marked.
    Marking,
}

/// The result of [`Pieces::begin`].
pub(super) enum Piece {
    /// More bytes have to arrive.
    Incomplete,
    Ready,
    /// The piece is the last of a batch whose checksum does not match.
    Damaged,
}

impl Pieces {
    pub(super) const START: Self = Self {
        mode: Mode::Returning,
        is_intact: false,
        unread: 0,
        batch_left: 0,
        expected: 0,
        sum: 0,
        front: Prefix::EMPTY,
    };

    /// Returns no more records of this response, and begins new marks with the current piece.
    pub(super) fn withhold(&mut self, reader: &mut PartitionReader) {
        self.mode = Mode::Withholding;
        reader.marks.clear();
        reader.marks.push(self.mark());
    }

    /// Returns the mark of the current piece. It includes the checksum of the batch, so that no other batch matches it.
    const fn mark(&self) -> u32 {
        self.sum ^ self.expected
    }

    /// Begins the piece at the start of `input`, which has at most `room` bytes at a time.
    pub(super) fn begin(
        &mut self,
        input: &Chunk<'_>,
        room: u32,
        reader: &mut PartitionReader,
    ) -> Piece {
        if self.batch_left == 0
            && (self.awaits_batch(input, room) || !self.begin_batch(input, reader))
        {
            return self.without_piece();
        }
        let len = (self.batch_left - 1) % room.max(1) + 1;
        let Some(piece) = input.bytes.get(self.unread as usize..(self.unread + len) as usize)
        else {
            return self.without_piece();
        };
        self.sum = Crc32c::append(self.sum, piece);
        self.unread += len;
        self.batch_left -= len;
        if self.batch_left == 0 {
            return self.end_batch(reader);
        } else if self.mode == Mode::Returning {
            self.is_intact = reader.marks.contains(self.mark());
        } else {
            reader.marks.push(self.mark());
        }
        Piece::Ready
    }

    /// Returns `true` if the next batch fits, but has not arrived. Reading it at once takes fewer instructions.
    fn awaits_batch(&self, input: &Chunk<'_>, room: u32) -> bool {
        // The length is 0 until it has arrived.
        let length: u32 = field::get(input.bytes, field::BATCH_LENGTH);
        let size = length.saturating_add(field::LENGTH_FROM as u32);
        input.bytes.len() < size as usize
            && size <= room.min(input.total())
            && self.front.bytes().is_empty()
    }

    /// Lets the bytes that need no checksum be read, if there are any.
    const fn without_piece(&self) -> Piece {
        if self.unread > 0 { Piece::Ready } else { Piece::Incomplete }
    }

    /// Looks at the bytes that precede those of the checksum, and leaves them unread. Returns `true` if pieces follow.
    fn begin_batch(&mut self, input: &Chunk<'_>, reader: &PartitionReader) -> bool {
        let front = match input.bytes.first_chunk::<{ field::CRC_FROM }>() {
            Some(front) if self.front.bytes().is_empty() => {
                self.unread = field::CRC_FROM as u32;
                front
            }
            _ => {
                self.unread = (input.bytes.len() - self.front.fill(input.bytes).len()) as u32;
                let Some(front) = self.front.take_full() else { return false };
                front
            }
        };
        let length: u32 = field::get(front, field::BATCH_LENGTH);
        let left = length.saturating_sub((field::CRC_FROM - field::LENGTH_FROM) as u32);
        // The selector verifies a message of magic 0 or 1 by itself, and reads nothing of a batch that is cut off.
        self.is_intact = !reader.checks_crcs || field::get::<i8>(front, field::MAGIC) != MAGIC;
        if self.is_intact || !(1..=input.total() - self.unread).contains(&left) {
            self.unread = self.unread.saturating_add(left);
            return false;
        }
        self.batch_left = left;
        self.expected = field::get(front, field::CRC);
        self.sum = 0;
        true
    }

    fn end_batch(&mut self, reader: &mut PartitionReader) -> Piece {
        self.is_intact = self.sum == self.expected;
        if self.mode != Mode::Returning {
            reader.marks.end_batch(self.is_intact);
        }
        match (self.mode, self.is_intact) {
            (Mode::Returning, false) => self.mode = Mode::Withholding,
            (Mode::Withholding, true) => self.mode = Mode::Marking,
            _ => {}
        }
        if self.is_intact { Piece::Ready } else { Piece::Damaged }
    }
}
