//! Reads bits, for the decompressors of gzip and Zstandard.

/// Reads bits from the start of a slice, beginning with the lowest bit of each byte. After its end, the bits
/// are zeros.
#[derive(Clone, Copy)]
pub(super) struct BitReader<'a> {
    input: &'a [u8],
    /// The number of bytes that are in `word`, or have been.
    position: usize,
    /// The next bits, starting with the lowest. Above the first `count` bits there may be further bits, which
    /// are read again from `input`.
    word: u64,
    /// The number of bits in `word`. It is negative after bits were skipped that do not exist.
    count: i32,
}

impl<'a> BitReader<'a> {
    pub(super) const fn new(input: &'a [u8]) -> Self {
        Self { input, position: 0, word: 0, count: 0 }
    }

    tuned! {
        /// Returns the next `count` bits, at most 24, and skips them.
        pub(super) fn read(&mut self, count: u32) -> u32 {
            let value = self.peek(count);
            self.skip(count);
            value
        }
    }

    tuned! {
        /// Returns the next `count` bits, at most 24.
        pub(super) fn peek(&mut self, count: u32) -> u32 {
            if self.count < count as i32 {
                self.refill();
            }
            // A shift of 64 bits would be a call on a Cortex-M0.
            self.word as u32 & ((1 << count) - 1)
        }
    }

    /// Returns the next 16 bits. Only those that [`load_word`](Self::load_word) has loaded are valid.
    #[cfg(feature = "gzip")]
    #[inline(always)]
    pub(super) const fn loaded(&self) -> u16 {
        self.word as u16
    }

    /// Skips `count` bits that have been peeked at.
    #[inline]
    pub(super) fn skip(&mut self, count: u32) {
        self.word >>= count;
        self.count -= count as i32;
    }

    /// Returns the bytes after the last one of which a bit was read. Returns `None` if more bits were read than
    /// there are.
    pub(super) fn rest(&self) -> Option<&'a [u8]> {
        let unread = usize::try_from(self.count).ok()? / 8;
        self.input.get(self.position - unread..)
    }

    /// Skips the remaining bits of the current byte.
    #[cfg(feature = "gzip")]
    pub(super) fn skip_to_byte(&mut self) {
        self.skip(self.count as u32 % 8);
    }

    /// Returns the next 8 bits, and skips them. Returns `None` if there are fewer.
    #[cfg(feature = "gzip")]
    pub(super) fn byte(&mut self) -> Option<u8> {
        let byte = self.peek(8) as u8;
        (self.count >= 8).then(|| {
            self.skip(8);
            byte
        })
    }

    /// Returns up to `max` bytes, and skips them. Returns no bytes if some bits have already been taken from the input.
    #[cfg(feature = "gzip")]
    pub(super) fn bytes(&mut self, max: usize) -> &'a [u8] {
        let rest = self.input.get(self.position..).unwrap_or_default();
        let len = if self.count == 0 { max.min(rest.len()) } else { 0 };
        let bytes = rest.get(..len).unwrap_or_default();
        if len > 0 {
            (self.position, self.word) = (self.position + len, 0);
        }
        bytes
    }

    /// Returns `true` if more bits were read than there are.
    #[cfg(feature = "gzip")]
    pub(super) fn is_overrun(&self) -> bool {
        self.count < 0
    }

    /// Takes up to 56 unread bits into the reader. Returns it without the borrowed slice, and the bytes that are
    /// left of that. [`resume`](Self::resume) continues with the next bytes.
    #[cfg(feature = "gzip")]
    pub(super) fn park(mut self) -> (BitReader<'static>, &'a [u8]) {
        self.refill();
        let word = self.word & ((1 << self.count) - 1);
        let rest = self.input.get(self.position..).unwrap_or_default();
        (BitReader { input: &[], position: 0, word, count: self.count }, rest)
    }

    /// Continues a reader from [`park`](Self::park).
    #[cfg(feature = "gzip")]
    pub(super) const fn resume(self, input: &'a [u8]) -> Self {
        Self { input, ..self }
    }

    /// Fast path: fills the reader to at least 56 bits. Returns `None` if fewer than 8 bytes are left.
    #[inline(always)]
    pub(super) fn load_word(&mut self) -> Option<()> {
        let next = self.input.get(self.position..self.position + size_of::<u64>())?;
        self.word |= u64::from_le_bytes(*next.first_chunk()?) << self.count;
        // Only whole bytes count, so the low three bits of the count stay the same.
        self.position += (63 - self.count as u32) as usize / 8;
        self.count |= 56;
        Some(())
    }

    #[inline]
    fn refill(&mut self) {
        if self.load_word().is_some() {
            return;
        }
        for byte in self.input.get(self.position..).unwrap_or_default() {
            // `park` needs a free bit.
            if self.count >= 56 {
                break;
            }
            self.word |= u64::from(*byte) << self.count;
            self.position += 1;
            self.count += 8;
        }
    }
}

#[cfg(test)]
#[cfg(feature = "gzip")]
mod tests {
    use super::*;

    #[test]
    fn a_parked_reader_continues_where_it_was() {
        let bytes: [u8; 24] = core::array::from_fn(|index| index as u8 + 1);
        for (len, read) in (0..=24).flat_map(|len| (0..=len.min(4)).map(move |read| (len, read))) {
            let mut bits = BitReader::new(&bytes[..len]);
            (0..read).for_each(|_| _ = bits.read(8));
            let (parked, rest) = bits.park();
            let mut bits = parked.resume(rest);
            for byte in &bytes[read..len] {
                assert_eq!(bits.byte(), Some(*byte), "{read} of {len}");
            }
            assert_eq!(bits.byte(), None);
        }
    }
}
