//! The functions that [`capture!`](crate::capture!) calls for the fields of a declaration.

use super::cursor::bit_of;
use super::{Capture, CaptureField, Cursor};
use crate::define::support::body;
use crate::error::{Error, ErrorKind, Result};
use crate::message::{FieldType, Keep};
use crate::schema::{FieldId, StructSchema};
use crate::stream::Encoder;
use crate::wire::{Context, ForCapture, Writer};

/// Returns the schema of a structure.
pub const fn structure<T: FieldType<'static>>() -> &'static StructSchema {
    body::<T>()
}

/// Returns the id under which unknown tagged fields are captured.
pub const fn unknown_tagged_fields<T: FieldType<'static>>() -> FieldId {
    body::<T>().field_id(FieldId::UNKNOWN)
}

tuned! {
    /// Lets `kept` take its fields from the structure `S` at the start of `bytes`, and returns the bytes after it.
    pub fn take_structure<'i, S: FieldType<'static>>(kept: &mut impl Keep, bytes: &'i [u8], cx: Context) -> Option<&'i [u8]> {
        S::pass_fields::<ForCapture>(kept, bytes, cx)
    }
}

/// Removes a field from `set` and returns its index: the field of the set that is written first. Returns
/// `None` if `set` is empty. Tagged fields are written after the others, and unknown tagged fields last.
pub fn take_next(set: &mut u64, of: &'static StructSchema) -> Option<u8> {
    let in_line = of.fields().iter().zip(0..);
    let mut in_line = in_line.filter(|(row, _)| row.tag().is_none()).map(|(_, index)| index);
    let lowest = || match set.trailing_zeros() as u8 {
        63 => FieldId::UNKNOWN,
        index => index,
    };
    if *set == 0 {
        return None;
    }
    let index = in_line.find(|index| *set & bit_of(*index) != 0).unwrap_or_else(lowest);
    *set &= !bit_of(index);
    Some(index)
}

/// Writes the structure that `kept` has fields of, as a part of a typed message or a frame.
pub fn write<C: Capture<Of: FieldType<'static>>>(kept: &C, writer: &mut Writer<'_>, cx: Context) {
    writer.nested(|buffer| {
        let mut encoder = Encoder::of_structure(structure::<C::Of>(), cx.element(), buffer);
        encoder.refuses_truncated = true;
        kept.put_fields(&mut encoder)?;
        encoder.finish()
    });
}

/// Fails if only `kept` of `total` bytes or elements are left of a value that has to be complete.
pub(super) fn check_whole(
    encoder: &mut Encoder<'_>,
    field: FieldId,
    kept: usize,
    total: u32,
) -> Result<()> {
    if encoder.refuses_truncated && total as usize > kept {
        return encoder
            .refuse(ErrorKind::CaptureOverflow { bound: kept as u32, need: total }, field);
    }
    Ok(())
}

/// Functions of [`CaptureField`], called on the default of a field. The type of the default selects
/// the implementation for the field's type.
#[doc(hidden)]
pub trait Keeping: Sized {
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

    /// Calls [`CaptureField::take_whole`].
    #[inline(always)]
    fn __take_whole<'i, C: CaptureField<Self>>(
        self,
        kept: &mut C,
        bytes: &'i [u8],
        cx: Context,
    ) -> Option<&'i [u8]> {
        kept.take_whole(bytes, cx)
    }

    /// Calls [`CaptureField::is_absent`].
    #[inline(always)]
    fn __is_absent<C: CaptureField<Self>>(self, kept: &C) -> bool {
        kept.is_absent(self)
    }

    /// Calls [`CaptureField::put`] if the version has the field.
    ///
    /// # Errors
    /// - [`ErrorKind::NotInVersion`] if the version lacks the field, unless the field is ignorable or has its
    ///   default.
    /// - The errors of the encoder.
    fn __put<C: CaptureField<Self>>(
        self,
        kept: &C,
        encoder: &mut Encoder<'_>,
        of: &'static StructSchema,
        field: FieldId,
    ) -> Result<()> {
        match of.fields().get(usize::from(field.index())) {
            Some(row) if !row.versions().contains(encoder.version()) => {
                if row.is_ignorable() || kept.is_absent(self) {
                    return Ok(());
                }
                let offset = encoder.position() as u32;
                Err(Error { kind: ErrorKind::NotInVersion, offset, field })
            }
            _ => kept.put(encoder, field),
        }
    }
}

impl<F> Keeping for F {}
