//! Looks up the fields of a structure, for [`Reading`](super::Reading), [`Passing`](super::Passing) and
//! [`Writing`](super::Writing). The code that the definition macros generate consists of calls to these three.
//!
//! Adjacent fields of fixed size are read together, as one run of bytes. The fast variant also writes them so.

use super::FieldType;
use crate::schema::{FieldId, FieldSchema, StructSchema};
use crate::wire::{Context, VersionSet};

/// The next field to read or write.
pub(super) struct Next {
    pub(super) row: &'static FieldSchema,
    /// `false` for tagged fields, and for fields that this version lacks.
    pub(super) is_there: bool,
    pub(super) cx: Context,
    pub(super) field: FieldId,
}

impl Next {
    /// Returns the field at `index`. The compiler computes all of it that does not depend on the version.
    #[inline(always)]
    pub(super) fn new<V: VersionSet>(
        of: &'static StructSchema,
        cx: Context,
        index: u8,
    ) -> Option<Self> {
        let row = of.row(index)?;
        let is_there = row.tag().is_none() && V::is_in(cx, row.versions());
        Some(Self { row, is_there, cx: V::of_field(cx, row), field: of.field_id(index) })
    }
}

/// Returns the schema of the structure `S`, without its names and the structures in it.
#[inline(always)]
pub const fn schema<'a, S: FieldType<'a>>() -> &'static StructSchema {
    // A constant, since the compiler cannot read a `static` of another crate without LTO.
    const { &S::TYPE.structure().with_fields(S::TYPE.structure().fields) }
}
