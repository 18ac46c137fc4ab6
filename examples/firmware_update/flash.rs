//! NOR flash in memory. Like a real chip, it takes time, and refuses a write that is unaligned or follows no erase.

use embassy_futures::yield_now;
use embedded_storage_async::nor_flash::{ErrorType, NorFlash, NorFlashErrorKind, ReadNorFlash};
use std::ops::Range;

pub(crate) struct Flash {
    pub(crate) bytes: Vec<u8>,
    is_erased: Vec<bool>,
}

impl Flash {
    /// Returns a chip that is full of old data.
    pub(crate) fn new(len: usize) -> Self {
        Self { bytes: vec![0x5a; len], is_erased: vec![false; len] }
    }

    /// Waits for the chip, and checks the addresses of an operation.
    async fn access(
        &self,
        start: u32,
        len: usize,
        unit: usize,
    ) -> Result<Range<usize>, NorFlashErrorKind> {
        yield_now().await;
        let range = start as usize..start as usize + len;
        if !range.start.is_multiple_of(unit) || !len.is_multiple_of(unit) {
            return Err(NorFlashErrorKind::NotAligned);
        }
        if range.end > self.bytes.len() { Err(NorFlashErrorKind::OutOfBounds) } else { Ok(range) }
    }
}

impl ErrorType for Flash {
    type Error = NorFlashErrorKind;
}

impl ReadNorFlash for Flash {
    const READ_SIZE: usize = 1;

    async fn read(&mut self, address: u32, bytes: &mut [u8]) -> Result<(), Self::Error> {
        let range = self.access(address, bytes.len(), Self::READ_SIZE).await?;
        bytes.copy_from_slice(&self.bytes[range]);
        Ok(())
    }

    fn capacity(&self) -> usize {
        self.bytes.len()
    }
}

impl NorFlash for Flash {
    const WRITE_SIZE: usize = 8;
    const ERASE_SIZE: usize = 4_096;

    async fn erase(&mut self, from: u32, to: u32) -> Result<(), Self::Error> {
        let range = self.access(from, (to - from) as usize, Self::ERASE_SIZE).await?;
        self.bytes[range.clone()].fill(0xff);
        self.is_erased[range].fill(true);
        Ok(())
    }

    async fn write(&mut self, address: u32, bytes: &[u8]) -> Result<(), Self::Error> {
        let range = self.access(address, bytes.len(), Self::WRITE_SIZE).await?;
        if self.is_erased[range.clone()].contains(&false) {
            return Err(NorFlashErrorKind::Other);
        }
        self.bytes[range.clone()].copy_from_slice(bytes);
        self.is_erased[range].fill(false);
        Ok(())
    }
}
