//! The page header.

use crate::base::bytes::copy;
use crate::store::flash::checksum::{correct, crc32c};
use crate::store::flash::chip::{Chip, u32_at};
use embedded_storage_async::nor_flash::NorFlash;

pub(super) const HEADER_LEN: u32 = 32;
pub(super) const MAGIC: [u8; 4] = *b"kfk2";
/// The highest rank that fits in a header.
pub(super) const MAX_RANK: u64 = (1 << 56) - 1;
/// The state mark of a page whose contents are obsolete.
pub(super) const RETIRED: u32 = 0;
/// The state mark of a page that does not keep what is written to it.
pub(super) const BAD: u32 = 0x3c96_69c3;

// The offsets of the fields. The geometry shares eight bytes with the rank.
pub(super) const GEOMETRY: usize = 4;
const NEIGHBORS: usize = 12;
const STAMP: usize = 16;
const FIRST: usize = 20;
const LAST: usize = 24;
const CHECKSUM: usize = 28;

pub(super) type Header = [u8; HEADER_LEN as usize];

/// A page with a valid header.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Page {
    pub(super) at: u32,
    pub(super) chain: Chain,
    /// Rises with each page that is written. It is 0 in format 1.
    pub(super) stamp: u32,
    /// For entries, the first position in the chain that the page covers. For values, the position of the oldest page that counts.
    pub(super) first: u32,
    /// The last position in the chain that the page covers. Positions begin at 1.
    pub(super) last: u32,
    /// The reference for the tags of its entries. No entry of an earlier page has a higher rank.
    pub(super) rank: u64,
}

/// A sequence of pages.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Chain {
    #[default]
    Entries,
    Values,
}

impl Page {
    /// Returns the room for frames in a page.
    pub(super) const fn capacity<F: NorFlash>() -> u32 {
        Self::copy_offset::<F>() - HEADER_LEN - Chip::<F>::UNIT
    }

    /// Returns `true` if pages are large enough to end with a copy of their header.
    pub(super) const fn has_copy<F: NorFlash>() -> bool {
        Chip::<F>::PAGE >= 1024
    }

    /// Returns the offset of that copy, or the size of a page without one.
    pub(super) const fn copy_offset<F: NorFlash>() -> u32 {
        Chip::<F>::PAGE - if Self::has_copy::<F>() { HEADER_LEN } else { 0 }
    }

    pub(super) const fn legacy_header_len<F: NorFlash>() -> u32 {
        12_u32.next_multiple_of(Chip::<F>::WORD)
    }

    pub(super) fn is_legacy(&self) -> bool {
        self.stamp == 0
    }

    /// Returns `true` if the page announces that the store is being erased.
    pub(super) fn is_tombstone(&self) -> bool {
        self.last == 0
    }

    /// Returns the first position in the chain that the page covers.
    pub(super) fn position(&self) -> u32 {
        if self.chain == Chain::Entries { self.first } else { self.last }
    }

    /// Returns `true` if no page is missing between `previous` and this one.
    pub(super) fn follows(&self, previous: &Self) -> bool {
        self.position() == previous.last.wrapping_add(1)
    }

    /// Returns `true` if the page comes before `other` in the chain, or has replaced it.
    pub(super) fn precedes(&self, other: &Self) -> bool {
        (self.position(), other.stamp) < (other.position(), self.stamp)
    }

    /// Returns `true` if this page of entries was written to replace `other`.
    pub(super) fn replaces(&self, other: &Self) -> bool {
        other.chain == Chain::Entries
            && other.stamp < self.stamp
            && self.first <= other.first
            && other.last <= self.last
    }

    /// Returns the address of the first frame.
    pub(super) fn start<F: NorFlash>(&self) -> u32 {
        let legacy = Self::legacy_header_len::<F>();
        self.at + if self.is_legacy() { legacy } else { HEADER_LEN + Chip::<F>::UNIT }
    }

    /// Returns the address at which the room for frames ends.
    pub(super) fn end<F: NorFlash>(&self) -> u32 {
        self.at
            + if self.is_legacy() {
                Chip::<F>::PAGE - Chip::<F>::WORD
            } else {
                Self::copy_offset::<F>()
            }
    }

    /// Returns the header for a region of `pages` pages.
    pub(super) fn encode<F: NorFlash>(&self, pages: u32) -> Header {
        let [before, after] = neighbors::<F>(self.at, pages);
        let fields = [
            u32::from_le_bytes(MAGIC),
            (self.rank as u32) << 8 | u32::from(geometry::<F>() | self.chain as u8),
            (self.rank >> 24) as u32,
            after << 16 | before,
            self.stamp,
            self.first,
            self.last,
        ];
        let mut header = Header::default();
        let (covered, checksum) = header.split_at_mut(CHECKSUM);
        copy(fields.map(u32::to_le_bytes).as_flattened(), covered);
        copy(&crc32c(0, covered).to_le_bytes(), checksum);
        header
    }

    /// Decodes the header of the page at `at`, and corrects one flipped bit in it.
    pub(super) fn decode(at: u32, header: &mut Header) -> Option<Self> {
        let magic = u32::from_le_bytes(MAGIC);
        let (covered, checksum) = header.split_at_mut(CHECKSUM);
        let is_valid = (u32_at(covered, 0) ^ magic).count_ones() <= 1
            && correct(crc32c(0, covered) ^ u32_at(checksum, 0), covered, &mut []);
        let field = |offset| u32_at(header, offset);
        (is_valid && field(0) == magic && field(STAMP) > 0).then(|| Self {
            at,
            chain: if field(GEOMETRY) & 1 == 0 { Chain::Entries } else { Chain::Values },
            stamp: field(STAMP),
            first: field(FIRST),
            last: field(LAST),
            rank: u64::from(field(GEOMETRY + 4)) << 24 | u64::from(field(GEOMETRY) >> 8),
        })
    }
}

/// Returns `true` if a region of `pages` pages includes the whole region for which the valid header at `at` was written.
pub(super) fn fits_region<F: NorFlash>(header: &Header, at: u32, pages: u32) -> bool {
    let ([before, after], stored) = (neighbors::<F>(at, pages), u32_at(header, NEIGHBORS));
    header[GEOMETRY] & !1 == geometry::<F>() && stored & 0xffff <= before && stored >> 16 <= after
}

/// Returns the sizes of pages and units as the header has them. The lowest bit is left for the chain.
pub(super) const fn geometry<F: NorFlash>() -> u8 {
    const { (Chip::<F>::PAGE.ilog2() << 3 | (Chip::<F>::UNIT.ilog2() - 2) << 1) as u8 }
}

/// Returns the numbers of pages before and after the one at `at`.
fn neighbors<F: NorFlash>(at: u32, pages: u32) -> [u32; 2] {
    let index = at / Chip::<F>::PAGE;
    [index.min(0xffff), (pages - 1 - index).min(0xffff)]
}
