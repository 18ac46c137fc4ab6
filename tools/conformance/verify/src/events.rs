//! Reads the events of a complete message, and checks that they are the same for any pieces.
//!
//! Checking a split only reads the events around it. A copy of the decoder starts from a state before the
//! split, and stops once it reaches a state that the decoder without a split also had.

use kafka_codec::schema::MessageSchema;
use kafka_codec::{Chunk, Decoder, Error, Event, EventKind, Mode};
use std::ops::Range;

/// The events of a message whose bytes came at once.
pub(crate) struct Whole<'m> {
    bytes: &'m [u8],
    events: Vec<Seen<'m>>,
    /// The state of the decoder before each event, and after the last one.
    states: Vec<Decoder>,
    /// The result of the last call.
    pub(crate) end: Result<(), Error>,
}

/// An event with its position.
struct Seen<'m> {
    kind: EventKind<'m>,
    place: u64,
    span: Range<usize>,
}

impl<'m> Whole<'m> {
    /// Reads the events of a message.
    ///
    /// # Errors
    /// If the decoder breaks its own rules, or the version is not defined.
    pub(crate) fn read(
        mode: Mode,
        message: &MessageSchema,
        version: i16,
        bytes: &'m [u8],
    ) -> Result<Self, String> {
        let decoder = Decoder::with_mode(mode, message, version, bytes.len());
        let mut decoder = decoder.map_err(|error| error.to_string())?;
        let (mut events, mut states) = (Vec::new(), vec![decoder.clone()]);
        let (mut input, mut position) = (bytes, 0);
        let end = loop {
            let event = match decoder.next(&mut input) {
                Ok(Some(event)) => event,
                Ok(None) => {
                    if decoder.is_done() {
                        break Ok(());
                    }
                    return Err(format!(
                        "events: asks for input at byte {position}, beyond the end"
                    ));
                }
                Err(error) => break Err(error),
            };
            let seen = Seen { kind: event.kind, place: place(&event), span: span(&event) };
            if seen.span.start != position {
                return Err(format!("events: byte {position} is of no event or of two"));
            }
            if chunk(&seen.kind).is_some_and(|chunk| chunk.whole().is_none()) {
                return Err(format!("events: cut in two at byte {position} although given whole"));
            }
            position = seen.span.end;
            events.push(seen);
            states.push(decoder.clone());
        };
        if end.is_ok() && position != bytes.len() {
            return Err(format!("events: done at byte {position} of {}", bytes.len()));
        }
        Ok(Self { bytes, events, states, end })
    }

    /// Returns the values of the events, in order.
    pub(crate) fn items(&self) -> impl Iterator<Item = &EventKind<'m>> {
        self.events.iter().map(|seen| &seen.kind)
    }

    /// Returns the offset of the bytes after the end of the message, if there are any.
    pub(crate) fn trailing_at(&self) -> Option<usize> {
        let trailing = |seen: &&Seen<'_>| matches!(seen.kind, EventKind::Trailing(_));
        self.events.iter().find(trailing).map(|seen| seen.span.start)
    }

    pub(crate) fn len(&self) -> usize {
        self.events.len()
    }

    /// Checks that pieces of `size` bytes give the same events and the same end.
    ///
    /// # Errors
    /// The first difference.
    pub(crate) fn same_in_pieces(&self, size: usize) -> Result<(), String> {
        let at = |what| format!("events in pieces of {size}: {what}");
        let Some(mut decoder) = self.states.first().cloned() else { return Ok(()) };
        let mut follow = Follow { whole: self, next: 0, part: None };
        let mut pieces = self.bytes.chunks(size.max(1));
        let mut input: &[u8] = &[];
        loop {
            match decoder.next(&mut input) {
                Ok(Some(event)) => follow.event(&event).map_err(at)?,
                Ok(None) if !input.is_empty() => {
                    return Err(at("asks for input before it is used up".into()));
                }
                Ok(None) => match pieces.next() {
                    Some(piece) => input = piece,
                    None if decoder.is_done() => return follow.ends().map_err(at),
                    None => return Err(at("asks for input beyond the end".into())),
                },
                Err(error) => return follow.fails(error).map_err(at),
            }
        }
    }

    /// Checks that the message gives the same events if it is split in two, at any byte.
    ///
    /// # Errors
    /// The first difference.
    pub(crate) fn same_in_halves(&self) -> Result<(), String> {
        self.same_in_halves_at(0, 0)?;
        for (index, seen) in self.events.iter().enumerate() {
            // Starts a little earlier, so that the first piece also ends between two events.
            let from = index.saturating_sub(2);
            for cut in seen.span.clone() {
                self.same_in_halves_at(from, cut + 1)?;
            }
        }
        Ok(())
    }

    /// Checks one split. Starts at the event `from`, and stops when the decoder is in the same state as
    /// without the split.
    fn same_in_halves_at(&self, from: usize, cut: usize) -> Result<(), String> {
        let at = |what| format!("events cut in two at byte {cut}: {what}");
        let (Some(start), Some(first)) = (self.states.get(from), self.events.get(from)) else {
            return Ok(());
        };
        let mut decoder = start.clone();
        let mut follow = Follow { whole: self, next: from, part: None };
        let mut input = self.bytes.get(first.span.start..cut).unwrap_or(&[]);
        let mut has_second = false;
        loop {
            match decoder.next(&mut input) {
                Ok(Some(event)) => follow.event(&event).map_err(at)?,
                Ok(None) => {
                    if decoder.is_done() {
                        return follow.ends().map_err(at);
                    }
                    if has_second || !input.is_empty() {
                        return Err(at("asks for input before it is used up".into()));
                    }
                    if decoder.position() != cut {
                        return Err(at(format!("stops at byte {}", decoder.position())));
                    }
                    input = self.bytes.get(cut..).unwrap_or(&[]);
                    has_second = true;
                    continue;
                }
                Err(error) => return follow.fails(error).map_err(at),
            }
            // From equal states, the same bytes give the same events.
            let is_past = has_second && follow.part.is_none();
            if is_past && self.states.get(follow.next).is_some_and(|state| *state == decoder) {
                return Ok(());
            }
        }
    }
}

