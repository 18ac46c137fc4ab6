//! Reads the number, the tags and the sizes of the tagged fields of a structure.

use super::{Decoder, IN_ARRAY, IN_TAGS, PLAIN_TAG, Read, Step};
use crate::error::ErrorKind;
use crate::schema::{FieldId, FieldSchema};
use crate::wire::check_tag_count;

impl Decoder {
    /// Reads the number of tagged fields. It is 0 in versions without tagged fields.
    pub(super) fn tag_count(&mut self, input: &mut &[u8]) -> Read<u32> {
        if !self.cx().is_flexible() {
            return Some(0);
        }
        let (count, size) = self.uvarint(input)?;
        if count != 0 {
            if let Err(kind) = check_tag_count(count, self.left) {
                return self.fault(kind, size);
            }
            self.at.not_plain();
            self.at.tags = count as u16;
            self.at.place |= IN_TAGS;
            self.at.index = FieldId::UNKNOWN;
            self.at.elements = 0;
            self.step = Step::Tag;
        }
        Some(count)
    }

    /// Reads the tag of a tagged field, and looks the field up in the schema.
    pub(super) fn tag(&mut self, input: &mut &[u8]) -> Read<()> {
        let (tag, size) = self.uvarint(input)?;
        let last = match self.at.row() {
            Some(row) => row.tag().map(u32::from),
            // After an unknown tagged field, `count` is its tag and `elements` is 1. Before the
            // first tagged field, `elements` is 0.
            None => (self.at.elements != 0).then_some(self.at.count),
        };
        let kind = match self.at.of.tagged(tag) {
            _ if !self.cx().is_lenient() && last.is_some_and(|last| tag <= last) => {
                ErrorKind::TagOrder { tag }
            }
            Some((_, row)) if !row.versions().contains(self.cx().version()) => {
                ErrorKind::TagVersion { tag }
            }
            known => {
                (self.at.index, self.at.elements) = match known {
                    Some((index, _)) => (index, self.at.elements),
                    None => (FieldId::UNKNOWN, 1),
                };
                self.at.tags -= 1;
                self.at.count = tag;
                self.step = Step::TagSize;
                return Some(());
            }
        };
        self.fault(kind, size)
    }

    /// Reads the size of a tagged field. Returns the size if the field is unknown, and `Some(None)`
    /// if it is known.
    pub(super) fn tag_size(&mut self, input: &mut &[u8]) -> Read<Option<u32>> {
        let (length, size) = self.uvarint(input)?;
        let is_known = self.at.index != FieldId::UNKNOWN;
        if length > self.left && (!is_known || !self.cx().is_lenient()) {
            let kind = ErrorKind::LengthBeyondEnd { length, remaining: self.left };
            return self.fault(kind, size);
        }
        self.at.tag_end = self.left.wrapping_sub(length);
        if is_known {
            self.at.place |= PLAIN_TAG;
            self.step = Step::Value;
            return Some(None);
        }
        Some(Some(length))
    }

    pub(super) fn tag_end(&mut self) -> Read<()> {
        if let Some(tag) = self.at.row().and_then(FieldSchema::tag)
            && !self.cx().is_lenient()
        {
            let tag = u32::from(tag);
            if self.left != self.at.tag_end {
                return self.fault(ErrorKind::TagSize { tag }, 0);
            }
            if self.at.place & PLAIN_TAG != 0 {
                return self.fault(ErrorKind::TagAtDefault { tag }, 0);
            }
        }
        self.at.place &= !IN_ARRAY;
        self.step = Step::Tag;
        Some(())
    }
}
