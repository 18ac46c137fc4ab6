//! Keeps numbers, bytes and nullable values.

use super::keep::Kept;
use super::payload::{Payload, Refusal, take_payload};
use super::walking::is_null_structure;
use super::{CaptureField, Cursor};
use crate::message::{FieldType, Records, Uuid, Writing, write_bytes};
use crate::pinned::{Nullable, Source};
use crate::schema::FieldId;
use crate::stream::{Chunk, EventKind, Walk};
use crate::wire::{Context, Extent, VersionSet, Writer, after_null};
use heapless::{LenType, Vec, VecView};

macro_rules! plain { ($($variant:ident: $t:ty;)*) => { $(
    impl CaptureField<$t> for $t {
        #[inline(always)]
        fn absent(default: $t) -> Self {
            default
        }

        #[inline(always)]
        fn take(&mut self, cursor: &mut Cursor<'_, '_>, _: u8) -> bool {
            if let EventKind::$variant(_, value) = cursor.kind {
                *self = value;
            }
            true
        }

        #[inline(always)]
        fn walk(&mut self, walk: &mut Walk<'_, '_>, _: Context) -> Option<()> {
            let (value, rest) = <$t>::split(walk.rest)?;
            *self = value;
            walk.rest = rest;
            Some(())
        }

        fn is_absent(&self, default: $t) -> bool {
            self.is(&default)
        }

        fn put<V: VersionSet>(&self, writer: &mut Writer<'_>, cx: Context, field: FieldId) {
            self.write::<V>(writer, cx, field);
        }

        #[inline(always)]
        fn put_next<V: VersionSet>(&self, _: $t, fields: &mut Writing<'_, '_>) {
            fields.field::<V, $t>(self);
        }
    }
)* } }
plain! {
    Bool: bool;
    I8: i8;
    I16: i16;
    U16: u16;
    I32: i32;
    U32: u32;
    I64: i64;
    F64: f64;
    Uuid: Uuid;
}

/// Keeps a complete value, or fails if it is too long.
impl<LenT: LenType> Payload for VecView<u8, LenT> {
    fn keep(&mut self, chunk: Chunk<'_>, _: [u8; 4]) -> Result<(), Refusal> {
        let (bound, need) = (self.capacity() as u32, chunk.total());
        if chunk.is_first {
            self.clear();
        }
        // A value that is too long fails at its first chunk, so later chunks always fit.
        if chunk.is_first && need > bound || self.extend_from_slice(chunk.bytes).is_err() {
            return Err(Refusal::Overflow { bound, need });
        }
        Ok(())
    }
}

macro_rules! bytes { ($($t:ty),*) => { $(
    impl<const N: usize, LenT: LenType> CaptureField<$t> for Vec<u8, N, LenT> {
        /// Returns an empty vector: every field of this type that cannot be null has this default.
        fn absent(_: $t) -> Self {
            Self::new()
        }

        fn __reset(&mut self, _: $t) {
            self.clear();
        }

        take_payload!($t, |self| self.as_mut_view());

        fn is_absent(&self, _: $t) -> bool {
            self.is_empty()
        }

        fn put<V: VersionSet>(&self, writer: &mut Writer<'_>, cx: Context, field: FieldId) {
            write_bytes::<V>(Some(self), Extent::of(<$t>::TYPE.kind, false), writer, cx, field);
        }
    }
)* } }
// In lenient mode strings need not be UTF-8, so the bytes are written unchecked.
bytes!(&'static [u8], Records<'static>, &'static str);

impl<F: FieldType<'static>, T: CaptureField<F>> CaptureField<Option<F>> for Option<T> {
    fn absent(default: Option<F>) -> Self {
        default.map(T::absent)
    }

    fn take(&mut self, cursor: &mut Cursor<'_, '_>, level: u8) -> bool {
        if let Some(EventKind::Null(_)) = cursor.own(level) {
            *self = None;
            return true;
        }
        self.get_or_insert_with(|| T::absent(F::DEFAULT)).take(cursor, level)
    }

    #[inline(always)]
    fn walk(&mut self, walk: &mut Walk<'_, '_>, cx: Context) -> Option<()> {
        // A structure has a marker, and the other types have their null in their length.
        let after_null = if const { F::TYPE.of.is_some() && !F::TYPE.array } {
            is_null_structure(walk, cx)?.then_some(walk.rest)
        } else if F::TYPE.array && walk.resumes {
            None
        } else {
            after_null(walk.rest, Extent::of(F::TYPE.kind, F::TYPE.array), cx)
        };
        if let Some(rest) = after_null {
            *self = None;
            walk.rest = rest;
            return Some(());
        }
        self.get_or_insert_with(|| T::absent(F::DEFAULT)).walk(walk, cx.element())
    }

    fn is_absent(&self, default: Option<F>) -> bool {
        match (self, default) {
            (Some(kept), Some(default)) => kept.is_absent(default),
            (None, None) => true,
            _ => false,
        }
    }

    fn put<V: VersionSet>(&self, writer: &mut Writer<'_>, cx: Context, field: FieldId) {
        let mut source = Nullable(self.as_ref().map(|kept| Kept { kept, default: F::DEFAULT }));
        Source::<Option<F>, V>::write_value(&mut source, writer, cx, field);
    }
}
