//! Reads and writes arrays.

use super::{Array, EncodedArray};
use crate::error::ErrorKind;
use crate::message::{FieldType, pass_elements};
use crate::schema::{FieldId, FieldSchema, Kind, Type};
use crate::wire::{AnyVersion, Context, ElementCode, Elements, Extent, Reader};
use crate::wire::{VersionSet, Writer, after_numbers, short_length, split_length};
use core::any::Any;
use core::panic::RefUnwindSafe;

impl<'a, T: FieldType<'a>> FieldType<'a> for Array<'a, T> {
    const TYPE: Type = T::TYPE.array();
    const DEFAULT: Self = Self::EMPTY;
    type Leaf = T::Leaf;
    type With<'b> = Array<'b, T::With<'b>>;

    #[inline(always)]
    fn read<V: VersionSet>(reader: &mut Reader<'a>, cx: Context, field: FieldId) -> Self {
        Self::Encoded(Self::read_encoded::<V>(reader, cx.element(), field))
    }

    #[inline(always)]
    fn read_nullable<V: VersionSet>(
        reader: &mut Reader<'a>,
        cx: Context,
        field: FieldId,
    ) -> Option<Self> {
        let encoded = Self::read_encoded::<V>(reader, cx, field);
        (!encoded.elements.cx.is_nullable()).then_some(Self::Encoded(encoded))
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
        if T::SIZE != 0 {
            return writer.apart(|writer| Self::write_any(this, writer, cx, field));
        }
        // Inlined, so that the constants in the caller's elements fold away.
        match this {
            Some(Self::Items(items)) => Self::write_counted::<V>(items, writer, cx, field),
            Some(Self::Encoded(encoded)) => {
                writer.apart(|writer| Self::write_decoded::<V>(encoded, writer, cx, field))
            }
            None => writer.count::<V>(None, cx, field),
        }
    }

