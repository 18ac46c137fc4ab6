//! Writes the fields of a structure, one after another.

use super::fields::{self, Next};
use super::{Array, FieldType, TagWriter, TaggedFields};
use crate::error::ErrorKind;
use crate::schema::{FieldId, FieldSchema, StructSchema};
use crate::wire::{AllVersions, At, Context, CopyOne, Elements, VersionSet, Writer, copy_exact};
use core::{mem, slice};

/// Writes the fields of a structure.
#[doc(hidden)]
pub struct Writing<'w, 'b> {
    writer: &'w mut Writer<'b>,
    /// The part of the buffer for the rest of the current run. Empty if the buffer is too small.
    run: &'b mut [u8],
    of: &'static StructSchema,
    cx: Context,
    index: u8,
    /// The number of tagged fields to write, not counting unknown ones.
    known_tags: u32,
}

impl<'w, 'b> Writing<'w, 'b> {
    /// Begins to write the structure `S`.
    #[inline(always)]
    pub fn begin<'a, V: VersionSet, S: FieldType<'a>>(
        writer: &'w mut Writer<'b>,
        cx: Context,
    ) -> Self {
        let (of, cx) = (fields::schema::<V, S>(), V::narrow(cx));
        Self { writer, run: &mut [], of, cx, index: 0, known_tags: 0 }
    }

    /// Moves to the next field. Returns `None` after the last one.
    #[inline(always)]
    fn advance<V: VersionSet>(&mut self) -> Option<Next> {
        let next = Next::new::<V>(self.of, self.cx, self.index)?;
        if next.is_there
            && next.row.run() != 0
            && let Some(run) = shortcut!(Some(self.writer.run(next.row.run())))
        {
            self.run = run;
        }
        self.index += 1;
        Some(next)
    }

    /// Writes the next field, which has this value unless `overrides` replaces it. A tagged field is only counted
    /// here, and is written after all others.
    // `index` equals `self.index`. As a literal, it keeps even debug builds from inlining all overrides at each field.
    #[inline(always)]
    pub fn next<'a, V: VersionSet, T: FieldType<'a>>(
        &mut self,
        index: u8,
        value: &T,
        overrides: &mut impl Overrides<V>,
    ) {
        if !V::IS_PINNED {
            value.write_next(self);
        } else if !overrides.write(index, self) {
            self.field::<V, T>(value);
        }
    }

    /// Writes the next field, which has this value.
    #[inline(always)]
    pub(crate) fn field<'a, V: VersionSet, T: FieldType<'a>>(&mut self, value: &T) {
        match self.advance::<V>() {
            Some(next) if next.is_there => {
                let of_run =
                    if const { T::SIZE == 0 } { None } else { shortcut!(self.value_of_run(value)) };
                if of_run.is_none() {
                    value.write::<V>(self.writer, next.cx, next.field);
                }
            }
            Some(next) if !value.is_default(next.row) => self.absent::<V>(&next),
            _ => {}
        }
    }

    /// Fast path: writes a value of fixed size to the current run.
    #[inline(always)]
    fn value_of_run<'a, T: FieldType<'a>>(&mut self, value: &T) -> Option<()> {
        if let Some((out, rest)) = mem::take(&mut self.run).split_at_mut_checked(T::SIZE) {
            T::write_all(slice::from_ref(value), out);
            self.run = rest;
        }
        Some(())
    }

    /// Moves to the next field, which has no fixed size. Returns the writer, the context and the field for the caller to
    /// write the value, or `None` if the field is tagged or this version lacks it.
    #[inline(always)]
    pub(crate) fn enter<V: VersionSet>(
        &mut self,
        is_default: impl FnOnce(&FieldSchema) -> bool,
    ) -> Option<(&mut Writer<'b>, Context, FieldId)> {
        let next = self.advance::<V>()?;
        if !next.is_there {
            if !is_default(next.row) {
                self.absent::<V>(&next);
            }
            return None;
        }
        Some((self.writer, next.cx, next.field))
    }

    tuned! {
        /// Writes the next field, of any type.
        pub(super) fn any<'a, T: FieldType<'a>>(&mut self, value: &T) {
            self.field::<AllVersions, T>(value);
        }
    }

    tuned! {
        /// Writes the bytes of the next field, which is a number.
        pub(super) fn number(&mut self, bytes: &[u8]) {
            match self.advance::<AllVersions>() {
                Some(Next { is_there: true, .. }) => {
                    let of_run = shortcut!(self.number_of_run(bytes));
                    if of_run.is_none() {
                        self.writer.put(bytes);
                    }
                }
                Some(next) if !next.row.default().is_number(bytes, next.row.kind()) => {
                    self.absent::<AllVersions>(&next);
                }
                _ => {}
            }
        }
    }

    #[inline(always)]
    fn number_of_run(&mut self, bytes: &[u8]) -> Option<()> {
        if let Some((out, rest)) = mem::take(&mut self.run).split_at_mut_checked(bytes.len()) {
            copy_exact(out, bytes);
            self.run = rest;
        }
        Some(())
    }

    /// Writes the next field, which is an array.
    #[inline(always)]
    pub(super) fn array<'a, T: FieldType<'a>>(&mut self, array: Option<&Array<'a, T>>) {
        // One function for each type of array is fast, one function for all of them is small.
        if shortcut!(self.array_of_type(array)).is_none() {
            Array::write_field(array, self);
        }
    }

    #[inline(always)]
    fn array_of_type<'a, T: FieldType<'a>>(&mut self, array: Option<&Array<'a, T>>) -> Option<()> {
        if let Some(next) = self.begin_array(array.map(Array::len)) {
            Array::write_nullable::<AllVersions>(array, self.writer, next.cx, next.field);
        }
        Some(())
    }

