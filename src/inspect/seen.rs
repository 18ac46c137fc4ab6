//! Events with the parts of the schema that describe them.

use super::{Secrets, Section, TagAt};
use crate::schema::{FieldId, FieldSchema, StructSchema};
use crate::stream::{Event, EventKind};
use core::ops::Range;

/// The data of an event, copied so that it does not borrow the decoder.
#[derive(Clone)]
pub(super) struct Seen<'i> {
    pub(super) item: EventKind<'i>,
    /// The structure that contains the value. If the value is the message itself, this is the
    /// structure of the message.
    pub(super) of: &'static StructSchema,
    /// The index and schema of the field, if the schema has it.
    pub(super) field: Option<(u8, &'static FieldSchema)>,
    pub(super) level: u8,
    /// The index of the value in its array, if the value is an element of an array.
    pub(super) index: Option<u32>,
    pub(super) span: Range<u32>,
    /// `true` if the value is masked.
    pub(super) is_secret: bool,
}

impl<'i> Seen<'i> {
    /// Returns the data of an event, or `None` for bytes after the end of the message. Masks what `secrets` finds.
    pub(super) fn new(event: &Event<'_, 'i>, secrets: &mut Option<Secrets>) -> Option<Self> {
        if matches!(event.kind, EventKind::Trailing(_)) {
            return None;
        }
        let level = event.level();
        let of = event.decoder.struct_at(level)?;
        let id = event.field();
        let field = match id {
            FieldId::NONE => None,
            _ => of.fields().get(usize::from(id.index())).map(|row| (id.index(), row)),
        };
        let (item, span) = (event.kind, event.decoder.span());
        let is_secret = secrets.as_mut().is_some_and(|secrets| secrets.find(&item));
        Some(Self { item, of, field, level, index: event.index_at(level), span, is_secret })
    }

    /// Returns the byte range of a masked value, without its length.
    pub(super) fn secret(&self) -> Option<Range<u32>> {
        match self.item {
            EventKind::Str(_, chunk) | EventKind::Bytes(_, chunk) if self.is_secret => {
                Some(self.span.end.saturating_sub(chunk.bytes.len() as u32)..self.span.end)
            }
            _ => None,
        }
    }

    /// Returns `true` if the event is the value of a tagged field, or the beginning or end of such
    /// a value.
    pub(super) fn is_tagged(&self) -> bool {
        self.index.is_none() && self.field.is_some_and(|(_, row)| row.tag().is_some())
    }

    /// Returns the tag and the size that precede the value, if the event begins a tagged field that
    /// the schema contains.
    pub(super) fn tag(&self, section: &Section<'_>) -> Option<TagAt> {
        match self.item {
            EventKind::StructEnd(_) | EventKind::ArrayEnd(_) => None,
            _ if self.is_tagged() => section.tag_at(self.span.start),
            _ => None,
        }
    }
}
