//! The values that a field of a composed structure can have.

use super::tagged::Suits;
use crate::error::Result;
use crate::message::{Array, FieldType, Records, Writing, write_bytes};
use crate::schema::{FieldId, FieldSchema};
use crate::wire::{Context, Extent, VersionSet, Writer};
use core::marker::PhantomData;
use heapless::LenType;
use heapless::string::{StringInner, StringStorage};
use heapless::vec::{VecInner, VecStorage};

/// A value that can be encoded as a `T`. `V` is the [`Pinned`](super::Pinned) type that encodes it.
///
/// | `T` | Sources besides `T` and `&T` |
/// |---|---|
/// | a message or structure | [`compose!`](crate::compose!), or a reference to a struct of [`capture!`](crate::capture!) |
/// | [`Array`] | `[a, b, c]`, [`from_iter`] and [`from_fn`], whose elements are sources again |
/// | `&[u8]`, [`Records`] | [`in_place`]; a [`gap`](super::gap()) in a message that may have gaps |
/// | `&str` | [`StrBytes`] |
/// | `Option` | [`Nullable`], around any of the above |
///
/// If the version lacks a field that is not ignorable, encoding fails with [`NotInVersion`](crate::ErrorKind::NotInVersion) unless
/// the source is the field's default. An array without elements counts as an empty [`Array`], however it is given, and a `Nullable`
/// counts as its content. The other sources in the table never count as the default, even if they are empty.
///
/// A reference to a `heapless::String` or a `heapless::Vec<u8>` counts as its `&str` or `&[u8]`. The fields of `compose!` take
/// [further references](crate::compose!#heapless-containers-and-slices).
///
/// The items of this trait are not for programs.
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be encoded as `{T}`",
    note = "pass a reference to a struct, or the result of `compose!`",
    note = "a `gap` or `large_batch` needs `upload`, `request_parts` or `response_parts`"
)]
pub trait Source<T, V: VersionSet>: SourceOf<T> {
    /// Writes the value. Called at most once, unless the source suits a tagged field.
    #[doc(hidden)]
    fn write_value(&mut self, writer: &mut Writer<'_>, cx: Context, field: FieldId);

    /// Writes the value as the next field of a structure.
    #[doc(hidden)]
    #[inline(always)]
    fn write_field(&mut self, fields: &mut Writing<'_, '_>) {
        if let Some((writer, cx, field)) = fields.enter::<V>(|row| self.__is_default(row)) {
            self.write_value(writer, cx, field);
        }
    }

    /// Returns `true` if the value is known to be the default of the field `row`. This may use the source up, unless it suits a
    /// tagged field.
    #[doc(hidden)]
    #[inline(always)]
    fn __is_default(&mut self, _row: &FieldSchema) -> bool {
        false
    }
}

/// A value that is a [`Source`] of a `T` in some versions.
///
/// `compose!` does not know the versions, and requires this trait of each value. So the compiler reports a wrong type
/// at its field, and not only at the call that encodes the whole message.
#[doc(hidden)]
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be encoded as `{T}`",
    label = "this field needs `{T}`",
    note = "for an `Option`, wrap a value in `Some(..)`, and any other source in `Nullable(Some(..))`",
    note = "for an `Array`, wrap an iterator in `pinned::from_iter(..)`",
    note = "pass a heapless container by reference, and any other with `.as_str()` or `.as_slice()`"
)]
pub trait SourceOf<T> {}

macro_rules! values { ($($value:ty),*) => { $(
    impl<'a, T: FieldType<'a>> SourceOf<T> for $value {}
    impl<'a, T: FieldType<'a>> Suits<T, true> for $value {}

    impl<'a, T: FieldType<'a>, V: VersionSet> Source<T, V> for $value {
        #[inline(always)]
        fn write_value(&mut self, writer: &mut Writer<'_>, cx: Context, field: FieldId) {
            T::write::<V>(self, writer, cx, field);
        }

        #[inline(always)]
        fn write_field(&mut self, fields: &mut Writing<'_, '_>) {
            fields.field::<V, T>(self);
        }

        #[inline(always)]
        fn __is_default(&mut self, row: &FieldSchema) -> bool {
            T::is_default(self, row)
        }
    }
)* } }
values!(T, &T);

// These are sources, and not only `Borrowed`, so that they can be the elements of any array.
macro_rules! containers { ($($container:ty, $storage:path => $value:ty;)*) => { $(
    impl<L: LenType, S: $storage + ?Sized> SourceOf<$value> for &$container {}
    impl<L: LenType, S: $storage + ?Sized> Suits<$value, true> for &$container {}

    impl<L: LenType, S: $storage + ?Sized, V: VersionSet> Source<$value, V> for &$container {
        #[inline(always)]
        fn write_value(&mut self, writer: &mut Writer<'_>, cx: Context, field: FieldId) {
            let value: $value = self;
            value.write::<V>(writer, cx, field);
        }

        #[inline(always)]
        fn __is_default(&mut self, row: &FieldSchema) -> bool {
            let value: $value = self;
            value.is_default(row)
        }
    }
)* } }
containers! {
    StringInner<L, S>, StringStorage => &str;
    VecInner<u8, L, S>, VecStorage<u8> => &[u8];
}

