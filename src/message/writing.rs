//! Writes the fields of a structure, one after another.

use super::fields::{self, Next};
use super::{FieldType, TagWriter, TaggedFields};
use crate::error::ErrorKind;
use crate::schema::{FieldId, FieldSchema, StructSchema};
use crate::wire::{At, Context, VersionSet, Writer};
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
        let (of, cx) = (fields::schema::<S>(), V::narrow(cx));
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
        if !overrides.write(index, self) {
            self.field::<V, T>(value);
        }
    }

    /// Writes the next field, which has this value.
    #[cfg_attr(not(debug_assertions), inline(always))]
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
            // `is_default` can run the program's iterator or closure, which an ignorable field does not need.
            let is_dropped = next.row.is_ignorable() && !V::is_in(self.cx, next.row.versions());
            if !is_dropped && !is_default(next.row) {
                self.absent::<V>(&next);
            }
            return None;
        }
        Some((self.writer, next.cx, next.field))
    }

    /// Handles a field that is not written now, although its value is not the default. Counts the field
    /// if it is a tagged field, which is written later. Otherwise this version lacks the field, which is
    /// an error unless the field is ignorable.
    #[inline(always)]
    fn absent<V: VersionSet>(&mut self, next: &Next) {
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
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub fn unknown_tagged_fields<V: VersionSet>(mut self, unknown: &TaggedFields<'_>, at: FieldId) {
        if !self.no_tags::<V>(unknown, at) {
            let cx = self.cx;
            self.tags(|writer, _| unknown.__write(writer, cx, &StructSchema::EMPTY, at));
        }
    }
}

/// Replacements for some fields of a structure.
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

foldable! {
    /// Writes a structure in one of the versions `V`.
    pub(super) fn structure<'a, V: VersionSet, S: FieldType<'a>>(
        this: &S,
        writer: &mut Writer<'_>,
        cx: Context,
        at: FieldId,
    ) {
        this.write_fields::<V>(&mut (), writer, cx, at);
    }
}
