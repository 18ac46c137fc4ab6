//! Reads the bits of entropy-coded data, which begin at the end (RFC 8878, 4.1).

use super::frame::little_endian;

/// Reads bits from the end of a slice to its start. The highest bit that is set in the last byte marks
/// where the data begins.
///
/// Callers [`refill`](Self::refill) the reader before they exceed its capacity. Bits beyond the start of the slice
/// are zeros.
#[derive(Clone, Copy, Default)]
pub(super) struct BackwardBits<'a> {
    bytes: &'a [u8],
    /// The next bits, starting with the highest.
    word: u64,
    /// The number of unread bits in `bytes`. It is negative if bits were read that do not exist.
    left: i32,
}

impl<'a> BackwardBits<'a> {
    /// The number of bits that can be read after a refill.
    pub(super) const CAPACITY: u32 = 57;

    /// Returns a filled reader for a part of a block, or `None` if the mark is missing.
    #[inline]
    pub(super) fn new(bytes: &'a [u8]) -> Option<Self> {
        let (last, before) = bytes.split_last()?;
        let left = 8 * before.len() as i32 + last.checked_ilog2()? as i32;
        let mut bits = Self { bytes, word: 0, left };
        bits.refill();
        Some(bits)
    }

    tuned! {
        /// Returns the next `count` bits, at most 31, and skips them.
        pub(super) fn read(&mut self, count: u32) -> u32 {
            self.skip(count);
            self.word as u32 & ((1 << count) - 1)
        }
    }

    /// Returns the next `count` bits, at least 1.
    #[inline]
    pub(super) fn peek(&self, count: u32) -> usize {
        (self.word >> (u64::BITS - count)) as usize
    }

    /// Skips `count` bits, which become the lowest of `word`.
    #[inline]
    pub(super) fn skip(&mut self, count: u32) {
        self.word = self.word.rotate_left(count);
        self.left -= count as i32;
    }

    tuned! {
        /// Loads at least [`CAPACITY`](Self::CAPACITY) bits.
        pub(super) fn refill(&mut self) {
            // If fewer bits are left, this wraps around to a position outside of the slice.
            let lowest = (self.left as u32).wrapping_sub(Self::CAPACITY);
            let start = lowest as usize / 8;
            self.word = match self.bytes.get(start..start + 8).and_then(<[u8]>::first_chunk) {
                Some(bytes) => u64::from_le_bytes(*bytes) << (7 - lowest % 8),
                None => last_word(self.bytes, self.left),
            };
        }
    }

    /// Returns `true` if more bits were read than there are.
    pub(super) fn is_overrun(&self) -> bool {
        self.left < 0
    }

    /// Returns `true` if all bits were read, and no more.
    pub(super) fn is_finished(&self) -> bool {
        self.left == 0
    }
}

/// Returns the `left` bits at the start of `bytes`, followed by zeros.
#[cold]
fn last_word(bytes: &[u8], left: i32) -> u64 {
    let word = bytes
        .first_chunk()
        .map_or_else(|| little_endian(bytes), |first| u64::from_le_bytes(*first));
    word.unbounded_shl((64 - left) as u32)
}
