//! The pages of format 1. They are read in place, as the oldest pages of their chains.

use crate::store::flash::checksum::crc32c;
use crate::store::flash::chip::{Chip, count_zeros, u32_at};
use crate::store::flash::error::Fallible;
use crate::store::flash::page::{Chain, Page};
use embedded_storage_async::nor_flash::NorFlash;

/// The number of pages at the start of the region that hold values.
const VALUE_PAGES: u32 = 2;

/// The size of the fields before a value.
const PREFIX_LEN: usize = 9;

/// Reads the header of the page at `at`. Returns its number, or 0 if it is not valid.
pub(super) async fn read_number<F: NorFlash>(chip: &mut Chip<F>, at: u32) -> Fallible<u32, F> {
    let header = chip.read(at, Page::legacy_header_len::<F>()).await?;
    let is_valid = header.starts_with(b"kfk1")
        && u32_at(header, 4) == !u32_at(header, 8)
        && header.iter().skip(12).all(|byte| *byte == 0xff);
    Ok(if is_valid { u32_at(header, 4) } else { 0 })
}

pub(super) fn legacy_page<F: NorFlash>(at: u32, number: u32) -> Page {
    let chain = if at < VALUE_PAGES * Chip::<F>::PAGE { Chain::Values } else { Chain::Entries };
    Page { at, chain, stamp: 0, first: number, last: number, rank: 0 }
}

/// Returns the size of the longest entry with a buffer of `buffer` bytes.
pub(super) fn legacy_longest<F: NorFlash>(buffer: usize) -> usize {
    let page = legacy_page::<F>(0, 1);
    let frame = buffer.min((page.end::<F>() - page.start::<F>()) as usize).min(u16::MAX.into());
    frame - frame % Chip::<F>::WORD as usize - PREFIX_LEN
}

/// Returns the number of bytes that a value of `len` bytes takes.
pub(super) fn legacy_span<F: NorFlash>(len: usize) -> u32 {
    ((PREFIX_LEN + len) as u32).next_multiple_of(Chip::<F>::WORD)
}

/// Returns the bytes before a value.
pub(super) fn legacy_prefix(key: u8, value: &[u8]) -> [u8; PREFIX_LEN] {
    let [low, high] = (value.len() as u16 + 1).to_le_bytes();
    let [a, b, c, d] = (!crc32c(crc32c(0, &[key]), value)).to_le_bytes();
    [low, high, !low, !high, a, b, c, d, key]
}

pub(super) fn legacy_header(number: u32) -> [[u8; 4]; 3] {
    [*b"kfk1", number.to_le_bytes(), (!number).to_le_bytes()]
}

/// Returns `true` if setting bits in a header of format 1 can give the digit and the number of `header`.
pub(super) fn may_be_torn_legacy(header: &[u8]) -> bool {
    header.get(3).is_some_and(|digit| digit & b'1' == b'1')
        && u32_at(header, 4) | u32_at(header, 8) == u32::MAX
}

/// Returns `true` if the page numbers are those of a whole store. Format 1 does not record its region.
pub(super) async fn is_whole<F: NorFlash>(chip: &mut Chip<F>) -> Fallible<bool, F> {
    let (mut ring, mut first, mut number) = (Ring::default(), [0; 3], 0);
    for index in 0..chip.pages() {
        number = read_number(chip, index * Chip::<F>::PAGE).await?;
        if let Some(slot) = first.get_mut(index as usize) {
            *slot = number;
        }
        if index >= VALUE_PAGES {
            ring.add(number);
        }
    }
    let [odd, even, entries] = first;
    let values_alternate = even.is_multiple_of(2)
        && (odd == 0 || !odd.is_multiple_of(2) && (even == 0 || odd.abs_diff(even) == 1));
    if !values_alternate || !ring.is_consecutive() {
        return Ok(false);
    }
    // A seal shows that a page has a successor. If its own ring has none, the next page of the flash must not be that successor.
    let ends = [(VALUE_PAGES, even, odd), (chip.pages(), number, entries)];
    for &(end, last, first) in &ends {
        let at = end * Chip::<F>::PAGE;
        if last > first
            && (end == VALUE_PAGES && first > 0 || end > VALUE_PAGES && chip.has_more_pages())
            && count_zeros(chip.read(at - Chip::<F>::WORD, Chip::<F>::WORD).await?) > 0
            && read_number(chip, at).await?.checked_sub(1) == Some(last)
        {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Checks that page numbers rise by 1 around a ring, except from the newest page to the oldest.
#[derive(Default)]
struct Ring {
    /// The first valid number, and the number of invalid pages before it.
    first: (u32, u32),
    previous: u32,
    /// The number of invalid pages since `previous`. Each may have had a number.
    invalid: u32,
    breaks: u32,
}

impl Ring {
    fn add(&mut self, number: u32) {
        if number == 0 {
            self.invalid += 1;
            return;
        }
        if self.previous == 0 {
            self.first = (number, self.invalid);
        } else if number <= self.previous || number - self.previous > self.invalid + 1 {
            self.breaks += 1;
        }
        (self.previous, self.invalid) = (number, 0);
    }

    fn is_consecutive(&mut self) -> bool {
        self.invalid += self.first.1;
        self.add(self.first.0);
        self.breaks <= 1
    }
}
