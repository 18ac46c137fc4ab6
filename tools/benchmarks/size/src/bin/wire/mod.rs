//! A transport that the compiler knows nothing about.

use core::convert::Infallible;
use core::hint::black_box;
use embedded_io::{ErrorType, Read, Write};

pub(crate) struct Wire;

impl ErrorType for Wire {
    type Error = Infallible;
}

impl Read for Wire {
    fn read(&mut self, out: &mut [u8]) -> Result<usize, Infallible> {
        for byte in black_box(&mut *out) {
            *byte = black_box(0);
        }
        Ok(black_box(out.len()))
    }
}

impl Write for Wire {
    fn write(&mut self, bytes: &[u8]) -> Result<usize, Infallible> {
        Ok(black_box(black_box(bytes).len()))
    }

    fn flush(&mut self) -> Result<(), Infallible> {
        Ok(())
    }
}
