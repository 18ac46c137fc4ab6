//! The parts of reading and writing a decoded array that all types of elements share.

use super::EncodedArray;
use crate::error::ErrorKind;
use crate::message::FieldType;
use crate::schema::FieldId;
use crate::wire::{AnyVersion, Context, ElementCode, Elements, Reader, VersionSet, Writer};
use core::any::Any;
use core::panic::RefUnwindSafe;

impl<'a> EncodedArray<'a> {
    tuned! {
        /// Reads an array whose elements have the functions `code`.
        pub(super) fn read(reader: &mut Reader<'a>, code: &'static ElementCode, cx: Context, field: FieldId) -> Self {
            Self { elements: reader.elements(code, cx, field), code: Some(code) }
        }
    }

    /// Writes the count and the elements. Copies their bytes if those are right in `cx`, and otherwise calls `copy` for each.
    #[inline(never)]
    pub(super) fn write(
        &self,
        writer: &mut Writer<'_>,
        cx: Context,
        field: FieldId,
        copy: CopyOne,
    ) {
        let Elements { bytes, count, cx: from } = self.elements;
        writer.count::<AnyVersion>(Some(count as usize), cx, field);
        match self.code.and_then(|code| code.read) {
            Some(read) if from != cx.element().trusted() => {
                let mut source = Copying { reader: Reader::new(bytes), cx: from, read };
                if !(0..count).all(|_| copy(&mut source, writer, cx.element(), field)) {
                    writer.fail(ErrorKind::Structure, field);
                }
            }
            _ => writer.put(bytes),
        }
    }
}

/// A function that reads the next element of a decoded array, and writes it in another context. Returns `false` if the
/// elements were decoded as another type.
type CopyOne = fn(&mut Copying<'_>, &mut Writer<'_>, Context, FieldId) -> bool;

/// The elements of a decoded array that are left to write.
pub(super) struct Copying<'a> {
    reader: Reader<'a>,
    cx: Context,
    /// The [`ReadOne`] of their type.
    read: &'static dyn Any,
}

/// The function that reads an element. A decoded array points to it and not to the code that writes, so that programs which
/// only decode a message do not link its encoder.
pub(super) struct ReadOne<T: FieldType<'static>>(
    for<'b> fn(&mut Reader<'b>, Context, FieldId) -> T::With<'b>,
);

impl<T: FieldType<'static> + 'static> ReadOne<T> {
    /// Returns the function for the versions `V`, in the form in which a decoded array keeps it.
    pub(super) const fn erased<V: VersionSet>() -> &'static (dyn Any + Send + Sync + RefUnwindSafe)
    {
        const { &Self(|reader, cx, field| T::With::read::<V>(reader, cx, field)) }
    }

    /// Implements [`CopyOne`] for the versions `V`.
    pub(super) fn copy<V: VersionSet>(
        from: &mut Copying<'_>,
        writer: &mut Writer<'_>,
        cx: Context,
        field: FieldId,
    ) -> bool {
        // The array has stored this very type. Only its lifetime can have become shorter, and that is not part of the cast.
        let Some(Self(read)) = from.read.downcast_ref() else { return false };
        read(&mut from.reader, from.cx, FieldId::NONE).write::<V>(writer, cx, field);
        true
    }
}
