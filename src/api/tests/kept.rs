//! The containers that capture each type of field without a bound. `implement_kept!` adds those of the structures.

use crate::message::{Array, FieldType, Records, Uuid};
use std::{string::String, vec::Vec};

/// The type of a field.
pub(crate) trait Kept {
    type Container;

    /// Returns `true` if `kept` has the same value, apart from unknown tagged fields.
    fn equals(&self, kept: &Self::Container) -> bool;
}

macro_rules! values { ($($field:ty: $container:ty, |$value:ident, $kept:ident| $equals:expr;)*) => { $(
    impl Kept for $field {
        type Container = $container;

        fn equals(&self, $kept: &$container) -> bool {
            let $value = self;
            $equals
        }
    }
)* } }
values! {
    &str: String, |value, kept| value == kept;
    &[u8]: Vec<u8>, |value, kept| value == kept;
    Records<'_>: Vec<u8>, |value, kept| value.0 == kept;
}

macro_rules! numbers { ($($number:ty)*) => { values! { $($number: $number, |value, kept| value.is(kept);)* } } }
numbers! { bool i8 i16 u16 i32 u32 i64 f64 Uuid }

impl<T: Kept> Kept for Option<T> {
    type Container = Option<T::Container>;

    fn equals(&self, kept: &Self::Container) -> bool {
        match (self, kept) {
            (Some(value), Some(kept)) => value.equals(kept),
            _ => self.is_none() && kept.is_none(),
        }
    }
}

impl<'a, T: Kept + FieldType<'a>> Kept for Array<'a, T> {
    type Container = Vec<T::Container>;

    fn equals(&self, kept: &Self::Container) -> bool {
        let mut elements = self.iter();
        self.len() == kept.len()
            && kept.iter().all(|kept| elements.next().is_some_and(|element| element.equals(kept)))
            && elements.next().is_none()
    }
}
