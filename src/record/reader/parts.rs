//! Puts a record together whose parts come in chunks.

use crate::record::item::NULL;
use crate::record::{Headers, Record, RecordBegin, RecordEvent};
use crate::wire::{copy_exact, varint};

/// A buffer that contains the key of a record, then its value, and then its encoded headers.
#[derive(Debug)]
pub(super) struct Parts<'b> {
    buffer: &'b mut [u8],
    len: usize,
    /// The end of the key, or `None` for null.
    key: Option<usize>,
    /// The end of the value, or `None` for null.
    value: Option<usize>,
}

impl<'b> Parts<'b> {
    pub(super) const fn new(buffer: &'b mut [u8]) -> Self {
        Self { buffer, len: 0, key: None, value: None }
    }

    /// Returns the size of the largest record that fits.
    pub(super) const fn capacity(&self) -> usize {
        self.buffer.len()
    }

    /// Removes the last record.
    pub(super) const fn clear(&mut self) {
        (self.len, self.key, self.value) = (0, None, None);
    }

    /// Adds a chunk of the record.
    pub(super) fn add(&mut self, event: &RecordEvent<'_>) {
        match event {
            RecordEvent::Key(Some(chunk)) => {
                self.push(chunk.bytes);
                self.key = Some(self.len);
            }
            RecordEvent::Value(Some(chunk)) => {
                self.push(chunk.bytes);
                self.value = Some(self.len);
            }
            RecordEvent::Headers { count } => self.push_length(*count),
            RecordEvent::HeaderKey(chunk) | RecordEvent::HeaderValue(Some(chunk)) => {
                if chunk.is_first {
                    self.push_length(chunk.total());
                }
                self.push(chunk.bytes);
            }
            RecordEvent::HeaderValue(None) => self.push_number(NULL.into()),
            _ => {}
        }
    }

    /// Adds bytes. Does nothing if they do not fit.
    pub(super) fn push(&mut self, bytes: &[u8]) {
        let room = self.buffer.get_mut(self.len..).unwrap_or_default();
        if let Some((room, _)) = room.split_at_mut_checked(bytes.len()) {
            copy_exact(room, bytes);
            self.len += bytes.len();
        }
    }

    fn push_length(&mut self, length: u32) {
        self.push_number(u64::from(length) << 1);
    }

    fn push_number(&mut self, number: u64) {
        let room = self.buffer.get_mut(self.len..).unwrap_or_default();
        let size = room.len();
        if let Some(rest) = varint::put(room, number) {
            self.len += size - rest.len();
        }
    }

    /// Returns all bytes that have been added.
    pub(super) fn bytes(&self) -> &[u8] {
        self.buffer.get(..self.len).unwrap_or_default()
    }

    /// Returns the record, all parts of which have been added.
    pub(super) fn record(&self, begin: &RecordBegin) -> Record<'_> {
        let after_key = self.key.unwrap_or(0);
        let after_value = self.value.unwrap_or(after_key);
        let headers = match self.bytes().get(after_value..) {
            // The headers have been checked and are complete, so this cannot fail.
            Some(headers @ [_, ..]) => Headers::read(headers).unwrap_or_default(),
            _ => Headers::NONE,
        };
        Record {
            attributes: begin.attributes,
            timestamp: begin.timestamp,
            offset: begin.offset,
            key: self.key.and_then(|end| self.buffer.get(..end)),
            value: self.value.and_then(|end| self.buffer.get(after_key..end)),
            headers,
        }
    }
}
