//! A store in flash. docs/spec/flash-format.md specifies its format.
//!
//! Two chains of pages hold the data: the [`queue`] has the entries, each with a [`rank`], and [`values`] has the values, with an
//! [`index`]. Both take their pages from the [`pool`], as [`space`] allows, and [`compaction`] merges pages with few needed entries.
//!
//! [`page`] and [`frame`] define the bytes, a [`cursor`] reads and appends frames, and [`chip`] calls the driver. At the start,
//! [`survey`] reads the page headers, and [`recovery`] completes interrupted operations. [`legacy`] reads the pages of format 1.

mod checksum;
mod chip;
mod compaction;
mod cursor;
pub(crate) mod error;
mod frame;
mod index;
mod legacy;
mod page;
mod pool;
mod queue;
mod rank;
mod recovery;
mod space;
mod survey;
mod values;

use crate::base::bytes::copy;
use crate::status::cause::{Cause, StoreFault};
use crate::store::flash::checksum::crc32c;
use crate::store::flash::chip::Chip;
use crate::store::flash::compaction::Compaction;
use crate::store::flash::error::{Error, Fallible, FlashError};
use crate::store::flash::frame::{PAYLOAD, mark_span, max_payload};
use crate::store::flash::legacy::legacy_longest;
use crate::store::flash::page::{Chain, Page};
use crate::store::flash::pool::Pool;
use crate::store::flash::queue::Queue;
use crate::store::flash::rank::rank_of_number;
use crate::store::flash::recovery::{begin_erase, recover};
use crate::store::flash::survey::Survey;
use crate::store::flash::values::Values;
use crate::store::{Store, StoreError, StoreInfo};
use core::ops::{ControlFlow, Range};
use embedded_storage_async::nor_flash::NorFlash;

/// A store in NOR flash, by any driver that implements [`NorFlash`].
///
/// Entries and values share all pages, which levels the wear. At least one page holds values, and at least one is a spare. Writes
/// are verified, and bad places avoided. No word is written twice, so the flash may have error correction.
///
/// If the range holds a newer format, or only a part of a store, all calls fail and leave it untouched until
/// [`erase`](Self::erase). A later version of the program may move the end of the range up.
///
/// If the program sends to several topics, the last free page is kept for topics with fewer than eight stored records, so that an alarm
/// finds room beside a backlog. A store with fewer than eight pages of records keeps a third of that page.
///
/// `N` is the size of the buffer. A record can have about `N` - 25 bytes, with its key, and must fit in a page. A later version of
/// the program must not have a smaller `N`, as it could not read the records of this one. If the page size sets
/// [`longest`](Store::longest), values are limited to up to 56 bytes less than entries.
///
/// ```
/// # use embedded_storage_async::nor_flash::NorFlash;
/// use kafka_edge::FlashStore;
///
/// // The 256 KB that the linker script or the partition table keeps free of firmware.
/// const STORE: core::ops::Range<u32> = 0x40000..0x80000;
///
/// # fn start(flash: impl NorFlash) {
/// // Entries can have up to 247 bytes.
/// let store = FlashStore::<_, 256>::new(flash, STORE);
/// # }
/// ```
#[derive(Debug)]
pub struct FlashStore<F, const N: usize> {
    pool: Pool<F>,
    values: Values,
    queue: Option<Queue>,
    /// `false` at first and during a write, so that the next call reads the flash again if the write fails or is dropped.
    is_mounted: bool,
    /// The push that failed or was dropped. Its entry may be complete.
    unsure: Option<Attempt>,
    /// The cause of the last [`FlashError::Values`].
    cause: Cause,
    buffer: [u8; N],
}

#[derive(Clone, Copy, Debug)]
struct Attempt {
    /// A hash of the entry and its rank.
    hash: u32,
    /// The end of the queue before it.
    end: (u32, u32),
}

