//! Memory that firmware lends and hosts own.

use core::ops::{Deref, DerefMut};

/// A borrowed or owned slice.
// The crate `managed` has such a type, but its feature `alloc` adds a variant for every crate in the program. That breaks
// exhaustive matches, such as those of smoltcp.
pub(crate) enum ManagedSlice<'d, T> {
    Borrowed(&'d mut [T]),
    #[cfg(feature = "std")]
    Owned(Vec<T>),
}

impl<'d, T> From<&'d mut [T]> for ManagedSlice<'d, T> {
    fn from(slice: &'d mut [T]) -> Self {
        Self::Borrowed(slice)
    }
}

#[cfg(feature = "std")]
impl<T> From<Vec<T>> for ManagedSlice<'_, T> {
    fn from(vector: Vec<T>) -> Self {
        Self::Owned(vector)
    }
}

impl<T> Deref for ManagedSlice<'_, T> {
    type Target = [T];

    fn deref(&self) -> &[T] {
        match self {
            Self::Borrowed(slice) => slice,
            #[cfg(feature = "std")]
            Self::Owned(vector) => vector,
        }
    }
}

impl<T> DerefMut for ManagedSlice<'_, T> {
    fn deref_mut(&mut self) -> &mut [T] {
        match self {
            Self::Borrowed(slice) => slice,
            #[cfg(feature = "std")]
            Self::Owned(vector) => vector,
        }
    }
}
