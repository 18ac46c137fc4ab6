//! Keeps values in the containers of the standard library.
//!
//! None of them reserves the length that a message claims, since the bytes may never arrive.

use super::array::{Elements, put_elements, take_elements};
use super::text::{Appended, Cut, push};
use super::{CaptureField, Cursor, Text};
use crate::error::Result;
use crate::message::{Array, FieldType, Records};
use crate::schema::FieldId;
use crate::stream::{Chunk, Decoder, Encoder, Value};
use std::string::String;
use std::vec::Vec;

impl Text for String {
    fn append_chunk(&mut self, chunk: Chunk<'_>, decoder: &Decoder) -> Appended {
        push(self, chunk, Cut::before(chunk, decoder), decoder)
    }
}

impl CaptureField<&'static str> for String {
    fn absent(_: &'static str) -> Self {
        Self::new()
    }

    fn take(&mut self, cursor: &mut Cursor<'_, '_>, _: u8) -> bool {
        let Some(chunk) = cursor.chunk() else { return true };
        if chunk.is_first {
            self.clear();
        }
        cursor.append(self, chunk)
    }

    fn is_absent(&self, _: &'static str) -> bool {
        self.is_empty()
    }

    fn put(&self, encoder: &mut Encoder<'_>, field: FieldId) -> Result<()> {
        encoder.put_value(field, Value::Str(self))
    }
}

macro_rules! bytes { ($($t:ty),*) => { $(
    impl CaptureField<$t> for Vec<u8> {
        fn absent(_: $t) -> Self {
            Self::new()
        }

        fn take(&mut self, cursor: &mut Cursor<'_, '_>, _: u8) -> bool {
            let Some(chunk) = cursor.chunk() else { return true };
            if chunk.is_first {
                self.clear();
            }
            self.extend_from_slice(chunk.bytes);
            chunk.is_last()
        }

        fn is_absent(&self, _: $t) -> bool {
            self.is_empty()
        }

        fn put(&self, encoder: &mut Encoder<'_>, field: FieldId) -> Result<()> {
            encoder.copy_chunk(field, &Chunk { bytes: self, is_first: true, left: 0 })
        }
    }
)* } }
bytes!(&'static [u8], Records<'static>, &'static str);

impl<F: FieldType<'static>, T: CaptureField<F>> CaptureField<Array<'static, F>> for Vec<T> {
    fn absent(_: Array<'static, F>) -> Self {
        Self::new()
    }

    fn take(&mut self, cursor: &mut Cursor<'_, '_>, level: u8) -> bool {
        take_elements(self, cursor, level)
    }

    fn is_absent(&self, _: Array<'static, F>) -> bool {
        self.is_empty()
    }

    fn put(&self, encoder: &mut Encoder<'_>, field: FieldId) -> Result<()> {
        put_elements(self, encoder, field)
    }
}

impl<F, T> Elements<F, T> for Vec<T> {
    fn begin(&mut self) {
        self.clear();
    }

    fn add(&mut self, element: T) {
        self.push(element);
    }

    fn fill(&mut self, _: &mut Cursor<'_, '_>) -> bool {
        false
    }
}
