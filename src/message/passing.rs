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

/// Takes some fields of a structure that is being passed.
#[doc(hidden)]
pub trait Keep {
    /// The fields to take, with one bit for each field. The highest bit stands for the unknown tagged fields.
    const WANTED: u64;

    /// Takes the field at `index`, whose value begins `bytes`. Returns the bytes after the value.
    fn keep<'i>(&mut self, index: u8, bytes: &'i [u8], cx: Context) -> Option<&'i [u8]>;
}

impl Keep for () {
    const WANTED: u64 = 0;

    #[inline(always)]
    fn keep<'i>(&mut self, _: u8, _: &'i [u8], _: Context) -> Option<&'i [u8]> {
        None
    }
}

/// The bit of the unknown tagged fields in [`Keep::WANTED`].
const UNKNOWN_TAGS: u8 = 63;

/// Passes the fields of a structure, one after another.
#[doc(hidden)]
pub struct Passing<'i> {
    /// The bytes after the last field, or after its run. `None` after a failure.
    rest: Option<&'i [u8]>,
    /// The unread part of the current run: neighbouring fields of fixed size, which share one check of the length.
    run: &'i [u8],
    of: &'static StructSchema,
    cx: Context,
    index: u8,
    /// The number of tagged fields that have not been passed.
    tags: u8,
}

impl<'i> Passing<'i> {
    /// Begins to pass the structure `S`.
    #[inline(always)]
    pub fn begin<'a, V: VersionSet, S: FieldType<'a>>(bytes: &'i [u8], cx: Context) -> Self {
        let (of, cx) = (fields::schema::<S>(), V::narrow(cx));
        Self { rest: Some(bytes), run: &[], of, cx, index: 0, tags: 0 }
    }

    /// Passes the next field, or lets `keeper` take it.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub fn next<'a, V: VersionSet, T: FieldType<'a>>(&mut self, keeper: &mut impl Keep) {
        self.rest = self.after::<V, T, _>(keeper);
        self.index += 1;
    }

    #[inline(always)]
    fn after<'a, V: VersionSet, T: FieldType<'a>, K: Keep>(
        &mut self,
        keeper: &mut K,
    ) -> Option<&'i [u8]> {
        linear_time::add_steps(1);
        let (mut rest, index) = (self.rest?, self.index);
        let Next { row, is_there, cx, .. } = Next::new::<V>(self.of, self.cx, index)?;
        let is_wanted = is_wanted::<K>(index);
        if !is_there {
            return Some(rest);
        }
        if T::SIZE == 0 {
            return if is_wanted { keeper.keep(index, rest, cx) } else { T::pass::<V>(rest, cx) };
        }
        if row.run() != 0 {
            (self.run, rest) = rest.split_at_checked(row.run())?;
        }
        self.run =
            if is_wanted { keeper.keep(index, self.run, cx)? } else { self.run.get(T::SIZE..)? };
        Some(rest)
    }

    /// Passes the number of tagged fields, if this version has them. Call this after the last field.
    ///
    /// The small variant fails unless it is 0, since array elements rarely have tagged fields.
    #[inline(always)]
    pub fn begin_tags(&mut self) {
        if self.cx.is_flexible() {
            self.rest = match self.rest {
                Some([0, rest @ ..]) => Some(rest),
                Some([count @ 1..=0x7f, rest @ ..]) => shortcut!({
                    self.tags = *count;
                    Some(rest)
                }),
                _ => None,
            };
        }
    }

    /// Passes the tagged field at `index` if it comes next, or lets `keeper` take it. Calls in the order of the tags pass all
    /// known fields that are in the order in which Kafka writes them.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub fn tagged<'a, V: VersionSet, T: FieldType<'a>, K: Keep>(
        &mut self,
        index: u8,
        keeper: &mut K,
    ) {
        // Lenient mode ignores the size of a known field.
        if self.tags != 0
            && let Some(Next { row, cx, .. }) = Next::new::<V>(self.of, self.cx, index)
            && let Some(tag) = row.tag()
            && V::is_in(self.cx, row.versions())
            && let Some(
                [found, _size @ 0..=0x7f, rest @ ..]
                | [found, 0x80..=0xff, _size @ 0..=0x7f, rest @ ..],
            ) = self.rest
            && *found == tag
        {
            self.tags -= 1;
            self.rest = if is_wanted::<K>(index) {
                keeper.keep(index, rest, cx)
            } else {
                T::pass::<V>(rest, cx)
            };
        }
    }

    /// Passes the remaining tagged fields of the structure `S`, which have to be unknown. Returns the bytes after them.
    #[inline(always)]
    pub fn end<'a, S: FieldType<'a>, K: Keep>(self, _: &K) -> Option<&'i [u8]> {
        match self.tags {
            0 => self.rest,
            // Only events can capture these.
            _ if K::WANTED >> UNKNOWN_TAGS != 0 => None,
            count => after_unknown_tags(self.rest?, count, const { S::TYPE.structure().tags() }),
        }
    }
}

/// Returns `true` if `K` takes the field at `index`.
#[inline(always)]
const fn is_wanted<K: Keep>(index: u8) -> bool {
    index < UNKNOWN_TAGS && K::WANTED >> index & 1 != 0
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
