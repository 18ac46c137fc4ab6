//! The drivers of the network and the flash.

use crate::interface::{FLASH, call};
use crate::{fill, send, svc};
use embedded_io::{ErrorKind, ErrorType, Read, Write};
use embedded_storage::nor_flash::{self, NorFlash, NorFlashErrorKind, ReadNorFlash};
use kafka_sensor::{Modem, Time};

/// The connection to the broker, which is open at the start of a run.
pub struct Socket;

/// A NOR flash with pages of 4 KiB.
pub struct Flash;

/// Returns `error` for a negative result. The meter never has one, but the program keeps its code for errors this way.
fn check<E>(result: u32, error: E) -> Result<usize, E> {
    usize::try_from(result as i32).or(Err(error))
}

impl ErrorType for Socket {
    type Error = ErrorKind;
}

impl Read for Socket {
    fn read(&mut self, buffer: &mut [u8]) -> Result<usize, ErrorKind> {
        check(fill(call::RECEIVE, buffer, 0), ErrorKind::Other)
    }
}

impl Write for Socket {
    fn write(&mut self, bytes: &[u8]) -> Result<usize, ErrorKind> {
        check(send(call::SEND, bytes, 0), ErrorKind::Other)
    }

    fn flush(&mut self) -> Result<(), ErrorKind> {
        Ok(())
    }
}

impl Modem for Socket {
    fn now(&mut self) -> Time {
        let mut bytes = [0; 8];
        fill(call::NOW, &mut bytes, 0);
        let now = i64::from_le_bytes(bytes);
        Time { millis: now as u32, unix_millis: Some(now) }
    }

    fn sleep(&mut self, millis: u32) {
        send(call::SLEEP, &[], millis);
    }

    fn set_timeout(&mut self, _: u32) {}

    fn connect(&mut self, host: &str, port: u16) -> Result<(), ErrorKind> {
        check(send(call::CONNECT, host.as_bytes(), port.into()), ErrorKind::Other).map(drop)
    }

    fn close(&mut self) {}
}

impl nor_flash::ErrorType for Flash {
    type Error = NorFlashErrorKind;
}

impl ReadNorFlash for Flash {
    const READ_SIZE: usize = 1;

    fn read(&mut self, offset: u32, bytes: &mut [u8]) -> Result<(), Self::Error> {
        check(fill(call::READ_FLASH, bytes, offset), NorFlashErrorKind::Other).map(drop)
    }

    fn capacity(&self) -> usize {
        FLASH
    }
}

impl NorFlash for Flash {
    const WRITE_SIZE: usize = 4;
    const ERASE_SIZE: usize = 4096;

    fn erase(&mut self, from: u32, to: u32) -> Result<(), Self::Error> {
        let result = svc(call::ERASE_FLASH, core::ptr::null(), (to - from) as usize, from);
        check(result, NorFlashErrorKind::Other).map(drop)
    }

    fn write(&mut self, offset: u32, bytes: &[u8]) -> Result<(), Self::Error> {
        check(send(call::WRITE_FLASH, bytes, offset), NorFlashErrorKind::Other).map(drop)
    }
}
