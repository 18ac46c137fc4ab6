//! The running checksums by which `fetch` knows that the start of a batch is intact, before its end has arrived.

use core::fmt;

/// The number of marks. With 512 incoming bytes, they cover 16 KB.
const CAPACITY: usize = 32;

/// Checksums of the starts of batches. A mark counts only once the rest of its batch has turned out to be intact.
#[derive(Clone, Copy, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub(super) struct Marks {
    /// The number of marks that count, which are the first ones.
    confirmed: u8,
    len: u8,
    sums: [u32; CAPACITY],
}

impl Marks {
    pub(super) const NONE: Self = Self { confirmed: 0, len: 0, sums: [0; CAPACITY] };

    pub(super) fn contains(&self, sum: u32) -> bool {
        self.sums.iter().take(self.confirmed.into()).any(|mark| *mark == sum)
    }

    /// Adds a mark, if there is room.
    pub(super) fn push(&mut self, sum: u32) {
        if let Some(mark) = self.sums.get_mut(usize::from(self.len)) {
            *mark = sum;
            self.len += 1;
        }
    }

    /// Ends a batch. Its marks count from now on if it `is_intact`, and are dropped otherwise.
    pub(super) const fn end_batch(&mut self, is_intact: bool) {
        if is_intact {
            self.confirmed = self.len;
        }
        self.len = self.confirmed;
    }

    pub(super) const fn clear(&mut self) {
        self.confirmed = 0;
        self.len = 0;
    }
}

impl fmt::Debug for Marks {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.confirmed.fmt(f)
    }
}
