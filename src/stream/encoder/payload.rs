//! Writes strings, bytes, records and unknown tagged fields in chunks, or lets the caller fill them in
//! place. Such a value is called a payload here.

use super::{Done, Encoder, Place};
use crate::error::{ErrorKind, Result};
use crate::schema::{FieldId, FieldSchema, Kind};
use crate::wire::{Extent, Utf8, is_utf8};
use core::mem;

impl Encoder<'_> {
    /// Begins a string, bytes or records of `length` bytes. [`push`](Self::push) then writes these bytes.
    ///
    /// # Errors
    /// - [`ErrorKind::FieldType`] if the field is not a string, bytes or records.
    /// - [`ErrorKind::NotInVersion`] if this version lacks the field, unless `length` is 0 and the field is
    ///   ignorable or empty by default.
    /// - The other errors of [`put`](Encoder::put).
    pub fn begin_payload(&mut self, field: impl Into<FieldId>, length: u32) -> Result<()> {
        let done = self.payload_begin(field.into(), length);
        self.expect_text();
        self.outcome(done)
    }

    pub(super) fn payload_begin(&mut self, field: FieldId, length: u32) -> Done {
        let row = self.row(field)?;
        let is_element = self.is_element(field);
        let extent = Extent::of(row.kind(), false);
        if row.kind().size() != 0
            || self.at.of.child(row).is_some()
            || row.is_array() && !is_element
        {
            return self.fail(ErrorKind::FieldType, field);
        }
        self.check_length(extent, length as usize, field)?;
        let is_default = length == 0 && !row.default().is_null();
        if !is_element && !self.begin_value(field, row, is_default)? {
            // This version lacks the field, so the bytes of the payload cannot be written.
            return if length == 0 { Some(()) } else { self.fail(ErrorKind::NotInVersion, field) };
        }
        self.payload_at = self.position;
        self.write_length(extent, Some(length), self.cx.of(row));
        (self.payload, self.character) = (length, None);
        if length == 0 { self.end_value() } else { Some(()) }
    }

    /// Begins a tagged field that the schema does not know. [`push`](Self::push) then writes its `length`
    /// bytes.
    ///
    /// # Errors
    /// The errors of [`put_tag`](Encoder::put_tag).
    pub fn begin_tag(&mut self, tag: u32, length: u32) -> Result<()> {
        let done = self.check_open().and_then(|()| self.check_tag(tag));
        let done = done.and_then(|()| self.tag_begin(tag, length));
        self.outcome(done)
    }

    /// Begins an unknown tagged field. The tag is checked at the end of the field, since the field may be
    /// dropped before that.
    pub(super) fn tag_begin(&mut self, tag: u32, length: u32) -> Done {
        self.check_open()?;
        self.begin_tag_section(tag)?;
        self.at.index = FieldId::UNKNOWN;
        self.at.place = Place::Tag;
        (self.payload, self.character) = (length, None);
        if length == 0 { self.end_tag() } else { Some(()) }
    }

    /// Begins bytes after the end of the message.
    pub(super) fn trailing_begin(&mut self, length: u32) -> Done {
        self.root_end()?;
        self.payload_at = self.position;
        (self.payload, self.character) = (length, None);
        Some(())
    }

    /// Fails if the schema has a field with this tag, or if the tag is not above the tag of the last unknown
    /// field.
    pub(super) fn check_tag(&mut self, tag: u32) -> Done {
        let is_late = self.at.last_unknown.is_some_and(|last| tag <= last);
        if self.at.of.tagged(tag).is_some() || is_late {
            let section = self.at.of.id().field(FieldId::UNKNOWN);
            return self.fail(ErrorKind::TagOrder { tag }, section);
        }
        Some(())
    }

    /// Writes the next bytes of the string, bytes, records or tagged field that has begun. The value is
    /// complete after its last byte, without another call.
    ///
    /// # Errors
    /// - [`ErrorKind::Structure`] if `bytes` is longer than the rest of the value.
    /// - [`ErrorKind::InvalidUtf8`] if the value is a string and `bytes` is not UTF-8. A character may
    ///   continue in the next call.
    pub fn push(&mut self, bytes: &[u8]) -> Result<()> {
        let is_last = bytes.len() == self.payload as usize;
        let done = self.check_text(bytes, is_last).and_then(|()| self.payload_push(bytes));
        self.outcome(done)
    }

    /// Makes [`check_text`](Self::check_text) check the payload if it is a string.
    fn expect_text(&mut self) {
        let row = self.at.of.row(self.at.index);
        self.character = row.filter(|row| row.kind() == Kind::Str).map(|_| Utf8::NONE);
    }

    /// Checks the next chunk of a string, and fails at the first character that is not UTF-8.
    fn check_text(&mut self, part: &[u8], is_last: bool) -> Done {
        let Some(character) = &mut self.character else { return Some(()) };
        if character.len == 0 && shortcut!(is_utf8(part).then_some(())).is_some() {
            return Some(());
        }
        let good = part.iter().take_while(|byte| character.push(**byte)).count();
        let begun = usize::from(character.len);
        if good == part.len() && !(is_last && begun != 0) {
            return Some(());
        }
        self.position = (self.position + good).saturating_sub(begun);
        self.fail(ErrorKind::InvalidUtf8, self.at.of.id().field(self.at.index))
    }

    pub(super) fn payload_push(&mut self, bytes: &[u8]) -> Done {
        if self.failed.is_some() {
            return None;
        }
        let Some(left) = (self.payload as usize).checked_sub(bytes.len()) else {
            return self.fail(ErrorKind::Structure, FieldId::NONE);
        };
        if bytes.is_empty() {
            return Some(());
        }
        self.write(bytes);
        self.payload = left as u32;
        if left == 0 { self.end_value() } else { Some(()) }
    }

    /// Writes a string, bytes or records in place. Calls `fill` with the free part of the buffer. `fill`
    /// writes the value there, and returns its size. If there is too little space, `fill` returns the size
    /// that it needs.
    ///
    /// The slice that `fill` gets excludes the bytes that the encoder needs to end the message. So `fill` can use the
    /// whole slice, unless the caller writes more fields or elements afterwards. To write a given number of
    /// records, use [`encode_batch`](crate::record::encode_batch). To write as many as fit, use a
    /// [`BatchBuilder`](crate::record::BatchBuilder).
    ///
    /// # Errors
    /// - [`ErrorKind::FieldType`] if the field is not a string, bytes or records.
    /// - [`ErrorKind::NotInVersion`] if this version lacks the field.
    /// - [`ErrorKind::InvalidUtf8`] if the field is a string and `fill` has not written UTF-8.
    /// - The other errors of [`put`](Encoder::put), and the errors of `fill`.
    ///
    /// If `fill` needs more bytes than the slice has, this call succeeds, and [`finish`](Encoder::finish)
    /// returns [`ErrorKind::BufferTooSmall`] with a size that is sufficient for `fill`. If `fill` fails for lack of
    /// space but asks for no more bytes than the slice has, some other buffer that `fill` uses must be too small. This
    /// call then returns [`ErrorKind::TooLong`] with the size that `fill` asked for.
    pub fn fill_payload(
        &mut self,
        field: impl Into<FieldId>,
        fill: impl FnOnce(&mut [u8]) -> Result<usize>,
    ) -> Result<()> {
        let field = field.into();
        let done = self.fill_begin(field).and_then(|room| {
            let rest = self.buffer.get_mut(self.position..).unwrap_or_default();
            let filled = fill(rest.get_mut(..room).unwrap_or_default());
            self.fill_end(field, room, filled)
        });
        self.outcome(done)
    }

    /// Begins the field, and returns the number of bytes that its payload can have.
    fn fill_begin(&mut self, field: FieldId) -> Done<usize> {
        let row = self.row(field)?;
        if row.kind().size() != 0 || self.at.of.child(row).is_some() || row.is_array() {
            return self.fail(ErrorKind::FieldType, field);
        }
        if !self.begin_value(field, row, false)? {
            return self.fail(ErrorKind::NotInVersion, field);
        }
        self.payload_at = self.position;
        let (extent, all) = (Extent::of(row.kind(), false), self.buffer.len());
        let most = all.saturating_sub(self.position);
        let mut room = most.saturating_sub(self.end_with(row, most).saturating_sub(all));
        // With a shorter payload, the sizes before it may take fewer bytes.
        while self.end_with(row, room + 1) <= all {
            room += 1;
        }
        room = room.min(extent.limit() as usize);
        // The final length usually takes the same number of bytes.
        self.write_length(extent, Some(room as u32), self.cx.of(row));
        Some(room)
    }

    /// Returns the size of a buffer that can hold a payload of `length` bytes at `payload_at`, and the
    /// ends of all open structures and arrays.
    fn end_with(&self, row: &FieldSchema, length: usize) -> usize {
        // Without a buffer, the copy only counts bytes. If it fails, the encoder will fail in the same
        // way.
        let mut copy = Encoder { buffer: &mut [], position: self.payload_at, ..*self };
        copy.write_length(Extent::of(row.kind(), false), Some(length as u32), self.cx.of(row));
        let end = copy.position.saturating_add(length);
        copy.lose(end);
        copy.position = end;
        let mut done = copy.end_value();
        while done.is_some() {
            done = match copy.at.place {
                Place::Array | Place::TagArray => copy.array_end(),
                // At the end of the message, this fails after writing the last fields.
                _ => copy.struct_end(),
            };
        }
        copy.need
    }

    fn fill_end(&mut self, field: FieldId, room: usize, filled: Result<usize>) -> Done {
        let row = self.row(field)?;
        let (extent, cx) = (Extent::of(row.kind(), false), self.cx.of(row));
        let length = match filled {
            Ok(length) => length,
            Err(error) => match error.needed() {
                Some(need) if need > room => need,
                // A larger buffer would not help.
                Some(need) => return self.fail(ErrorKind::TooLong { length: need as u32 }, field),
                None => {
                    self.failed.get_or_insert(error.at(self.position as u32));
                    return None;
                }
            },
        };
        self.check_length(extent, length, field)?;
        if length > room {
            // Records that bytes are missing, so that this stays known if an element after them is dropped.
            let need = self.end_with(row, length);
            self.lose(need);
        } else {
            self.expect_text();
            let buffer = mem::take(&mut self.buffer);
            let filled = buffer.get(self.position..).and_then(|rest| rest.get(..length));
            let done = self.check_text(filled.unwrap_or(&[]), true);
            self.buffer = buffer;
            done?;
        }
        self.position = self.position.saturating_add(length);
        self.patch_length(self.payload_at, extent, room as u32, length as u32, cx);
        self.end_value()
    }

    /// Discards the string, bytes, records or tagged field that has begun and is not complete. Does
    /// nothing if there is none.
    ///
    /// # Errors
    /// The first error of an earlier call.
    pub fn drop_payload(&mut self) -> Result<()> {
        let done = self.payload_drop();
        self.outcome(done)
    }

    pub(super) fn payload_drop(&mut self) -> Done {
        if self.failed.is_some() {
            return None;
        }
        if self.payload == 0 {
            return Some(());
        }
        self.payload = 0;
        match self.at.place {
            Place::Tag => {
                self.at.place = Place::Tags;
                self.go_back(self.at.tag_at);
            }
            Place::Fields => {
                self.at.next = self.at.index;
                self.go_back(self.payload_at);
            }
            Place::Array | Place::TagArray | Place::Tags | Place::End => {
                self.go_back(self.payload_at);
            }
        }
        Some(())
    }
}
