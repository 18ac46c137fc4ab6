//! The [`Cursor`] with which captures read the events of a message.

use super::payload::Refusal;
use crate::schema::{Field, FieldId};
use crate::stream::{Chunk, Decoder, EventKind};
use crate::wire::Context;

/// The current event of a capture, and access to the next ones.
///
/// Errors are stored in the decoder. The cursor then has no event.
pub struct Cursor<'c, 'i> {
    decoder: &'c mut Decoder,
    input: &'c mut &'i [u8],
    kind: Option<EventKind<'i>>,
    throttle_time_ms: &'c mut i32,
}

/// The role of an event in an array.
pub(super) enum Part {
    Begin,
    /// The first event of an element.
    NewElement,
    /// A later event of the same element.
    Element,
    End,
    /// The input is used up, or there is an error.
    Stop,
}

/// Returned instead of a field index at the end of the structure.
pub const END: u8 = FieldId::UNKNOWN - 1;
/// Returned instead of a field index if the input is used up, or after an error.
const STOP: u8 = FieldId::UNKNOWN - 2;

/// Returns the bit of a field in a set of wanted fields.
///
/// # Panics
/// At compile time, if the field is not among the first 63 of its structure.
pub const fn bit(index: u8) -> u64 {
    let bit = bit_of(index);
    assert!(bit != 0, "only the first 63 fields of a structure can be captured");
    bit
}

/// Returns the bit of a field in a set of fields, or 0 if such sets have no bit for the field.
pub(super) const fn bit_of(index: u8) -> u64 {
    match index {
        0..=62 => 1 << index,
        FieldId::UNKNOWN => 1 << 63,
        _ => 0,
    }
}

/// Gives all types a constant `throttle_time_ms`. The type of a response with this field also has a constant of its own with
/// this name, which Rust prefers.
pub trait Unthrottled {
    /// Stands in for the field.
    #[allow(non_upper_case_globals, reason = "named like the field")]
    const throttle_time_ms: Field<i32> = Field::new(FieldId::NONE);
}

impl<T> Unthrottled for T {}

/// Returns the bit of a structure's constant `throttle_time_ms`, or 0 if that is the one of [`Unthrottled`].
pub const fn throttle_bit(field: FieldId) -> u64 {
    if field.bits() == FieldId::NONE.bits() { 0 } else { bit_of(field.index()) }
}

impl<'c, 'i> Cursor<'c, 'i> {
    pub(super) fn new(
        decoder: &'c mut Decoder,
        input: &'c mut &'i [u8],
        throttle_time_ms: &'c mut i32,
    ) -> Self {
        let mut this = Self { decoder, input, kind: None, throttle_time_ms };
        this.advance();
        this
    }

    /// Returns `true` after the last event of a complete message.
    pub(super) fn is_done(&self) -> bool {
        self.kind.is_none() && self.decoder.is_done()
    }

