//! Lets `compose!` warn about a field that it leaves out.
//!
//! For each of a structure's first fields, the macro reads `VERDICT.harmful_default` of a type that says whether the program has
//! named the field. The table in `api` gives some of these types a verdict whose member is deprecated, and the compiler prefers
//! that to the one of [`Unlisted`]. The choice goes by the type of the structure, since its id is only a hash. If the constant
//! itself were deprecated, the warning would begin with three lines of its path.

use crate::schema::FieldId;
use core::marker::PhantomData;

/// The number of fields in each structure that `compose!` checks. The macro lists their indexes.
pub(crate) const CHECKED_FIELDS: u8 = 8;

/// The field at `INDEX` in a composed `S`.
pub struct ComposedField<S, const INDEX: u8, const IS_NAMED: bool>(PhantomData<S>);

/// The verdict without a warning.
pub struct Harmless {
    /// Stands in for the deprecated member.
    pub harmful_default: (),
}

/// A field that is named, or not in the table.
pub trait Unlisted {
    /// Carries no warning.
    const VERDICT: Harmless = Harmless { harmful_default: () };
}

impl<S, const INDEX: u8, const IS_NAMED: bool> Unlisted for ComposedField<S, INDEX, IS_NAMED> {}

/// Returns `true` if the field at `index` is among the `named` fields of a structure.
pub const fn is_named(index: u8, named: &[FieldId]) -> bool {
    matches!(named, [first, ..] if first.structure().field(index).is_among(named))
}
