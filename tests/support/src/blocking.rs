//! The blocking traits of flash for the model in [`crate::chip`].

use crate::chip::Flash;
use embedded_storage::nor_flash::{ErrorType, NorFlash, NorFlashErrorKind, ReadNorFlash};
use embedded_storage_async::nor_flash as model;
use std::pin::pin;
use std::task::{Context, Poll, Waker};

/// A handle to a chip with words of `W` bytes and pages of `P` bytes.
#[derive(Clone)]
pub struct Blocking<const W: usize, const P: usize> {
    pub model: Flash<W, P>,
    /// The value of erased bytes. For 0, the model holds the complement of each byte.
    pub erased: u8,
}

impl<const W: usize, const P: usize> Blocking<W, P> {
    pub fn blank(pages: usize, erased: u8) -> Self {
        Self { model: Flash::blank(pages), erased }
    }
}

fn invert(bytes: &mut [u8]) {
    bytes.iter_mut().for_each(|byte| *byte = !*byte);
}

fn finish<T>(future: impl Future<Output = T>) -> T {
    match pin!(future).poll(&mut Context::from_waker(Waker::noop())) {
        Poll::Ready(outcome) => outcome,
        Poll::Pending => panic!("a blocking driver cannot be dropped in a call"),
    }
}

impl<const W: usize, const P: usize> ErrorType for Blocking<W, P> {
    type Error = NorFlashErrorKind;
}

impl<const W: usize, const P: usize> ReadNorFlash for Blocking<W, P> {
    const READ_SIZE: usize = <Flash<W, P> as model::ReadNorFlash>::READ_SIZE;

    fn read(&mut self, at: u32, bytes: &mut [u8]) -> Result<(), Self::Error> {
        finish(model::ReadNorFlash::read(&mut self.model, at, bytes))?;
        if self.erased != 0xff {
            invert(bytes);
        }
        Ok(())
    }

    fn capacity(&self) -> usize {
        model::ReadNorFlash::capacity(&self.model)
    }
}

impl<const W: usize, const P: usize> NorFlash for Blocking<W, P> {
    const WRITE_SIZE: usize = W;
    const ERASE_SIZE: usize = P;

    fn erase(&mut self, from: u32, to: u32) -> Result<(), Self::Error> {
        finish(model::NorFlash::erase(&mut self.model, from, to))
    }

    fn write(&mut self, at: u32, bytes: &[u8]) -> Result<(), Self::Error> {
        if self.erased == 0xff {
            return finish(model::NorFlash::write(&mut self.model, at, bytes));
        }
        let mut inverted = bytes.to_vec();
        invert(&mut inverted);
        finish(model::NorFlash::write(&mut self.model, at, &inverted))
    }
}
