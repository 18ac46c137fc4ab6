//! The functions that [`capture!`](crate::capture!) calls for the fields of a declaration.

use super::{CaptureField, Cursor};
use crate::define::support::body;
use crate::error::ErrorKind;
use crate::message::{FieldType, TagWriter, Writing};
use crate::pinned::{Source, SourceOf, write_tag};
use crate::schema::{FieldId, FieldSchema, StructSchema};
use crate::stream::Walk;
use crate::wire::{At, Context, VersionSet, Writer};

/// Returns `true` if `field` is a tagged field of the structure `T`.
pub const fn is_tagged<T: FieldType<'static>>(field: FieldId) -> bool {
    let rows = body::<T>().fields.split_at_checked(field.index() as usize);
    matches!(rows, Some((_, [row, ..])) if row.tag().is_some())
}

/// Returns the id under which unknown tagged fields are captured.
pub const fn unknown_tagged_fields<T: FieldType<'static>>() -> FieldId {
    body::<T>().field_id(FieldId::UNKNOWN)
}

/// Returns `true` if writing only the `wanted` fields of the structure `T` would abort a transaction, although nobody has said so.
///
/// The other fields that `compose!` requires are not checked, since their defaults are right in some versions or lose no records.
#[cfg_attr(
    not(feature = "all-apis"),
    expect(unused_variables, reason = "EndTxn needs that feature")
)]
pub const fn aborts<T: FieldType<'static>>(wanted: u32) -> bool {
    #[cfg(feature = "all-apis")]
    {
        let committed = crate::api::end_txn::EndTxnRequest::committed.id();
        if body::<T>().field_id(committed.index()).bits() == committed.bits() {
            return wanted & super::walking::bit(committed.index()) == 0;
        }
    }
    false
}

/// Fails in strict mode if only `kept` of a value's `total` bytes or elements are left.
pub(super) fn check_whole(
    writer: &Writer<'_>,
    cx: Context,
    field: FieldId,
    kept: usize,
    total: u32,
) {
    if !cx.is_lenient() && total as usize > kept {
        writer.fail(ErrorKind::CaptureOverflow { bound: kept as u32, need: total }, field);
    }
}

/// A captured value as the source of its field.
pub(super) struct Kept<'k, C, F> {
    pub(super) kept: &'k C,
    pub(super) default: F,
}

impl<C, F> SourceOf<F> for Kept<'_, C, F> {}

impl<C: CaptureField<F>, F: Copy, V: VersionSet> Source<F, V> for Kept<'_, C, F> {
    #[inline(always)]
    fn write_value(&mut self, writer: &mut Writer<'_>, cx: Context, field: FieldId) {
        self.kept.put::<V>(writer, cx, field);
    }

    #[inline(always)]
    fn __is_default(&mut self, _: &FieldSchema) -> bool {
        self.kept.is_absent(self.default)
    }
}

/// Functions of [`CaptureField`], called on the default of a field. The type of the default selects
/// the implementation for the field's type.
#[doc(hidden)]
pub trait Keeping: Copy {
    /// Calls [`CaptureField::absent`].
    #[inline(always)]
    fn __absent<C: CaptureField<Self>>(self) -> C {
        C::absent(self)
    }

    /// Calls [`CaptureField::__reset`].
    #[inline(always)]
    fn __reset_kept<C: CaptureField<Self>>(self, kept: &mut C) {
        kept.__reset(self);
    }

    /// Calls [`CaptureField::take`].
    #[inline(always)]
    fn __take<C: CaptureField<Self>>(
        self,
        kept: &mut C,
        cursor: &mut Cursor<'_, '_>,
        level: u8,
    ) -> bool {
        kept.take(cursor, level)
    }

    /// Calls [`CaptureField::walk`].
    #[inline(always)]
    fn __walk<C: CaptureField<Self>>(
        self,
        kept: &mut C,
        walk: &mut Walk<'_, '_>,
        cx: Context,
    ) -> Option<()> {
        kept.walk(walk, cx)
    }

    /// Calls [`CaptureField::is_absent`].
    #[inline(always)]
    fn __is_absent<C: CaptureField<Self>>(self, kept: &C) -> bool {
        kept.is_absent(self)
    }

    /// Calls [`CaptureField::put_next`].
    #[inline(always)]
    fn __put_next<C: CaptureField<Self>, V: VersionSet>(
        self,
        kept: &C,
        fields: &mut Writing<'_, '_>,
    ) {
        kept.put_next::<V>(self, fields);
    }

    /// Writes `kept` as the tagged field at `index`, if `at` is that field.
    #[inline(always)]
    fn __put_tag<C: CaptureField<Self>, V: VersionSet>(
        self,
        kept: &C,
        index: u8,
        writer: &mut Writer<'_>,
        tags: &mut TagWriter<'_, '_>,
        at: At,
        of: &'static StructSchema,
    ) {
        if at.index == index {
            write_tag::<V, Self>(&mut Kept { kept, default: self }, writer, tags, at, of);
        }
    }
}

impl<F: Copy> Keeping for F {}
