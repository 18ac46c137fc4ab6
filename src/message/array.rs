//! Arrays: elements to encode, or checked bytes whose elements are decoded during iteration.

// `field_type` reads and writes an array, with the help of `encoded`, and `iter` iterates over its elements.

mod encoded;
mod field_type;
mod iter;

pub use iter::ArrayIter;

use super::FieldType;
use crate::error::ErrorKind;
use crate::wire::{Context, ElementCode, Elements};
use core::fmt;
use heapless::LenType;

/// An array in a message.
///
/// To encode an array, pass your elements in [`Array::Items`]. A decoded array borrows the message. Its
/// elements are decoded while you iterate over them, which cannot fail, since they have been checked.
///
/// ```
/// use kafka_codec::api::metadata::{MetadataRequest, MetadataRequestTopic};
/// use kafka_codec::{Array, Message};
///
/// # fn main() -> kafka_codec::Result<()> {
/// let request = MetadataRequest {
///     topics: Some(Array::Items(&[
///         MetadataRequestTopic { name: Some("orders"), ..Default::default() },
///         MetadataRequestTopic { name: Some("readings"), ..Default::default() },
///     ])),
///     ..Default::default()
/// };
/// let mut buffer = [0; 64];
/// let len = request.encode(12, &mut buffer)?;
///
/// let decoded = MetadataRequest::decode(12, &buffer[..len])?;
/// for topic in decoded.topics.unwrap_or_default() {
///     println!("{:?}", topic.name);
/// }
/// # assert_eq!(decoded, request);
/// # Ok(())
/// # }
/// ```
///
/// In the example, the temporary slice in `Array::Items(&[..])` lives as long as `request`, because it is written
/// directly in the `let` statement. A temporary slice that you pass to a function, such as `into` or
/// [`ProduceRequest::new`](crate::api::produce::ProduceRequest::new), is dropped at the end of the statement. If the
/// compiler reports this (E0716), store the elements in a variable first.
#[derive(Clone, Copy)]
pub enum Array<'a, T> {
    /// Elements to encode.
    Items(&'a [T]),
    /// Elements of a decoded message.
    #[doc(hidden)]
    Encoded(EncodedArray<'a>),
}

/// Checked elements in their encoded form.
#[doc(hidden)]
#[derive(Clone, Copy)]
pub struct EncodedArray<'a> {
    elements: Elements<'a>,
    /// The functions for the elements, or `None` for a short array of numbers. They are behind a pointer, so that programs
    /// that only encode do not link the decoder.
    code: Option<&'static ElementCode>,
}

impl<'a, T> Array<'a, T> {
    /// An array without elements.
    pub const EMPTY: Self = Self::Items(&[]);

    /// Returns the number of elements.
    pub const fn len(&self) -> usize {
        match self {
            Self::Items(items) => items.len(),
            Self::Encoded(encoded) => encoded.elements.count as usize,
        }
    }

    /// Returns `true` if the array has no elements.
    pub const fn is_empty(&self) -> bool {
        self.len() == 0
    }
}

impl<T> Default for Array<'_, T> {
    fn default() -> Self {
        Self::EMPTY
    }
}

impl<'a, T> From<&'a [T]> for Array<'a, T> {
    fn from(items: &'a [T]) -> Self {
        Self::Items(items)
    }
}

impl<'a, T, const N: usize> From<&'a [T; N]> for Array<'a, T> {
    fn from(items: &'a [T; N]) -> Self {
        Self::Items(items)
    }
}

impl<'a, T, const N: usize, LenT: LenType> From<&'a heapless::Vec<T, N, LenT>> for Array<'a, T> {
    fn from(items: &'a heapless::Vec<T, N, LenT>) -> Self {
        Self::Items(items)
    }
}

#[cfg(feature = "std")]
impl<'a, T> From<&'a std::vec::Vec<T>> for Array<'a, T> {
    fn from(items: &'a std::vec::Vec<T>) -> Self {
        Self::Items(items)
    }
}

impl<'a, T: FieldType<'a>> PartialEq for Array<'a, T> {
    fn eq(&self, other: &Self) -> bool {
        self.len() == other.len() && self.iter().eq(other.iter())
    }
}

impl<'a, T: FieldType<'a> + fmt::Debug> fmt::Debug for Array<'a, T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.iter()).finish()
    }
}

/// Returns the error for a context that pinned code cannot handle.
fn unsupported(cx: Context) -> ErrorKind {
    ErrorKind::UnsupportedVersion { version: cx.version().into() }
}
