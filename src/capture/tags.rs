//! Keeps tagged fields that are not in the schema (KIP-482).

use super::{CaptureField, Cursor};
use crate::message::{TaggedField, TaggedFields};
use crate::schema::FieldId;
use crate::stream::EventKind;
use crate::wire::{Context, VersionSet, Writer};
use heapless::Vec;

/// Up to `N` unknown tagged fields of a structure, whose values have up to `BYTES` bytes in total.
///
/// In a [`capture!`](crate::capture!), use it for a field named `unknown_tagged_fields`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CapturedTaggedFields<const N: usize, const BYTES: usize> {
    /// The tag and the length of each field.
    fields: Vec<(u32, u32), N>,
    /// The values, one after another.
    bytes: Vec<u8, BYTES>,
}

impl<const N: usize, const BYTES: usize> CapturedTaggedFields<N, BYTES> {
    /// Returns an empty list.
    pub const fn new() -> Self {
        Self { fields: Vec::new(), bytes: Vec::new() }
    }

    /// Returns an iterator over the tagged fields, in the order of the message.
    pub fn iter(&self) -> impl Iterator<Item = TaggedField<'_>> {
        let mut rest = self.bytes.as_slice();
        self.fields.iter().map(move |&(tag, len)| {
            let (data, tail) = rest.split_at_checked(len as usize).unwrap_or((rest, &[]));
            rest = tail;
            TaggedField { tag, data }
        })
    }

    /// Returns the tagged fields in the form in which a struct takes them.
    #[doc(hidden)]
    pub fn __items(&self) -> Vec<TaggedField<'_>, N> {
        let mut items = Vec::new();
        // Never fails, since there are at most `N`. `collect` would link a panic.
        self.iter().for_each(|field| _ = items.push(field));
        items
    }

    /// Returns the number of tagged fields.
    pub fn len(&self) -> usize {
        self.fields.len()
    }

    /// Returns `true` if there are no tagged fields.
    pub fn is_empty(&self) -> bool {
        self.fields.is_empty()
    }
}

impl<const N: usize, const BYTES: usize> CaptureField<TaggedFields<'static>>
    for CapturedTaggedFields<N, BYTES>
{
    fn absent(_: TaggedFields<'static>) -> Self {
        Self::new()
    }

    fn __reset(&mut self, _: TaggedFields<'static>) {
        self.fields.clear();
        self.bytes.clear();
    }

    fn take(&mut self, cursor: &mut Cursor<'_, '_>, _: u8) -> bool {
        let EventKind::UnknownTaggedField(tag, chunk) = cursor.kind else { return true };
        if chunk.is_first {
            if self.fields.push((tag, chunk.total())).is_err() {
                return cursor.overflow(N, N as u32 + 1);
            }
            let need = self.bytes.len() + chunk.total() as usize;
            if need > BYTES {
                return cursor.overflow(BYTES, need as u32);
            }
        }
        if self.bytes.extend_from_slice(chunk.bytes).is_err() {
            return cursor.overflow(BYTES, chunk.total());
        }
        true
    }

    fn is_absent(&self, _: TaggedFields<'static>) -> bool {
        self.is_empty()
    }

    // These are no field of the schema, so the structure writes them from `__items`.
    fn put<V: VersionSet>(&self, _: &mut Writer<'_>, _: Context, _: FieldId) {}
}
