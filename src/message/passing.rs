//! Passes a structure without building it: checks its bytes, and finds its end.
//!
//! Each level of nested arrays passes the levels below it again, so this has to be much cheaper than reading. It is, since
//! the bytes travel in registers, adjacent numbers share one check, and the only error is `None`. The caller then reads the
//! same bytes, which finds the exact error.
//!
//! Passing follows the rules of [`Mode::Lenient`](crate::Mode::Lenient). It may refuse what reading accepts, but never the
//! reverse: iteration relies on the check, and would return defaults for faulty bytes.

use super::FieldType;
use super::fields::{self, Next};
use crate::linear_time;
use crate::schema::StructSchema;
use crate::wire::{Context, VersionSet, after_unknown_tags};

/// Holds the bytes of a structure that is being passed, and moves past each field. A slice does only that.
#[doc(hidden)]
pub trait Visit<'i> {
    /// `true` if passing has to fail at unknown tagged fields, since only events can capture those.
    const WANTS_UNKNOWN_TAGS: bool = false;

    /// Returns the bytes from the next field on.
    fn rest(&mut self) -> &mut &'i [u8];

    /// Moves past the field at `INDEX`. Returns `None` if that is not possible.
    fn field<'a, V: VersionSet, T: FieldType<'a>, const INDEX: u8>(
        &mut self,
        cx: Context,
    ) -> Option<()>;

    /// Returns `true` if adjacent numbers share one check of the length, and so fail together.
    #[inline(always)]
    fn checks_runs(&self) -> bool {
        true
    }

    /// Returns the index of the field with which the bytes begin.
    #[inline(always)]
    fn first(&self) -> u32 {
        0
    }

    /// Notes that the field at `index` has failed. For the tagged fields, `index` is that after the last field, and `tags` has
    /// the bytes from their number on, if that has been passed.
    #[inline(always)]
    fn stop(&mut self, _index: u8, _tags: Option<&'i [u8]>) {}
}

impl<'i> Visit<'i> for &'i [u8] {
    #[inline(always)]
    fn rest(&mut self) -> &mut &'i [u8] {
        self
    }

    #[inline(always)]
    fn field<'a, V: VersionSet, T: FieldType<'a>, const INDEX: u8>(
        &mut self,
        cx: Context,
    ) -> Option<()> {
        *self = T::pass::<V>(self, cx)?;
        Some(())
    }
}

/// Passes the fields of a structure, one after another. Each method returns `false` if it fails.
#[doc(hidden)]
pub struct Passing<'i> {
    of: &'static StructSchema,
    cx: Context,
    /// The index of the current field.
    index: u8,
    /// The number of tagged fields that have not been passed.
    tags: u8,
    /// The bytes from the number of tagged fields on, once that has been passed and is not 0.
    section: Option<&'i [u8]>,
}

impl<'i> Passing<'i> {
    /// Begins to pass the structure `S`.
    #[inline(always)]
    pub fn begin<'a, V: VersionSet, S: FieldType<'a>>(cx: Context) -> Self {
        Self { of: fields::schema::<S>(), cx: V::narrow(cx), index: 0, tags: 0, section: None }
    }

    /// Passes the field at `INDEX`, unless it is tagged. Call this for each field in order.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub fn next<'a, V: VersionSet, T: FieldType<'a>, const INDEX: u8>(
        &mut self,
        visitor: &mut impl Visit<'i>,
    ) -> bool {
        linear_time::add_steps(1);
        let Some(Next { row, is_there, cx, .. }) = Next::new::<V>(self.of, self.cx, INDEX) else {
            return false;
        };
        self.index = INDEX;
        if u32::from(INDEX) < visitor.first() || !is_there {
            return true;
        }
        // After the check for a whole run, the compiler removes those of its fields.
        (!visitor.checks_runs() || visitor.rest().len() >= row.run())
            && visitor.field::<V, T, INDEX>(cx).is_some()
    }

    /// Passes the number of tagged fields, if this version has them. Call this after the last field.
    ///
    /// The small variant fails unless it is 0, since array elements rarely have tagged fields.
    #[inline(always)]
    pub fn begin_tags(&mut self, visitor: &mut impl Visit<'i>) -> bool {
        self.index = self.of.fields.len() as u8;
        let bytes = visitor.rest();
        match *bytes {
            _ if !self.cx.is_flexible() => {}
            [0, rest @ ..] => *bytes = rest,
            [count @ 1..=0x7f, rest @ ..] if shortcut!(Some(())).is_some() => {
                self.tags = *count;
                self.section = Some(bytes);
                *bytes = rest;
            }
            _ => return false,
        }
        true
    }

    /// Passes the tagged field at `INDEX` if it comes next. Calls in the order of the tags pass all known fields
    /// that are in the order in which Kafka writes them.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub fn tagged<'a, V: VersionSet, T: FieldType<'a>, const INDEX: u8>(
        &mut self,
        visitor: &mut impl Visit<'i>,
    ) -> bool {
        // Lenient mode ignores the size of a known field.
        if self.tags != 0
            && let Some(Next { row, cx, .. }) = Next::new::<V>(self.of, self.cx, INDEX)
            && let Some(tag) = row.tag()
            && V::is_in(self.cx, row.versions())
            && let [found, _size @ 0..=0x7f, rest @ ..]
            | [found, 0x80..=0xff, _size @ 0..=0x7f, rest @ ..] = *visitor.rest()
            && *found == tag
        {
            self.tags -= 1;
            *visitor.rest() = rest;
            return visitor.field::<V, T, INDEX>(cx).is_some();
        }
        true
    }

    /// Ends the structure `S`. If all fields so far are passed, its remaining tagged fields have to be unknown.
    #[inline(always)]
    pub fn end<'a, S: FieldType<'a>, K: Visit<'i>>(
        self,
        are_passed: bool,
        visitor: &mut K,
    ) -> Option<()> {
        let known = const { S::TYPE.structure().tags() };
        if are_passed && self.tags == 0 {
            return Some(());
        }
        if are_passed
            && !K::WANTS_UNKNOWN_TAGS
            && let Some(rest) = after_unknown_tags(visitor.rest(), self.tags, known)
        {
            *visitor.rest() = rest;
            return Some(());
        }
        visitor.stop(self.index, self.section);
        None
    }
}

tuned! {
    /// Returns the bytes after `count` array elements of the type `T`.
    pub(crate) fn pass_elements<'a, 'i, V: VersionSet, T: FieldType<'a>>(
        mut bytes: &'i [u8],
        count: usize,
        cx: Context,
    ) -> Option<&'i [u8]> {
        if T::SIZE != 0 {
            return bytes.get(count * T::SIZE..);
        }
        for _ in 0..count {
            bytes = T::pass::<V>(bytes, cx.element())?;
        }
        Some(bytes)
    }
}
