//! Writes bits, for the compressors of gzip and Zstandard.

/// Writes bits, starting with the lowest bit of each byte.
pub(super) struct BitWriter<'b> {
    out: &'b mut [u8],
    /// The number of bytes that have been written.
    len: usize,
    /// The bits that have not been written yet, and their number.
    word: u64,
    count: u32,
}

impl<'b> BitWriter<'b> {
    /// The number of bits that can be pushed after a flush.
    #[cfg(feature = "zstd")]
    pub(super) const CAPACITY: u32 = 56;

    pub(super) const fn new(out: &'b mut [u8]) -> Self {
        Self { out, len: 0, word: 0, count: 0 }
    }

    /// Writes the lowest `count` bits of `value`, at most 32. All others must be zero. Returns
    /// `None` if the output is full.
    #[cfg(feature = "gzip")]
    pub(super) fn put(&mut self, value: u32, count: u32) -> Option<()> {
        self.word |= u64::from(value) << self.count;
        self.count += count;
        if self.count >= u32::BITS {
            let out = self.out.get_mut(self.len..)?.first_chunk_mut()?;
            *out = (self.word as u32).to_le_bytes();
            self.len += out.len();
            self.word >>= u32::BITS;
            self.count -= u32::BITS;
        }
        Some(())
    }

    tuned! {
        /// Buffers the lowest `count` bits of `value`. All others must be zero. Callers [`flush`](Self::flush)
        /// before they exceed the capacity, so that several values share one check of the output.
        #[cfg(feature = "zstd")]
        pub(super) fn push(&mut self, value: u32, count: u32) {
            self.word |= u64::from(value) << self.count;
            self.count += count;
        }
    }

    tuned! {
        /// Writes the buffered bytes that are complete, and may overwrite up to 8 after them. Returns `None` if the
        /// output is full.
        #[cfg(feature = "zstd")]
        pub(super) fn flush(&mut self) -> Option<()> {
            let (bytes, len) = (self.word.to_le_bytes(), self.count as usize / 8);
            let out = self.out.get_mut(self.len..)?;
            match shortcut!(out.first_chunk_mut()) {
                Some(out) => *out = bytes,
                None => out.get_mut(..len)?.iter_mut().zip(bytes).for_each(|(slot, byte)| *slot = byte),
            }
            self.len += len;
            self.word >>= 8 * len;
            self.count %= 8;
            Some(())
        }
    }

    /// Writes the remaining bits, and fills the last byte with zeros. Returns the size of the output.
    pub(super) fn finish(self) -> Option<usize> {
        let rest = self.count.div_ceil(8) as usize;
        let out = self.out.get_mut(self.len..)?.get_mut(..rest)?;
        for (byte, value) in out.iter_mut().zip(self.word.to_le_bytes()) {
            *byte = value;
        }
        Some(self.len + rest)
    }
}
