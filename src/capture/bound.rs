//! The capacities of the containers in a capture, as constant data.
//!
//! A `const fn` cannot call the methods of a trait. So each type describes itself in a [`Bound`], which functions
//! walk together with the schema.

use super::{Capture, CapturedTaggedFields, TruncatedString, TruncatedVec};
use crate::message::Uuid;
use core::marker::PhantomData;
use heapless::{LenType, String, Vec};

/// The capacity of a type, and the bounds of its contents.
#[derive(Clone, Copy)]
pub struct Bound {
    capacity: Option<usize>,
    element: Option<&'static Bound>,
    /// The kept fields of a structure, each with its index in the schema.
    fields: &'static [(u8, Bound)],
}

impl Bound {
    /// The bound of a number, and of a field that is not kept. Such a field is written with its default, which
    /// contains no bytes and no elements.
    pub(crate) const EMPTY: Self = Self { capacity: Some(0), element: None, fields: &[] };

    /// The bound of a type that may contain any number of bytes or elements.
    pub(super) const NONE: Self = Self { capacity: None, ..Self::EMPTY };

    /// Returns the bound of a structure that keeps the fields with these indices.
    pub const fn structure(fields: &'static [(u8, Bound)]) -> Self {
        Self { fields, ..Self::EMPTY }
    }

    const fn container(capacity: usize, element: &'static Bound) -> Self {
        Self { capacity: Some(capacity), element: Some(element), ..Self::EMPTY }
    }

    /// Returns the maximum number of bytes or elements, or `None` if there is no maximum.
    pub(crate) const fn capacity(&self) -> Option<usize> {
        self.capacity
    }

    /// Returns the bound of each element of an array. For unknown tagged fields, returns the bound of all their
    /// values together.
    pub(crate) const fn element(&self) -> &'static Self {
        match self.element {
            Some(element) => element,
            None => &Self::EMPTY,
        }
    }

    /// Returns the bound of the field at `index`, or `None` if the structure does not keep that field.
    pub(crate) const fn field(&self, index: u8) -> Option<&'static Self> {
        let mut rest = self.fields;
        while let [(kept, bound), tail @ ..] = rest {
            if *kept == index {
                return Some(bound);
            }
            rest = tail;
        }
        None
    }
}

/// A type whose [`Bound`] is known.
pub trait Bounded {
    /// The bound of the type.
    const BOUND: Bound;
}

macro_rules! plain { ($($t:ty),*) => { $(
    impl Bounded for $t {
        const BOUND: Bound = Bound::EMPTY;
    }
)* } }
plain!(bool, i8, u8, i16, u16, i32, u32, i64, f64, Uuid);

impl<C: Capture> Bounded for C {
    const BOUND: Bound = C::__BOUND;
}

impl<T: Bounded> Bounded for Option<T> {
    const BOUND: Bound = T::BOUND;
}

impl<const N: usize, LenT: LenType> Bounded for String<N, LenT> {
    const BOUND: Bound = Bound::container(N, &Bound::EMPTY);
}

impl<const N: usize> Bounded for TruncatedString<N> {
    const BOUND: Bound = String::<N>::BOUND;
}

impl<T: Bounded, const N: usize, LenT: LenType> Bounded for Vec<T, N, LenT> {
    const BOUND: Bound = Bound::container(N, &T::BOUND);
}

impl<T: Bounded, const N: usize> Bounded for TruncatedVec<T, N> {
    const BOUND: Bound = Vec::<T, N>::BOUND;
}

impl<const N: usize, const BYTES: usize> Bounded for CapturedTaggedFields<N, BYTES> {
    const BOUND: Bound = Bound::container(N, &Vec::<u8, BYTES>::BOUND);
}

#[cfg(feature = "std")]
impl Bounded for std::string::String {
    const BOUND: Bound = Bound::NONE;
}

#[cfg(feature = "std")]
impl<T: Bounded> Bounded for std::vec::Vec<T> {
    const BOUND: Bound = Bound { element: Some(&T::BOUND), ..Bound::NONE };
}

/// Has the bound of any type `T` in its constant `BOUND`.
///
/// The compiler takes the inherent constant if `T` is `Bounded`, and that of [`Unbounded`] otherwise. So a field of
/// a wrong type causes no further error, and a type with its own [`CaptureField`](super::CaptureField) compiles.
pub struct BoundOf<T>(PhantomData<T>);

impl<T: Bounded> BoundOf<T> {
    /// The bound of `T`.
    pub const BOUND: Bound = T::BOUND;
}

/// The fallback of [`BoundOf`].
pub trait Unbounded {
    /// A bound without a maximum.
    const BOUND: Bound = Bound::NONE;
}

impl<T> Unbounded for BoundOf<T> {}
