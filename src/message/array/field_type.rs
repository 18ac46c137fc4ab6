//! Reads and writes arrays.

use super::{Array, EncodedArray, unsupported};
use crate::message::{FieldType, Reading, Writing};
use crate::schema::{FieldId, FieldSchema, Kind, Type};
use crate::tuning::SKIPS_BY_SCHEMA;
use crate::wire::{
    AllVersions, Context, CopyOne, Elements, Extent, PassOne, Reader, VersionSet, Writer,
};

impl<'a, T: FieldType<'a>> FieldType<'a> for Array<'a, T> {
    const TYPE: Type = T::TYPE.array();
    const DEFAULT: Self = Self::EMPTY;
    type Leaf = T::Leaf;
    type With<'b> = Array<'b, T::With<'b>>;

    #[inline(always)]
    fn read<V: VersionSet>(reader: &mut Reader<'a>, cx: Context, field: FieldId) -> Self {
        // Numbers are the same in all versions, so all messages can share their code.
        if Self::IS_OF_NUMBERS {
            Self::read_non_null::<AllVersions>(reader, cx, field)
        } else {
            Self::read_non_null::<V>(reader, cx, field)
        }
    }

    #[inline(always)]
    fn read_nullable<V: VersionSet>(
        reader: &mut Reader<'a>,
        cx: Context,
        field: FieldId,
    ) -> Option<Self> {
        if let Some(array) = shortcut!(Self::read_short::<V>(reader, cx)) {
            return Some(array);
        }
        reader.apart(|reader| Self::read_any::<V>(reader, cx, field))
    }

    #[inline(always)]
    fn write<V: VersionSet>(&self, writer: &mut Writer<'_>, cx: Context, field: FieldId) {
        Self::write_nullable::<V>(Some(self), writer, cx, field);
    }

    #[inline(always)]
    fn write_nullable<V: VersionSet>(
        this: Option<&Self>,
        writer: &mut Writer<'_>,
        cx: Context,
        field: FieldId,
    ) {
        if let Some(Self::Items(items)) = this
            && let Some(()) = shortcut!(Self::write_inline::<V>(items, writer, cx, field))
        {
            return;
        }
        if const { !V::IS_PINNED || T::SIZE != 0 } {
            return writer.apart(|writer| Self::write_any(this, writer, cx, field));
        }
        // Inlined, so that the constants in the caller's elements fold away.
        match this {
            Some(Self::Items(items)) => Self::write_counted::<V>(items, writer, cx, field),
            Some(Self::Encoded(encoded)) => writer.apart(|writer| encoded.write(writer, cx, field)),
            None => writer.count::<V>(None, cx, field),
        }
    }

    #[inline(always)]
    fn read_next(fields: &mut Reading<'_, 'a>) -> Self {
        Self::read_next_nullable(fields).unwrap_or(Self::EMPTY)
    }

    #[inline(always)]
    fn read_next_nullable(fields: &mut Reading<'_, 'a>) -> Option<Self> {
        if T::SIZE != 0 { Self::read_numbers(fields) } else { fields.array() }
    }

    #[inline(always)]
    fn write_next(&self, fields: &mut Writing<'_, '_>) {
        fields.array(Some(self));
    }

    #[inline(always)]
    fn write_next_nullable(this: &Option<Self>, fields: &mut Writing<'_, '_>) {
        fields.array(this.as_ref());
    }

    fn is(&self, other: &Self) -> bool {
        self.len() == other.len() && self.iter().zip(other.iter()).all(|(a, b)| a.is(&b))
    }

    #[inline(always)]
    fn is_default(&self, _: &FieldSchema) -> bool {
        self.is_empty()
    }
}

