//! Reads the fields of a structure, one after another.

use super::fields::{self, Next};
use super::tags::EncodedFields;
use super::{FieldType, TaggedFields};
use crate::schema::{Kind, StructSchema};
use crate::wire::{Context, Reader, VersionSet};

/// Reads the fields of a structure.
#[doc(hidden)]
pub struct Reading<'r, 'a> {
    reader: &'r mut Reader<'a>,
    /// The unread part of the current run: neighbouring fields of fixed size, which share one check of the length.
    run: &'a [u8],
    of: &'static StructSchema,
    cx: Context,
    index: u8,
}

impl<'r, 'a> Reading<'r, 'a> {
    /// Begins to read the structure `S`.
    #[inline(always)]
    pub fn begin<V: VersionSet, S: FieldType<'a>>(reader: &'r mut Reader<'a>, cx: Context) -> Self {
        let (of, cx) = (fields::schema::<S>(), V::narrow(cx));
        Self { reader, run: &[], of, cx, index: 0 }
    }

    /// Reads the next field, or returns its default if this version lacks it. A tagged field gets its default here too,
    /// and is read after all others.
    #[expect(clippy::should_implement_trait, reason = "each field has a type of its own")]
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub fn next<V: VersionSet, T: FieldType<'a>>(&mut self) -> T {
        let index = self.index;
        self.index += 1;
        match Next::new::<V>(self.of, self.cx, index) {
            Some(Next { is_there: true, cx, field, .. }) if T::SIZE == 0 => {
                T::read::<V>(self.reader, cx, field)
            }
            Some(Next { is_there: true, row, cx, field }) => {
                if row.run() != 0 {
                    self.run = self.reader.run(row.run(), self.cx.at(index), self.of);
                }
                if const { matches!(T::TYPE.kind, Kind::Bool) } {
                    self.reader.check_bool(self.run, cx, field);
                }
                let Some((value, rest)) = T::split(self.run) else { return T::DEFAULT };
                self.run = rest;
                value
            }
            Some(next) => T::default_of(next.row),
            None => T::DEFAULT,
        }
    }

    /// Returns `true` if there are tagged fields to read. Otherwise skips their number, which is 0, if this
    /// version has tagged fields.
    #[inline(always)]
    pub fn has_tags(&mut self) -> bool {
        self.cx.is_flexible() && !self.reader.__has_no_tags()
    }

    /// Calls `read` to read the tagged fields.
    #[inline(always)]
    pub fn tags(self, read: impl FnOnce(&mut Reader<'a>) -> TaggedFields<'a>) -> TaggedFields<'a> {
        self.reader.apart(read)
    }

    /// Reads the tagged fields of a structure that defines none.
    #[inline(always)]
    pub fn unknown_tagged_fields(self) -> TaggedFields<'a> {
        if self.cx.is_flexible() {
            unknown(self.reader, self.cx, self.of)
        } else {
            TaggedFields::None
        }
    }
}

tuned! {
    /// Reads the tagged fields of a structure that defines none, in a flexible version.
    fn unknown<'a>(reader: &mut Reader<'a>, cx: Context, of: &'static StructSchema) -> TaggedFields<'a> {
        if reader.__has_no_tags() {
            return TaggedFields::None;
        }
        // The variant is named here, so that an iterator need not test at run time whether it stands for `None`.
        TaggedFields::Encoded(reader.apart(|reader| EncodedFields::read(reader, cx, of)))
    }
}