impl<T, X: SourceOf<T>, const N: usize> SourceOf<Array<'_, T>> for [X; N] {}

impl<T, X: Source<T, V>, V: VersionSet, const N: usize> Source<Array<'_, T>, V> for [X; N] {
    #[inline(always)]
    fn write_value(&mut self, writer: &mut Writer<'_>, cx: Context, field: FieldId) {
        writer.count::<V>(Some(N), cx, field);
        for element in self {
            element.write_value(writer, cx.element(), field);
        }
    }

    #[inline(always)]
    fn __is_default(&mut self, _: &FieldSchema) -> bool {
        N == 0
    }
}

/// Returns an array whose elements come from an iterator. The iterator need not know its length.
#[inline(always)]
pub fn from_iter<I: IntoIterator>(elements: I) -> FromIter<I::IntoIter> {
    FromIter(elements.into_iter())
}

/// The array that [`from_iter`] returns.
#[derive(Clone)]
#[must_use]
pub struct FromIter<I>(I);

impl<T, I: Iterator<Item: SourceOf<T>>> SourceOf<Array<'_, T>> for FromIter<I> {}

impl<T, I: Iterator<Item: Source<T, V>>, V: VersionSet> Source<Array<'_, T>, V> for FromIter<I> {
    #[inline(always)]
    fn write_value(&mut self, writer: &mut Writer<'_>, cx: Context, field: FieldId) {
        let mut array = from_fn(|array| {
            for element in &mut self.0 {
                array.push(element);
            }
        });
        Source::<Array<'_, T>, V>::write_value(&mut array, writer, cx, field);
    }

    #[inline(always)]
    fn __is_default(&mut self, _: &FieldSchema) -> bool {
        self.0.next().is_none()
    }
}

/// Returns an array whose elements `fill` pushes while the message is encoded.
///
/// Unlike those of an iterator, each element can borrow state that changes between elements. If the version lacks the field, `fill`
/// may still be called, to find out whether an element would be lost.
///
/// ```
/// use kafka_codec::api::delete_groups::DeleteGroupsRequest;
/// use kafka_codec::{Pinned, compose, pinned};
///
/// let groups_names = pinned::from_fn(|names| {
///     for digit in b'1'..=b'3' {
///         names.push(pinned::StrBytes(&[b'g', digit]));
///     }
/// });
/// let request = compose!(DeleteGroupsRequest { groups_names });
/// let mut buffer = [0; 11];
/// Pinned::<DeleteGroupsRequest<'_>, 2>::NEWEST.encode(request, &mut buffer)?;
/// assert_eq!(buffer, *b"\x04\x03g1\x03g2\x03g3\0");
/// # Ok::<(), kafka_codec::Error>(())
/// ```
#[inline(always)]
pub fn from_fn<T, V, F: FnMut(&mut ArrayWriter<'_, '_, T, V>)>(fill: F) -> FromFn<F> {
    FromFn(fill)
}

/// The array that [`from_fn`] returns.
#[derive(Clone)]
#[must_use]
pub struct FromFn<F>(F);

impl<T, F> SourceOf<Array<'_, T>> for FromFn<F> {}

impl<T, V: VersionSet, F: FnMut(&mut ArrayWriter<'_, '_, T, V>)> Source<Array<'_, T>, V>
    for FromFn<F>
{
    #[inline(always)]
    fn write_value(&mut self, writer: &mut Writer<'_>, cx: Context, field: FieldId) {
        writer.deferred(Extent::array(0), cx, field, |writer| {
            let first_gap = V::HAS_GAPS.then(|| writer.gap_count());
            let output = Some(Output { writer, cx, field });
            let count = ArrayWriter::count(output, &mut self.0);
            if let Some(first) = first_gap {
                writer.move_gaps(first, count, cx);
            }
            count
        });
    }

    #[inline(always)]
    fn __is_default(&mut self, _: &FieldSchema) -> bool {
        ArrayWriter::count(None, &mut self.0) == 0
    }
}

/// Writes the elements of an array for [`from_fn`].
pub struct ArrayWriter<'w, 'b, T, V> {
    /// `None` if the version lacks the array, whose elements are then only counted.
    output: Option<Output<'w, 'b>>,
    count: usize,
    types: PhantomData<(T, V)>,
}

/// The place of an array in a message.
struct Output<'w, 'b> {
    writer: &'w mut Writer<'b>,
    cx: Context,
    field: FieldId,
}

impl<'w, 'b, T, V: VersionSet> ArrayWriter<'w, 'b, T, V> {
    /// Lets `fill` push its elements to `output`, and returns their number.
    #[inline(always)]
    fn count(output: Option<Output<'w, 'b>>, fill: &mut impl FnMut(&mut Self)) -> usize {
        let mut array = Self { output, count: 0, types: PhantomData };
        fill(&mut array);
        array.count
    }

