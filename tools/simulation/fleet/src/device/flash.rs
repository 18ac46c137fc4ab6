//! NOR flash of 16 pages in memory, whose power can fail.

use embedded_storage::nor_flash::{ErrorType, NorFlash, NorFlashErrorKind, ReadNorFlash};
use embedded_storage_async::nor_flash as asynchronous;
use kafka_edge::FlashStore;
use std::cell::{Cell, RefCell};

const PAGES: usize = 16;

/// A chip with pages of `PAGE` bytes.
#[derive(Default)]
pub(crate) struct Flash<const PAGE: usize = 4096> {
    /// A page that was never written is empty, so that a large fleet fits in memory.
    pages: RefCell<[Vec<u8>; PAGES]>,
    /// The number of writes and erases before the one that a power cut tears, and the seed of the tear.
    cut: Cell<Option<(u32, u64)>>,
    is_off: Cell<bool>,
    pub(crate) bytes_read: Cell<usize>,
    pub(crate) bytes_written: Cell<usize>,
    pub(crate) erases: Cell<usize>,
}

impl<const PAGE: usize> Flash<PAGE> {
    pub(crate) const SIZE: u32 = (PAGES * PAGE) as u32;

    /// Restores the power, and returns a new store.
    pub(crate) fn boot(&self, cut: Option<(u32, u64)>) -> FlashStore<&Self, 256> {
        self.power_on(cut);
        FlashStore::new(self, 0..Self::SIZE)
    }

    pub(crate) fn power_on(&self, cut: Option<(u32, u64)>) {
        self.cut.set(cut);
        self.is_off.set(false);
    }

    /// Cuts the power between two operations.
    pub(crate) fn power_off(&self) {
        self.is_off.set(true);
    }

    pub(crate) fn is_off(&self) -> bool {
        self.is_off.get()
    }

    fn check_power(&self) -> Result<(), NorFlashErrorKind> {
        if self.is_off() { Err(NorFlashErrorKind::Other) } else { Ok(()) }
    }

    /// Replaces bytes. A cut leaves the first of them new, four with some of their new bits, and the others old.
    fn change(&self, at: u32, new: &[u8]) -> Result<(), NorFlashErrorKind> {
        self.check_power()?;
        let page = &mut self.pages.borrow_mut()[at as usize / PAGE];
        page.resize(PAGE, 0xff);
        let bytes = &mut page[at as usize % PAGE..][..new.len()];
        if let Some((0, seed)) = self.cut.get() {
            let mut random = fastrand::Rng::with_seed(seed);
            let done = random.usize(..=new.len());
            bytes[..done].copy_from_slice(&new[..done]);
            for (old, new) in bytes.iter_mut().zip(new).skip(done).take(4) {
                *old ^= (*old ^ new) & random.u8(..);
            }
            self.is_off.set(true);
        } else {
            bytes.copy_from_slice(new);
            self.cut.update(|cut| cut.map(|(left, seed)| (left - 1, seed)));
        }
        self.check_power()
    }

    fn copy(&self, at: u32, bytes: &mut [u8]) {
        let page = &self.pages.borrow()[at as usize / PAGE];
        if page.is_empty() {
            bytes.fill(0xff);
        } else {
            bytes.copy_from_slice(&page[at as usize % PAGE..][..bytes.len()]);
        }
    }
}

impl<const PAGE: usize> ErrorType for &Flash<PAGE> {
    type Error = NorFlashErrorKind;
}

impl<const PAGE: usize> ReadNorFlash for &Flash<PAGE> {
    const READ_SIZE: usize = 4;

    fn read(&mut self, at: u32, bytes: &mut [u8]) -> Result<(), Self::Error> {
        self.bytes_read.update(|count| count + bytes.len());
        self.copy(at, bytes);
        self.check_power()
    }

    fn capacity(&self) -> usize {
        PAGES * PAGE
    }
}

impl<const PAGE: usize> NorFlash for &Flash<PAGE> {
    const WRITE_SIZE: usize = 4;
    const ERASE_SIZE: usize = PAGE;

    fn erase(&mut self, from: u32, to: u32) -> Result<(), Self::Error> {
        self.erases.update(|count| count + 1);
        self.change(from, &vec![0xff; (to - from) as usize])
    }

    fn write(&mut self, at: u32, bytes: &[u8]) -> Result<(), Self::Error> {
        self.bytes_written.update(|count| count + bytes.len());
        // A write can only clear bits.
        let mut cells = vec![0; bytes.len()];
        self.copy(at, &mut cells);
        cells.iter_mut().zip(bytes).for_each(|(cell, byte)| *cell &= byte);
        self.change(at, &cells)
    }
}

impl<const PAGE: usize> asynchronous::ReadNorFlash for &Flash<PAGE> {
    const READ_SIZE: usize = <Self as ReadNorFlash>::READ_SIZE;

    async fn read(&mut self, at: u32, bytes: &mut [u8]) -> Result<(), Self::Error> {
        ReadNorFlash::read(self, at, bytes)
    }

    fn capacity(&self) -> usize {
        ReadNorFlash::capacity(self)
    }
}

impl<const PAGE: usize> asynchronous::NorFlash for &Flash<PAGE> {
    const WRITE_SIZE: usize = <Self as NorFlash>::WRITE_SIZE;
    const ERASE_SIZE: usize = PAGE;

    async fn erase(&mut self, from: u32, to: u32) -> Result<(), Self::Error> {
        NorFlash::erase(self, from, to)
    }

    async fn write(&mut self, at: u32, bytes: &[u8]) -> Result<(), Self::Error> {
        NorFlash::write(self, at, bytes)
    }
}