/// Compares the events of pieces with those of the complete message.
struct Follow<'w, 'm> {
    whole: &'w Whole<'m>,
    /// The next event of the complete message, or the one whose chunks are being read.
    next: usize,
    /// The offset after the last chunk.
    part: Option<usize>,
}

impl Follow<'_, '_> {
    fn event(&mut self, event: &Event<'_, '_>) -> Result<(), String> {
        let Some(whole) = self.whole.events.get(self.next) else {
            // If a string contains the fault, its first chunks come before the error.
            if self.whole.end.is_err() && chunk(&event.kind).is_some_and(|part| !part.is_last()) {
                return Ok(());
            }
            return Err(format!("{:?} is one event too many", event.kind));
        };
        let span = span(event);
        let differs = || {
            let span = &span;
            Err(format!(
                "{:?} at {span:?} in place of {:?} at {:?}",
                event.kind, whole.kind, whole.span
            ))
        };
        if whole.place != place(event) || span.start != self.part.unwrap_or(whole.span.start) {
            return differs();
        }
        let (Some(all), Some(part)) = (chunk(&whole.kind), chunk(&event.kind)) else {
            if same_item(&whole.kind, &event.kind) && span == whole.span {
                self.next += 1;
                return Ok(());
            }
            return differs();
        };
        let length = part.bytes.len();
        let bytes = self.whole.bytes.get(span.end.saturating_sub(length)..span.end);
        if core::mem::discriminant(&whole.kind) != core::mem::discriminant(&event.kind)
            || event.field() != field(&whole.kind, event)
            || part.is_first == self.part.is_some()
            || span.end + part.left as usize != whole.span.end
            || part.is_first && part.total() != all.total()
            || bytes != Some(part.bytes)
        {
            return differs();
        }
        self.part = Some(span.end);
        if part.is_last() {
            (self.part, self.next) = (None, self.next + 1);
        }
        Ok(())
    }

    /// Checks that the decoder of the complete message has ended too, after the same events.
    fn ends(&self) -> Result<(), String> {
        match self.whole.end {
            Ok(()) if self.next == self.whole.events.len() => Ok(()),
            _ => Err(format!("done after {} events", self.next)),
        }
    }

    /// Checks that the decoder of the complete message has failed too, after the same events.
    fn fails(&self, error: Error) -> Result<(), String> {
        match self.whole.end {
            Err(whole) if whole == error && self.next == self.whole.events.len() => Ok(()),
            Err(whole) => Err(format!("{error} after {} events, in place of {whole}", self.next)),
            Ok(()) => Err(format!("{error}, although the whole has no fault")),
        }
    }
}