    /// Writes an element. If that fails, [`Pinned::encode`](super::Pinned::encode) returns the error.
    #[inline(always)]
    pub fn push(&mut self, mut element: impl Source<T, V>) {
        if let Some(Output { writer, cx, field }) = &mut self.output {
            element.write_value(writer, V::narrow(*cx).element(), *field);
        }
        self.count += 1;
    }
}

/// Returns bytes or records that `fill` writes straight into the buffer of the message.
///
/// `fill` gets the rest of the buffer, writes to its start, and returns the number of bytes. It has to leave room
/// for the rest of the message, and in flexible versions for up to 4 more bytes of the length.
///
/// If `fill` fails, encoding fails with the same kind of error. The size in a
/// [`BufferTooSmall`](crate::ErrorKind::BufferTooSmall) becomes part of the size that the message needs. To find that
/// size, `fill` is called even if the buffer is already full. [`encode_batch`](crate::record::encode_batch) reports
/// the size of its whole batch. A [`BatchBuilder`](crate::record::BatchBuilder) reports only the size up to the first
/// part that does not fit, so the message can then need more than the error says.
///
/// ```
/// use kafka_codec::api::produce::{PartitionProduceData, ProduceRequest, TopicProduceData};
/// use kafka_codec::pinned::{self, Nullable};
/// use kafka_codec::record::{BatchOptions, Record, encode_batch};
/// use kafka_codec::{Pinned, compose};
///
/// let records = [Record { value: Some(b"21.5"), ..Default::default() }];
/// let batch = pinned::in_place(|room| encode_batch(BatchOptions::default(), records, room));
/// let partition = compose!(PartitionProduceData { index: 0, records: Nullable(Some(batch)) });
/// let topic = compose!(TopicProduceData { name: "readings", partition_data: [partition] });
/// let request = compose!(ProduceRequest { acks: -1, timeout_ms: 30_000, topic_data: [topic] });
/// assert_eq!(Pinned::<ProduceRequest<'_>, 7>::NEWEST.encode(request, &mut [0; 128]), Ok(106));
/// ```
#[inline(always)]
#[doc(alias = "producer")]
pub fn in_place<F: FnMut(&mut [u8]) -> Result<usize>>(fill: F) -> InPlace<F> {
    InPlace(fill)
}

/// The bytes or records that [`in_place`] returns.
#[derive(Clone)]
#[must_use]
pub struct InPlace<F>(F);

macro_rules! in_place { ($($bytes:ty),*) => { $(
    impl<F> SourceOf<$bytes> for InPlace<F> {}

    impl<F: FnMut(&mut [u8]) -> Result<usize>, V: VersionSet> Source<$bytes, V> for InPlace<F> {
        #[inline(always)]
        fn write_value(&mut self, writer: &mut Writer<'_>, cx: Context, field: FieldId) {
            writer.deferred(Extent::BYTES, cx, field, |writer| writer.fill(field, &mut self.0));
        }
    }
)* } }
in_place!(&[u8], Records<'_>);

/// A string given as bytes, such as one that a [`Decoder`](crate::Decoder) has returned. It is not checked to be UTF-8.
#[derive(Clone, Copy, Debug)]
pub struct StrBytes<'a>(pub &'a [u8]);

impl SourceOf<&str> for StrBytes<'_> {}

impl<V: VersionSet> Source<&str, V> for StrBytes<'_> {
    #[inline(always)]
    fn write_value(&mut self, writer: &mut Writer<'_>, cx: Context, field: FieldId) {
        write_bytes::<V>(Some(self.0), Extent::STRING, writer, cx, field);
    }
}

/// A source, or null, for a field whose type is an `Option`.
#[derive(Clone, Copy, Debug)]
pub struct Nullable<X>(pub Option<X>);

impl<T, X: SourceOf<T>> SourceOf<Option<T>> for Nullable<X> {}
impl<T, X: Suits<T, true>> Suits<Option<T>, true> for Nullable<X> {}

impl<'a, T: FieldType<'a>, X: Source<T, V>, V: VersionSet> Source<Option<T>, V> for Nullable<X> {
    #[inline(always)]
    fn write_value(&mut self, writer: &mut Writer<'_>, cx: Context, field: FieldId) {
        let Some(source) = &mut self.0 else {
            return T::write_nullable::<V>(None, writer, cx, field);
        };
        // A structure has no length that could stand for null, so a marker precedes it.
        if const { T::TYPE.of.is_some() && !T::TYPE.array } && cx.is_nullable() {
            writer.number([1]);
        }
        source.write_value(writer, cx.element(), field);
    }

    #[inline(always)]
    fn write_field(&mut self, fields: &mut Writing<'_, '_>) {
        if self.0.is_none() {
            fields.field::<V, Option<T>>(&None);
        } else if let Some((writer, cx, field)) =
            fields.enter::<V>(|row| Source::<Option<T>, V>::__is_default(self, row))
        {
            Source::<Option<T>, V>::write_value(self, writer, cx, field);
        }
    }

    #[inline(always)]
    fn __is_default(&mut self, row: &FieldSchema) -> bool {
        match &mut self.0 {
            Some(source) => !row.default().is_null() && source.__is_default(row),
            None => row.default().is_null(),
        }
    }
}
