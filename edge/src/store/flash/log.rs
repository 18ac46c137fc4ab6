//! Records in pages of flash.
//!
//! Pages are filled one after the other, and then the first one again. A page begins with its number, which is one more
//! than that of the page before it. Its last word is written before the next page is erased. If the power fails during
//! that, the remains of the next page are ignored.
//!
//! A record has its size as `u16`, a checksum, and its contents. The numbers of pages and the sizes of records are
//! followed by their complements. After an interrupted write or erase, some bits are 1 that should be 0, but never the
//! other way round. So a damaged number does not match its complement.

use crate::base::bytes::copy;
use crate::store::flash::error::FlashError;
use core::ops::Range;
use crc::{CRC_32_ISCSI, Crc, Table};
use embedded_storage_async::nor_flash::NorFlash;

pub(super) struct Log<'s, F> {
    pub(super) flash: &'s mut F,
    pub(super) pages: &'s mut Pages,
    /// The record that was found last, or is to be written.
    pub(super) buffer: &'s mut [u8],
}

/// The state of some pages.
#[derive(Debug)]
pub(super) struct Pages {
    range: Range<u32>,
    /// The number of the newest page, or 0 if there is none.
    number: u32,
    /// The address of the next record, in the newest page. `None` at first and during a write, so that the next call
    /// looks at the flash again if the write fails or is dropped.
    pub(super) end: Option<u32>,
}

impl Pages {
    pub(super) const fn new(range: Range<u32>) -> Self {
        Pages { range, number: 0, end: None }
    }
}

/// Memory for drivers with DMA, which may need it aligned.
#[derive(Debug)]
#[repr(align(4))]
pub(super) struct Buffer<const N: usize>(pub(super) [u8; N]);

/// Begins each page, before its number.
const MARK: [u8; 4] = *b"kfk1";
/// The size of a record's header, which comes before its contents.
const HEADER: usize = 8;

