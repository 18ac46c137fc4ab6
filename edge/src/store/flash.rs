//! A store in flash.

pub(crate) mod error;
mod log;

use crate::base::bytes::copy;
use crate::store::flash::error::FlashError;
use crate::store::flash::log::{Buffer, Log, Pages};
use crate::store::{Store, StoreError};
use core::ops::{ControlFlow, Range};
use embedded_storage_async::nor_flash::NorFlash;
use heapless::LinearMap;

/// A store in NOR flash, by any driver that implements [`NorFlash`].
///
/// Two of its pages are for values, and the others for entries. When these are full, there is room again once all entries
/// of the oldest page are forgotten. No word is written twice, so the flash may have error correction.
///
/// `N` is the size of the buffer. A record can have about `N` - 25 bytes, with its key, and must fit in a page. A later version of
/// the program must not have a smaller `N`, as it could not read the records of this one.
///
/// ```
/// # use embedded_storage_async::nor_flash::NorFlash;
/// use kafka_edge::FlashStore;
///
/// # fn start(flash: impl NorFlash) {
/// // The 256 KB from 0x40000 on, for entries of up to 247 bytes.
/// let store = FlashStore::<_, 256>::new(flash, 0x40000..0x80000);
/// # }
/// ```
#[derive(Debug)]
pub struct FlashStore<F, const N: usize> {
    flash: F,
    values: Pages,
    entries: Pages,
    /// The address of the oldest entry that is not forgotten, or of the next entry if there is none.
    first: Option<u32>,
    /// The address of an entry that may be incomplete, since its call failed or was dropped.
    unsure: Option<u32>,
    buffer: Buffer<N>,
}

impl<F: NorFlash, const N: usize> FlashStore<F, N> {
    /// Returns the store in a range of bytes of `flash`, whatever they contain at first.
    ///
    /// # Panics
    /// If the range does not consist of at least four whole pages.
    pub const fn new(flash: F, range: Range<u32>) -> Self {
        const {
            assert!(N >= 64, "the buffer of a FlashStore needs at least 64 bytes");
            assert!(F::ERASE_SIZE >= 128, "the pages of a FlashStore need at least 128 bytes");
        }
        let page = F::ERASE_SIZE as u32;
        let whole = range.start.is_multiple_of(page) && range.end.is_multiple_of(page);
        assert!(whole, "a FlashStore must begin and end where pages of the flash do");
        let split = range.start + 2 * page;
        assert!(split + 2 * page <= range.end, "a FlashStore needs at least four pages");
        FlashStore {
            flash,
            values: Pages::new(range.start..split),
            entries: Pages::new(split..range.end),
            first: None,
            unsure: None,
            buffer: Buffer([0; N]),
        }
    }

    fn values(&mut self) -> Log<'_, F> {
        Log { flash: &mut self.flash, pages: &mut self.values, buffer: &mut self.buffer.0 }
    }

    fn entries(&mut self) -> Log<'_, F> {
        Log { flash: &mut self.flash, pages: &mut self.entries, buffer: &mut self.buffer.0 }
    }

    /// Returns the addresses of the oldest and of the next entry.
    async fn bounds(&mut self) -> Result<(u32, u32), FlashError<F::Error>> {
        if let (Some(first), Some(end)) = (self.first, self.entries.end) {
            return Ok((first, end));
        }
        let first = self.first;
        let mut log = self.entries();
        let end = log.start().await?;
        let mut first = match first {
            Some(first) => first,
            None => log.oldest(end).await?,
        };
        log.next(&mut first, end).await?;
        self.first = Some(first);
        Ok((first, end))
    }
}

impl<F: NorFlash, const N: usize> Store for FlashStore<F, N> {
    type Error = FlashError<F::Error>;

    fn longest(&self) -> usize {
        // Values have a key as well.
        Log::<F>::longest(N) - 1
    }

    async fn push(
        &mut self,
        fill: impl FnOnce(&mut [u8]) -> usize,
    ) -> Result<(), StoreError<Self::Error>> {
        let longest = self.longest();
        let (first, mut end) = self.bounds().await?;
        let unsure = self.unsure;
        let mut log = self.entries();
        let written = match unsure {
            Some(mut at) => log.find(&mut at).await?.map(|size| log.header(size)),
            None => None,
        };
        let size = fill(log.contents(longest)).min(longest);
        if written == Some(log.header(size)) {
            self.unsure = None;
            return Ok(());
        }
        let is_empty = first == end;
        if !log.fits(end, size) {
            if log.page(first) == log.page_after(end) {
                return Err(StoreError::Full);
            }
            let page = log.erase_next(end).await?;
            end = log.start_of(page);
            log.open(page, end).await?;
        }
        self.unsure = Some(end);
        self.entries().append(end, size).await?;
        self.unsure = None;
        if is_empty {
            self.first = Some(end);
        }
        Ok(())
    }

    async fn read(
        &mut self,
        mut each: impl FnMut(&[u8]) -> ControlFlow<()>,
    ) -> Result<(), Self::Error> {
        let (mut at, end) = self.bounds().await?;
        let mut log = self.entries();
        while let Some(size) = log.next(&mut at, end).await?
            && each(log.contents(size)).is_continue()
        {
            at += log.space(size);
        }
        Ok(())
    }

    async fn forget(&mut self, count: usize) -> Result<(), Self::Error> {
        let (mut at, end) = self.bounds().await?;
        let mut log = self.entries();
        for _ in 0..count {
            let Some(size) = log.next(&mut at, end).await? else { break };
            at += log.space(size);
        }
        // If the page has no more entries, it may be erased.
        log.next(&mut at, end).await?;
        self.first = Some(at);
        Ok(())
    }

    async fn save(&mut self, key: u8, value: &[u8]) -> Result<(), Self::Error> {
        let size = 1 + value.len();
        if size > Log::<F>::longest(N) {
            return Err(FlashError::Buffer);
        }
        let mut log = self.values();
        let end = log.start().await?;
        if log.fits(end, size) {
            log.put_value(key, value);
            return log.append(end, size).await;
        }
        // The page is full. Copies the other values to the next page, and adds the new one.
        let mut others = LinearMap::<u8, (u32, u32), 32>::new();
        let mut at = log.newest(end);
        while let Some(size) = log.find(&mut at).await? {
            let space = log.space(size);
            if let Some(key) = log.contents(size).first() {
                others.insert(*key, (at, space)).map_err(|_| FlashError::Values)?;
            }
            at += space;
        }
        others.remove(&key);
        let needed = others.values().map(|(_, space)| space).sum::<u32>();
        if !log.fits(log.start_of(0) + needed, size) {
            return Err(FlashError::Values);
        }
        let page = log.erase_next(end).await?;
        let mut end = log.start_of(page);
        for (at, space) in others.values_mut() {
            if let Some(size) = log.find(at).await? {
                log.write(end, size).await?;
                end += *space;
            }
        }
        log.put_value(key, value);
        log.write(end, size).await?;
        // Until this is done, the old page counts.
        log.open(page, end + log.space(size)).await
    }

    async fn load(&mut self, key: u8, value: &mut [u8]) -> Result<usize, Self::Error> {
        let mut log = self.values();
        let end = log.start().await?;
        let (mut at, mut loaded) = (log.newest(end), 0);
        while let Some(size) = log.find(&mut at).await? {
            if let Some((found, bytes)) = log.contents(size).split_first()
                && *found == key
            {
                loaded = copy(bytes, value);
            }
            at += log.space(size);
        }
        Ok(loaded)
    }
}
