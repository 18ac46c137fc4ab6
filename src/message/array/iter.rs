//! Iterates over the elements of an array.

use super::{Array, EncodedArray, unsupported};
use crate::error::{Error, Result};
use crate::message::FieldType;
use crate::schema::FieldId;
use crate::wire::{AnyVersion, Context, Elements, Reader, VersionSet};
use core::marker::PhantomData;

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
        const NONE: Elements<'_> = Elements { bytes: &[], count: 0, cx: Context::NONE };
        match *self {
            Self::Items(items) => Iter { items, encoded: NONE, versions: PhantomData },
            Self::Encoded(EncodedArray { elements, .. }) => {
                Iter { items: &[], encoded: elements, versions: PhantomData }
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
pub struct ArrayIter<'a, T>(Iter<'a, T, AnyVersion>);

impl<'a, T: FieldType<'a>> Iterator for ArrayIter<'a, T> {
    type Item = T;

    #[inline(always)]
    fn next(&mut self) -> Option<T> {
        self.0.next()
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        self.0.size_hint()
    }
}

impl<'a, T: FieldType<'a>> ExactSizeIterator for ArrayIter<'a, T> {}

/// Iterates over elements with the code for the versions `V`.
// One of the two fields is empty. With an enum, each step would test the variant first.
#[derive(Clone)]
struct Iter<'a, T, V> {
    items: &'a [T],
    encoded: Elements<'a>,
    versions: PhantomData<V>,
}

impl<'a, T: FieldType<'a>, V: VersionSet> Iterator for Iter<'a, T, V> {
    type Item = T;

    #[inline(always)]
    fn next(&mut self) -> Option<T> {
        let Elements { bytes, count, cx } = &mut self.encoded;
        if let Some((number, rest)) = T::split(bytes) {
            *bytes = rest;
            return Some(number);
        }
        if T::SIZE != 0 || *count == 0 {
            return self.items.split_off_first().copied();
        }
        let mut reader = Reader::new(bytes);
        let element = T::read::<V>(&mut reader, V::narrow(*cx), FieldId::NONE);
        *bytes = reader.rest();
        *count -= 1;
        Some(element)
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        let Elements { bytes, count, .. } = self.encoded;
        let count = self.items.len() + bytes.len().checked_div(T::SIZE).unwrap_or(count as usize);
        (count, Some(count))
    }
}

impl<'a, T: FieldType<'a>, V: VersionSet> ExactSizeIterator for Iter<'a, T, V> {}
