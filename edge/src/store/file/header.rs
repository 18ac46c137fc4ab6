//! The header of format 2. It locates the journal, and says how much of the journal and the queue is synced.
//!
//! A header is written after each sync, to the first two pages in turn. Invalid frames within the synced part are damage, and
//! those after it are an interrupted write.

use crate::store::file::frame::{crc, decode_words, encode_words};
use crate::store::file::medium::{Medium, PAGE};
use std::io;

/// Ends with a letter, since one flipped bit would turn the digit 2 into that of a newer format.
pub(super) const MAGIC: [u8; 8] = *b"kafkaedB";
/// With this capacity, an empty store fits in the 64 KiB that format 1 has reserved.
pub(super) const MIN_CAPACITY: u64 = 3 * PAGE;
pub(super) const MAX_CAPACITY: u64 = MIN_CAPACITY << 16;
/// The bound for counters and addresses in a file, which keeps sums of them from overflowing.
pub(super) const MAX_OFFSET: u64 = 1 << 62;
const WORDS: usize = 9;
const SIZE: usize = WORDS * size_of::<u64>() + size_of::<u32>();

#[derive(Clone, Copy, Default)]
pub(super) struct Header {
    pub(super) sequence: u64,
    /// The size of each of the journal's four areas.
    pub(super) capacity: u64,
    /// The pair of areas that is in use: 0 or 1.
    pub(super) pair: u64,
    pub(super) salt: u64,
    pub(super) journal_len: u64,
    pub(super) tail: Tail,
    pub(super) has_lost_values: bool,
}

/// The end of the queue.
#[derive(Clone, Copy, Default, PartialEq)]
pub(super) struct Tail {
    /// The position of the next entry.
    pub(super) position: u64,
    /// The rank of the newest entry: its number plus 1, or 0 before the first numbered entry.
    pub(super) rank: u64,
}

impl Header {
    /// Returns the newest valid header of a file.
    pub(super) fn read(medium: &mut Medium) -> io::Result<Option<Self>> {
        let mut read = |at| medium.read(at..at + SIZE as u64).map(|bytes| Self::decode(&bytes));
        Ok([read(0)?, read(PAGE)?].into_iter().flatten().max_by_key(|header| header.sequence))
    }

    fn decode(bytes: &[u8]) -> Option<Self> {
        let (body, checksum) = bytes.split_last_chunk()?;
        let [magic, sequence, capacity, pair, salt, journal_len, position, rank, lost] =
            decode_words::<WORDS>(body)?;
        let is_valid = magic.to_le_bytes() == MAGIC
            && crc(body).to_le_bytes() == *checksum
            && capacity % MIN_CAPACITY == 0
            && (capacity / MIN_CAPACITY).is_power_of_two()
            && (journal_len..=MAX_CAPACITY).contains(&capacity)
            && pair < 2
            && sequence.max(position) < MAX_OFFSET;
        let (tail, has_lost_values) = (Tail { position, rank }, lost != 0);
        is_valid.then_some(Self {
            sequence,
            capacity,
            pair,
            salt,
            journal_len,
            tail,
            has_lost_values,
        })
    }

    pub(super) fn write(&self, medium: &mut Medium) {
        medium.write(self.sequence % 2 * PAGE, &self.encode());
    }

    pub(super) fn encode(&self) -> Vec<u8> {
        let mut bytes = encode_words(&[
            u64::from_le_bytes(MAGIC),
            self.sequence,
            self.capacity,
            self.pair,
            self.salt,
            self.journal_len,
            self.tail.position,
            self.tail.rank,
            self.has_lost_values.into(),
        ]);
        bytes.extend(crc(&bytes).to_le_bytes());
        bytes
    }

    /// Returns the addresses of the journal's two copies.
    pub(super) fn mirrors(&self) -> [u64; 2] {
        [0, 1].map(|mirror| 2 * PAGE + (2 * self.pair + mirror) * self.capacity)
    }
}

/// Returns the address after a journal of this capacity.
pub(super) fn data_start(capacity: u64) -> u64 {
    2 * PAGE + 4 * capacity
}