    /// Writes the next field, which is an array of any type: its count or null, and the elements in
    /// `encoded`, if there are any. Then returns the writer, the context and the field, so that the caller
    /// can write its own elements. Returns `None` if the field is a tagged field, which is written later, or
    /// does not exist in this version.
    #[inline(never)]
    pub(super) fn elements(
        &mut self,
        count: Option<usize>,
        encoded: Option<(&Elements<'_>, Option<CopyOne>)>,
    ) -> Option<(&mut Writer<'b>, Context, FieldId)> {
        let next = self.begin_array(count)?;
        self.writer.array(count, encoded, next.cx, next.field);
        Some((self.writer, next.cx.element(), next.field))
    }

    /// Moves to the next field, which is an array. Returns the field if the caller has to write the array
    /// now. `count` is the number of elements, or `None` for null.
    #[inline(always)]
    fn begin_array(&mut self, count: Option<usize>) -> Option<Next> {
        let next = self.advance::<AllVersions>()?;
        if next.is_there {
            return Some(next);
        }
        let default = if next.row.default().is_null() { None } else { Some(0) };
        if count != default {
            self.absent::<AllVersions>(&next);
        }
        None
    }

    /// Handles a field that is not written now, although its value is not the default. Counts the field
    /// if it is a tagged field, which is written later. Otherwise this version lacks the field, which is
    /// an error unless the field is ignorable.
    #[inline(always)]
    fn absent<V: VersionSet>(&mut self, next: &Next) {
        if V::IS_PINNED { self.count_or_refuse::<V>(next) } else { self.any_absent(next) }
    }

    tuned! {
        /// The copy of [`absent`](Self::absent) that all code without pinned versions shares.
        fn any_absent(&mut self, next: &Next) {
            self.count_or_refuse::<AllVersions>(next);
        }
    }

    #[inline(always)]
    fn count_or_refuse<V: VersionSet>(&mut self, next: &Next) {
        if V::is_in(self.cx, next.row.versions()) {
            self.known_tags += 1;
        } else if !next.row.is_ignorable() {
            self.writer.fail(ErrorKind::NotInVersion, next.field);
        }
    }

    /// Ends the structure and returns `true`, unless the caller has to write tagged fields. `at` is the field that
    /// contains the structure.
    #[inline(always)]
    pub fn no_tags<V: VersionSet>(&mut self, unknown: &TaggedFields<'_>, at: FieldId) -> bool {
        if const { matches!(V::FLEXIBLE, Some(false)) } {
            // `TagWriter` would report this too, but then be linked.
            if self.known_tags != 0 || !unknown.is_empty() {
                self.writer.fail(ErrorKind::NotInVersion, at);
            }
            return true;
        }
        let are_none = self.known_tags == 0 && unknown.__is_none();
        if are_none && self.cx.is_flexible() {
            self.writer.number([0]);
        }
        are_none
    }

    /// Calls `write`, which is not inlined, to write the tagged fields. Its second argument is the number of
    /// tagged fields to write, not counting unknown ones.
    #[inline(always)]
    pub fn tags(self, write: impl FnOnce(&mut Writer<'b>, u32)) {
        self.writer.apart(|writer| write(writer, self.known_tags));
    }

    /// Writes the tagged fields of a structure that defines none.
    #[inline(always)]
    pub fn unknown_tagged_fields<V: VersionSet>(mut self, unknown: &TaggedFields<'_>, at: FieldId) {
        if !V::IS_PINNED {
            self.any_unknown(unknown, at);
        } else if !self.no_tags::<V>(unknown, at) {
            self.unknown(unknown, &StructSchema::EMPTY, at);
        }
    }

    tuned! {
        /// The copy of `unknown_tagged_fields` that all code without pinned versions shares.
        fn any_unknown(mut self, unknown: &TaggedFields<'_>, at: FieldId) {
            if !self.no_tags::<AllVersions>(unknown, at) {
                let of = self.of;
                self.unknown(unknown, of, at);
            }
        }
    }

    #[inline(always)]
    fn unknown(self, unknown: &TaggedFields<'_>, of: &StructSchema, at: FieldId) {
        let cx = self.cx;
        self.tags(|writer, _| unknown.__write(writer, cx, of, at));
    }
}

/// Replacements for some fields of a structure. Only code for pinned versions uses them.
#[doc(hidden)]
pub trait Overrides<V> {
    /// Writes the next field, which is at `index`, and returns `true` if there is a replacement for it.
    fn write(&mut self, index: u8, fields: &mut Writing<'_, '_>) -> bool;

    /// Writes the replacement for a tagged field, if there is one.
    #[inline(always)]
    fn write_tag(
        &mut self,
        _: &mut Writer<'_>,
        _: &mut TagWriter<'_, '_>,
        _: At,
        _: &'static StructSchema,
    ) {
    }
}

impl<V> Overrides<V> for () {
    #[inline(always)]
    fn write(&mut self, _: u8, _: &mut Writing<'_, '_>) -> bool {
        false
    }
}

tuned! {
    /// Writes a structure in any version.
    pub(super) fn structure<'a, S: FieldType<'a>>(this: &S, writer: &mut Writer<'_>, cx: Context, at: FieldId) {
        this.write_fields::<AllVersions>(&mut (), writer, cx, at);
    }
}

foldable! {
    /// Writes a structure in one of the versions `V`.
    pub(super) fn pinned_structure<'a, V: VersionSet, S: FieldType<'a>>(
        this: &S,
        writer: &mut Writer<'_>,
        cx: Context,
        at: FieldId,
    ) {
        this.write_fields::<V>(&mut (), writer, cx, at);
    }
}
