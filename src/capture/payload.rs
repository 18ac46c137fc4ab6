//! Passes a string, bytes or records to a container, from events or from a chunk that has the whole value.

use super::Cursor;
use crate::error::ErrorKind;
use crate::stream::{Chunk, Decoder, EventKind};
use crate::wire::{Context, Extent, split_payload};

/// A container for a string, bytes or records.
pub(super) trait Payload {
    /// Keeps a chunk. The first chunk of a value replaces what the container has. `before` has the last four bytes of the
    /// earlier chunks, since a chunk can begin inside a character.
    fn keep(&mut self, chunk: Chunk<'_>, before: [u8; 4]) -> Result<(), Refusal>;

    /// Keeps a whole value. Returns `None` if [`keep`](Self::keep) refuses it.
    #[inline(always)]
    fn keep_whole(&mut self, bytes: &[u8]) -> Option<()> {
        self.keep(Chunk { bytes, is_first: true, left: 0 }, [0; 4]).ok()
    }
}

/// The reason why a container does not accept a chunk.
pub enum Refusal {
    /// The value needs more room than the container has.
    Overflow { bound: u32, need: u32 },
    /// The text is not UTF-8, from `back` bytes before the end of the chunk on.
    InvalidUtf8 { back: u32 },
}

impl Refusal {
    /// Returns the kind and the byte offset of the error, for the chunk that `decoder` has just returned.
    pub(super) fn locate(self, decoder: &Decoder) -> (ErrorKind, u32) {
        match self {
            Self::Overflow { bound, need } => {
                (ErrorKind::CaptureOverflow { bound, need }, decoder.span().start)
            }
            Self::InvalidUtf8 { back } => {
                (ErrorKind::InvalidUtf8, decoder.offset().saturating_sub(back))
            }
        }
    }
}

/// Implements [`CaptureField::take`](super::CaptureField::take).
pub(super) fn take(kept: &mut (impl Payload + ?Sized), cursor: &mut Cursor<'_, '_>) -> bool {
    let (EventKind::Str(_, chunk) | EventKind::Bytes(_, chunk) | EventKind::Records(_, chunk)) =
        cursor.kind
    else {
        return true;
    };
    match kept.keep(chunk, cursor.decoder.before_chunk()) {
        Ok(()) => true,
        Err(refusal) => cursor.refuse(refusal),
    }
}

/// Implements [`CaptureField::walk`](super::CaptureField::walk).
pub(super) fn take_whole<'i>(
    kept: &mut (impl Payload + ?Sized),
    extent: Extent,
    bytes: &'i [u8],
    cx: Context,
) -> Option<&'i [u8]> {
    let (bytes, rest) = split_payload(bytes, extent, cx.element())?;
    kept.keep_whole(bytes)?;
    Some(rest)
}

/// Defines both methods by which a container takes a field of the type `$field`. `$payload` is its [`Payload`], which for
/// heapless containers is a view, so that all capacities share the code.
macro_rules! take_payload {
    ($field:ty, |$this:ident| $payload:expr) => {
        fn take(&mut $this, cursor: &mut $crate::capture::Cursor<'_, '_>, _: u8) -> bool {
            $crate::capture::payload::take($payload, cursor)
        }

        #[inline(always)]
        fn walk(&mut $this, walk: &mut $crate::stream::Walk<'_, '_>, cx: $crate::wire::Context) -> Option<()> {
            let kind = <$field as $crate::message::FieldType<'static>>::TYPE.kind;
            walk.rest = $crate::capture::payload::take_whole($payload, $crate::wire::Extent::of(kind, false), walk.rest, cx)?;
            Some(())
        }
    };
}
pub(super) use take_payload;
