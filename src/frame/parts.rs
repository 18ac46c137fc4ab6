//! Frames that are larger than their buffer, since the program sends the content of their gaps itself.

use super::encode::{Written, begin_request, put_size, response_message};
use super::{Frame, RequestHeader, ResponseHeader, SIZE};
use crate::error::Result;
use crate::message::{FieldType, Message, Request};
use crate::pinned::{Pinned, Source};
use crate::schema::FieldId;
use crate::wire::{AnyVersion, Context, Mode, Place, WithGaps, Writer};

/// The parts of a frame with up to `N` [gaps](crate::pinned::gap()), in the order in which they have to be sent.
///
/// There is one [`Part::Gap`] for each gap, even for an empty one, in the order of the fields and elements of the
/// message. Each gap takes two `usize` in this iterator.
///
/// This server responds to a Fetch request without copying the records:
///
/// ```
/// use kafka_codec::api::fetch::*;
/// use kafka_codec::frame::{Frame, Part, Parts, RequestHeader};
/// use kafka_codec::pinned::{Nullable, from_iter, gap};
/// use kafka_codec::compose;
/// use std::io::Write;
///
/// /// `logs` has the batches and the high watermark of partition 0, 1 and so on.
/// fn serve(
///     request: &Frame<'_, RequestHeader<'_>>,
///     logs: &[(&[u8], i64)],
///     socket: &mut impl Write,
/// ) -> Result<(), Box<dyn std::error::Error>> {
///     let partitions = (0..).zip(logs).map(|(partition_index, &(log, high_watermark))| {
///         compose!(PartitionData { partition_index, high_watermark, records: Nullable(Some(gap(log.len()))) })
///     });
///     let topic = compose!(FetchableTopicResponse { topic: "pictures", partitions: from_iter(partitions) });
///     let mut buffer = [0; 512];
///     let parts: Parts<'_, 8> = request.response_parts(compose!(FetchResponse { responses: [topic] }), &mut buffer)?;
///
///     let mut logs = logs.iter();
///     for part in parts {
///         match part {
///             Part::Bytes(bytes) => socket.write_all(bytes)?,
///             Part::Gap(_) => socket.write_all(logs.next().expect("a log for each gap").0)?,
///         }
///     }
///     Ok(())
/// }
/// # use kafka_codec::{Pinned, Request, frame};
/// # let (mut buffer, mut sent) = ([0; 64], Vec::new());
/// # let bytes = Pinned::<FetchRequest<'_>, 12>::NEWEST.encode_request(7, None, &FetchRequest::default(), &mut buffer)?;
/// # serve(&frame::decode_request_with(&bytes[4..], |_| Some(FetchRequest::API))?, &[(&[1; 900], 9), (&[2; 700], 7)], &mut sent)?;
/// # let response = frame::decode_response(FetchRequest::API.response, 12, &sent[4..])?;
/// # let partitions = response.decode::<FetchResponse>()?.responses.get(0).unwrap().partitions;
/// # assert_eq!(partitions.get(1).unwrap().records.unwrap().0, [2; 700]);
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
///
/// If a part cannot be sent completely, close the connection. The peer would take the next frame for the rest of this
/// one.
#[derive(Clone, Debug)]
#[must_use = "the frame has not been sent"]
pub struct Parts<'b, const N: usize = 1> {
    /// The frame without the content of its gaps.
    bytes: &'b [u8],
    /// The number of `bytes` that have been returned.
    position: usize,
    places: core::iter::Take<core::array::IntoIter<Place, N>>,
    /// The next gap, which has been removed from `places`.
    gap: Option<Place>,
}

/// A part of a frame. [`Parts`] returns them.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Part<'b> {
    /// Bytes in the buffer. There is at least one.
    Bytes(&'b [u8]),
    /// The next gap, with its length. Send exactly this number of bytes.
    Gap(usize),
}

// Leaves out the bytes, which may contain a password.
impl core::fmt::Debug for Part<'_> {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        match self {
            Self::Bytes(bytes) => write!(f, "Bytes({} bytes)", bytes.len()),
            Self::Gap(len) => write!(f, "Gap({len})"),
        }
    }
}

impl<'b, const N: usize> Parts<'b, N> {
    /// Returns the parts of a frame that has `len` bytes in `buffer`, and gaps at the first `count` places.
    fn new(buffer: &'b [u8], len: usize, places: [Place; N], count: usize) -> Self {
        let (bytes, mut places) =
            (buffer.get(..len).unwrap_or_default(), places.into_iter().take(count));
        Self { bytes, position: 0, gap: places.next(), places }
    }
}

impl<'b, const N: usize> Iterator for Parts<'b, N> {
    type Item = Part<'b>;

    fn next(&mut self) -> Option<Part<'b>> {
        let end = self.gap.map_or(self.bytes.len(), |gap| gap.at);
        let bytes = self.bytes.get(self.position..end)?;
        if !bytes.is_empty() {
            self.position = end;
            return Some(Part::Bytes(bytes));
        }
        core::mem::replace(&mut self.gap, self.places.next()).map(|gap| Part::Gap(gap.len))
    }
}

