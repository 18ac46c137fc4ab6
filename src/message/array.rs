//! Arrays: elements to encode, or checked bytes whose elements are decoded during iteration.

use super::{FieldType, Reading, Writing};
use crate::error::{Error, ErrorKind, Result};
use crate::schema::{FieldId, FieldSchema, Kind, Type};
use crate::wire::{
    AllVersions, Context, CopyOne, Elements, Extent, PassOne, Reader, VersionSet, Writer,
};
use core::marker::PhantomData;
use core::{fmt, slice};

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
/// `Array::Items(&[..])` can be nested in a `let`, as above. If you pass the elements to a function instead, such
/// as `into` or [`ProduceRequest::new`](crate::api::produce::ProduceRequest::new), they live only until the end
/// of the statement. The compiler then asks for a `let` for the elements (E0716).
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
    /// Re-encodes an element in another version. Passed as a pointer, so that programs that only encode do
    /// not link the decoder.
    copy: Option<CopyOne>,
}

impl EncodedArray<'_> {
    /// Writes the count and the elements.
    #[inline(never)]
    fn write(&self, writer: &mut Writer<'_>, cx: Context, field: FieldId) {
        writer.array(
            Some(self.elements.count as usize),
            Some((&self.elements, self.copy)),
            cx,
            field,
        );
    }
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

