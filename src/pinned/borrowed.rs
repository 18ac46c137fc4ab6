//! Lets [`compose!`](crate::compose!) take references to slices and heapless containers.

use super::tagged::Suits;
use super::{Nullable, Source, SourceOf};
use crate::message::{Array, Records};
use crate::schema::{FieldId, FieldSchema};
use crate::wire::{Context, VersionSet, Writer};
use core::marker::PhantomData;
use heapless::LenType;
use heapless::string::{StringInner, StringStorage};
use heapless::vec::{VecInner, VecStorage};

/// A value that `compose!` takes for a field of the type `T`. `K` is either [`AsIs`] or [`Converted`].
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be encoded as `{T}`",
    label = "this field needs `{T}`",
    note = "for an `Option`, wrap a value in `Some(..)`, and any other source in `Nullable(Some(..))`",
    note = "for an `Array`, wrap an iterator in `pinned::from_iter(..)`",
    note = "pass a heapless container by reference, and any other with `.as_str()` or `.as_slice()`",
    note = "a tagged field takes only its own type, or a reference such as `&[a, b]` or `&container`"
)]
pub trait ValueOf<T, K, const IS_TAGGED: bool> {}

/// Marks a value that is a [`Source`].
#[derive(Clone)]
pub struct AsIs;

/// Marks a value that is [`Borrowed`].
#[derive(Clone)]
pub struct Converted;

impl<T, X, const IS_TAGGED: bool> ValueOf<T, AsIs, IS_TAGGED> for X where
    X: SourceOf<T> + Suits<T, IS_TAGGED>
{
}

// With one `impl` for all that is `Borrowed`, the compiler's error for a wrong element would name only its array.
macro_rules! converted { ($($value:ty),*) => { $(
    impl<T, C: ?Sized, const IS_TAGGED: bool> ValueOf<T, Converted, IS_TAGGED> for $value where Self: Borrowed<T> {}
)* } }
converted!(&C, Option<&C>, Nullable<&C>);

/// Makes the compiler choose [`AsIs`] wherever that is possible.
///
/// `None` or `Some(x.into())` could be of either kind, so the compiler could not infer their types. `compose!` therefore calls
/// `__settle`. While `K` is open, both methods match, and the one that takes `self` has precedence.
pub struct Kind<K>(PhantomData<K>);

impl Kind<AsIs> {
    pub fn __settle(self) {}
}

impl Kind<Converted> {
    pub fn __settle(&self) {}
}

/// A reference, or an optional one, that converts to a source of a `T`.
pub trait Borrowed<T>: Copy {
    /// The source, which has to suit tagged fields too.
    type Source: Suits<T, true>;

    /// Returns the source.
    fn source(self) -> Self::Source;
}

impl<'a, L: LenType, S: StringStorage + ?Sized> Borrowed<&'a str> for &'a StringInner<L, S> {
    type Source = &'a str;

    #[inline(always)]
    fn source(self) -> &'a str {
        self
    }
}

impl<'a> Borrowed<&'a [u8]> for &'a [u8] {
    type Source = Self;

    #[inline(always)]
    fn source(self) -> Self {
        self
    }
}

impl<'a> Borrowed<Records<'a>> for &'a [u8] {
    type Source = Records<'a>;

    #[inline(always)]
    fn source(self) -> Records<'a> {
        Records(self)
    }
}

impl<'e, T, E> Borrowed<Array<'_, T>> for &'e [E]
where
    &'e E: SourceOf<T>,
{
    type Source = Slice<'e, E>;

    #[inline(always)]
    fn source(self) -> Slice<'e, E> {
        Slice(self)
    }
}

macro_rules! like_slices { ($([$($generics:tt)*] $container:ty;)*) => { $(
    impl<'e, T, E, $($generics)*> Borrowed<T> for &'e $container
    where
        &'e [E]: Borrowed<T>,
    {
        type Source = <&'e [E] as Borrowed<T>>::Source;

        #[inline(always)]
        fn source(self) -> Self::Source {
            self.as_slice().source()
        }
    }
)* } }
like_slices! {
    [const N: usize] [E; N];
    [L: LenType, S: VecStorage<E> + ?Sized] VecInner<E, L, S>;
}

macro_rules! nullable { ($([$($generics:tt)*] $value:ty, |$this:ident| $option:expr;)*) => { $(
    impl<'c, T, $($generics)*> Borrowed<Option<T>> for $value
    where
        &'c C: Borrowed<T>,
    {
        type Source = Nullable<<&'c C as Borrowed<T>>::Source>;

        #[inline(always)]
        fn source($this) -> Self::Source {
            Nullable($option.map(Borrowed::source))
        }
    }
)* } }
nullable! {
    [C: ?Sized] Option<&'c C>, |self| self;
    [C: ?Sized] Nullable<&'c C>, |self| self.0;
    [C] &'c Option<C>, |self| self.as_ref();
}

/// An array whose elements are encoded by reference.
pub struct Slice<'e, E>(&'e [E]);

impl<T, E> SourceOf<Array<'_, T>> for Slice<'_, E> {}
impl<T, E> Suits<Array<'_, T>, true> for Slice<'_, E> {}

impl<'e, T, E, V: VersionSet> Source<Array<'_, T>, V> for Slice<'e, E>
where
    &'e E: Source<T, V>,
{
    #[inline(always)]
    fn write_value(&mut self, writer: &mut Writer<'_>, cx: Context, field: FieldId) {
        writer.count::<V>(Some(self.0.len()), cx, field);
        for mut element in self.0 {
            element.write_value(writer, cx.element(), field);
        }
    }

    #[inline(always)]
    fn __is_default(&mut self, _: &FieldSchema) -> bool {
        self.0.is_empty()
    }
}
