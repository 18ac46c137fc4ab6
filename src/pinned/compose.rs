//! Structures that consist only of the fields that a program names.

use super::{Source, SourceOf};
use crate::message::{AsMessage, FieldType, Message, Overrides, Writing};
use crate::schema::FieldId;
use crate::wire::{AnyVersion, Context, VersionSet, Writer};
use core::marker::PhantomData;

/// Builds a message or structure from only the fields that you name. Encode the result with [`Pinned`](crate::Pinned),
/// or send it over a [connection](crate::AsMessage).
///
/// The syntax is that of a struct expression, with the fields in any order. The value of a field can be any
/// [`Source`](crate::pinned::Source) of the field's type. Do not write `..Default::default()`: the fields that you
/// leave out are encoded with their defaults. They take no memory, and need no checks during encoding.
///
/// Unlike a struct expression, the macro does not coerce references. Write `name.as_str()` instead of `&name`,
/// `b"abc".as_slice()` instead of `b"abc"`, and `Array::Items(&items)` for a slice or vector.
/// An empty array is `Array::EMPTY`, since the compiler cannot infer the type of `[]`.
///
/// ```
/// use kafka_codec::api::metadata::{MetadataRequest, MetadataRequestTopic};
/// use kafka_codec::pinned::{self, Nullable};
/// use kafka_codec::{Pinned, compose};
///
/// # fn main() -> kafka_codec::Result<()> {
/// let topics = "a,b".split(',').map(|name| compose!(MetadataRequestTopic { name: Some(name) }));
/// let request = compose!(MetadataRequest { topics: Nullable(Some(pinned::from_iter(topics))) });
///
/// let mut buffer = [0; 16];
/// let len = Pinned::<MetadataRequest<'_>, 4>::NEWEST.encode(request, &mut buffer)?;
/// assert_eq!(buffer[..len], *b"\0\0\0\x02\0\x01a\0\x01b\x01");
/// # Ok(())
/// # }
/// ```
///
/// A value of another type does not compile, and the first error points at its field:
///
/// ```compile_fail,E0277
/// # use kafka_codec::{Pinned, compose, api::fetch::*};
/// let request = compose!(FetchRequest { topics: [compose!(FetchPartition { partition: 1 })] });
/// Pinned::<FetchRequest<'_>, 12>::NEWEST.encode(request, &mut [0; 64]);
/// ```
///
/// Neither does a field that is named twice:
///
/// ```compile_fail,E0025
/// # use kafka_codec::{compose, api::fetch::*};
/// compose!(FetchRequest { min_bytes: 1, min_bytes: 2 });
/// ```
///
/// A tagged field does not compile either. To set one, write the structure that contains it as an ordinary struct.
///
/// ```compile_fail,E0080
/// # use kafka_codec::{compose, api::fetch::*};
/// compose!(FetchRequest { cluster_id: Some("west") });
/// ```
#[macro_export]
macro_rules! compose {
    // As an `ident`, a field without a value would lose its place in the compiler's errors.
    ($name:path { $($field:tt $(: $value:expr)?),* $(,)? }) => {
        $crate::pinned::Composed::<$name, ()>::__new(|$name { $($field: _,)* .. }| {})
            $( .__with(
                $crate::pinned::Composed::<$name, ()>::__field::<{ <$name>::$field.id().index() }, _>(
                    |structure| &structure.$field,
                ),
                $crate::compose!(@value $field $($value)?),
            ) )*
    };
    ($name:path { $($field:ident $(: $value:expr)?,)* .. $($base:tt)* }) => {
        ::core::compile_error!("`compose!` takes no `..`: the fields that are not named have their defaults")
    };
    (@value $field:tt) => { $field };
    (@value $field:tt $value:expr) => { $value };
}

/// The structure `S` with only some of its fields. [`compose!`](crate::compose!) creates it.
#[derive(Clone)]
#[must_use]
pub struct Composed<S, O> {
    overrides: O,
    structure: PhantomData<S>,
}

impl<S> Composed<S, ()> {
    /// `_names` has a pattern with the named fields, so that the compiler refuses a repeated one.
    #[doc(hidden)]
    #[inline(always)]
    pub fn __new(_names: fn(S)) -> Self {
        Self { overrides: (), structure: PhantomData }
    }

    /// Returns the field at `INDEX`, without a source. `_select` only tells the compiler its type.
    // If `__with` took the closure itself, the compiler would infer the type of the field from the source. With explicit
    // generic arguments, its errors would point at the whole macro instead of the source.
    #[doc(hidden)]
    #[inline(always)]
    pub fn __field<const INDEX: u8, T>(_select: fn(&S) -> &T) -> Override<INDEX, T, (), ()> {
        Override { source: (), others: (), field: PhantomData }
    }
}

impl<'a, S: FieldType<'a>, O> Composed<S, O> {
    /// Adds a field with its source.
    #[doc(hidden)]
    #[inline(always)]
    pub fn __with<const INDEX: u8, T, X: SourceOf<T>>(
        self,
        Override { field, .. }: Override<INDEX, T, (), ()>,
        source: X,
    ) -> Composed<S, Override<INDEX, T, X, O>> {
        // Tagged fields are written twice, first to find their size. A source can be written only once.
        #[expect(clippy::indexing_slicing, reason = "only evaluated at compile time")]
        const {
            let row = S::TYPE.structure().fields[INDEX as usize];
            assert!(row.tag().is_none(), "`compose!` cannot set a tagged field: use the struct");
        }
        let overrides = Override { source, others: self.overrides, field };
        Composed { overrides, structure: PhantomData }
    }
}

impl<S, O> SourceOf<S> for Composed<S, O> {}

impl<'a, S: FieldType<'a>, O: Overrides<V>, V: VersionSet> Source<S, V> for Composed<S, O> {
    #[inline(always)]
    fn write_value(&mut self, writer: &mut Writer<'_>, cx: Context, field: FieldId) {
        S::DEFAULT.write_fields::<V>(&mut self.overrides, writer, cx, field);
    }
}

impl<'a, M: Message<'a>, O: Overrides<AnyVersion> + Clone> AsMessage<'a> for Composed<M, O> {
    type Message = M;

    fn write_body(&self, writer: &mut Writer<'_>, cx: Context) {
        Source::<M, AnyVersion>::write_value(&mut self.clone(), writer, cx, FieldId::NONE);
    }
}

/// A list of fields: the one at `INDEX`, which has the type `T` and the source `X`, and the others in `O`.
#[doc(hidden)]
#[derive(Clone)]
pub struct Override<const INDEX: u8, T, X, O> {
    source: X,
    others: O,
    field: PhantomData<T>,
}

impl<const INDEX: u8, T, X: Source<T, V>, O: Overrides<V>, V: VersionSet> Overrides<V>
    for Override<INDEX, T, X, O>
{
    #[inline(always)]
    fn write(&mut self, index: u8, fields: &mut Writing<'_, '_>) -> bool {
        if index == INDEX {
            self.source.write_field(fields);
            true
        } else {
            self.others.write(index, fields)
        }
    }
}
