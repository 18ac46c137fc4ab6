//! The errors of a store in flash.

/// The reason why a call to a [`FlashStore`](crate::FlashStore) failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FlashError<E> {
    /// The driver reports an error.
    Driver(E),
    /// The buffer is too short for a value, or for an entry of a firmware with a longer buffer.
    Buffer,
    /// The values do not fit in a page together, or have more than 32 keys.
    Values,
}
