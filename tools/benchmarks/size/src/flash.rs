//! A flash driver that does nothing, but may have to wait or fail.

use core::future::poll_fn;
use core::hint::black_box;
use core::task::Poll;
use embedded_storage_async::nor_flash::{ErrorType, NorFlash, NorFlashErrorKind, ReadNorFlash};

/// The driver of 1 MiB of flash.
pub struct Driver;

fn call<T>(arguments: T) -> impl Future<Output = Result<(), NorFlashErrorKind>> {
    black_box(arguments);
    poll_fn(|_| black_box(Poll::Ready(Ok(()))))
}

impl ErrorType for Driver {
    type Error = NorFlashErrorKind;
}

impl ReadNorFlash for Driver {
    const READ_SIZE: usize = 1;

    async fn read(&mut self, offset: u32, bytes: &mut [u8]) -> Result<(), Self::Error> {
        call((offset, bytes)).await
    }

    fn capacity(&self) -> usize {
        1 << 20
    }
}

impl NorFlash for Driver {
    const WRITE_SIZE: usize = 4;
    const ERASE_SIZE: usize = 4096;

    async fn erase(&mut self, from: u32, to: u32) -> Result<(), Self::Error> {
        call((from, to)).await
    }

    async fn write(&mut self, offset: u32, bytes: &[u8]) -> Result<(), Self::Error> {
        call((offset, bytes)).await
    }
}
