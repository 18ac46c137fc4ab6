//! The last bytes of content that is decompressed in chunks. Matches refer to them.

use super::copy;
use crate::tuning::COPIES_CHUNKS;
use core::cell::Cell;
use core::ops::Range;

/// A ring of bytes.
#[derive(Debug)]
pub(super) struct Window<'w> {
    bytes: &'w mut [u8],
    /// The index after the last byte.
    end: usize,
    /// The number of bytes before `end` that matches can refer to.
    known: usize,
    /// The number of bytes before `end` that have not been read.
    unread: usize,
    /// `true` after a match that refers to a byte before those.
    is_too_small: bool,
}

#[cfg_attr(
    not(any(feature = "gzip", feature = "lz4")),
    allow(dead_code, reason = "only these codecs use the ring")
)]
impl<'w> Window<'w> {
    pub(super) const fn new(bytes: &'w mut [u8]) -> Self {
        Self { bytes, end: 0, known: 0, unread: 0, is_too_small: false }
    }

    /// Begins new content, which cannot refer to the bytes so far. Keeps unread bytes.
    pub(super) const fn forget(&mut self) {
        self.known = 0;
    }

    /// Removes all bytes.
    pub(super) const fn clear(&mut self) {
        // Beginning at the start keeps small batches within the same few cache lines of a large window.
        self.end = 0;
        self.known = 0;
        self.unread = 0;
        self.is_too_small = false;
    }

    pub(super) const fn size(&self) -> usize {
        self.bytes.len()
    }

    /// Returns `true` if the window is too small for the content.
    pub(super) const fn is_too_small(&self) -> bool {
        self.is_too_small
    }

    /// Returns the number of bytes that can be added before others are read.
    pub(super) const fn room(&self) -> usize {
        self.bytes.len() - self.unread
    }

    #[inline]
    pub(super) fn push(&mut self, byte: u8) {
        if let Some(slot) = self.bytes.get_mut(self.end) {
            *slot = byte;
        }
        self.advance(1);
    }

    /// Adds the first `len` bytes of `input`, which has at least as many.
    pub(super) fn append(&mut self, input: &[u8], len: usize) {
        if self.can_copy_chunks() && copy::literals(input, self.bytes, self.end, len).is_some() {
            return self.advance(len);
        }
        let bytes = input.get(..len).unwrap_or_default();
        match self.bytes.get_mut(self.end..self.end + bytes.len()) {
            Some(target) => {
                // Most literals are so short that a call of `memcpy` would take longer.
                target.iter_mut().zip(bytes).for_each(|(to, from)| *to = *from);
                self.advance(bytes.len());
            }
            None => bytes.iter().for_each(|byte| self.push(*byte)),
        }
    }

    /// Repeats `length` bytes, of which the first is `distance` bytes back. Returns `None` if there are not as many.
    pub(super) fn repeat(&mut self, mut length: usize, distance: usize) -> Option<()> {
        if distance == 0 || distance > self.known {
            self.is_too_small = distance > self.known && self.known == self.bytes.len();
            return None;
        }
        let from = self.end.wrapping_sub(distance);
        if self.can_copy_chunks()
            && copy::repeat_short(self.bytes, self.end, length, from).is_some()
        {
            self.advance(length);
            return Some(());
        }
        // Each round stops where the source or the target reaches the end of the ring.
        while length > 0 {
            let from = self.end.checked_sub(distance).unwrap_or(self.end + self.size() - distance);
            // As cells, the source and the target can overlap.
            let cells = Cell::from_mut(&mut *self.bytes).as_slice_of_cells();
            let pairs = cells.get(from..)?.iter().zip(cells.get(self.end..)?).take(length);
            let len = pairs.len();
            pairs.for_each(|(source, target)| target.set(source.get()));
            self.advance(len);
            length -= len;
        }
        Some(())
    }

    /// Returns `true` if copies of whole chunks are faster, and cannot overwrite bytes that are in use.
    #[inline(always)]
    fn can_copy_chunks(&self) -> bool {
        COPIES_CHUNKS && self.known.max(self.unread) + copy::TWO_CHUNKS <= self.size()
    }

