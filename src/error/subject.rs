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
    Outgoing,
    /// The buffer of `download` or `chunks`.
    Page,
    /// The window of an `Unpacker`.
    Window,
    /// The buffer of a `PartitionWriter`.
    Writer,
    /// The buffer of `PartitionReader::read`.
    Decompressed,
    /// A compressed message of magic 0 or 1.
    OldMessage,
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
        let all = [Incoming, Outgoing, Page, Window, Writer, Decompressed, OldMessage];
        all.into_iter().find(|subject| subject.id() == error.field)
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
