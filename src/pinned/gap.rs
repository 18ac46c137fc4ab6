//! Values that are larger than the buffer of their message.

use super::{Source, SourceOf};
use crate::message::Records;
use crate::schema::FieldId;
use crate::wire::{Context, Extent, VersionSet, WithGaps, Writer};

/// Returns `len` bytes, or records of this size, that stay out of the buffer of their message.
///
/// Only the length is encoded, and the program sends the content itself. So the content needs no copy, and can come
/// from a file or from flash. These functions accept a message with gaps:
///
/// - `upload` of a connection sends a request with one gap.
/// - [`Pinned::request_parts`](super::Pinned::request_parts) and
///   [`Frame::response_parts`](crate::frame::Frame::response_parts) return the bytes around any number of gaps, as
///   [`Parts`](crate::frame::Parts).
///
/// A gap for records has to be filled with whole batches. For the value of one record, use
/// [`large_batch`](crate::record::large_batch).
///
/// Other functions would write an incomplete message, so a gap does not compile there:
///
/// ```compile_fail,E0277
/// # use kafka_codec::{Pinned, compose, api::sasl_authenticate::*, pinned::gap};
/// let request = compose!(SaslAuthenticateRequest { auth_bytes: gap(5_000) });
/// Pinned::<SaslAuthenticateRequest<'_>, 1>::NEWEST.encode(request, &mut [0; 64]);
/// ```
#[inline(always)]
#[doc(alias("sendfile", "zero-copy"))]
pub const fn gap(len: usize) -> Gap {
    Gap(len)
}

/// The bytes or records that [`gap()`] returns.
#[derive(Clone, Copy, Debug)]
#[must_use]
pub struct Gap(usize);

macro_rules! gap { ($($bytes:ty),*) => { $(
    impl SourceOf<$bytes> for Gap {}

    impl<V: VersionSet> Source<$bytes, WithGaps<V>> for Gap {
        #[inline(always)]
        fn write_value(&mut self, writer: &mut Writer<'_>, cx: Context, field: FieldId) {
            writer.length::<V>(Extent::BYTES, Some(self.0), cx, field);
            writer.gap(self.0, field);
        }
    }
)* } }
gap!(&[u8], Records<'_>);
