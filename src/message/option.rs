//! Implements [`FieldType`] for fields that can be null.

use super::FieldType;
use crate::schema::{FieldId, FieldSchema, Type};
use crate::wire::{Context, Reader, VersionSet, Writer};

/// A field that can be null. `None` stands for null. In versions in which the field cannot be null, encoding
/// `None` is an error.
impl<'a, T: FieldType<'a>> FieldType<'a> for Option<T> {
    const TYPE: Type = T::TYPE.option();
    const DEFAULT: Self = Some(T::DEFAULT);
    const SIZE: usize = 0;
    type Leaf = T::Leaf;
    type Inner = T::Inner;
    type With<'b> = Option<T::With<'b>>;

    #[inline(always)]
    fn read<V: VersionSet>(reader: &mut Reader<'a>, cx: Context, field: FieldId) -> Self {
        T::read_nullable::<V>(reader, cx, field)
    }

    #[inline(always)]
    fn write<V: VersionSet>(&self, writer: &mut Writer<'_>, cx: Context, field: FieldId) {
        T::write_nullable::<V>(self.as_ref(), writer, cx, field);
    }

    fn is(&self, default: &Self) -> bool {
        match (self, default) {
            (Some(value), Some(default)) => value.is(default),
            (None, None) => true,
            _ => false,
        }
    }

    #[inline(always)]
    fn pass<V: VersionSet>(bytes: &[u8], cx: Context) -> Option<&[u8]> {
        // The other types have their null in their length.
        if const { T::TYPE.of.is_some() && !T::TYPE.array } && cx.is_nullable() {
            let (marker, rest) = bytes.split_first()?;
            return if *marker < 0x80 { T::pass::<V>(rest, cx) } else { Some(rest) };
        }
        T::pass::<V>(bytes, cx)
    }

    #[inline(always)]
    fn default_of(row: &FieldSchema) -> Self {
        if row.default().is_null() { None } else { Self::DEFAULT }
    }

    #[inline(always)]
    fn is_default(&self, row: &FieldSchema) -> bool {
        match self {
            Some(value) => !row.default().is_null() && value.is_default(row),
            None => row.default().is_null(),
        }
    }
}
