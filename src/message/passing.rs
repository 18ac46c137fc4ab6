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
use crate::wire::{Context, Reader, VersionSet};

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
}

impl<'i> Passing<'i> {
    /// Begins to pass the structure `S`.
    #[inline(always)]
    pub fn begin<'a, V: VersionSet, S: FieldType<'a>>(bytes: &'i [u8], cx: Context) -> Self {
        let (of, cx) = (fields::schema::<S>(), V::narrow(cx));
        Self { rest: Some(bytes), run: &[], of, cx, index: 0 }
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
        let is_wanted = index < UNKNOWN_TAGS && K::WANTED >> index & 1 != 0;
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

    /// Passes the tagged fields of the structure `S`, and returns the bytes after them. A keeper takes no tagged field, so
    /// this fails at one that it may want.
    #[inline(always)]
    pub fn end<'a, V: VersionSet, S: FieldType<'a>, K: Keep>(self, _: &K) -> Option<&'i [u8]> {
        match self.rest? {
            rest if !self.cx.is_flexible() => Some(rest),
            [0, rest @ ..] => Some(rest),
            _ if K::WANTED >> UNKNOWN_TAGS != 0 => None,
            // The code that reads such a structure as a struct links the same function.
            rest if const { S::TYPE.structure().has_tagged_fields() && !V::IS_FOR_CAPTURE } => {
                Reader::after_tags::<true>(rest, S::TYPE.structure(), self.cx)
            }
            rest => Reader::after_tags::<false>(rest, self.of, self.cx),
        }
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
