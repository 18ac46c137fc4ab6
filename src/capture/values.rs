//! Keeps numbers, bytes and nullable values.

use super::{CaptureField, Cursor};
use crate::error::Result;
use crate::message::{FieldType, Records, Uuid};
use crate::schema::FieldId;
use crate::stream::{Chunk, Encoder, EventKind, Value};
use crate::wire::FromWire;
use heapless::{LenType, Vec, VecView};

macro_rules! plain { ($($variant:ident: $t:ty $(, $from_bytes:expr)?;)*) => { $(
    impl CaptureField<$t> for $t {
        #[inline(always)]
        fn absent(default: $t) -> Self {
            default
        }

        #[inline(always)]
        fn take(&mut self, cursor: &mut Cursor<'_, '_>, _: u8) -> bool {
            if let Some(EventKind::$variant(_, value)) = cursor.kind() {
                *self = value;
            }
            true
        }

        $(
            fn take_many<LenT: LenType>(
                kept: &mut VecView<Self, LenT>,
                cursor: &mut Cursor<'_, '_>,
            ) {
                let from_bytes: fn([u8; size_of::<$t>()]) -> $t = $from_bytes;
                let bytes = cursor.numbers(size_of::<$t>(), kept.capacity() - kept.len());
                for number in bytes.as_chunks().0 {
                    // Never fails, since `numbers` returns at most as many as fit.
                    _ = kept.push(from_bytes(*number));
                }
            }
        )?

        fn is_absent(&self, default: $t) -> bool {
            self.is(&default)
        }

        fn put(&self, encoder: &mut Encoder<'_>, field: FieldId) -> Result<()> {
            encoder.put_value(field, Value::$variant(*self))
        }
    }
)* } }
plain! {
    Bool: bool;
    I8: i8, i8::from_wire;
    I16: i16, i16::from_wire;
    U16: u16, u16::from_wire;
    I32: i32, i32::from_wire;
    U32: u32, u32::from_wire;
    I64: i64, i64::from_wire;
    F64: f64, f64::from_wire;
    Uuid: Uuid, Uuid;
}

/// Keeps a complete value, or fails if it is too long. Vectors of all capacities share this
/// function, which saves flash.
pub(super) fn take_bytes<LenT: LenType>(
    kept: &mut VecView<u8, LenT>,
    cursor: &mut Cursor<'_, '_>,
) -> bool {
    let Some(chunk) = cursor.chunk() else { return true };
    let bound = kept.capacity();
    if chunk.is_first {
        kept.clear();
    }
    // A value that is too long fails at its first chunk, so later chunks always fit.
    if chunk.is_first && chunk.total() as usize > bound
        || kept.extend_from_slice(chunk.bytes).is_err()
    {
        return cursor.overflow(bound, chunk.total());
    }
    chunk.is_last()
}

macro_rules! bytes { ($($t:ty, |$encoder:ident, $field:ident, $kept:ident| $put:expr;)*) => { $(
    impl<const N: usize, LenT: LenType> CaptureField<$t> for Vec<u8, N, LenT> {
        /// Returns an empty vector: every field of this type that cannot be null has this default.
        fn absent(_: $t) -> Self {
            Self::new()
        }

        fn __reset(&mut self, _: $t) {
            self.clear();
        }

        fn take(&mut self, cursor: &mut Cursor<'_, '_>, _: u8) -> bool {
            take_bytes(self.as_mut_view(), cursor)
        }

        fn is_absent(&self, _: $t) -> bool {
            self.is_empty()
        }

        fn put(&self, $encoder: &mut Encoder<'_>, $field: FieldId) -> Result<()> {
            let $kept = self.as_slice();
            $put
        }
    }
)* } }
bytes! {
    &'static [u8], |encoder, field, kept| encoder.put_value(field, Value::Bytes(kept));
    Records<'static>, |encoder, field, kept| encoder.put_value(field, Value::Records(kept));
    // In lenient mode strings need not be UTF-8, so the bytes are written unchecked.
    &'static str, |encoder, field, kept| {
        encoder.copy_chunk(field, &Chunk { bytes: kept, is_first: true, left: 0 })
    };
}

impl<F: FieldType<'static>, T: CaptureField<F>> CaptureField<Option<F>> for Option<T> {
    fn absent(default: Option<F>) -> Self {
        default.map(T::absent)
    }

    fn take(&mut self, cursor: &mut Cursor<'_, '_>, level: u8) -> bool {
        if cursor.is_own(level) && matches!(cursor.kind(), Some(EventKind::Null(_))) {
            *self = None;
            return true;
        }
        self.get_or_insert_with(|| T::absent(F::DEFAULT)).take(cursor, level)
    }

    fn is_absent(&self, default: Option<F>) -> bool {
        match (self, default) {
            (Some(kept), Some(default)) => kept.is_absent(default),
            (None, None) => true,
            _ => false,
        }
    }

    fn put(&self, encoder: &mut Encoder<'_>, field: FieldId) -> Result<()> {
        match self {
            Some(kept) => kept.put(encoder, field),
            None => encoder.put_null(field),
        }
    }
}
