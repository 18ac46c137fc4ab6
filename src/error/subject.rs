//! Tells which buffer or format an error is about, if its kind fits several.
//!
//! Programs match on the kinds and build errors from their three members, so neither can gain a member. The subject takes the place
//! of the field instead, as one of the ids from 1 to 255, which no structure has.

use super::{Error, ErrorKind};
use crate::schema::FieldId;
use core::fmt;

/// The thing that an error is about.
#[derive(Clone, Copy)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub(crate) enum Subject {
    Incoming = 1,
    Outgoing = 2,
    /// The buffer of `download` or `chunks`.
    Page = 3,
    /// The window of an `Unpacker`.
    Window = 4,
    /// The buffer of a `PartitionWriter`.
    Writer = 5,
    /// The buffer of `PartitionReader::read`.
    Decompressed = 6,
    /// A compressed message of magic 0 or 1.
    OldMessage = 7,
}

impl Subject {
    pub(crate) const fn error(self, kind: ErrorKind) -> Error {
        Error { kind, offset: 0, field: self.id() }
    }

    /// Returns the error for this buffer, which should have `need` bytes.
    pub(crate) const fn too_small(self, need: u32) -> Error {
        self.error(ErrorKind::BufferTooSmall { need })
    }

    const fn id(self) -> FieldId {
        FieldId::of_bits(self as u32)
    }

    pub(super) fn of(error: &Error) -> Option<Self> {
        use Subject::*;
        // Searching an array of the subjects would take more flash.
        Some(match error.field.bits() {
            1 => Incoming,
            2 => Outgoing,
            3 => Page,
            4 => Window,
            5 => Writer,
            6 => Decompressed,
            7 => OldMessage,
            _ => return None,
        })
    }

    /// Prints an error of this subject.
    pub(super) fn describe(self, kind: ErrorKind, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let buffer = match self {
            Self::Incoming => "the incoming buffer",
            Self::Outgoing => "the outgoing buffer",
            Self::Page => "the page buffer",
            Self::Window => "the Unpacker's window",
            Self::Writer => "the PartitionWriter's buffer",
            Self::Decompressed => "the buffer for decompressed records",
            Self::OldMessage => {
                return f.write_str(
                    "a message from before Kafka 0.11 is compressed, which only PartitionReader::read \
                     supports: pass the whole response to that, or call skip_batch",
                );
            }
        };
        match kind {
            ErrorKind::BufferTooSmall { need } => super::text::too_small(buffer, need, f),
            ErrorKind::CompressedBatch { codec, size } => write!(
                f,
                "{buffer} is too small: with {codec}, it has to hold a batch both compressed \
                 ({size} bytes) and decompressed"
            ),
            kind => write!(f, "{kind}"),
        }
    }
}

impl Error {
    /// Names the buffer, if this error says that one is too small.
    #[inline]
    pub(crate) const fn in_buffer(mut self, buffer: Subject) -> Self {
        if let ErrorKind::BufferTooSmall { .. } = self.kind {
            self.field = buffer.id();
        }
        self
    }
}
