//! Events in a form that does not depend on the pieces in which the bytes come.

use kafka_codec::schema::MessageSchema;
use kafka_codec::{Chunk, Decoder, Error, Event, EventKind, Mode};
use std::ops::Range;

/// An event, with all chunks of its value.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Note {
    /// The field, level, index and value.
    what: String,
    payload: Vec<u8>,
    pub(crate) span: Range<usize>,
    /// `true` if the event starts a structure or array.
    pub(crate) begins: bool,
    /// `true` if the event ends a structure or array.
    pub(crate) ends: bool,
}

/// Returns the events, and the result at their end. After the first chunk of the event with the
/// number `skip`, skips the value that it starts.
pub(crate) fn log(
    mode: Mode,
    message: &MessageSchema,
    version: i16,
    bytes: &[u8],
    piece: usize,
    skip: Option<usize>,
) -> (Vec<Note>, Result<(), Error>) {
    let mut decoder = Decoder::with_mode(mode, message, version, bytes.len()).unwrap();
    let (mut pieces, mut input) = (bytes.chunks(piece), &[][..]);
    let mut notes: Vec<Note> = vec![];
    loop {
        let event = match decoder.next(&mut input) {
            Ok(Some(event)) => event,
            Ok(None) => {
                if decoder.is_done() {
                    return (notes, Ok(()));
                }
                assert!(input.is_empty());
                input = pieces.next().expect("more than there is");
                continue;
            }
            Err(error) => return (notes, Err(error)),
        };
        let part = chunk(&event);
        if let (Some(part), Some(note)) = (part.filter(|part| !part.is_first), notes.last_mut()) {
            note.payload.extend(part.bytes);
            note.span.end = event.span().end;
            continue;
        }
        let place = (event.field(), event.level(), event.index());
        let value = match event.kind {
            EventKind::Str(..) => "string".into(),
            EventKind::Bytes(..) | EventKind::Records(..) => "bytes".into(),
            EventKind::UnknownTaggedField(tag, _) => format!("tag {tag}"),
            EventKind::Trailing(_) => "trailing bytes".into(),
            item => format!("{item:?}"),
        };
        notes.push(Note {
            what: format!("{place:?} {value} {:?}", part.map(|part| part.total())),
            payload: part.map_or(vec![], |part| part.bytes.to_vec()),
            span: event.span(),
            begins: matches!(event.kind, EventKind::Struct(_) | EventKind::Array(..)),
            ends: matches!(event.kind, EventKind::StructEnd(_) | EventKind::ArrayEnd(_)),
        });
        if skip == Some(notes.len() - 1) {
            decoder.skip();
        }
    }
}

fn chunk<'i>(event: &Event<'_, 'i>) -> Option<Chunk<'i>> {
    match event.kind {
        EventKind::Str(_, c) | EventKind::Bytes(_, c) | EventKind::Records(_, c) => Some(c),
        EventKind::UnknownTaggedField(_, c) | EventKind::Trailing(c) => Some(c),
        _ => None,
    }
}

impl Note {
    /// Returns `true` if both events are equal except for their start. After a skip, the start of an
    /// end event depends on the pieces.
    pub(crate) fn ends_as(&self, other: &Self) -> bool {
        (&self.what, &self.payload, self.span.end) == (&other.what, &other.payload, other.span.end)
    }
}