impl<F: NorFlash> Log<'_, F> {
    const PAGE: u32 = F::ERASE_SIZE as u32;
    /// All reads and writes have a multiple of this size.
    const WORD: usize = {
        let word = if F::WRITE_SIZE > F::READ_SIZE { F::WRITE_SIZE } else { F::READ_SIZE };
        assert!(
            word.is_power_of_two() && word <= 32,
            "a FlashStore needs words of 1, 2, 4, 8, 16 or 32 bytes"
        );
        word
    };
    /// The size of a page's header, which comes before its records.
    const PAGE_HEADER: usize = 12_usize.next_multiple_of(Self::WORD);
    /// The number of bytes that are written first, with the size of the record. If the rest is interrupted, the size
    /// tells which words are used.
    const FIRST: usize = if Self::WORD > 4 { Self::WORD } else { 4 };

    /// Returns the size of the longest contents of a record.
    pub(super) fn longest(buffer: usize) -> usize {
        let page = F::ERASE_SIZE - Self::PAGE_HEADER - Self::WORD;
        let record = buffer.min(page).min(u16::MAX.into());
        record - record % Self::WORD - HEADER
    }

    /// Returns how many bytes a record takes.
    pub(super) fn space(&self, size: usize) -> u32 {
        (HEADER + size).next_multiple_of(Self::WORD) as u32
    }

    /// Returns whether there is room for a record from `at` to the end of the page.
    pub(super) fn fits(&self, at: u32, size: usize) -> bool {
        at + self.space(size) <= self.last_word(at)
    }

    pub(super) fn page(&self, at: u32) -> u32 {
        at - at % Self::PAGE
    }

    pub(super) fn page_after(&self, at: u32) -> u32 {
        let next = self.page(at) + Self::PAGE;
        if next < self.pages.range.end { next } else { self.pages.range.start }
    }

    /// Returns where the records of a page begin.
    pub(super) fn start_of(&self, page: u32) -> u32 {
        page + Self::PAGE_HEADER as u32
    }

    fn last_word(&self, at: u32) -> u32 {
        self.page(at) + Self::PAGE - Self::WORD as u32
    }

    /// Returns where the next record goes.
    pub(super) async fn start(&mut self) -> Result<u32, FlashError<F::Error>> {
        if let Some(end) = self.pages.end {
            return Ok(end);
        }
        let mut newest = (0, 0);
        for page in self.pages.range.clone().step_by(F::ERASE_SIZE) {
            newest = newest.max((self.number(page).await?, page));
        }
        let (number, page) = newest;
        // Without any page, the last one counts as full.
        let mut end = if number == 0 { self.last_word(page) } else { self.start_of(page) };
        while let Some(size) = self.find(&mut end).await? {
            end += self.space(size);
        }
        (self.pages.number, self.pages.end) = (number, Some(end));
        Ok(end)
    }

    /// Returns where the records of the newest page begin.
    pub(super) fn newest(&self, end: u32) -> u32 {
        if self.pages.number == 0 { end } else { self.start_of(self.page(end)) }
    }

    /// Returns where the records of the oldest page begin.
    pub(super) async fn oldest(&mut self, end: u32) -> Result<u32, FlashError<F::Error>> {
        if self.pages.number == 0 {
            return Ok(end);
        }
        let is_next_erased = self.is_last_word_written(end).await?;
        let at = if is_next_erased { self.page_after(end) } else { end };
        self.next_start(at, end).await
    }

    /// Moves `at` to the next record, and reads it. Without one, `at` is then `end`.
    pub(super) async fn next(
        &mut self,
        at: &mut u32,
        end: u32,
    ) -> Result<Option<usize>, FlashError<F::Error>> {
        loop {
            let found = self.find(at).await?;
            if found.is_some() || self.page(*at) == self.page(end) {
                return Ok(found);
            }
            *at = self.next_start(*at, end).await?;
        }
    }

    /// Returns where the records of the next page begin that has a number.
    async fn next_start(&mut self, at: u32, end: u32) -> Result<u32, FlashError<F::Error>> {
        let mut page = self.page_after(at);
        while page != self.page(end) && self.number(page).await? == 0 {
            page = self.page_after(page);
        }
        Ok(self.start_of(page))
    }

    /// Moves `at` to the next record in its page, and reads it. Without one, `at` is then where the records end.
    pub(super) async fn find(
        &mut self,
        at: &mut u32,
    ) -> Result<Option<usize>, FlashError<F::Error>> {
        while self.fits(*at, 0) {
            let first = self.read(*at, Self::FIRST).await?;
            if first == [0xff; 32] {
                break;
            }
            let [a, b, c, d, ..] = first;
            let size = u16::from_le_bytes([a, b]);
            if size != !u16::from_le_bytes([c, d]) || !self.fits(*at, size.into()) {
                // Nothing else was written of this record.
                *at += Self::FIRST as u32;
                continue;
            }
            let size = usize::from(size);
            let space = self.space(size);
            let record = self.buffer.get_mut(..space as usize).ok_or(FlashError::Buffer)?;
            self.flash.read(*at, record).await.map_err(FlashError::Driver)?;
            if self.buffer.first_chunk() == Some(&self.header(size)) {
                return Ok(Some(size));
            }
            *at += space;
        }
        Ok(None)
    }

    pub(super) fn put_value(&mut self, key: u8, value: &[u8]) {
        if let Some((first, rest)) = self.contents(1 + value.len()).split_first_mut() {
            *first = key;
            copy(value, rest);
        }
    }

    /// Returns the contents of the record in the buffer.
    pub(super) fn contents(&mut self, size: usize) -> &mut [u8] {
        self.buffer.get_mut(HEADER..HEADER + size).unwrap_or_default()
    }

    /// Returns what comes before the contents in the buffer.
    pub(super) fn header(&self, size: usize) -> [u8; HEADER] {
        const CRC: Crc<u32, Table<0>> = Crc::<u32, Table<0>>::new(&CRC_32_ISCSI);
        let checksum = CRC.checksum(self.buffer.get(HEADER..HEADER + size).unwrap_or_default());
        let size = size as u16;
        let [[a, b], [c, d]] = [size.to_le_bytes(), (!size).to_le_bytes()];
        // The checksum of four bytes 0xff is 0xffffffff, so without `!` they would be valid before they are written.
        let [e, f, g, h] = (!checksum).to_le_bytes();
        [a, b, c, d, e, f, g, h]
    }

    /// Writes the record in the buffer after all others.
    pub(super) async fn append(
        &mut self,
        at: u32,
        size: usize,
    ) -> Result<(), FlashError<F::Error>> {
        self.write(at, size).await?;
        self.pages.end = Some(at + self.space(size));
        Ok(())
    }

    /// Writes the record in the buffer.
    pub(super) async fn write(&mut self, at: u32, size: usize) -> Result<(), FlashError<F::Error>> {
        self.pages.end = None;
        let space = self.space(size) as usize;
        let header = self.header(size);
        let record = self.buffer.get_mut(..space).ok_or(FlashError::Buffer)?;
        copy(&header, record);
        record.get_mut(HEADER + size..).unwrap_or_default().fill(0xff);
        let (first, rest) = record.split_at_checked(Self::FIRST).ok_or(FlashError::Buffer)?;
        self.flash.write(at, first).await.map_err(FlashError::Driver)?;
        if !rest.is_empty() {
            self.flash.write(at + Self::FIRST as u32, rest).await.map_err(FlashError::Driver)?;
        }
        Ok(())
    }

    /// Erases the page after the newest one, and returns it.
    pub(super) async fn erase_next(&mut self, end: u32) -> Result<u32, FlashError<F::Error>> {
        self.pages.end = None;
        if self.pages.number > 0 && !self.is_last_word_written(end).await? {
            let zeros = Buffer([0; 32]);
            let word = zeros.0.get(..Self::WORD).unwrap_or_default();
            self.flash.write(self.last_word(end), word).await.map_err(FlashError::Driver)?;
        }
        let next = self.page_after(end);
        self.flash.erase(next, next + Self::PAGE).await.map_err(FlashError::Driver)?;
        Ok(next)
    }

    /// Gives an erased page the next number. From then on, it is the newest.
    pub(super) async fn open(&mut self, page: u32, end: u32) -> Result<(), FlashError<F::Error>> {
        let number = self.pages.number.wrapping_add(1);
        let header = Buffer(page_header(number));
        let header = header.0.get(..Self::PAGE_HEADER).unwrap_or_default();
        self.flash.write(page, header).await.map_err(FlashError::Driver)?;
        (self.pages.number, self.pages.end) = (number, Some(end));
        Ok(())
    }

    /// Returns the number of a page, or 0 if it has none.
    async fn number(&mut self, page: u32) -> Result<u32, FlashError<F::Error>> {
        let header = self.read(page, Self::PAGE_HEADER).await?;
        let [_, _, _, _, a, b, c, d, ..] = header;
        let number = u32::from_le_bytes([a, b, c, d]);
        Ok(if header == page_header(number) { number } else { 0 })
    }

    async fn is_last_word_written(&mut self, at: u32) -> Result<bool, FlashError<F::Error>> {
        Ok(self.read(self.last_word(at), Self::WORD).await? != [0xff; 32])
    }

    /// Reads `size` bytes without the buffer. The others are 0xff.
    async fn read(&mut self, at: u32, size: usize) -> Result<[u8; 32], FlashError<F::Error>> {
        let mut bytes = Buffer([0xff; 32]);
        let part = bytes.0.get_mut(..size).unwrap_or_default();
        self.flash.read(at, part).await.map_err(FlashError::Driver)?;
        Ok(bytes.0)
    }
}

/// Returns the first bytes of a page.
fn page_header(number: u32) -> [u8; 32] {
    let mut header = [0xff; 32];
    let parts = [MARK, number.to_le_bytes(), (!number).to_le_bytes()];
    copy(parts.as_flattened(), &mut header);
    header
}
