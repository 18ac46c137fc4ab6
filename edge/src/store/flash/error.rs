//! The errors of a store in flash.

use crate::status::cause::{Cause, StoreFault};
use embedded_storage_async::nor_flash::ErrorType;

/// The reason why a call to a [`FlashStore`](crate::FlashStore) failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum FlashError<E> {
    /// The driver reports an error.
    Driver(E),
    /// The buffer is too short for a value, or for an entry of a firmware with a longer buffer.
    Buffer,
    /// There is no room for the values, or the store cannot be used. [`Store::cause_of`](crate::Store::cause_of) tells why.
    Values,
}

/// The result of an operation on the flash `F`.
pub(super) type Fallible<T, F> = Result<T, Error<<F as ErrorType>::Error>>;

/// A [`FlashError`] with the details for which that type has no variants.
pub(super) enum Error<E> {
    Driver(E),
    Fault(StoreFault),
    /// The flash does not return what it held before: it is silent, or has just been damaged.
    Unstable,
}

impl<E> Error<E> {
    pub(super) fn cause(&self) -> Cause {
        match self {
            Self::Fault(fault) => Cause::Store(*fault),
            Self::Driver(_) | Self::Unstable => Cause::StoreFailed,
        }
    }
}

impl<E> From<StoreFault> for Error<E> {
    fn from(fault: StoreFault) -> Self {
        Self::Fault(fault)
    }
}
