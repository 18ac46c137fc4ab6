//! Keeps values in the containers of the standard library.
//!
//! None of them reserves the length that a message claims, since the bytes may never arrive.

use super::array::{Elements, put_elements, take_element, walk_all};
use super::payload::{Payload, take_payload};
use super::text::{Appended, Cut, push};
use super::{CaptureField, Cursor, Text};
use crate::message::{Array, FieldType, Records, write_bytes};
use crate::schema::FieldId;
use crate::stream::{Chunk, Walk};
use crate::wire::{Context, Extent, VersionSet, Writer};
use std::string::String;
use std::vec::Vec;

impl Text for String {
    fn append_chunk(&mut self, chunk: Chunk<'_>, before: [u8; 4]) -> Appended {
        push(self, chunk, Cut::before(chunk, before))
    }
}

impl Payload for String {
    fn keep(&mut self, chunk: Chunk<'_>, before: [u8; 4]) -> Appended {
        if chunk.is_first {
            self.clear();
        }
        self.append_chunk(chunk, before)
    }
}

impl CaptureField<&'static str> for String {
    fn absent(_: &'static str) -> Self {
        Self::new()
    }

    take_payload!(&str, |self| self);

    fn is_absent(&self, _: &'static str) -> bool {
        self.is_empty()
    }

    fn put<V: VersionSet>(&self, writer: &mut Writer<'_>, cx: Context, field: FieldId) {
        self.as_str().write::<V>(writer, cx, field);
    }
}

impl Payload for Vec<u8> {
    fn keep(&mut self, chunk: Chunk<'_>, _: [u8; 4]) -> Appended {
        if chunk.is_first {
            self.clear();
        }
        self.extend_from_slice(chunk.bytes);
        Ok(())
    }
}

macro_rules! bytes { ($($t:ty),*) => { $(
    impl CaptureField<$t> for Vec<u8> {
        fn absent(_: $t) -> Self {
            Self::new()
        }

        take_payload!($t, |self| self);

        fn is_absent(&self, _: $t) -> bool {
            self.is_empty()
        }

        fn put<V: VersionSet>(&self, writer: &mut Writer<'_>, cx: Context, field: FieldId) {
            write_bytes::<V>(Some(self), Extent::of(<$t>::TYPE.kind, false), writer, cx, field);
        }
    }
)* } }
bytes!(&'static [u8], Records<'static>, &'static str);

impl<F: FieldType<'static>, T: CaptureField<F>> CaptureField<Array<'static, F>> for Vec<T> {
    fn absent(_: Array<'static, F>) -> Self {
        Self::new()
    }

    fn take(&mut self, cursor: &mut Cursor<'_, '_>, level: u8) -> bool {
        take_element(self, None, cursor, level)
    }

    #[inline(always)]
    fn walk(&mut self, walk: &mut Walk<'_, '_>, cx: Context) -> Option<()> {
        walk_all(self, walk, cx)
    }

    fn is_absent(&self, _: Array<'static, F>) -> bool {
        self.is_empty()
    }

    fn put<V: VersionSet>(&self, writer: &mut Writer<'_>, cx: Context, field: FieldId) {
        put_elements::<F, V>(self, writer, cx, field);
    }
}

impl<F: FieldType<'static>, T: CaptureField<F>> Elements<F, T> for Vec<T> {
    fn bound(&self) -> usize {
        usize::MAX
    }

    fn shorten(&mut self, len: usize) {
        self.truncate(len);
    }

    #[inline(always)]
    fn add(&mut self) {
        self.push(T::absent(F::DEFAULT));
    }
}