impl<'a, T: FieldType<'a>> Array<'a, T> {
    /// Iterates over the elements.
    pub fn iter(&self) -> ArrayIter<'a, T> {
        ArrayIter(self.elements())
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

    /// `true` if all elements have the same size and any bytes of that size are valid.
    const IS_OF_NUMBERS: bool = T::SIZE != 0 && !matches!(T::TYPE.kind, Kind::Bool);

    pub(super) const fn from_wire<V: VersionSet>(elements: Elements<'a>) -> Self {
        let copy = if Self::IS_OF_NUMBERS {
            None
        } else if const { T::TYPE.of.is_some() } {
            Some(Self::copy_one::<V> as CopyOne)
        } else {
            // Unlike structures, these elements also fit into other messages, with unrelated versions.
            Some(Self::copy_one::<AllVersions> as CopyOne)
        };
        Self::Encoded(EncodedArray { elements, copy })
    }

    /// Returns a function that checks an array element and skips it, or `None` if all elements have the same size
    /// and need no check.
    #[inline(always)]
    pub(super) const fn pass<V: VersionSet>() -> Option<PassOne<'a>> {
        if Self::IS_OF_NUMBERS { None } else { Some(Self::pass_one::<V> as PassOne<'a>) }
    }

    /// Reads each element once, to check it and to find the end of the array. Returns `None` for null, and if
    /// the read fails.
    #[inline(never)]
    fn read_any<V: VersionSet>(
        reader: &mut Reader<'a>,
        cx: Context,
        field: FieldId,
    ) -> Option<Self> {
        Self::read_elements::<V>(reader, cx, field)
    }

    #[inline(always)]
    fn read_elements<V: VersionSet>(
        reader: &mut Reader<'a>,
        cx: Context,
        field: FieldId,
    ) -> Option<Self> {
        reader
            .elements(T::TYPE.kind, Self::pass::<V>(), V::narrow(cx), field)
            .map(Self::from_wire::<V>)
    }

    tuned! {
        /// Reads an array that cannot be null. It is empty if the read fails.
        fn read_non_null<V: VersionSet>(reader: &mut Reader<'a>, cx: Context, field: FieldId) -> Self {
            // Small code is in a function of its own already, and needs no second one.
            let array = match shortcut!(Some(Self::read_nullable::<V>(reader, cx.element(), field))) {
                Some(array) => array,
                None => Self::read_elements::<V>(reader, cx.element(), field),
            };
            array.unwrap_or(Self::EMPTY)
        }
    }

    /// Returns the caller's elements, or the decoded elements with the function that re-encodes them.
    fn parts(this: Option<&Self>) -> (&'a [T], Option<(&Elements<'a>, Option<CopyOne>)>) {
        match this {
            Some(Self::Items(items)) => (items, None),
            Some(Self::Encoded(encoded)) => (&[], Some((&encoded.elements, encoded.copy))),
            None => (&[], None),
        }
    }

    /// Writes an array or null. The elements are the caller's, or those of a decoded message.
    #[inline(never)]
    fn write_any(this: Option<&Self>, writer: &mut Writer<'_>, cx: Context, field: FieldId) {
        let (items, encoded) = Self::parts(this);
        writer.array(this.map(Self::len), encoded, cx, field);
        Self::write_items::<AllVersions>(items, writer, cx.element(), field);
    }

    /// Writes the next field of a structure, which is an array or null.
    #[inline(never)]
    pub(super) fn write_field(this: Option<&Self>, fields: &mut Writing<'_, '_>) {
        let (items, encoded) = Self::parts(this);
        if let Some((writer, cx, field)) = fields.elements(this.map(Self::len), encoded) {
            Self::write_items::<AllVersions>(items, writer, cx, field);
        }
    }

    #[inline(always)]
    fn write_items<V: VersionSet>(
        items: &[T],
        writer: &mut Writer<'_>,
        cx: Context,
        field: FieldId,
    ) {
        if T::SIZE == 0 {
            for item in items {
                item.write::<V>(writer, cx, field);
            }
        } else if let Some(out) = writer.take(items.len().saturating_mul(T::SIZE)) {
            T::write_all(items, out);
        }
    }

    /// Fast path: writes an array with the caller's elements, without a function call. Returns `None` without
    /// writing if the elements have a fixed size, and there are more than 126 of them or they do not fit.
    #[inline(always)]
    fn write_in_place<V: VersionSet>(
        items: &[T],
        writer: &mut Writer<'_>,
        cx: Context,
        field: FieldId,
    ) -> Option<()> {
        if T::SIZE != 0 {
            T::write_all(items, writer.short_value(Extent::array(0), items.len(), T::SIZE, cx)?);
        } else {
            writer.count::<V>(Some(items.len()), cx, field);
            Self::write_items::<V>(items, writer, cx.element(), field);
        }
        Some(())
    }

    tuned! {
        /// Reads the next field of a structure, which is an array with elements of fixed size. On small
        /// targets, all structures share this function.
        fn read_numbers(fields: &mut Reading<'_, 'a>) -> Option<Self> {
            fields.array()
        }
    }

    /// Checks an element by reading it.
    fn pass_one<V: VersionSet>(reader: &mut Reader<'a>, cx: Context, field: FieldId) {
        T::read::<V>(reader, cx, field);
    }

    /// Re-encodes an element for another version.
    fn copy_one<V: VersionSet>(
        reader: &mut Reader<'_>,
        from: Context,
        writer: &mut Writer<'_>,
        cx: Context,
        field: FieldId,
    ) {
        if V::IS_PINNED && !V::admits(cx) {
            return refuse_version(writer, cx, field);
        }
        T::With::read::<V>(reader, from, FieldId::NONE).write::<V>(writer, cx, field);
    }

    /// Returns the element at `index`. Takes time in proportion to the index.
    pub fn get(&self, index: usize) -> Option<T> {
        self.iter().nth(index)
    }
}

#[cold]
#[inline(never)]
fn refuse_version(writer: &Writer<'_>, cx: Context, field: FieldId) {
    writer.fail(unsupported(cx), field);
}