impl<F: NorFlash, const N: usize> FlashStore<F, N> {
    /// Returns the store in a range of bytes of `flash`. Bytes that are no store are overwritten.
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
        assert!(range.start + 4 * page <= range.end, "a FlashStore needs at least four pages");
        FlashStore {
            pool: Pool::new(Chip::new(flash, range)),
            values: Values::new(),
            queue: None,
            is_mounted: false,
            unsure: None,
            cause: Cause::StoreFailed,
            buffer: [0; N],
        }
    }

    /// Erases all entries and values, also those of a newer format or another range. Call it before a client uses the store.
    ///
    /// If the power fails or the future is dropped, the store is as it was, or the next call completes the erase.
    ///
    /// # Errors
    /// The errors of the driver, or [`FlashError::Values`] if the flash is worn out.
    pub async fn erase(&mut self) -> Result<(), FlashError<F::Error>> {
        self.distrust_blank();
        (self.values, self.queue) = (Values::new(), None);
        (self.is_mounted, self.unsure) = (false, None);
        begin_erase(&mut self.pool).await.map_err(|error| self.fail(error))?;
        self.prepare(Access::Read).await
    }

    /// Lets a store appear in a region that seemed blank, as the caller starts anew.
    fn distrust_blank(&mut self) {
        if self.pool.seems_blank {
            (self.pool.seems_blank, self.is_mounted) = (false, false);
        }
    }

    /// Mounts the store if necessary. After [`Access::Write`], the caller has to [`finish`](Self::finish).
    async fn prepare(&mut self, access: Access) -> Result<(), FlashError<F::Error>> {
        if !self.is_mounted {
            self.mount().await.map_err(|error| self.fail(error))?;
        }
        self.is_mounted = access == Access::Read;
        if let (Access::Write, Some(queue)) = (access, &mut self.queue) {
            queue.release(&mut self.pool).await.map_err(|error| self.fail(error))?;
        }
        Ok(())
    }

    async fn mount(&mut self) -> Fallible<(), F> {
        let mut survey = Survey::default();
        recover(&mut self.pool, &mut survey).await?;
        self.values.mount(&mut self.pool, &survey, &mut self.buffer).await?;
        Queue::mount(&mut self.queue, &mut self.pool, &survey, &mut self.buffer).await
    }

    fn finish<T>(&mut self, result: Fallible<T, F>) -> Result<T, FlashError<F::Error>> {
        self.is_mounted = true;
        result.map_err(|error| self.fail(error))
    }

    fn fail(&mut self, error: Error<F::Error>) -> FlashError<F::Error> {
        self.is_mounted = false;
        match error {
            Error::Driver(error) => FlashError::Driver(error),
            Error::Fault(StoreFault::BufferTooSmall) => FlashError::Buffer,
            _ => {
                self.cause = error.cause();
                FlashError::Values
            }
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Access {
    Read,
    Write,
}

impl<F: NorFlash, const N: usize> Store for FlashStore<F, N> {
    type Error = FlashError<F::Error>;

    fn longest(&self) -> usize {
        // Programs size their records and buffers by the limit of format 1.
        legacy_longest::<F>(N)
    }

    async fn sync(&mut self) -> Result<(), Self::Error> {
        self.prepare(Access::Write).await?;
        if let Some(queue) = &mut self.queue {
            queue.commit(&mut self.pool).await.map_err(|error| self.fail(error))?;
        }
        let result = self.values.sync(&mut self.pool, &mut self.buffer).await;
        self.finish(result)
    }

    async fn open_store(&mut self) -> Result<StoreInfo, Cause> {
        self.distrust_blank();
        self.prepare(Access::Read).await.map_err(|error| self.cause_of(&error))?;
        Ok(StoreInfo {
            max_key: u16::MAX,
            max_value: max_payload::<F>(),
            value_overhead: PAYLOAD as u16 + Chip::<F>::UNIT as u16 - 1,
            synced_end: self.queue.as_ref().map_or(0, Queue::end_number),
            has_lost_values: self.values.report_loss(),
        })
    }

    fn cause_of(&self, error: &Self::Error) -> Cause {
        match error {
            FlashError::Driver(_) => Cause::StoreFailed,
            FlashError::Buffer => Cause::Store(StoreFault::BufferTooSmall),
            FlashError::Values => self.cause,
        }
    }

    async fn reserve_values(&mut self, needed: usize, wanted: usize) -> Result<usize, Self::Error> {
        // Write access frees the pages of forgotten entries.
        self.prepare(Access::Write).await?;
        // Frames do not span pages, so each page but the last may leave the room of one frame unused.
        let capacity = (Page::capacity::<F>() - mark_span::<F>()) as usize;
        let unused = (capacity / 16).max(64).min(capacity / 2);
        let pages = |bytes: usize| {
            bytes.saturating_sub(unused).div_ceil(capacity - unused).try_into().unwrap_or(u32::MAX)
        };
        // Pages that are filled with current values would be erased for each save.
        self.pool.space.reserve(pages(needed.saturating_add(needed / 8)), pages(wanted));
        self.finish(Ok(self.pool.space.value_pages() as usize * (capacity - unused) + unused))
    }

    fn is_nearly_full(&self) -> bool {
        let space = &self.pool.space;
        // The reserve is the last page, or a third of it in a small store.
        let parts = if space.used(Chain::Entries) < 8 { 3 } else { 1 };
        let is_in_reserve =
            |queue: &Queue| queue.head().room::<F>() <= Page::capacity::<F>() / parts;
        !space.entries_can_grow() && self.queue.as_ref().is_some_and(is_in_reserve)
    }

    async fn push_numbered(
        &mut self,
        number: u64,
        fill: impl FnOnce(&mut [u8]) -> usize,
    ) -> Result<(), StoreError<Self::Error>> {
        self.prepare(Access::Write).await?;
        let longest = self.longest();
        let len = fill(self.buffer.get_mut(..longest).unwrap_or_default()).min(longest);
        let entry = self.buffer.get(..len).unwrap_or_default();
        let rank = rank_of_number(number);
        let hash = crc32c(0, entry) ^ rank as u32;
        let end = self.queue.as_ref().map_or((0, 0), |queue| queue.head().order());
        let result = match (self.unsure.replace(Attempt { hash, end }), &self.queue) {
            (Some(last), Some(queue)) if last.hash == hash && queue.has_entry_from(last.end) => {
                Ok(true)
            }
            _ => Queue::push(&mut self.queue, &mut self.pool, rank, entry).await,
        };
        let is_stored = self.finish(result)?;
        self.unsure = None;
        if is_stored { Ok(()) } else { Err(StoreError::Full) }
    }

    async fn read_from(
        &mut self,
        number: u64,
        each: impl FnMut(&[u8]) -> ControlFlow<()>,
    ) -> Result<(), Self::Error> {
        self.prepare(Access::Read).await?;
        let Some(queue) = &mut self.queue else { return Ok(()) };
        let result = queue.read(&mut self.pool, number, each, &mut self.buffer).await;
        self.finish(result)
    }

    async fn forget_before(
        &mut self,
        number: u64,
        is_needed: impl FnMut(&[u8]) -> bool,
    ) -> Result<(), Self::Error> {
        self.prepare(Access::Read).await?;
        let Some(queue) = &mut self.queue else { return Ok(()) };
        self.unsure = None;
        let (pool, buffer) = (&mut self.pool, &mut self.buffer);
        let result = match number {
            0 => queue.forget_unneeded(pool, is_needed, buffer).await,
            _ => queue.forget_before(pool, number, is_needed, buffer).await,
        };
        self.finish(result)
    }

    async fn compact_entries(
        &mut self,
        is_needed: impl FnMut(&[u8]) -> bool,
    ) -> Result<(), Self::Error> {
        self.prepare(Access::Write).await?;
        let Some(queue) = &self.queue else { return self.finish(Ok(())) };
        self.unsure = None;
        let (pool, buffer) = (&mut self.pool, &mut self.buffer);
        let result = Compaction { pool, queue, buffer, is_needed }.run().await;
        self.is_mounted = !self.finish(result)?;
        Ok(())
    }

    async fn save_deferred(
        &mut self,
        key: u16,
        value: &[u8],
    ) -> Result<(), StoreError<Self::Error>> {
        if value.len() > self.longest().min(max_payload::<F>()) {
            return Err(FlashError::Buffer.into());
        }
        self.prepare(Access::Write).await?;
        let result = self.values.save(&mut self.pool, key, value, &mut self.buffer).await;
        Ok(self.finish(result)?)
    }

    async fn load_value(&mut self, key: u16, value: &mut [u8]) -> Result<usize, Self::Error> {
        self.prepare(Access::Read).await?;
        let result = self.values.load(&mut self.pool, key, &mut self.buffer).await;
        let result = result.map(|found| copy(found, value));
        self.finish(result)
    }
}
