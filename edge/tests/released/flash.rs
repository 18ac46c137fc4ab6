//! NOR flash in memory, whose power can fail.

use embedded_storage_async::nor_flash::{ErrorType, NorFlash, NorFlashErrorKind, ReadNorFlash};
use kafka_edge::FlashStore;
use std::cell::{Cell, RefCell};

/// Flash that writes words of `WORD` bytes and erases pages of `PAGE` bytes.
#[derive(Default)]
pub(crate) struct Flash<const WORD: usize, const PAGE: usize> {
    pub(crate) bytes: RefCell<Vec<u8>>,
    /// The number of bytes that can be written before the power fails, or `None` for no limit.
    pub(crate) writable: Cell<Option<usize>>,
    /// The address of a page whose next erase is interrupted by a power failure.
    pub(crate) failing_page: Cell<Option<usize>>,
}

impl<const WORD: usize, const PAGE: usize> Flash<WORD, PAGE> {
    pub(crate) fn new(bytes: Vec<u8>) -> Self {
        Self { bytes: RefCell::new(bytes), ..Self::default() }
    }

    /// Opens the store, which takes the whole flash.
    pub(crate) fn open(&self) -> FlashStore<&Self, 256> {
        FlashStore::new(self, 0..self.capacity() as u32)
    }

    /// Returns an error if the power has failed.
    pub(crate) fn power(&self) -> Result<(), NorFlashErrorKind> {
        if self.writable.get() == Some(0) { Err(NorFlashErrorKind::Other) } else { Ok(()) }
    }
}

impl<const WORD: usize, const PAGE: usize> ErrorType for &Flash<WORD, PAGE> {
    type Error = NorFlashErrorKind;
}

impl<const WORD: usize, const PAGE: usize> ReadNorFlash for &Flash<WORD, PAGE> {
    const READ_SIZE: usize = 1;

    async fn read(&mut self, offset: u32, bytes: &mut [u8]) -> Result<(), Self::Error> {
        bytes.copy_from_slice(&self.bytes.borrow()[offset as usize..][..bytes.len()]);
        self.power()
    }

    fn capacity(&self) -> usize {
        self.bytes.borrow().len()
    }
}

impl<const WORD: usize, const PAGE: usize> NorFlash for &Flash<WORD, PAGE> {
    const WRITE_SIZE: usize = WORD;
    const ERASE_SIZE: usize = PAGE;

    async fn erase(&mut self, from: u32, to: u32) -> Result<(), Self::Error> {
        self.power()?;
        let (mut from, to) = (from as usize, to as usize);
        assert!(from.is_multiple_of(PAGE) && to.is_multiple_of(PAGE), "unaligned erase");
        if self.failing_page.get() == Some(from) {
            // The page keeps its header, so it still looks valid.
            from += PAGE / 2;
            self.writable.set(Some(0));
        }
        self.bytes.borrow_mut()[from..to].fill(0xff);
        self.power()
    }

    async fn write(&mut self, offset: u32, bytes: &[u8]) -> Result<(), Self::Error> {
        let offset = offset as usize;
        assert!(offset.is_multiple_of(WORD) && bytes.len().is_multiple_of(WORD), "unaligned write");
        for (old, new) in self.bytes.borrow_mut()[offset..][..bytes.len()].iter_mut().zip(bytes) {
            self.power()?;
            assert_eq!(*old, 0xff, "the write at {offset} overwrites data");
            *old = *new;
            self.writable.set(self.writable.get().map(|left| left - 1));
        }
        Ok(())
    }
}
