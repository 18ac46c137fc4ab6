//! Stubs for the drivers, whose results the compiler cannot predict, and the panic handler.

use core::hint::black_box;
use embedded_io::ErrorKind;
use embedded_storage::nor_flash::{self, NorFlash, NorFlashErrorKind, ReadNorFlash};
use kafka_sensor::{Modem, Time};

/// The drivers of the flash and of the modem.
pub struct Driver;

/// Returns a result that the compiler cannot predict.
fn call<T>(arguments: impl Sized, result: T) -> T {
    black_box(arguments);
    black_box(result)
}

impl nor_flash::ErrorType for Driver {
    type Error = NorFlashErrorKind;
}

impl ReadNorFlash for Driver {
    const READ_SIZE: usize = 1;

    fn read(&mut self, offset: u32, bytes: &mut [u8]) -> Result<(), Self::Error> {
        call((offset, bytes), Ok(()))
    }

    fn capacity(&self) -> usize {
        1 << 20
    }
}

impl NorFlash for Driver {
    const WRITE_SIZE: usize = 4;
    const ERASE_SIZE: usize = 4096;

    fn erase(&mut self, from: u32, to: u32) -> Result<(), Self::Error> {
        call((from, to), Ok(()))
    }

    fn write(&mut self, offset: u32, bytes: &[u8]) -> Result<(), Self::Error> {
        call((offset, bytes), Ok(()))
    }
}

impl embedded_io::ErrorType for Driver {
    type Error = ErrorKind;
}

impl embedded_io::Read for Driver {
    fn read(&mut self, buffer: &mut [u8]) -> Result<usize, ErrorKind> {
        call(buffer, Ok(0))
    }
}

impl embedded_io::Write for Driver {
    fn write(&mut self, bytes: &[u8]) -> Result<usize, ErrorKind> {
        call(bytes, Ok(0))
    }

    fn flush(&mut self) -> Result<(), ErrorKind> {
        call((), Ok(()))
    }
}

impl Modem for Driver {
    fn now(&mut self) -> Time {
        call((), Time { millis: 0, unix_millis: None })
    }

    fn sleep(&mut self, millis: u32) {
        call(millis, ());
    }

    fn set_timeout(&mut self, millis: u32) {
        call(millis, ());
    }

    fn connect(&mut self, host: &str, port: u16) -> Result<(), ErrorKind> {
        call((host, port), Ok(()))
    }

    fn close(&mut self) {
        call(0, ());
    }
}

#[panic_handler]
fn panic(_: &core::panic::PanicInfo<'_>) -> ! {
    loop {}
}
