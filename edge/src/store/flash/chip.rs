//! Access to the driver: aligned buffers, verified writes, unreadable words and a busy chip.

use crate::store::flash::error::{Error, Fallible};
use core::ops::Range;
use embedded_storage_async::nor_flash::NorFlash;

/// The maximum size of a read or write of the driver.
pub(super) const CHUNK: u32 = 64;
/// The number of reads for which a chip may stay busy. `NorFlash` has no status, and the store has no clock.
const BUSY_READS: u32 = 16_384;
/// The number of times that a read must fail, while another one succeeds, before its words count as unreadable.
const READ_ATTEMPTS: u8 = 12;

/// A region of flash. Addresses are relative to its start.
#[derive(Debug)]
pub(super) struct Chip<F> {
    flash: F,
    region: Range<u32>,
    /// The address of the last write that the driver refused.
    refused_at: Option<u32>,
    chunk: Chunk,
}

/// Memory for drivers with DMA, which may need it aligned.
#[derive(Debug)]
#[repr(align(8))]
struct Chunk([u8; CHUNK as usize]);

impl Chunk {
    fn first(&mut self, len: u32) -> &mut [u8] {
        self.0.get_mut(..len as usize).unwrap_or_default()
    }
}

impl<F: NorFlash> Chip<F> {
    pub(super) const PAGE: u32 = F::ERASE_SIZE as u32;
    /// All reads and writes have a multiple of this size.
    pub(super) const WORD: u32 = {
        let word = if F::WRITE_SIZE > F::READ_SIZE { F::WRITE_SIZE } else { F::READ_SIZE };
        assert!(
            word.is_power_of_two() && word <= 32,
            "a FlashStore needs words of 1, 2, 4, 8, 16 or 32 bytes"
        );
        word as u32
    };
    /// The alignment of frames, and the size of a state mark.
    pub(super) const UNIT: u32 = if Self::WORD > 4 { Self::WORD } else { 4 };

    pub(super) const fn new(flash: F, region: Range<u32>) -> Self {
        Self { flash, region, refused_at: None, chunk: Chunk([0; CHUNK as usize]) }
    }

    pub(super) fn pages(&self) -> u32 {
        (self.region.end - self.region.start) / Self::PAGE
    }

    /// Returns the address of the page after the one at `page`. The first page follows the last.
    pub(super) fn page_after(&self, page: u32) -> u32 {
        let next = page + Self::PAGE;
        if next < self.region.end - self.region.start { next } else { 0 }
    }

    /// Returns `true` if the flash continues after the region.
    pub(super) fn has_more_pages(&self) -> bool {
        self.flash.capacity().saturating_sub(F::ERASE_SIZE) >= self.region.end as usize
    }

    /// Waits until a page begins with bytes that a busy chip does not return. Returns `false` if none does.
    pub(super) async fn wait_for_data(&mut self) -> Fallible<bool, F> {
        let mut page = 0;
        for _ in 0..BUSY_READS + self.pages() {
            let bytes = self.read(page, 32).await?;
            if bytes != [0; 32] && bytes != [0xff; 32] {
                return Ok(true);
            }
            page = self.page_after(page);
        }
        Ok(false)
    }

    /// Reads up to [`CHUNK`] bytes. Returns no bytes if these words are unreadable although the chip works.
    pub(super) async fn read(&mut self, at: u32, len: u32) -> Fallible<&[u8], F> {
        let (mut witness, mut attempts) = (self.region.start, 0);
        while self.flash.read(self.region.start + at, self.chunk.first(len)).await.is_err() {
            // The first attempt looks for a readable word, which then has to stay readable.
            while let Err(error) = self.flash.read(witness, self.chunk.first(Self::UNIT)).await {
                witness += Self::PAGE;
                if attempts > 0 || witness == self.region.end {
                    return Err(Error::Driver(error));
                }
            }
            attempts += 1;
            if attempts == READ_ATTEMPTS {
                return Ok(&[]);
            }
        }
        Ok(self.chunk.first(len))
    }

    /// Writes the bytes at `range` of the concatenation of `parts`, padded with `0xff`, to `base + range.start`. Returns `false` if
    /// the flash does not keep them, or if a chunk has more than `max_zeros` bits that are not erased. That chunk is not written.
    pub(super) async fn write(
        &mut self,
        base: u32,
        mut range: Range<u32>,
        parts: &[&[u8]; 2],
        max_zeros: u32,
    ) -> Fallible<bool, F> {
        while range.start < range.end {
            let (at, len) = (base + range.start, CHUNK.min(range.end - range.start));
            if count_zeros(self.read(at, len).await?) > max_zeros {
                return Ok(false);
            }
            let chunk = self.chunk.first(len);
            chunk.iter_mut().zip(range.clone()).for_each(|(byte, i)| *byte = byte_at(parts, i));
            if let Err(error) = self.flash.write(self.region.start + at, chunk).await {
                // A driver that verifies its writes fails at a bad place each time.
                let is_repeated = self.refused_at.replace(at) == Some(at);
                if is_repeated && self.wait_for_data().await? {
                    return Ok(false);
                }
                return Err(Error::Driver(error));
            }
            let kept = self.read(at, len).await?;
            let is_wrong = |(byte, i): (&u8, u32)| *byte != byte_at(parts, i);
            if kept.is_empty() || kept.iter().zip(range.clone()).any(is_wrong) {
                return Ok(false);
            }
            range.start += len;
        }
        Ok(true)
    }

    /// Erases a page, with a second attempt after an error.
    pub(super) async fn erase(&mut self, page: u32) -> Fallible<(), F> {
        let (from, mut has_failed) = (self.region.start + page, false);
        while let Err(error) = self.flash.erase(from, from + Self::PAGE).await {
            self.wait_for_data().await?;
            if has_failed {
                return Err(Error::Driver(error));
            }
            has_failed = true;
        }
        Ok(())
    }
}

fn byte_at([first, second]: &[&[u8]; 2], index: u32) -> u8 {
    let index = index as usize;
    *first.get(index).or_else(|| second.get(index - first.len())).unwrap_or(&0xff)
}

/// Returns the number of bits that are not erased in the result of a read, or the maximum if it was unreadable.
pub(super) fn count_zeros(bytes: &[u8]) -> u32 {
    if bytes.is_empty() { u32::MAX } else { bytes.iter().map(|byte| byte.count_zeros()).sum() }
}

/// Returns the little-endian integer at `offset`, or that of erased flash if `bytes` are too short.
pub(super) fn u32_at(bytes: &[u8], offset: usize) -> u32 {
    let bytes = bytes.get(offset..).and_then(<[u8]>::first_chunk);
    bytes.map_or(u32::MAX, |bytes| u32::from_le_bytes(*bytes))
}
