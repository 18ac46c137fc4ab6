//! NOR flash in memory.

use embedded_storage_async::nor_flash::{ErrorType, NorFlash, NorFlashErrorKind, ReadNorFlash};

/// Flash with pages of `PAGE` bytes. It panics if a byte is written twice without an erase.
pub struct Flash<'f, const PAGE: usize>(pub &'f mut [u8]);

impl<const PAGE: usize> ErrorType for Flash<'_, PAGE> {
    type Error = NorFlashErrorKind;
}

impl<const PAGE: usize> ReadNorFlash for Flash<'_, PAGE> {
    const READ_SIZE: usize = 1;

    async fn read(&mut self, at: u32, bytes: &mut [u8]) -> Result<(), Self::Error> {
        bytes.copy_from_slice(&self.0[at as usize..][..bytes.len()]);
        Ok(())
    }

    fn capacity(&self) -> usize {
        self.0.len()
    }
}

impl<const PAGE: usize> NorFlash for Flash<'_, PAGE> {
    const WRITE_SIZE: usize = 2;
    const ERASE_SIZE: usize = PAGE;

    async fn erase(&mut self, from: u32, to: u32) -> Result<(), Self::Error> {
        self.0[from as usize..to as usize].fill(0xff);
        Ok(())
    }

    async fn write(&mut self, at: u32, bytes: &[u8]) -> Result<(), Self::Error> {
        let place = &mut self.0[at as usize..][..bytes.len()];
        assert!(place.iter().all(|byte| *byte == 0xff), "{at:#x} is written twice");
        place.copy_from_slice(bytes);
        Ok(())
    }
}
