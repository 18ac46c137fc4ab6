//! Writes a source as a tagged field.

use super::Source;
use crate::message::TagWriter;
use crate::schema::{FieldId, StructSchema};
use crate::wire::{At, Context, VersionSet, WriteStatus, Writer};

/// A source that suits a field of the type `T`, which is tagged or not.
///
/// A tagged field is compared with its default, and is written twice, first to find its size. Iterators and closures allow
/// neither.
pub trait Suits<T, const IS_TAGGED: bool> {}

impl<T, X> Suits<T, false> for X {}

/// Writes a tagged field, unless it has its default value.
#[inline(always)]
pub(crate) fn write_tag<V: VersionSet, T>(
    value: &mut impl Source<T, V>,
    writer: &mut Writer<'_>,
    tags: &mut TagWriter<'_, '_>,
    at: At,
    of: &'static StructSchema,
) {
    if let Some(row) = of.row(at.index)
        && let Some(tag) = row.tag()
        && V::is_in(at.cx, row.versions())
        && !value.__is_default(row)
    {
        let cx = V::of_field(at.cx, row);
        let size = match row.fixed_size() {
            0 => size_of_value(value, cx),
            size => size.into(),
        };
        tags.field(writer, u32::from(tag), size);
        value.write_value(writer, cx, of.field_id(at.index));
    }
}

/// Returns the encoded size of a tagged field's value.
#[inline(never)]
fn size_of_value<V: VersionSet, T>(value: &mut impl Source<T, V>, cx: Context) -> usize {
    let room = WriteStatus::of(&[]);
    let mut counter = Writer::new(&mut [], &room);
    value.write_value(&mut counter, cx, FieldId::NONE);
    counter.position()
}
