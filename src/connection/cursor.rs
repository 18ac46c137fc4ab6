//! Reads a response one event at a time, without I/O.

use super::steps::{Awaited, Body, begun};
use super::{BufferedSession, Sent};
use crate::error::Result;
use crate::message::Message;
use crate::schema::Field;
use crate::session::throttle_field;
use crate::stream::{Chunk, Event, EventKind};

/// A position among the events of a response.
///
/// Rust does not let a loop return bytes from a buffer that its next round would fill. So [`advance`](Self::advance) borrows
/// nothing, and [`event`](Self::event) finds the bytes again. Between the calls, nothing else may use the session, except to
/// transfer bytes after `advance` has asked for them.
pub(super) struct Cursor {
    awaited: Awaited,
    throttle: Option<Field<i32>>,
    body: Option<Body>,
    /// The number of bytes that have been taken from the session, but not decoded yet.
    unread: usize,
    /// The current event, without the bytes of its chunk.
    kind: Option<EventKind<'static>>,
    /// The length of that chunk, which ends where the unread bytes begin.
    chunk_len: usize,
}

impl Cursor {
    pub(super) fn new<R: Message<'static>>(sent: Sent<R>) -> Self {
        let (message, throttle) = const { (&R::SCHEMA, throttle_field(R::SCHEMA.api_key)) };
        let awaited = Awaited { message, correlation_id: sent.correlation_id };
        Self { awaited, throttle, body: None, unread: 0, kind: None, chunk_len: 0 }
    }

    pub(super) const fn correlation_id(&self) -> i32 {
        self.awaited.correlation_id
    }

    /// Moves to the next event, or to the end of the response. Returns `false` if more bytes have to arrive first.
    pub(super) fn advance<const N: usize>(
        &mut self,
        kafka: &mut BufferedSession<'_, N>,
    ) -> Result<bool> {
        if self.body.is_none() {
            begun(&mut self.body, self.awaited, kafka)?;
        }
        let Some(Body { decoder, offset }) = &mut self.body else { return Ok(false) };
        loop {
            let mut input = kafka.arrived.last_taken(self.unread);
            let kind = decoder.next_quick(&mut input).or_else(|| decoder.next_kind(&mut input));
            self.unread = input.len();
            if let Some(kind) = kind {
                let event = Event { kind, decoder };
                if let Some(time_ms) = self.throttle.and_then(|field| event.get(field)) {
                    kafka.session.throttle(time_ms);
                }
                self.keep(kind);
                return Ok(true);
            }
            self.kind = None;
            if let Some(error) = decoder.error() {
                return Err(error.at(*offset));
            }
            if decoder.is_done() {
                return Ok(true);
            }
            debug_assert_eq!(self.unread, 0);
            kafka.check()?;
            let Some(piece) = kafka.piece() else { return Ok(false) };
            self.unread = piece.len();
        }
    }

    /// Returns the current event, or `None` at the end of the response.
    pub(super) fn event<'e, const N: usize>(
        &'e self,
        kafka: &'e BufferedSession<'_, N>,
    ) -> Option<Event<'e, 'e>> {
        use EventKind::*;
        let mut kind: EventKind<'e> = self.kind?;
        if let Str(_, chunk)
        | Bytes(_, chunk)
        | Records(_, chunk)
        | UnknownTaggedField(_, chunk)
        | Trailing(chunk) = &mut kind
        {
            let taken = kafka.arrived.last_taken(self.chunk_len + self.unread);
            chunk.bytes = taken.get(..self.chunk_len).unwrap_or_default();
        }
        Some(Event { kind, decoder: &self.body.as_ref()?.decoder })
    }

    /// Makes `kind` the current event.
    #[inline]
    fn keep(&mut self, kind: EventKind<'_>) {
        use EventKind::*;
        let mut without_bytes = |Chunk { bytes, is_first, left }: Chunk<'_>| {
            self.chunk_len = bytes.len();
            Chunk { bytes: &[], is_first, left }
        };
        self.kind = Some(match kind {
            Str(field, chunk) => Str(field, without_bytes(chunk)),
            Bytes(field, chunk) => Bytes(field, without_bytes(chunk)),
            Records(field, chunk) => Records(field, without_bytes(chunk)),
            UnknownTaggedField(tag, chunk) => UnknownTaggedField(tag, without_bytes(chunk)),
            Trailing(chunk) => Trailing(without_bytes(chunk)),
            // The others change only their lifetime.
            Struct(field) => Struct(field),
            StructEnd(field) => StructEnd(field),
            Array(field, count) => Array(field, count),
            ArrayEnd(field) => ArrayEnd(field),
            Null(field) => Null(field),
            Bool(field, value) => Bool(field, value),
            I8(field, value) => I8(field, value),
            I16(field, value) => I16(field, value),
            U16(field, value) => U16(field, value),
            I32(field, value) => I32(field, value),
            U32(field, value) => U32(field, value),
            I64(field, value) => I64(field, value),
            F64(field, value) => F64(field, value),
            Uuid(field, value) => Uuid(field, value),
            TaggedFields(count) => TaggedFields(count),
        });
    }
}
