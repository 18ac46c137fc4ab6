//! A device that keeps its readings in a `FlashStore`. The driver does nothing, but may have to wait or fail.
#![no_std]
#![no_main]
#![expect(deprecated, reason = "the figures stay comparable with those of the releases")]

use core::future::poll_fn;
use core::hint::black_box;
use core::pin::pin;
use core::task::{Context, Poll, Waker};
use embedded_storage_async::nor_flash::{ErrorType, NorFlash, NorFlashErrorKind, ReadNorFlash};
use kafka_edge::{Config, FlashStore};

struct Driver;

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

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    let mut store = FlashStore::<_, 256>::new(Driver, 0..1 << 16);
    size::run(Config::new("broker:9092"), |kafka, steps| {
        size::send(kafka);
        let mut keep = pin!(steps.keep(&mut store));
        while keep.as_mut().poll(&mut Context::from_waker(Waker::noop())).is_pending() {}
    });
}