    /// Returns the event, or `None` if the input is used up, the message is complete or there is an
    /// error.
    #[inline(always)]
    pub const fn kind(&self) -> Option<EventKind<'i>> {
        self.kind
    }

    /// Returns `true` if the event belongs to the value whose fields are at `level`, and `false` if it
    /// belongs to a value inside that value.
    #[inline(always)]
    pub fn is_own(&self, level: u8) -> bool {
        self.decoder.level() < level
    }

    /// Returns the chunk if the event contains a chunk of a string, bytes, records or an unknown tagged
    /// field.
    pub const fn chunk(&self) -> Option<Chunk<'i>> {
        match self.kind {
            Some(
                EventKind::Str(_, c)
                | EventKind::Bytes(_, c)
                | EventKind::Records(_, c)
                | EventKind::UnknownTaggedField(_, c),
            ) => Some(c),
            _ => None,
        }
    }

    /// Returns the role of the event in the current array. `level` is the nesting depth of the fields of its
    /// elements.
    pub(super) fn part(&self, level: u8) -> Part {
        let is_own = self.is_own(level);
        let Some(kind) = self.kind else { return Part::Stop };
        match kind {
            _ if !is_own => Part::Element,
            EventKind::Array(..) => Part::Begin,
            EventKind::ArrayEnd(_) => Part::End,
            EventKind::StructEnd(_) => Part::Element,
            EventKind::Str(_, c) | EventKind::Bytes(_, c) | EventKind::Records(_, c)
                if !c.is_first =>
            {
                Part::Element
            }
            _ => Part::NewElement,
        }
    }

    /// Moves to the next event of the array. If `is_full`, skips the remaining elements.
    pub(super) fn next_part(&mut self, is_full: bool) {
        if is_full {
            self.decoder.skip_elements(self.input);
        }
        self.advance();
    }

    /// Returns `true` if the event starts a structure that may have been captured before. In lenient mode, a
    /// message may contain a tagged field twice.
    #[inline(always)]
    pub fn begins_again(&self, level: u8) -> bool {
        self.decoder.is_lenient()
            && self.is_own(level)
            && matches!(self.kind, Some(EventKind::Struct(_)))
    }

    /// Returns `true` if `index` is the field with the bit `throttle`, and keeps its value for the connection.
    #[inline(always)]
    pub fn takes_throttle(&mut self, index: u8, throttle: u64) -> bool {
        let is_throttle = throttle != 0 && u32::from(index) == throttle.trailing_zeros();
        if is_throttle && let Some(EventKind::I32(_, time_ms)) = self.kind {
            *self.throttle_time_ms = time_ms;
        }
        is_throttle
    }

    /// Reads the bytes after the end of the message, if there are any.
    pub(super) fn finish(&mut self) {
        self.decoder.skip();
        self.advance();
    }

    /// Moves to the next event.
    #[inline(never)]
    pub fn advance(&mut self) {
        self.kind = self.decoder.next_for_capture(self.input);
    }

    /// Returns the input from the next array element on, and its context, if the caller may read the element itself.
    #[inline(always)]
    pub(super) fn next_element(&self) -> Option<(&'i [u8], Context)> {
        self.decoder.next_element(self.input)
    }

    /// Moves past an element of `size` bytes that the caller has read.
    #[inline(always)]
    pub(super) fn end_element(&mut self, size: usize) {
        self.decoder.end_element(size, self.input);
    }

    /// Returns the index of the wanted field that the event belongs to, in the structure whose fields are at
    /// `level`. Skips fields that are not in `wanted`. Returns [`END`] at the end of the structure. Returns
    /// `STOP` if the input is used up, or after an error.
    pub fn field(&mut self, level: u8, wanted: u64) -> u8 {
        match self.turn(level, wanted) {
            Some(index) => index,
            None => self.next_field(level, wanted),
        }
    }

    /// Moves to the next wanted field and returns its index, or [`END`] at the end of the structure. Returns
    /// `STOP` if the input is used up, or after an error.
    #[inline(never)]
    pub fn next_field(&mut self, level: u8, wanted: u64) -> u8 {
        loop {
            if let Some(event) = self.decoder.next_wanted(wanted, self.input) {
                self.kind = Some(event);
                if matches!(event, EventKind::StructEnd(_)) {
                    return END;
                }
                let index = self.decoder.index();
                if wanted & bit_of(index) != 0 {
                    return index;
                }
                self.decoder.skip();
            }
            self.kind = self.decoder.next_for_capture(self.input);
            if let Some(index) = self.turn(level, wanted) {
                return index;
            }
        }
    }

    /// Returns the index of the wanted field that the current event belongs to, or [`END`] or [`STOP`].
    /// Returns `None` if the event belongs to no wanted field, and skips the value that the event begins.
    fn turn(&mut self, level: u8, wanted: u64) -> Option<u8> {
        let Some(kind) = self.kind else { return Some(STOP) };
        match kind {
            EventKind::StructEnd(of) if of.id() == FieldId::NONE || self.is_own(level) => {
                return Some(END);
            }
            // The start of the structure itself.
            EventKind::Struct(of) if of.id() == FieldId::NONE || self.is_own(level) => {}
            _ => {
                let index = self.decoder.field_at(level).map_or(FieldId::UNKNOWN, FieldId::index);
                if wanted & bit_of(index) != 0 {
                    return Some(index);
                }
                self.decoder.skip();
            }
        }
        None
    }

    /// Fails with [`CaptureOverflow`](crate::ErrorKind::CaptureOverflow) for the value that has just begun. Always returns `false`,
    /// which [`CaptureField::take`](super::CaptureField::take) then returns too.
    pub(super) fn overflow(&mut self, bound: usize, need: u32) -> bool {
        self.refuse(Refusal::Overflow { bound: bound as u32, need })
    }

    /// Fails since a container does not accept the event. Always returns `false`.
    #[cold]
    pub(super) fn refuse(&mut self, refusal: Refusal) -> bool {
        let (kind, offset) = refusal.locate(self.decoder);
        self.decoder.refuse(kind, offset);
        self.kind = None;
        false
    }

    /// Returns the four bytes of a string that precede the chunk of the event.
    pub(super) fn before_chunk(&self) -> [u8; 4] {
        self.decoder.before_chunk()
    }
}
