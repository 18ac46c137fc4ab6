//! NOR flash in memory.

use embedded_storage::nor_flash::{ErrorType, NorFlash, NorFlashErrorKind, ReadNorFlash};
use embedded_storage_async::nor_flash as asynchronous;

/// Flash with pages of `PAGE` bytes. If `IS_STRICT`, it panics when a byte is written twice without an erase.
pub struct Flash<'f, const PAGE: usize, const IS_STRICT: bool = true>(pub &'f mut [u8]);

impl<const PAGE: usize, const IS_STRICT: bool> ErrorType for Flash<'_, PAGE, IS_STRICT> {
    type Error = NorFlashErrorKind;
}

impl<const PAGE: usize, const IS_STRICT: bool> ReadNorFlash for Flash<'_, PAGE, IS_STRICT> {
    const READ_SIZE: usize = 1;

    fn read(&mut self, at: u32, bytes: &mut [u8]) -> Result<(), Self::Error> {
        bytes.copy_from_slice(&self.0[at as usize..][..bytes.len()]);
        Ok(())
    }

    fn capacity(&self) -> usize {
        self.0.len()
    }
}

impl<const PAGE: usize, const IS_STRICT: bool> NorFlash for Flash<'_, PAGE, IS_STRICT> {
    const WRITE_SIZE: usize = 2;
    const ERASE_SIZE: usize = PAGE;

    fn erase(&mut self, from: u32, to: u32) -> Result<(), Self::Error> {
        self.0[from as usize..to as usize].fill(0xff);
        Ok(())
    }

    fn write(&mut self, at: u32, bytes: &[u8]) -> Result<(), Self::Error> {
        let place = &mut self.0[at as usize..][..bytes.len()];
        assert!(!IS_STRICT || place.iter().all(|byte| *byte == 0xff), "{at:#x} is written twice");
        place.iter_mut().zip(bytes).for_each(|(cell, byte)| *cell &= byte);
        Ok(())
    }
}

impl<const PAGE: usize, const IS_STRICT: bool> asynchronous::ReadNorFlash
    for Flash<'_, PAGE, IS_STRICT>
{
    const READ_SIZE: usize = <Self as ReadNorFlash>::READ_SIZE;

    async fn read(&mut self, at: u32, bytes: &mut [u8]) -> Result<(), Self::Error> {
        ReadNorFlash::read(self, at, bytes)
    }

    fn capacity(&self) -> usize {
        ReadNorFlash::capacity(self)
    }
}

impl<const PAGE: usize, const IS_STRICT: bool> asynchronous::NorFlash
    for Flash<'_, PAGE, IS_STRICT>
{
    const WRITE_SIZE: usize = <Self as NorFlash>::WRITE_SIZE;
    const ERASE_SIZE: usize = PAGE;

    async fn erase(&mut self, from: u32, to: u32) -> Result<(), Self::Error> {
        NorFlash::erase(self, from, to)
    }

    async fn write(&mut self, at: u32, bytes: &[u8]) -> Result<(), Self::Error> {
        NorFlash::write(self, at, bytes)
    }
}
