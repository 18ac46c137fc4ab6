//! Keeps arrays: all of their elements, or the first ones.

use super::keep::check_whole;
use super::payload::{Payload, Refusal, take_payload};
use super::walking::{begin_array, walk_elements, walk_past};
use super::{CaptureField, Cursor};
use crate::message::{Array, FieldType, Records};
use crate::schema::FieldId;
use crate::stream::{Chunk, EventKind, Walk};
use crate::wire::{Context, VersionSet, Writer};
use core::ops::{DerefMut, Range};
use heapless::{LenType, Vec, VecView};

/// Keeps all elements, or fails if there are too many.
impl<F, T, const N: usize, LenT> CaptureField<Array<'static, F>> for Vec<T, N, LenT>
where
    F: FieldType<'static>,
    T: CaptureField<F>,
    LenT: LenType,
{
    /// Returns an empty vector: every array that cannot be null has this default.
    fn absent(_: Array<'static, F>) -> Self {
        Self::new()
    }

    fn __reset(&mut self, _: Array<'static, F>) {
        self.clear();
    }

    fn take(&mut self, cursor: &mut Cursor<'_, '_>, level: u8) -> bool {
        take_element(self.as_mut_view(), None, cursor, level)
    }

    #[inline(always)]
    fn walk(&mut self, walk: &mut Walk<'_, '_>, cx: Context) -> Option<()> {
        walk_all(self.as_mut_view(), walk, cx)
    }

    fn is_absent(&self, _: Array<'static, F>) -> bool {
        self.is_empty()
    }

    fn put<V: VersionSet>(&self, writer: &mut Writer<'_>, cx: Context, field: FieldId) {
        put_elements::<F, V>(self, writer, cx, field);
    }
}

/// The first `N` elements of an array, and the number of all elements. For a field of bytes or
/// records, the first `N` bytes and the number of all bytes.
///
/// [`Capture::encode`](super::Capture::encode) writes only the kept elements. Connections and frames refuse a value that
/// has lost some, with [`CaptureOverflow`](crate::ErrorKind::CaptureOverflow).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub struct TruncatedVec<T, const N: usize> {
    /// The first elements.
    pub kept: Vec<T, N>,
    /// The number of all elements, including those that were not kept.
    pub total: u32,
}

impl<T, const N: usize> TruncatedVec<T, N> {
    // Unlike a constant, this leaves the elements uninitialized, so the compiler need not build it on the stack.
    #[inline(always)]
    const fn empty() -> Self {
        Self { kept: Vec::new(), total: 0 }
    }

    /// Returns `true` if there are more elements than `kept` has.
    pub fn is_truncated(&self) -> bool {
        self.total as usize > self.kept.len()
    }
}

impl<F: FieldType<'static>, T: CaptureField<F>, const N: usize> CaptureField<Array<'static, F>>
    for TruncatedVec<T, N>
{
    fn absent(_: Array<'static, F>) -> Self {
        Self::empty()
    }

    fn __reset(&mut self, _: Array<'static, F>) {
        self.kept.clear();
        self.total = 0;
    }

    fn take(&mut self, cursor: &mut Cursor<'_, '_>, level: u8) -> bool {
        take_element(self.kept.as_mut_view(), Some(&mut self.total), cursor, level)
    }

    #[inline(always)]
    fn walk(&mut self, walk: &mut Walk<'_, '_>, cx: Context) -> Option<()> {
        walk_first(self.kept.as_mut_view(), &mut self.total, walk, cx)
    }

    fn is_absent(&self, _: Array<'static, F>) -> bool {
        self.total == 0 && self.kept.is_empty()
    }

    fn put<V: VersionSet>(&self, writer: &mut Writer<'_>, cx: Context, field: FieldId) {
        check_whole(writer, cx, field, self.kept.len(), self.total);
        put_elements::<F, V>(&self.kept, writer, cx, field);
    }
}

macro_rules! first_bytes { ($($t:ty),*) => { $(
    impl<const N: usize> CaptureField<$t> for TruncatedVec<u8, N> {
        fn absent(_: $t) -> Self {
            Self::empty()
        }

        fn __reset(&mut self, _: $t) {
            self.kept.clear();
            self.total = 0;
        }

        take_payload!($t, |self| &mut FirstBytes { kept: self.kept.as_mut_view(), total: &mut self.total });

        fn is_absent(&self, _: $t) -> bool {
            self.total == 0 && self.kept.is_empty()
        }

        fn put<V: VersionSet>(&self, writer: &mut Writer<'_>, cx: Context, field: FieldId) {
            check_whole(writer, cx, field, self.kept.len(), self.total);
            CaptureField::<$t>::put::<V>(&self.kept, writer, cx, field);
        }
    }
)* } }
first_bytes!(&'static [u8], Records<'static>);

