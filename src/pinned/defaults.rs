//! Lets `compose!` refuse to leave out a required field.
//!
//! For each of a structure's first fields, the macro names the function `check` of a type that says whether the program has named
//! the field. The table in `api` gives some of these types a `check` whose bound is never met, and the compiler prefers that to
//! the one of [`Unlisted`]. The choice goes by the type of the structure, since its id is only a hash. Unlike a panic in a
//! constant, an unmet bound also fails `cargo check`.

use crate::schema::FieldId;
use core::marker::PhantomData;

/// The number of fields in each structure that `compose!` checks. The macro lists their indexes.
pub(crate) const CHECKED_FIELDS: u8 = 8;

/// The field at `INDEX` in a composed `S`.
pub struct ComposedField<S, const INDEX: u8, const IS_NAMED: bool>(PhantomData<S>);

/// A field that is named, or not in the table.
pub trait Unlisted {
    /// Accepts any `T`.
    fn check<T>() {}
}

impl<S, const INDEX: u8, const IS_NAMED: bool> Unlisted for ComposedField<S, INDEX, IS_NAMED> {}

/// Returns `true` if the field at `index` is among the `named` fields of a structure.
pub const fn is_named(index: u8, named: &[FieldId]) -> bool {
    matches!(named, [first, ..] if first.structure().field(index).is_among(named))
}
