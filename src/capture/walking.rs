//! Goes through the structures and arrays of a message during a [`Walk`], and passes the values that nobody wants.

use crate::message::{FieldType, Visit};
use crate::schema::Kind;
use crate::stream::Walk;
use crate::wire::{Context, ForCapture, VersionSet};
use core::marker::PhantomData;
use core::ops::Range;

/// Takes some fields of a structure. `()` takes none.
pub trait Keep {
    /// A bit for each of the first 32 fields that is taken.
    const WANTED: u32 = 0;
    /// `true` if the unknown tagged fields are wanted.
    const WANTS_UNKNOWN_TAGS: bool = false;
    /// The index of the field `throttle_time_ms`, if the structure has one.
    const THROTTLE: Option<u8> = None;

    /// Takes or passes the field at `INDEX`, which has the type `T`.
    // With the index as an argument, the compiler would inline and optimize the code for all fields at each field.
    #[inline(always)]
    fn keep<'a, T: FieldType<'a>, const INDEX: u8>(
        &mut self,
        walk: &mut Walk<'_, '_>,
        cx: Context,
    ) -> Option<()> {
        walk_past::<T>(walk, cx)
    }
}

impl Keep for () {}

/// Returns the bit of a field in [`Keep::WANTED`], or 0 if it has none.
pub const fn bit(index: u8) -> u32 {
    if index < 32 { 1 << index } else { 0 }
}

/// Passes the structure `S` or the rest of it, of which `kept` takes some fields.
#[inline(always)]
pub fn walk_structure<'a, S: FieldType<'a>>(
    kept: &mut impl Keep,
    walk: &mut Walk<'_, '_>,
    cx: Context,
) -> Option<()> {
    let cx = cx.deeper();
    let first = if walk.resumes { walk.resume(cx) } else { 0 };
    let mut fields = Fields { rest: walk.rest, kept, walk, first, cx, of: PhantomData::<S> };
    S::pass_fields::<ForCapture>(&mut fields, cx)?;
    walk.rest = fields.rest;
    Some(())
}

/// Passes a value of the type `T`, or the rest of it.
#[inline(always)]
pub fn walk_past<'a, T: FieldType<'a>>(walk: &mut Walk<'_, '_>, cx: Context) -> Option<()> {
    if const { !nests::<T>() } {
        walk.rest = T::pass::<ForCapture>(walk.rest, cx)?;
        Some(())
    } else if const { T::TYPE.array } {
        past_array::<T::Inner>(walk, cx)
    } else if T::TYPE.option && is_null_structure(walk, cx)? {
        Some(())
    } else {
        walk_structure::<T::Inner>(&mut (), walk, cx)
    }
}

/// Returns `true` if a walk can stop inside an unwanted value of the type `T`. It passes an array of numbers only as a whole.
const fn nests<'a, T: FieldType<'a>>() -> bool {
    match T::TYPE.kind {
        Kind::Struct => true,
        Kind::Bool | Kind::Str | Kind::Bytes | Kind::Records => T::TYPE.array,
        _ => false,
    }
}

/// Passes the marker of a structure, if it has one. Returns `true` if that stands for null.
#[inline(always)]
pub(super) fn is_null_structure(walk: &mut Walk<'_, '_>, cx: Context) -> Option<bool> {
    Some(cx.is_nullable() && !walk.resumes && *walk.rest.split_off_first()? >= 0x80)
}

tuned! {
    /// Passes an array of `T`, or the rest of it.
    fn past_array<'a, T: FieldType<'a>>(walk: &mut Walk<'_, '_>, cx: Context) -> Option<()> {
        let elements = begin_array::<T>(walk, usize::MAX, cx)?;
        walk_elements(walk, elements, #[inline(always)] |walk, _| walk_past::<T>(walk, cx.element()))
    }
}

/// Begins or resumes an array of at most `bound` elements of the type `T`. Returns the indexes of the remaining ones.
#[inline(always)]
pub(super) fn begin_array<'a, T: FieldType<'a>>(
    walk: &mut Walk<'_, '_>,
    bound: usize,
    cx: Context,
) -> Option<Range<u32>> {
    Some(if walk.resumes {
        walk.resume_array(cx)
    } else {
        0..walk.count(T::SIZE.max(1), bound, cx)?
    })
}

/// Lets `element` take or pass each of the `elements` that [`begin_array`] has returned.
#[inline(always)]
pub(super) fn walk_elements<'d, 'i>(
    walk: &mut Walk<'d, 'i>,
    elements: Range<u32>,
    mut element: impl FnMut(&mut Walk<'d, 'i>, u32) -> Option<()>,
) -> Option<()> {
    for index in elements.clone() {
        if element(walk, index).is_none() {
            walk.elements = index..elements.end;
            return None;
        }
    }
    Some(())
}

/// Visits the fields of the structure `S` from `first` on.
struct Fields<'f, 'd, 'i, S, K> {
    /// A copy of the walk's bytes, which the compiler can keep in registers.
    rest: &'i [u8],
    kept: &'f mut K,
    walk: &'f mut Walk<'d, 'i>,
    first: u32,
    cx: Context,
    of: PhantomData<S>,
}

impl<'s, 'i, S: FieldType<'s>, K: Keep> Visit<'i> for Fields<'_, '_, 'i, S, K> {
    const WANTS_UNKNOWN_TAGS: bool = K::WANTS_UNKNOWN_TAGS;

    #[inline(always)]
    fn rest(&mut self) -> &mut &'i [u8] {
        &mut self.rest
    }

    #[inline(always)]
    fn field<'a, V: VersionSet, T: FieldType<'a>, const INDEX: u8>(
        &mut self,
        cx: Context,
    ) -> Option<()> {
        if const { matches!(K::THROTTLE, Some(index) if index == INDEX) && T::SIZE == 4 } {
            *self.walk.throttle_time_ms = i32::split(self.rest)?.0;
        }
        if const { !nests::<T>() && !K::WANTED & bit(INDEX) != 0 } {
            self.rest = T::pass::<V>(self.rest, cx)?;
            return Some(());
        }
        self.walk.rest = self.rest;
        let kept = self.kept.keep::<T, INDEX>(self.walk, cx);
        self.rest = self.walk.rest;
        kept
    }

    // In a chunk, a walk stops at the very field that is cut, so that only this one becomes an event.
    #[inline(always)]
    fn checks_runs(&self) -> bool {
        shortcut!(Some(self.walk.is_whole())) == Some(true)
    }

    #[inline(always)]
    fn first(&self) -> u32 {
        self.first
    }

    #[inline(always)]
    fn stop(&mut self, index: u8, tags: Option<&'i [u8]>) {
        self.walk.rest = self.rest;
        // A walk cannot resume among tagged fields, so it stops before them all.
        if let Some(tags) = tags {
            self.walk.back_to(tags);
        }
        let wanted = K::WANTED | K::THROTTLE.map_or(0, bit);
        self.walk.stop(const { S::TYPE.structure() }, index, self.cx, wanted);
    }
}
