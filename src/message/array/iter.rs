//! Iterates over the elements of an array.

use super::{Array, EncodedArray, unsupported};
use crate::error::{Error, Result};
use crate::message::FieldType;
use crate::schema::FieldId;
use crate::wire::{AllVersions, Context, Elements, Reader, VersionSet};
use core::marker::PhantomData;
use core::slice;

impl<'a, T: FieldType<'a>> Array<'a, T> {
    /// Iterates over the elements.
    pub fn iter(&self) -> ArrayIter<'a, T> {
        ArrayIter(self.elements())
    }

    /// Returns the element at `index`. Takes time in proportion to the index.
    pub fn get(&self, index: usize) -> Option<T> {
        self.iter().nth(index)
    }

    /// Iterates over the elements with the code for the versions `V`. Fails if they were decoded in another version.
    #[inline(always)]
    pub(crate) fn iter_in<V: VersionSet>(
        &self,
    ) -> Result<impl ExactSizeIterator<Item = T> + use<'a, T, V>> {
        match self {
            Self::Encoded(EncodedArray { elements, .. }) if !V::admits(elements.cx) => {
                Err(Error::new(unsupported(elements.cx), 0))
            }
            _ => Ok(self.elements::<V>()),
        }
    }

    #[inline(always)]
    fn elements<V>(&self) -> Iter<'a, T, V> {
        match self {
            Self::Items(items) => Iter::Items(items.iter()),
            Self::Encoded(EncodedArray { elements: Elements { bytes, count, cx }, .. }) => {
                Iter::Encoded {
                    reader: Reader::new(bytes),
                    count: *count,
                    cx: *cx,
                    versions: PhantomData,
                }
            }
        }
    }
}

impl<'a, T: FieldType<'a>> IntoIterator for Array<'a, T> {
    type Item = T;
    type IntoIter = ArrayIter<'a, T>;
    fn into_iter(self) -> ArrayIter<'a, T> {
        self.iter()
    }
}

impl<'a, T: FieldType<'a>> IntoIterator for &Array<'a, T> {
    type Item = T;
    type IntoIter = ArrayIter<'a, T>;
    fn into_iter(self) -> ArrayIter<'a, T> {
        self.iter()
    }
}

/// Iterates over the elements of an [`Array`].
#[derive(Clone)]
pub struct ArrayIter<'a, T>(Iter<'a, T, AllVersions>);

impl<'a, T: FieldType<'a>> Iterator for ArrayIter<'a, T> {
    type Item = T;

    #[inline(always)]
    fn next(&mut self) -> Option<T> {
        self.0.next()
    }

    #[inline(always)]
    fn fold<B, F: FnMut(B, T) -> B>(self, folded: B, f: F) -> B {
        self.0.fold(folded, f)
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        self.0.size_hint()
    }
}

impl<'a, T: FieldType<'a>> ExactSizeIterator for ArrayIter<'a, T> {}

/// Iterates over elements with the code for the versions `V`.
#[derive(Clone)]
enum Iter<'a, T, V> {
    Items(slice::Iter<'a, T>),
    Encoded { reader: Reader<'a>, count: u32, cx: Context, versions: PhantomData<V> },
}

impl<'a, T: FieldType<'a>, V: VersionSet> Iterator for Iter<'a, T, V> {
    type Item = T;

    #[inline(always)]
    fn next(&mut self) -> Option<T> {
        match self {
            Self::Items(items) => items.next().copied(),
            Self::Encoded { reader, count, cx, .. } => {
                *count = count.checked_sub(1)?;
                Some(T::read::<V>(reader, V::narrow(*cx), FieldId::NONE))
            }
        }
    }

    fn fold<B, F: FnMut(B, T) -> B>(self, mut folded: B, mut f: F) -> B {
        match self {
            Self::Items(items) => items.copied().fold(folded, f),
            Self::Encoded { mut reader, count, cx, .. } => {
                for _ in 0..count {
                    folded = f(folded, T::read::<V>(&mut reader, V::narrow(cx), FieldId::NONE));
                }
                folded
            }
        }
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        let count = match self {
            Self::Items(items) => items.len(),
            Self::Encoded { count, .. } => *count as usize,
        };
        (count, Some(count))
    }
}

impl<'a, T: FieldType<'a>, V: VersionSet> ExactSizeIterator for Iter<'a, T, V> {}
