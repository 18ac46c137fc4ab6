//! Looks up the fields of a structure, for [`Reading`](super::Reading) and [`Writing`](super::Writing). The code
//! that the definition macros generate consists of calls to these two.
//!
//! On targets where the code is built for speed, adjacent fields of fixed size are read and written together,
//! as one run of bytes.

use super::FieldType;
use crate::schema::{FieldId, FieldSchema, StructSchema};
use crate::wire::{AllVersions, Context, VersionSet};

/// The next field to read or write.
pub(super) struct Next {
    pub(super) row: &'static FieldSchema,
    /// `false` for tagged fields, and for fields that this version lacks.
    pub(super) is_there: bool,
    pub(super) cx: Context,
    pub(super) field: FieldId,
}

impl Next {
    /// Returns the field at `index`. For pinned versions, the compiler computes the result.
    #[inline(always)]
    pub(super) fn new<V: VersionSet>(
        of: &'static StructSchema,
        cx: Context,
        index: u8,
    ) -> Option<Self> {
        if V::IS_PINNED { Self::look_up::<V>(of, cx, index) } else { Self::shared(of, cx, index) }
    }

    tuned! {
        fn shared(of: &'static StructSchema, cx: Context, index: u8) -> Option<Self> {
            Self::look_up::<AllVersions>(of, cx, index)
        }
    }

    #[inline(always)]
    fn look_up<V: VersionSet>(of: &'static StructSchema, cx: Context, index: u8) -> Option<Self> {
        let row = of.row(index)?;
        let is_there = row.tag().is_none() && V::is_in(cx, row.versions());
        Some(Self { row, is_there, cx: V::of_field(cx, row), field: of.field_id(index) })
    }
}

/// Returns the schema of the structure `S`.
#[inline(always)]
pub(super) const fn schema<'a, V: VersionSet, S: FieldType<'a>>() -> &'static StructSchema {
    if V::IS_PINNED {
        // A constant, since the compiler cannot read a `static` of another crate without LTO.
        const { &S::TYPE.structure().with_fields(S::TYPE.structure().fields) }
    } else {
        const { S::TYPE.structure() }
    }
}

/// Returns a schema with only the id of the structure `S`. That is enough for the tagged fields of a structure that
/// defines none, and keeps the table of its fields out of programs with pinned versions.
#[inline(always)]
pub(super) const fn empty_schema<'a, S: FieldType<'a>>() -> &'static StructSchema {
    const { &S::TYPE.structure().with_fields(&[]) }
}