/// Returns the error for a context that pinned code cannot handle.
fn unsupported(cx: Context) -> ErrorKind {
    ErrorKind::UnsupportedVersion { version: cx.version().into() }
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

impl<'a, T: FieldType<'a>> FieldType<'a> for Array<'a, T> {
    const TYPE: Type = T::TYPE.array();
    const DEFAULT: Self = Self::EMPTY;
    type Leaf = T::Leaf;
    type With<'b> = Array<'b, T::With<'b>>;

    #[inline(always)]
    fn read<V: VersionSet>(reader: &mut Reader<'a>, cx: Context, field: FieldId) -> Self {
        // Numbers are the same in all versions, so all messages can share their code.
        if Self::IS_OF_NUMBERS {
            Self::read_non_null::<AllVersions>(reader, cx, field)
        } else {
            Self::read_non_null::<V>(reader, cx, field)
        }
    }

    #[inline(always)]
    fn read_nullable<V: VersionSet>(
        reader: &mut Reader<'a>,
        cx: Context,
        field: FieldId,
    ) -> Option<Self> {
        if Self::IS_OF_NUMBERS
            && let Some(elements) = shortcut!(reader.short_array(T::SIZE, cx))
        {
            return Some(Self::from_wire::<V>(elements));
        }
        reader.apart(|reader| Self::read_any::<V>(reader, cx, field))
    }

    #[inline(always)]
    fn write<V: VersionSet>(&self, writer: &mut Writer<'_>, cx: Context, field: FieldId) {
        Self::write_nullable::<V>(Some(self), writer, cx, field);
    }

    #[inline(always)]
    fn write_nullable<V: VersionSet>(
        this: Option<&Self>,
        writer: &mut Writer<'_>,
        cx: Context,
        field: FieldId,
    ) {
        if let Some(Self::Items(items)) = this
            && let Some(()) = shortcut!(Self::write_in_place::<V>(items, writer, cx, field))
        {
            return;
        }
        if const { !V::IS_PINNED || T::SIZE != 0 } {
            return writer.apart(|writer| Self::write_any(this, writer, cx, field));
        }
        // Inlined, so that the constants in the caller's elements fold away.
        match this {
            Some(Self::Items(items)) => {
                writer.count::<V>(Some(items.len()), cx, field);
                Self::write_items::<V>(items, writer, cx.element(), field);
            }
            Some(Self::Encoded(encoded)) => writer.apart(|writer| encoded.write(writer, cx, field)),
            None => writer.count::<V>(None, cx, field),
        }
    }

    #[inline(always)]
    fn read_next(fields: &mut Reading<'_, 'a>) -> Self {
        Self::read_next_nullable(fields).unwrap_or(Self::EMPTY)
    }

    #[inline(always)]
    fn read_next_nullable(fields: &mut Reading<'_, 'a>) -> Option<Self> {
        if T::SIZE != 0 { Self::read_numbers(fields) } else { fields.array() }
    }

    #[inline(always)]
    fn write_next(&self, fields: &mut Writing<'_, '_>) {
        fields.array(Some(self));
    }

    #[inline(always)]
    fn write_next_nullable(this: &Option<Self>, fields: &mut Writing<'_, '_>) {
        fields.array(this.as_ref());
    }

    fn is(&self, other: &Self) -> bool {
        self.len() == other.len() && self.iter().zip(other.iter()).all(|(a, b)| a.is(&b))
    }

    #[inline(always)]
    fn is_default(&self, _: &FieldSchema) -> bool {
        self.is_empty()
    }
}

/// A field that can be null. `None` stands for null. In versions in which the field cannot be null, encoding
/// `None` is an error.
impl<'a, T: FieldType<'a>> FieldType<'a> for Option<T> {
    const TYPE: Type = T::TYPE.option();
    const DEFAULT: Self = Some(T::DEFAULT);
    const SIZE: usize = 0;
    type Leaf = T::Leaf;
    type With<'b> = Option<T::With<'b>>;

    #[inline(always)]
    fn read<V: VersionSet>(reader: &mut Reader<'a>, cx: Context, field: FieldId) -> Self {
        T::read_nullable::<V>(reader, cx, field)
    }

    #[inline(always)]
    fn write<V: VersionSet>(&self, writer: &mut Writer<'_>, cx: Context, field: FieldId) {
        T::write_nullable::<V>(self.as_ref(), writer, cx, field);
    }

    fn is(&self, default: &Self) -> bool {
        match (self, default) {
            (Some(value), Some(default)) => value.is(default),
            (None, None) => true,
            _ => false,
        }
    }

    #[inline(always)]
    fn read_next(fields: &mut Reading<'_, 'a>) -> Self {
        T::read_next_nullable(fields)
    }

    #[inline(always)]
    fn write_next(&self, fields: &mut Writing<'_, '_>) {
        T::write_next_nullable(self, fields);
    }

    #[inline(always)]
    fn default_of(row: &FieldSchema) -> Self {
        if row.default().is_null() { None } else { Self::DEFAULT }
    }

    #[inline(always)]
    fn is_default(&self, row: &FieldSchema) -> bool {
        match self {
            Some(value) => !row.default().is_null() && value.is_default(row),
            None => row.default().is_null(),
        }
    }
}
