//! The [`Cursor`] with which a capture takes an event.

use super::payload::Refusal;
use crate::schema::{Field, FieldId};
use crate::stream::{Decoder, EventKind};

/// An event, and the decoder that has read it. Errors are stored in the decoder.
pub struct Cursor<'c, 'i> {
    pub(super) decoder: &'c mut Decoder,
    pub(super) kind: EventKind<'i>,
    pub(super) throttle_time_ms: &'c mut i32,
}

impl<'i> Cursor<'_, 'i> {
    /// Returns the event if it belongs to the value whose fields are at `level`, and not to a value inside that value.
    #[inline(always)]
    pub(super) fn own(&self, level: u8) -> Option<&EventKind<'i>> {
        (self.decoder.level() < level).then_some(&self.kind)
    }

    /// Returns the index of the field at `level` that the event belongs to, or `None` at the start of their structure. If that
    /// is `throttle`, keeps its value for the connection.
    #[inline(always)]
    pub fn field(&mut self, level: u8, throttle: Option<u8>) -> Option<u8> {
        let index = self.decoder.field_at(level)?.index();
        if throttle == Some(index)
            && let EventKind::I32(_, time_ms) = self.kind
        {
            *self.throttle_time_ms = time_ms;
        }
        Some(index)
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
        false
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

/// Returns the index of a structure's constant `throttle_time_ms`, unless that is the one of [`Unthrottled`].
pub const fn throttle_index(field: FieldId) -> Option<u8> {
    if field.bits() == FieldId::NONE.bits() { None } else { Some(field.index()) }
}