/// Returns the field of an event. Unknown tagged fields are compared by their tag.
fn field(whole: &EventKind<'_>, event: &Event<'_, '_>) -> kafka_codec::schema::FieldId {
    match (whole, event.kind) {
        (EventKind::Str(a, _), EventKind::Str(..)) => a.id(),
        (EventKind::Bytes(a, _), EventKind::Bytes(..)) => a.id(),
        (EventKind::Records(a, _), EventKind::Records(..)) => a.id(),
        (EventKind::UnknownTaggedField(a, _), EventKind::UnknownTaggedField(b, _)) if *a == b => {
            event.field()
        }
        _ => kafka_codec::schema::FieldId::NONE,
    }
}

/// Compares two values. Floats must have the same bits.
fn same_item(a: &EventKind<'_>, b: &EventKind<'_>) -> bool {
    match (a, b) {
        (EventKind::F64(a, x), EventKind::F64(b, y)) => a == b && x.to_bits() == y.to_bits(),
        _ => a == b,
    }
}

fn chunk<'i>(kind: &EventKind<'i>) -> Option<Chunk<'i>> {
    match kind {
        EventKind::Str(_, chunk) | EventKind::Bytes(_, chunk) => Some(*chunk),
        EventKind::Records(_, chunk)
        | EventKind::UnknownTaggedField(_, chunk)
        | EventKind::Trailing(chunk) => Some(*chunk),
        _ => None,
    }
}

fn span(event: &Event<'_, '_>) -> Range<usize> {
    let Range { start, end } = event.span();
    start..end
}

/// Returns a digest of the event's field and level, and of the fields and indices around it.
fn place(event: &Event<'_, '_>) -> u64 {
    use std::hash::{Hash as _, Hasher};
    let mut digest = Digest(0);
    event.field().hash(&mut digest);
    for level in 0..=event.level() {
        event.field_at(level).hash(&mut digest);
        event.index_at(level).hash(&mut digest);
    }
    digest.finish()
}

/// A fast hash, which only has to detect mistakes.
struct Digest(u64);

impl std::hash::Hasher for Digest {
    fn write(&mut self, bytes: &[u8]) {
        for byte in bytes {
            self.write_u64(u64::from(*byte));
        }
    }

    fn write_u32(&mut self, n: u32) {
        self.write_u64(u64::from(n));
    }

    fn write_isize(&mut self, n: isize) {
        self.write_u64(n as u64);
    }

    fn write_u64(&mut self, n: u64) {
        self.0 = (self.0 ^ n).wrapping_mul(0x9e37_79b9_7f4a_7c15).rotate_left(29);
    }

    fn finish(&self) -> u64 {
        self.0
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use kafka_codec::api;

    /// A Metadata request with two topics and a tagged field. It has every kind of event.
    const BODY: &[u8] = b"\x03\x03ab\x00\x02c\x00\x01\x00\x01\x01\x07\x02xy";

    fn whole(mode: Mode) -> Whole<'static> {
        let message = api::find_by_name("MetadataRequest").expect("a message");
        Whole::read(mode, message, 9, BODY).expect("events")
    }

    #[test]
    fn pieces_are_the_whole() {
        let whole = whole(Mode::Strict);
        assert_eq!(whole.end, Ok(()));
        assert_eq!(whole.same_in_halves(), Ok(()));
        for size in 1..20 {
            assert_eq!(whole.same_in_pieces(size), Ok(()));
        }
    }

    /// Any change of an event is found, in pieces and in halves.
    #[test]
    fn what_differs_is_found() {
        let count = whole(Mode::Strict).len();
        assert!(count > 12);
        for index in 0..count {
            let changes: [fn(&mut Seen<'_>); 3] = [
                |seen| seen.place ^= 1,
                |seen| seen.span.end += 1,
                |seen| seen.kind = EventKind::TaggedFields(99),
            ];
            for change in changes {
                let mut whole = whole(Mode::Strict);
                change(&mut whole.events[index]);
                assert!(whole.same_in_pieces(1).is_err(), "{index}");
                assert!(whole.same_in_halves().is_err(), "{index}");
            }
        }
    }

    #[test]
    fn another_end_is_found() {
        let mut whole = whole(Mode::Strict);
        let kind = kafka_codec::ErrorKind::InvalidVarint;
        whole.end = Err(Error::new(kind, 3));
        whole.events.truncate(4);
        assert!(whole.same_in_pieces(1).is_err());
        assert!(whole.same_in_halves().is_err());
    }

    /// Different states are not equal.
    #[test]
    fn states_differ() {
        let whole = whole(Mode::Lenient);
        for (index, state) in whole.states.iter().enumerate() {
            let same = whole.states.iter().filter(|other| *other == state).count();
            assert_eq!(same, 1, "{index}");
        }
    }
}
