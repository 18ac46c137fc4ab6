//! Reads the fields of a structure, one after another.

use super::fields::{self, Next};
use super::{Array, FieldType, TaggedFields};
use crate::schema::{FieldId, Kind, StructSchema};
use crate::wire::{AllVersions, Context, Elements, PassOne, Reader, VersionSet};

/// Reads the fields of a structure.
#[doc(hidden)]
pub struct Reading<'r, 'a> {
    reader: &'r mut Reader<'a>,
    /// The unread part of the current run: neighbouring fields of fixed size, which share one check of the length.
    run: Reader<'a>,
    of: &'static StructSchema,
    cx: Context,
    index: u8,
}

impl<'r, 'a> Reading<'r, 'a> {
    /// Begins to read the structure `S`.
    #[inline(always)]
    pub fn begin<V: VersionSet, S: FieldType<'a>>(reader: &'r mut Reader<'a>, cx: Context) -> Self {
        let (of, cx) = (fields::schema::<V, S>(), V::narrow(cx));
        Self { reader, run: Reader::new(&[]), of, cx, index: 0 }
    }

    /// Moves to the next field. Returns `None` after the last one.
    #[inline(always)]
    fn advance<V: VersionSet>(&mut self) -> Option<Next> {
        let next = Next::new::<V>(self.of, self.cx, self.index)?;
        if next.is_there
            && next.row.run() != 0
            && let Some(run) =
                shortcut!(Some(self.reader.run(next.row.run(), self.cx, self.index, self.of)))
        {
            self.run = run;
        }
        self.index += 1;
        Some(next)
    }

    /// Reads the next field. A tagged field gets its default here, and is read after all others.
    #[expect(clippy::should_implement_trait, reason = "each field has a type of its own")]
    #[inline(always)]
    pub fn next<V: VersionSet, T: FieldType<'a>>(&mut self) -> T {
        if V::IS_PINNED { self.field::<V, T>() } else { T::read_next(self) }
    }

    /// Reads the next field, or returns its default if it is tagged or this version lacks it.
    #[inline(always)]
    fn field<V: VersionSet, T: FieldType<'a>>(&mut self) -> T {
        match self.advance::<V>() {
            Some(Next { is_there: true, cx, field, .. }) => {
                if const { T::SIZE != 0 }
                    && let Some(number) = shortcut!(Some(T::read::<V>(&mut self.run, cx, field)))
                {
                    self.keep_error_of_run();
                    return number;
                }
                T::read::<V>(self.reader, cx, field)
            }
            Some(next) => T::default_of(next.row),
            None => T::DEFAULT,
        }
    }

    tuned! {
        /// Reads the next field, of any type.
        pub(super) fn any<T: FieldType<'a>>(&mut self) -> T {
            self.field::<AllVersions, T>()
        }
    }

    tuned! {
        /// Reads the bytes of the next field, which is a number.
        pub(super) fn number(&mut self, out: &mut [u8]) {
            match self.advance::<AllVersions>() {
                Some(Next { row, is_there: true, cx, field }) => {
                    let of_run = shortcut!(self.number_of_run(out, row.kind(), cx, field));
                    if of_run.is_none() {
                        self.reader.number(out, row.kind(), cx, field);
                    }
                }
                Some(Next { row, .. }) => row.default().put_number(out, row.kind()),
                None => {}
            }
        }
    }

    #[inline(always)]
    fn number_of_run(
        &mut self,
        out: &mut [u8],
        kind: Kind,
        cx: Context,
        field: FieldId,
    ) -> Option<()> {
        self.run.number(out, kind, cx, field);
        self.keep_error_of_run();
        Some(())
    }

    #[inline(always)]
    fn keep_error_of_run(&mut self) {
        if self.run.has_failed() && !self.reader.has_failed() {
            *self.reader = self.run;
        }
    }

    /// Reads the next field, which is an array.
    #[inline(always)]
    pub(super) fn array<T: FieldType<'a>>(&mut self) -> Option<Array<'a, T>> {
        // One function for each type of array is fast, one function for all of them is small.
        match shortcut!(Some(self.any())) {
            Some(array) => array,
            None => self
                .elements(Array::<T>::pass::<AllVersions>())
                .map(Array::from_wire::<AllVersions>),
        }
    }

    /// Reads the next field, which is an array of any type.
    #[inline(never)]
    fn elements(&mut self, pass: Option<PassOne<'a>>) -> Option<Elements<'a>> {
        match self.advance::<AllVersions>()? {
            next if next.is_there => {
                let kind = next.row.kind();
                if pass.is_none()
                    && let Some(numbers) = self.reader.short_array(kind.size().into(), next.cx)
                {
                    return Some(numbers);
                }
                self.reader.elements_inline(kind, pass, next.cx, next.field)
            }
            next if next.row.default().is_null() => None,
            next => Some(Elements { bytes: &[], count: 0, cx: next.cx }),
        }
    }

    /// Returns `true` if there are tagged fields to read. Otherwise skips their number, which is 0, if this
    /// version has tagged fields.
    #[inline(always)]
    pub fn has_tags(&mut self) -> bool {
        self.cx.is_flexible() && !self.reader.__has_no_tags()
    }

    /// Calls `read`, which is not inlined, to read the tagged fields.
    #[inline(always)]
    pub fn tags(self, read: impl FnOnce(&mut Reader<'a>) -> TaggedFields<'a>) -> TaggedFields<'a> {
        self.reader.apart(read)
    }

    /// Reads the tagged fields of the structure `S`, which defines none.
    #[inline(always)]
    pub fn unknown_tagged_fields<V: VersionSet, S: FieldType<'a>>(self) -> TaggedFields<'a> {
        if !V::IS_PINNED {
            self.any_unknown()
        } else if self.cx.is_flexible() {
            unknown(self.reader, self.cx, fields::empty_schema::<S>())
        } else {
            TaggedFields::None
        }
    }

    tuned! {
        /// The copy of `unknown_tagged_fields` that all code without pinned versions shares.
        fn any_unknown(self) -> TaggedFields<'a> {
            if self.cx.is_flexible() { unknown(self.reader, self.cx, self.of) } else { TaggedFields::None }
        }
    }
}

tuned! {
    /// Reads the tagged fields of a structure that defines none, in a flexible version.
    fn unknown<'a>(reader: &mut Reader<'a>, cx: Context, of: &'static StructSchema) -> TaggedFields<'a> {
        if reader.__has_no_tags() {
            return TaggedFields::None;
        }
        reader.apart(|reader| TaggedFields::__read_unknown(reader, cx, of))
    }
}