    #[inline(always)]
    fn pass<V: VersionSet>(bytes: &[u8], cx: Context) -> Option<&[u8]> {
        if T::SIZE == 0 {
            return pass_array::<V, T>(bytes, cx);
        }
        // With only one form of lengths, the code for few numbers is hardly longer than a call.
        if V::FLEXIBLE.is_some()
            && let Some((count, rest)) = short_length(bytes, Extent::array(0), cx)
        {
            return rest.get(count * T::SIZE..);
        }
        after_numbers(bytes, cx, T::SIZE)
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

    /// Returns the functions for the elements, in the versions `V`.
    const fn code<V: VersionSet>() -> ElementCode {
        let read: Option<&(dyn Any + Send + Sync + RefUnwindSafe)> = if Self::IS_OF_NUMBERS {
            None
        } else {
            Some(const { &ReadOne::<T::With<'static>>(read_one::<V, T::With<'static>>) })
        };
        let check = |reader: &mut Reader<'_>, cx, field| {
            if !Self::IS_OF_NUMBERS {
                T::With::read::<V>(reader, cx, field);
            }
        };
        ElementCode {
            pass: pass_elements::<V, T>,
            check,
            read,
            kind: T::TYPE.kind,
            size: T::SIZE as u8,
        }
    }

    /// Reads an array. For null, and if the read fails, it is empty and has the context `cx`.
    #[inline(always)]
    fn read_encoded<V: VersionSet>(
        reader: &mut Reader<'a>,
        cx: Context,
        field: FieldId,
    ) -> EncodedArray<'a> {
        if !Self::IS_OF_NUMBERS {
            EncodedArray::read(reader, const { &Self::code::<V>() }, cx, field)
        } else if V::FLEXIBLE.is_some() {
            Self::read_numbers(reader, cx, field)
        } else {
            Self::read_any_numbers(reader, cx, field)
        }
    }

    tuned! {
        /// The copy of `read_numbers` that all code with both forms of lengths shares.
        fn read_any_numbers(reader: &mut Reader<'a>, cx: Context, field: FieldId) -> EncodedArray<'a> {
            Self::read_numbers(reader, cx, field)
        }
    }

    #[inline(always)]
    fn read_numbers(reader: &mut Reader<'a>, cx: Context, field: FieldId) -> EncodedArray<'a> {
        match reader.short_array(T::SIZE, cx) {
            Some(elements) => EncodedArray { elements, code: None },
            None => reader.apart(|reader| Self::read_many_numbers(reader, cx, field)),
        }
    }

    #[cold]
    #[inline(never)]
    fn read_many_numbers(reader: &mut Reader<'a>, cx: Context, field: FieldId) -> EncodedArray<'a> {
        EncodedArray::read(reader, const { &Self::code::<AnyVersion>() }, cx, field)
    }

    /// Writes an array with elements of fixed size, or null.
    #[inline(never)]
    fn write_any(this: Option<&Self>, writer: &mut Writer<'_>, cx: Context, field: FieldId) {
        match this {
            Some(Self::Items(items)) => Self::write_counted::<AnyVersion>(items, writer, cx, field),
            Some(Self::Encoded(encoded)) => {
                Self::write_decoded::<AnyVersion>(encoded, writer, cx, field)
            }
            None => writer.count::<AnyVersion>(None, cx, field),
        }
    }

    /// Writes the count and the elements of a decoded array, which it encodes again if their bytes could differ.
    #[inline(never)]
    fn write_decoded<V: VersionSet>(
        encoded: &EncodedArray<'_>,
        writer: &mut Writer<'_>,
        cx: Context,
        field: FieldId,
    ) {
        let Some(read) = encoded.write(writer, cx, field) else { return };
        if Self::IS_OF_NUMBERS {
            return;
        }
        // `code` has stored this very type. Only its lifetime can have become shorter, and that is not part of the cast.
        let Some(ReadOne(read)) = read.downcast_ref::<ReadOne<T::With<'static>>>() else {
            return writer.fail(ErrorKind::Structure, field);
        };
        let Elements { bytes, count, cx: from } = encoded.elements;
        let mut reader = Reader::new(bytes);
        for _ in 0..count {
            read(&mut reader, from, FieldId::NONE).write::<V>(writer, cx.element(), field);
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
}

impl<'a> EncodedArray<'a> {
    tuned! {
        fn read(reader: &mut Reader<'a>, code: &'static ElementCode, cx: Context, field: FieldId) -> Self {
            let elements = reader.elements(code, cx, field);
            Self { elements: elements.unwrap_or(Elements { bytes: &[], count: 0, cx }), code: Some(code) }
        }
    }

    /// Writes the count. Also writes the elements if their bytes are right in `cx`, and otherwise returns their [`ReadOne`].
    #[inline(never)]
    fn write(
        &self,
        writer: &mut Writer<'_>,
        cx: Context,
        field: FieldId,
    ) -> Option<&'static dyn Any> {
        writer.count::<AnyVersion>(Some(self.elements.count as usize), cx, field);
        if let Some(read) = self.code.and_then(|code| code.read)
            && self.elements.cx != cx.element().trusted()
        {
            return Some(read);
        }
        writer.put(self.elements.bytes);
        None
    }
}

/// Returns the bytes after an array of `T`, or after null.
#[inline(always)]
fn pass_array<'a, 'i, V: VersionSet, T: FieldType<'a>>(
    bytes: &'i [u8],
    cx: Context,
) -> Option<&'i [u8]> {
    let (count, rest) = split_length(bytes, Extent::array(0), cx)?;
    pass_elements::<V, T>(rest, count, cx)
}

/// The function that reads an element. A decoded array points to it and not to the code that writes, so that programs which
/// only decode a message do not link its encoder.
struct ReadOne<T: FieldType<'static>>(for<'b> fn(&mut Reader<'b>, Context, FieldId) -> T::With<'b>);

fn read_one<'b, V: VersionSet, T: FieldType<'static>>(
    reader: &mut Reader<'b>,
    cx: Context,
    field: FieldId,
) -> T::With<'b> {
    T::With::read::<V>(reader, cx, field)
}
