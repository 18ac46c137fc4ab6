//! Writes the bytes of an [`Encoder`], and patches sizes and counts once they are known.
//!
//! If a patched varint changes its length, all bytes after it are moved. This happens at most once for each
//! varint. So the time is proportional to the number of bytes and to the nesting depth. Tagged fields that
//! are written out of order are sorted once, at the end of their structure.

use super::{Done, Encoder, Level, Place};
use crate::linear_time;
use crate::schema::{FieldId, StructSchema};
use crate::wire::{Context, Extent, Reader, copy_exact, move_within, varint};
use core::ops::Range;

impl Encoder<'_> {
    tuned! {
        pub(super) fn write(&mut self, bytes: &[u8]) {
            linear_time::add_steps(bytes.len());
            let end = self.position.saturating_add(bytes.len());
            let rest = self.buffer.get_mut(self.position..);
            if let Some(out) = rest.and_then(|rest| rest.get_mut(..bytes.len())) {
                copy_exact(out, bytes);
            } else {
                self.lose(end);
            }
            self.position = end;
        }
    }

    /// Updates `lost_from` and `need`, since the bytes from `position` up to `end` do not fit.
    #[cold]
    #[inline(never)]
    pub(super) fn lose(&mut self, end: usize) {
        self.lost_from = self.lost_from.min(self.position);
        self.need = self.need.max(end);
    }

    /// Discards all bytes from byte offset `to` on.
    pub(super) fn go_back(&mut self, to: usize) {
        self.position = to;
        if self.lost_from >= to {
            (self.lost_from, self.need) = (usize::MAX, 0);
        }
    }

    pub(super) fn write_uvarint(&mut self, value: u32) {
        varint::with_bytes(value, |bytes| self.write(bytes));
    }

    /// Writes a length or count, or null.
    pub(super) fn write_length(&mut self, extent: Extent, length: Option<u32>, cx: Context) {
        let length = length.map_or(-1, |length| length as i32);
        if cx.is_flexible() {
            self.write_uvarint((length as u32).wrapping_add(1));
        } else if extent.is_narrow() {
            self.write(&(length as i16).to_be_bytes());
        } else {
            self.write(&length.to_be_bytes());
        }
    }

    /// Replaces the length or count `before`, which is at byte offset `at`, with `length`.
    pub(super) fn patch_length(
        &mut self,
        at: usize,
        extent: Extent,
        before: u32,
        length: u32,
        cx: Context,
    ) {
        if cx.is_flexible() {
            return self.patch_uvarint(at, before.wrapping_add(1), length.wrapping_add(1));
        }
        let end = core::mem::replace(&mut self.position, at);
        self.write_length(extent, Some(length), cx);
        self.position = end;
    }

    /// Replaces the varint `before`, which is at byte offset `at`, with `value`.
    pub(super) fn patch_uvarint(&mut self, at: usize, before: u32, value: u32) {
        let (old, new) = (at + varint::len_u32(before), at + varint::len_u32(value));
        let end = self.position - old + new;
        if end > self.buffer.len() {
            self.lose(end);
        } else if old != new {
            move_within(self.buffer, old..self.position, new);
        }
        if self.lost_from != usize::MAX {
            // The first byte that does not fit may now be an earlier one, but it is not before the varint.
            self.lost_from = self.lost_from.min(at);
        }
        self.position = at;
        self.write_uvarint(value);
        self.position = end;
    }

    /// Ends the current tagged field: writes its size, or discards the field if its value is the default.
    pub(super) fn end_tag(&mut self) -> Done {
        let Level { tag, tag_at, last_tag, index, of, .. } = self.at;
        self.at.place = Place::Tags;
        if index == FieldId::UNKNOWN {
            // Locates a possible error at the start of the field.
            let end = core::mem::replace(&mut self.position, tag_at);
            self.check_tag(tag)?;
            self.position = end;
            self.at.last_unknown = Some(tag);
        }
        let value_at = tag_at + varint::len_u32(tag) + 1;
        let size = (self.position - value_at) as u32;
        if last_tag.is_none_or(|last| last < tag) {
            if self.is_default(of, index, value_at..self.position) {
                self.go_back(tag_at);
                return Some(());
            }
            self.at.last_tag = Some(tag);
        } else {
            // `order_tags` later sorts the fields, and removes earlier ones with the same tag.
            self.at.unordered = true;
        }
        self.at.tags += 1;
        self.patch_uvarint(tag_at + varint::len_u32(tag), 0, size);
        Some(())
    }

    /// Returns `true` if the range `value` of the buffer contains the default of the known tagged field at
    /// `index`. Returns `false` if some bytes of the message did not fit.
    fn is_default(&self, of: &'static StructSchema, index: u8, value: Range<usize>) -> bool {
        match (of.row(index), self.buffer.get(value)) {
            (Some(row), Some(value)) if self.lost_from == usize::MAX => {
                Reader::new(value).is_default(of, row, self.cx.of(row).trusted())
            }
            _ => false,
        }
    }

    /// Sorts the known tagged fields by tag. Of fields with the same tag, only the last one is kept. Reads
    /// all tagged fields a few times for each tagged field in the schema.
    #[cold]
    pub(super) fn order_tags(&mut self) {
        // If the buffer is too small, only the size of the message matters.
        if self.lost_from != usize::MAX {
            return;
        }
        for (row, index) in self.at.of.fields().iter().zip(0..) {
            if let Some(tag) = row.tag() {
                self.order_tag(u32::from(tag), index);
            }
        }
    }

    fn order_tag(&mut self, tag: u32, index: u8) {
        let (begin, of) = (self.at.tags_at + 1, self.at.of);
        // Keeps the last field with this tag, and removes the others.
        let mut last = None;
        let mut at = begin;
        while let Some(found) = self.tag_from(at) {
            if found.tag == tag {
                last = Some(found);
            }
            at = found.end;
        }
        let Some(last) = last else { return };
        let keep = !self.is_default(of, index, last.value..last.end);
        let (mut at, mut to, mut place) = (begin, begin, None);
        let mut kept = 0..0;
        while let Some(found) = self.tag_from(at) {
            let is_last = found.begin == last.begin;
            if found.tag > tag && place.is_none() {
                place = Some(to);
            }
            at = found.end;
            if found.tag == tag && !(is_last && keep) {
                self.at.tags -= 1;
                continue;
            }
            let begin = to;
            for from in found.begin..found.end {
                self.copy_byte(from, to);
                to += 1;
            }
            if is_last {
                kept = begin..to;
            }
        }
        self.position = to;
        if let Some(place) = place
            && place < kept.start
        {
            move_within(self.buffer, kept, place);
        }
    }

    fn copy_byte(&mut self, from: usize, to: usize) {
        if let Some(byte) = self.buffer.get(from).copied()
            && let Some(slot) = self.buffer.get_mut(to)
        {
            *slot = byte;
        }
    }

    /// Returns the tagged field at byte offset `begin`, or `None` after the last one.
    fn tag_from(&self, begin: usize) -> Option<FoundTag> {
        let mut reader = Reader::new(self.buffer.get(begin..self.position)?);
        let tag = reader.uvarint(self.cx).ok()?;
        let size = reader.uvarint(self.cx).ok()? as usize;
        let value = self.position - reader.remaining();
        reader.take(size).ok()?;
        Some(FoundTag { tag, begin, value, end: self.position - reader.remaining() })
    }
}

/// The tag of a tagged field, and the byte offsets of the field, its value and its end.
#[derive(Clone, Copy)]
struct FoundTag {
    tag: u32,
    begin: usize,
    value: usize,
    end: usize,
}