    /// Lends all bytes to `write`, which returns the number of unread bytes that it has put at their start.
    #[cfg(any(feature = "snappy", feature = "lz4", feature = "zstd"))]
    pub(super) fn overwrite(
        &mut self,
        write: impl FnOnce(&mut [u8]) -> Option<usize>,
    ) -> Option<()> {
        debug_assert!(!self.has_unread());
        self.end = 0;
        write(self.bytes).map(|len| self.advance(len))
    }

    /// Lends the known bytes and the free ones after them to `write` as one slice, with the number of known bytes. `write` returns
    /// the number of bytes that it has added, and `spare` more will then still fit. Returns `None` if bytes in use wrap around.
    #[cfg(feature = "gzip")]
    #[inline(always)]
    pub(super) fn extend(
        &mut self,
        spare: usize,
        write: impl FnOnce(&mut [u8], usize) -> Option<usize>,
    ) -> Option<()> {
        if self.known.max(self.unread) > self.end {
            return None;
        }
        let limit = self.size().checked_sub(spare)?;
        let bytes = self.bytes.get_mut(self.end - self.known..limit)?;
        write(bytes, self.known).map(|len| self.advance(len))
    }

    /// Adds the `len` bytes that have been written from `end` on, without wrapping around.
    #[inline(always)]
    fn advance(&mut self, len: usize) {
        self.end += len;
        if self.end >= self.bytes.len() {
            self.end = 0;
        }
        self.known = self.bytes.len().min(self.known + len);
        self.unread += len;
    }

    pub(super) const fn has_unread(&self) -> bool {
        self.unread > 0
    }

    /// Returns the unread bytes, of which the second part follows the first.
    pub(super) fn unread(&self) -> [&[u8]; 2] {
        let [first, second] = self.unread_ranges();
        [self.bytes.get(first).unwrap_or_default(), self.bytes.get(second).unwrap_or_default()]
    }

    /// Marks the next `len` bytes as read.
    pub(super) const fn read(&mut self, len: usize) {
        self.unread -= len;
    }

    /// Passes the first part of the unread bytes to `read`, and marks the bytes that it splits off as read.
    #[inline(always)]
    pub(super) fn read_with<'a, T>(&'a mut self, read: impl FnOnce(&mut &'a [u8]) -> T) -> T {
        let [range, _] = self.unread_ranges();
        let bytes = self.bytes.get(range).unwrap_or_default();
        let mut rest = bytes;
        let result = read(&mut rest);
        self.unread -= bytes.len() - rest.len();
        result
    }

    const fn unread_ranges(&self) -> [Range<usize>; 2] {
        match self.end.checked_sub(self.unread) {
            Some(start) => [start..self.end, 0..0],
            None => [self.end + self.size() - self.unread..self.size(), 0..self.end],
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn literals_and_matches_wrap_around_at_any_place() {
        let mut random = fastrand::Rng::with_seed(1);
        // Only the larger rings have room for copies of whole chunks.
        for size in [13, 100, 300] {
            let (mut bytes, mut content) = (std::vec![0xa5; size], std::vec::Vec::new());
            let mut window = Window::new(&mut bytes);
            let (mut first_known, mut first_unread) = (0, 0);
            for _ in 0..20_000 {
                let (start, len) = (content.len(), random.usize(..=window.room().min(70)));
                if start == first_known || random.bool() {
                    let input: [u8; 70] = core::array::from_fn(|_| random.u8(..));
                    content.extend(&input[..len]);
                    window.append(&input, len);
                } else {
                    let distance = random.usize(1..=size.min(start - first_known));
                    (start..start + len).for_each(|at| content.push(content[at - distance]));
                    assert_eq!(window.repeat(len, distance), Some(()));
                }
                assert_eq!(window.unread().concat(), content[first_unread..]);
                let read = random.usize(..=content.len() - first_unread);
                window.read(read);
                first_unread += read;
                if random.u8(..10) == 0 {
                    window.forget();
                    first_known = content.len();
                }
            }
        }
    }

    #[test]
    fn only_a_match_that_a_larger_window_would_contain_needs_one() {
        let mut bytes = [0xa5; 4];
        let mut window = Window::new(&mut bytes);
        window.append(b"abc", 3);
        window.read(3);
        assert_eq!((window.repeat(1, 4), window.is_too_small()), (None, false));
        window.append(b"d", 1);
        window.read(1);
        assert_eq!((window.repeat(1, 0), window.is_too_small()), (None, false));
        assert_eq!((window.repeat(1, 5), window.is_too_small()), (None, true));
    }
}
