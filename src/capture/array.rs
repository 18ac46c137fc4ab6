//! Keeps arrays: all of their elements, or the first ones.

use super::cursor::Part;
use super::keep::check_whole;
use super::payload::{Payload, Refusal, take_payload};
use super::{CaptureField, Cursor};
use crate::message::{Array, FieldType, Records, pass_elements};
use crate::schema::FieldId;
use crate::stream::{Chunk, EventKind};
use crate::wire::{Context, ForCapture, VersionSet, Writer, split_count};
use core::ops::DerefMut;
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
        if let Some(count) = count(cursor, level)
            && count as usize > N
        {
            return cursor.overflow(N, count);
        }
        take_elements(self.as_mut_view(), cursor, level)
    }

    #[inline(always)]
    fn take_whole<'i>(&mut self, bytes: &'i [u8], cx: Context) -> Option<&'i [u8]> {
        let (count, rest) = split_count(bytes, cx)?;
        take_whole_elements(self.as_mut_view(), (count <= N).then_some(count)?, rest, cx)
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
        if let Some(count) = count(cursor, level) {
            self.total = count;
        }
        take_elements(self.kept.as_mut_view(), cursor, level)
    }

    #[inline(always)]
    fn take_whole<'i>(&mut self, bytes: &'i [u8], cx: Context) -> Option<&'i [u8]> {
        let (count, rest) = split_count(bytes, cx)?;
        self.total = count as u32;
        let rest = take_whole_elements(self.kept.as_mut_view(), count.min(N), rest, cx)?;
        pass_elements::<ForCapture, F>(rest, count.saturating_sub(N), cx)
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

/// Returns the number of elements if the event is the start of this array, not of an array inside
/// it.
fn count(cursor: &Cursor<'_, '_>, level: u8) -> Option<u32> {
    match cursor.kind() {
        Some(EventKind::Array(_, count)) if cursor.is_own(level) => Some(count),
        _ => None,
    }
}

/// Captures elements until `kept` is full, and skips the others. Returns `true` at the end of the
/// array. Arrays of all capacities share this function, which saves flash.
pub(super) fn take_elements<F: FieldType<'static>, T: CaptureField<F>>(
    kept: &mut (impl Elements<F, T> + ?Sized),
    cursor: &mut Cursor<'_, '_>,
    level: u8,
) -> bool {
    loop {
        let part = cursor.part(level);
        match part {
            Part::Begin => kept.begin(),
            Part::NewElement | Part::Element => {
                if matches!(part, Part::NewElement) {
                    kept.add(T::absent(F::DEFAULT));
                }
                if let Some(element) = kept.last_mut()
                    && !element.take(cursor, level)
                {
                    return false;
                }
            }
            Part::End => return true,
            Part::Stop => return false,
        }
        // An element that is whole in the chunk needs no events.
        while !kept.is_full()
            && let Some((bytes, cx)) = cursor.next_element()
        {
            kept.add(T::absent(F::DEFAULT));
            let Some(rest) = kept.last_mut().and_then(|element| element.take_whole(bytes, cx))
            else {
                kept.remove_last();
                break;
            };
            cursor.end_element(bytes.len() - rest.len());
        }
        cursor.next_part(kept.is_full());
    }
}

/// Captures `count` elements from the start of `bytes`, and returns the bytes after them. `kept` has room for them.
#[inline(always)]
pub(super) fn take_whole_elements<'i, F: FieldType<'static>, T: CaptureField<F>>(
    kept: &mut (impl Elements<F, T> + ?Sized),
    count: usize,
    mut bytes: &'i [u8],
    cx: Context,
) -> Option<&'i [u8]> {
    kept.begin();
    for _ in 0..count {
        kept.add(T::absent(F::DEFAULT));
        bytes = kept.last_mut()?.take_whole(bytes, cx.element())?;
    }
    Some(bytes)
}

/// A vector that keeps the elements of an array of `F`.
pub(super) trait Elements<F, T>: DerefMut<Target = [T]> {
    /// Removes all elements.
    fn begin(&mut self);

    /// Adds an element. The vector is not full.
    fn add(&mut self, element: T);

    /// Removes the last element.
    fn remove_last(&mut self);

    /// Returns `true` if there is no room for another element.
    fn is_full(&self) -> bool;
}

impl<F, T: CaptureField<F>, LenT: LenType> Elements<F, T> for VecView<T, LenT> {
    fn begin(&mut self) {
        self.clear();
    }

    fn add(&mut self, element: T) {
        _ = self.push(element);
    }

    fn remove_last(&mut self) {
        self.truncate(self.len().saturating_sub(1));
    }

    fn is_full(&self) -> bool {
        self.len() == self.capacity()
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