impl<M: Request<'static>, const FIRST: u8, const LAST: u8> Pinned<M, FIRST, LAST> {
    /// Writes the frame of a request with up to `N` [gaps](crate::pinned::gap()) to the start of `buffer`, and returns
    /// its parts. Only the bytes around the gaps have to fit. On a connection, use `upload` instead.
    ///
    /// Programs with a [`Session`](crate::session::Session) take the correlation id from its
    /// [`header`](crate::session::Session::header), and pass that header to [`sent`](crate::session::Session::sent).
    ///
    /// ```
    /// use kafka_codec::api::sasl_authenticate::SaslAuthenticateRequest;
    /// use kafka_codec::frame::{Part, Parts};
    /// use kafka_codec::{Pinned, compose, pinned::gap};
    ///
    /// const AUTHENTICATE: Pinned<SaslAuthenticateRequest<'_>, 2> = Pinned::NEWEST;
    ///
    /// let request = compose!(SaslAuthenticateRequest { auth_bytes: gap(5_000) });
    /// let mut buffer = [0; 32];
    /// let mut parts: Parts<'_, 1> = AUTHENTICATE.request_parts(7, None, request, &mut buffer)?;
    /// assert!(matches!(parts.next(), Some(Part::Bytes(_))));
    /// assert_eq!(parts.next(), Some(Part::Gap(5_000)));
    /// assert_eq!(parts.next(), Some(Part::Bytes(&[0])));
    /// assert_eq!(parts.next(), None);
    /// # Ok::<(), kafka_codec::Error>(())
    /// ```
    ///
    /// # Errors
    /// - The errors of [`encode_request`](Self::encode_request).
    /// - [`TooManyGaps`](crate::ErrorKind::TooManyGaps) if the request has more than `N` gaps.
    /// - [`TooLong`](crate::ErrorKind::TooLong) if the frame would exceed 2 GiB.
    #[inline(always)]
    pub fn request_parts<'a, 'b, const N: usize>(
        self,
        correlation_id: i32,
        client_id: Option<&str>,
        body: impl Source<M::With<'a>, WithGaps<Self>>,
        buffer: &'b mut [u8],
    ) -> Result<Parts<'b, N>> {
        let header = RequestHeader::of(&M::SCHEMA, self.version(), correlation_id, client_id);
        let mut places = [Place::default(); N];
        let (written, count) = self.write_request_with_gaps(&header, body, buffer, &mut places)?;
        Ok(Parts::new(buffer, written.len, places, count))
    }

    /// Writes the frame of a request whose header has this version. Also returns the number of its gaps, whose places
    /// are the first in `places`.
    #[inline(always)]
    pub(crate) fn write_request_with_gaps<'a>(
        self,
        header: &RequestHeader<'_>,
        mut body: impl Source<M::With<'a>, WithGaps<Self>>,
        buffer: &mut [u8],
        places: &mut [Place],
    ) -> Result<(Written, usize)> {
        let (header_version, mut body_at) = (self.header_version()?, 0);
        let (len, count) = write_frame(buffer, places, |writer| {
            begin_request(header, header_version, writer);
            body_at = writer.position();
            body.write_value(writer, self.context(Mode::Strict), FieldId::NONE);
        })?;
        Ok((Written { len, body_at }, count))
    }
}

impl Frame<'_, RequestHeader<'_>> {
    /// Writes the frame of a response with up to `N` [gaps](crate::pinned::gap()) to the start of `buffer`, and returns
    /// its parts. Only the bytes around the gaps have to fit. [`Parts`] has an example.
    ///
    /// There are no parts if the request gets no response: see [`is_answered`](Self::is_answered).
    ///
    /// # Errors
    /// - The errors of [`respond`](Self::respond).
    /// - [`TooManyGaps`](crate::ErrorKind::TooManyGaps) if the response has more than `N` gaps.
    /// - [`TooLong`](crate::ErrorKind::TooLong) if the frame would exceed 2 GiB.
    pub fn response_parts<'r, 'b, R: Message<'r>, const N: usize>(
        &self,
        mut response: impl Source<R, WithGaps<AnyVersion>>,
        buffer: &'b mut [u8],
    ) -> Result<Parts<'b, N>> {
        let (message, mut places) = (response_message::<R>(), [Place::default(); N]);
        self.check_response(message)?;
        if !self.is_answered() {
            return Ok(Parts::new(buffer, 0, places, 0));
        }
        let cx = Context::of_message(message, Mode::Strict, self.version)?;
        let header_version = message.header_version(self.version).unwrap_or(-1);
        let header_cx = Context::of_message(&ResponseHeader::SCHEMA, Mode::Strict, header_version)?;
        let (len, count) = write_frame(buffer, &mut places, |writer| {
            writer.fixed([0; SIZE.end]);
            self.response_header().write::<AnyVersion>(writer, header_cx, FieldId::NONE);
            response.write_value(writer, cx, FieldId::NONE);
        })?;
        Ok(Parts::new(buffer, len, places, count))
    }
}

/// Calls `write` to write a frame with the size zero, and then sets its size, which includes the gaps. Returns the
/// number of bytes in `buffer`, and the number of gaps. `places` must be all zero.
#[inline(always)]
fn write_frame(
    buffer: &mut [u8],
    places: &mut [Place],
    write: impl FnOnce(&mut Writer<'_>),
) -> Result<(usize, usize)> {
    let (len, count) = Writer::with_gaps(buffer, places, write)?;
    let size = places.iter().fold(len, |size, place| size.saturating_add(place.len));
    // The error has room for 32 bits.
    put_size(size.min(u32::MAX as usize), buffer)?;
    Ok((len, count))
}