impl<'a, T: FieldType<'a>> Array<'a, T> {
    /// `true` if all elements have the same size and any bytes of that size are valid.
    const IS_OF_NUMBERS: bool = T::SIZE != 0 && !matches!(T::TYPE.kind, Kind::Bool);

    pub(in crate::message) const fn from_wire<V: VersionSet>(elements: Elements<'a>) -> Self {
        let copy = if Self::IS_OF_NUMBERS {
            None
        } else if const { T::TYPE.of.is_some() } {
            Some(Self::copy_one::<V> as CopyOne)
        } else {
            // Unlike structures, these elements also fit into other messages, with unrelated versions.
            Some(Self::copy_one::<AllVersions> as CopyOne)
        };
        Self::Encoded(EncodedArray { elements, copy })
    }

    /// Returns a function that checks an array element and skips it, or `None` if all elements have the same size
    /// and need no check.
    #[inline(always)]
    pub(in crate::message) const fn pass<V: VersionSet>() -> Option<PassOne<'a>> {
        if Self::IS_OF_NUMBERS { None } else { Some(Self::pass_one::<V> as PassOne<'a>) }
    }

    /// Fast path: reads an array of numbers whose count fits in one byte.
    #[inline(always)]
    fn read_short<V: VersionSet>(reader: &mut Reader<'a>, cx: Context) -> Option<Self> {
        if Self::IS_OF_NUMBERS {
            Some(Self::from_wire::<V>(reader.short_array(T::SIZE, cx)?))
        } else {
            None
        }
    }

    /// Reads each element once, to check it and to find the end of the array. Returns `None` for null, and if
    /// the read fails.
    #[inline(never)]
    fn read_any<V: VersionSet>(
        reader: &mut Reader<'a>,
        cx: Context,
        field: FieldId,
    ) -> Option<Self> {
        Self::read_elements::<V>(reader, cx, field)
    }

    #[inline(always)]
    fn read_elements<V: VersionSet>(
        reader: &mut Reader<'a>,
        cx: Context,
        field: FieldId,
    ) -> Option<Self> {
        reader
            .elements(T::TYPE.kind, Self::pass::<V>(), V::narrow(cx), field)
            .map(Self::from_wire::<V>)
    }

    tuned! {
        /// Reads an array that cannot be null. It is empty if the read fails.
        fn read_non_null<V: VersionSet>(reader: &mut Reader<'a>, cx: Context, field: FieldId) -> Self {
            // Small code is in a function of its own already, and needs no second one.
            let array = match shortcut!(Some(Self::read_nullable::<V>(reader, cx.element(), field))) {
                Some(array) => array,
                None => Self::read_short::<V>(reader, cx).or_else(|| Self::read_elements::<V>(reader, cx.element(), field)),
            };
            array.unwrap_or(Self::EMPTY)
        }
    }

    tuned! {
        /// Reads the next field of a structure, which is an array with elements of fixed size. On small
        /// targets, all structures share this function.
        fn read_numbers(fields: &mut Reading<'_, 'a>) -> Option<Self> {
            fields.array()
        }
    }

    /// Checks and skips an element.
    // Each level of nesting passes its elements again, so the innermost ones matter most, and those often have only
    // numbers. Skipping all others by their schema too would take less stack, but 2 KB more flash.
    fn pass_one<V: VersionSet>(reader: &mut Reader<'a>, cx: Context, field: FieldId) {
        if const {
            SKIPS_BY_SCHEMA
                && !V::IS_PINNED
                && matches!(T::TYPE.of, Some(of) if of.has_only_numbers())
        } && T::TYPE.of.and_then(|of| reader.skip_numbers(of, cx)).is_some()
        {
            return;
        }
        T::read::<V>(reader, cx, field);
    }

    /// Returns the caller's elements, or the decoded elements with the function that re-encodes them.
    fn parts(this: Option<&Self>) -> (&'a [T], Option<(&Elements<'a>, Option<CopyOne>)>) {
        match this {
            Some(Self::Items(items)) => (items, None),
            Some(Self::Encoded(encoded)) => (&[], Some((&encoded.elements, encoded.copy))),
            None => (&[], None),
        }
    }

    /// Writes an array or null. The elements are the caller's, or those of a decoded message.
    #[inline(never)]
    fn write_any(this: Option<&Self>, writer: &mut Writer<'_>, cx: Context, field: FieldId) {
        let (items, encoded) = Self::parts(this);
        writer.array(this.map(Self::len), encoded, cx, field);
        Self::write_items::<AllVersions>(items, writer, cx.element(), field);
    }

    /// Writes the next field of a structure, which is an array or null.
    #[inline(never)]
    pub(in crate::message) fn write_field(this: Option<&Self>, fields: &mut Writing<'_, '_>) {
        let (items, encoded) = Self::parts(this);
        if let Some((writer, cx, field)) = fields.elements(this.map(Self::len), encoded) {
            Self::write_items::<AllVersions>(items, writer, cx, field);
        }
    }

    /// Writes the count and the caller's elements.
    #[inline(always)]
    fn write_counted<V: VersionSet>(
        items: &[T],
        writer: &mut Writer<'_>,
        cx: Context,
        field: FieldId,
    ) {
        writer.count::<V>(Some(items.len()), cx, field);
        Self::write_items::<V>(items, writer, cx.element(), field);
    }

    /// Writes the caller's elements without their count.
    #[inline(always)]
    fn write_items<V: VersionSet>(
        items: &[T],
        writer: &mut Writer<'_>,
        cx: Context,
        field: FieldId,
    ) {
        if T::SIZE == 0 {
            for item in items {
                item.write::<V>(writer, cx, field);
            }
        } else if let Some(out) = writer.take(items.len().saturating_mul(T::SIZE)) {
            T::write_all(items, out);
        }
    }

    /// Fast path: writes an array with the caller's elements, without a function call. Returns `None` without
    /// writing if the elements have a fixed size, and there are more than 126 of them or they do not fit.
    // Without it for arrays of numbers, encoding a Metadata response takes about 8 % more instructions.
    #[inline(always)]
    fn write_inline<V: VersionSet>(
        items: &[T],
        writer: &mut Writer<'_>,
        cx: Context,
        field: FieldId,
    ) -> Option<()> {
        if T::SIZE != 0 {
            T::write_all(items, writer.short_value(Extent::array(0), items.len(), T::SIZE, cx)?);
        } else {
            Self::write_counted::<V>(items, writer, cx, field);
        }
        Some(())
    }

    /// Re-encodes an element for another version.
    fn copy_one<V: VersionSet>(
        reader: &mut Reader<'_>,
        from: Context,
        writer: &mut Writer<'_>,
        cx: Context,
        field: FieldId,
    ) {
        if V::IS_PINNED && !V::admits(cx) {
            return refuse_version(writer, cx, field);
        }
        T::With::read::<V>(reader, from, FieldId::NONE).write::<V>(writer, cx, field);
    }
}

impl EncodedArray<'_> {
    /// Writes the count and the elements.
    #[inline(never)]
    fn write(&self, writer: &mut Writer<'_>, cx: Context, field: FieldId) {
        writer.array(
            Some(self.elements.count as usize),
            Some((&self.elements, self.copy)),
            cx,
            field,
        );
    }
}

#[cold]
#[inline(never)]
fn refuse_version(writer: &Writer<'_>, cx: Context, field: FieldId) {
    writer.fail(unsupported(cx), field);
}