/// A [`TruncatedVec`] of bytes, with any capacity.
struct FirstBytes<'k> {
    kept: &'k mut VecView<u8>,
    total: &'k mut u32,
}

impl Payload for FirstBytes<'_> {
    fn keep(&mut self, chunk: Chunk<'_>, _: [u8; 4]) -> Result<(), Refusal> {
        if chunk.is_first {
            self.kept.clear();
            *self.total = chunk.total();
        }
        let room = self.kept.capacity() - self.kept.len();
        let fits = chunk.bytes.get(..room).unwrap_or(chunk.bytes);
        // Never fails, since `fits` has at most `room` bytes.
        _ = self.kept.extend_from_slice(fits);
        Ok(())
    }
}

/// Implements [`CaptureField::take`]. An array that may be truncated has a `total`.
///
/// Arrays of all capacities share this function and the next two, which saves flash.
pub(super) fn take_element<F, T: CaptureField<F>>(
    kept: &mut (impl Elements<F, T> + ?Sized),
    total: Option<&mut u32>,
    cursor: &mut Cursor<'_, '_>,
    level: u8,
) -> bool {
    let Some(&EventKind::Array(_, count)) = cursor.own(level) else {
        let Some(index) = cursor.decoder.index_at(level.wrapping_sub(1)) else { return false };
        if index as usize == kept.len() {
            kept.add();
        }
        return kept.get_mut(index as usize).is_some_and(|element| element.take(cursor, level));
    };
    match total {
        Some(total) => *total = count,
        None if count as usize > kept.bound() => return cursor.overflow(kept.bound(), count),
        None => {}
    }
    // In lenient mode, a message may contain a tagged field twice.
    kept.shorten(0);
    true
}

tuned! {
    /// Implements [`CaptureField::walk`] for an array that has to fit.
    pub(super) fn walk_all<F: FieldType<'static>, T: CaptureField<F>>(
        kept: &mut (impl Elements<F, T> + ?Sized),
        walk: &mut Walk<'_, '_>,
        cx: Context,
    ) -> Option<()> {
        let elements = begin(kept, kept.bound(), walk, cx)?;
        walk_elements(walk, elements, #[inline(always)] |walk, _| walk_element(kept, walk, cx))
    }
}

tuned! {
    /// Captures the elements that fit and the number of all, and passes the others.
    fn walk_first<F: FieldType<'static>, T: CaptureField<F>>(
        kept: &mut VecView<T>,
        total: &mut u32,
        walk: &mut Walk<'_, '_>,
        cx: Context,
    ) -> Option<()> {
        let elements = begin(kept, usize::MAX, walk, cx)?;
        *total = elements.end;
        walk_elements(walk, elements, #[inline(always)] |walk, index| {
            if (index as usize) < kept.capacity() { walk_element(kept, walk, cx) } else { walk_past::<F>(walk, cx.element()) }
        })
    }
}

/// Calls [`begin_array`], and removes an element that an earlier walk has added but not begun.
#[inline(always)]
fn begin<F: FieldType<'static>, T>(
    kept: &mut (impl Elements<F, T> + ?Sized),
    bound: usize,
    walk: &mut Walk<'_, '_>,
    cx: Context,
) -> Option<Range<u32>> {
    let elements = begin_array::<F>(walk, bound, cx)?;
    kept.shorten(elements.start as usize + usize::from(walk.resumes));
    Some(elements)
}

/// Captures the next element, or the rest of the last one.
#[inline(always)]
fn walk_element<F, T: CaptureField<F>>(
    kept: &mut (impl Elements<F, T> + ?Sized),
    walk: &mut Walk<'_, '_>,
    cx: Context,
) -> Option<()> {
    if !walk.resumes {
        kept.add();
    }
    kept.last_mut()?.walk(walk, cx.element())
}

/// A vector that keeps the elements of an array of `F`.
pub(super) trait Elements<F, T>: DerefMut<Target = [T]> {
    /// Returns the maximum number of elements.
    fn bound(&self) -> usize;

    /// Removes the elements after the first `len`.
    fn shorten(&mut self, len: usize);

    /// Adds an element with the defaults, if there is room.
    fn add(&mut self);
}

impl<F: FieldType<'static>, T: CaptureField<F>, LenT: LenType> Elements<F, T> for VecView<T, LenT> {
    fn bound(&self) -> usize {
        self.capacity()
    }

    fn shorten(&mut self, len: usize) {
        self.truncate(len);
    }

    #[inline(always)]
    fn add(&mut self) {
        _ = self.push(T::absent(F::DEFAULT));
    }
}

pub(super) fn put_elements<F, V: VersionSet>(
    kept: &[impl CaptureField<F>],
    writer: &mut Writer<'_>,
    cx: Context,
    field: FieldId,
) {
    writer.count::<V>(Some(kept.len()), cx, field);
    for element in kept {
        element.put::<V>(writer, cx.element(), field);
    }
}
