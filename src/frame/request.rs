//! Decodes the size and the header of a request that arrives in chunks.

use super::header::client_id_text;
use super::{Frame, FrameDecoder, RequestHeader, RequestIds, fixed};
use crate::error::{Error, ErrorKind, Result};
use crate::message::Message;
use crate::schema::ApiSchema;
use crate::stream::{Decoder, EventKind};
use heapless::Vec;

/// Reads requests that arrive in chunks. Decodes their size and header, and returns the bytes of their body. So a
/// server does not need a buffer for the largest request.
///
/// Call [`front`](Self::front) until it returns the ids, then [`header`](Self::header) until it returns the
/// request, then [`body`](Self::body) until no bytes are [`left`](Self::left). Then start again. Each call removes
/// the bytes that it has read from the start of its input. `None` means that more input is needed. After an error,
/// each call returns the same error.
///
/// ```
/// use kafka_codec::api::produce::{ProduceRequest, TopicProduceData};
/// use kafka_codec::frame::RequestDecoder;
/// use kafka_codec::{Decoder, Request};
///
/// # fn main() -> kafka_codec::Result<()> {
/// # let mut received: &[u8] = b"\0\0\0\x1f\0\0\0\x03\0\0\0\x07\0\x02me\
/// #     \xff\xff\0\x01\0\0\0\0\0\0\0\x01\0\x01t\0\0\0\0";
/// let mut incoming = RequestDecoder::new(1_000_000);
/// let ids = incoming.front(&mut received)?.expect("the ids have arrived");
/// let request = incoming.header(&mut received, ProduceRequest::API)?.expect("the header has arrived");
/// assert_eq!((ids.correlation_id, incoming.client_id()), (7, Some("me")));
///
/// let mut decoder = Decoder::new(request.schema, request.version, incoming.left() as usize)?;
/// let mut topics = 0;
/// while incoming.left() > 0 {
///     // Read the next chunk from the client here.
///     let mut chunk = incoming.body(&mut received);
///     while let Some(event) = decoder.next(&mut chunk)? {
///         if let Some(name) = event.get(TopicProduceData::name) {
///             topics += u32::from(name.is_first);
///         }
///     }
/// }
/// assert_eq!(topics, 1);
/// # Ok(())
/// # }
/// ```
#[derive(Clone)]
pub struct RequestDecoder {
    frame: FrameDecoder,
    /// The bytes of the ids, as far as they have been read.
    ids: Vec<u8, { fixed::CORRELATION_ID.end }>,
    header: Header,
    /// The start of the client id.
    client_id: Option<Vec<u8, 64>>,
}

/// The progress in the header.
#[derive(Clone)]
enum Header {
    Unread,
    Reading(Decoder),
    Read,
}

impl RequestDecoder {
    /// Creates a decoder for frames of at most `max` bytes. The four bytes of the size do not count.
    pub const fn new(max: u32) -> Self {
        Self {
            frame: FrameDecoder::new(max),
            ids: Vec::new(),
            header: Header::Unread,
            client_id: None,
        }
    }

    /// Returns the ids of the next request, or `None` if more input is needed. Skips the rest of the previous
    /// request.
    ///
    /// # Errors
    /// - [`ErrorKind::FrameSize`] if the size is negative or above the limit.
    /// - [`ErrorKind::Truncated`] if the frame is too short for the ids.
    ///
    /// Each later call returns the same error.
    pub fn front(&mut self, input: &mut &[u8]) -> Result<Option<RequestIds>> {
        if self.ids.is_full() {
            self.ids.clear();
            (self.header, self.client_id) = (Header::Unread, None);
        }
        if self.ids.is_empty() {
            let Some(start) = self.frame.front(input)? else { return Ok(None) };
            // To the decoder of responses, everything after the first four bytes is the body.
            self.frame.header(input, 0)?;
            _ = self.ids.extend_from_slice(&start.to_be_bytes());
        }
        while !self.ids.is_full() {
            if self.frame.left() == 0 {
                let (need, remaining) = (self.ids.capacity() as u32, self.ids.len() as u32);
                let error = Error::new(ErrorKind::Truncated { need, remaining }, 0);
                return Err(self.frame.fail(error));
            }
            let Some(byte) = self.frame.take(input, 1).first() else { return Ok(None) };
            _ = self.ids.push(*byte);
        }
        RequestIds::of(&self.ids).map(Some)
    }

    /// Reads the rest of the header. `api` contains the schemas for the API key that [`front`](Self::front) has
    /// returned. Returns the request without its body, or `None` if more input is needed or `front` has not
    /// returned any ids yet.
    ///
    /// To respond to the request, use [`respond`](Frame::respond) or [`respond_with`](Frame::respond_with). They cannot
    /// see its body: do not call them for Produce requests with acks 0, which get no response. To decode or refuse the
    /// request, collect its chunks, and set the frame's `body` to them.
    ///
    /// # Errors
    /// - [`ErrorKind::WrongMessage`] if `api` belongs to another API key.
    /// - [`ErrorKind::UnsupportedVersion`] if `api` does not have the version of the request.
    /// - An error in the bytes of the header.
    ///
    /// Each later call returns the same error.
    pub fn header(
        &mut self,
        input: &mut &[u8],
        api: ApiSchema,
    ) -> Result<Option<Frame<'static, RequestHeader<'static>>>> {
        if let Some(error) = self.frame.error() {
            return Err(error);
        }
        if !self.ids.is_full() {
            return Ok(None);
        }
        let request = self.read_header(input, api);
        request.map_err(|error| self.frame.fail(error))
    }

    fn read_header(
        &mut self,
        input: &mut &[u8],
        api: ApiSchema,
    ) -> Result<Option<Frame<'static, RequestHeader<'static>>>> {
        let ids = RequestIds::of(&self.ids)?;
        let version = ids.header_version(api)?;
        if let Header::Unread = self.header {
            let len = self.ids.len() + self.frame.left() as usize;
            self.header = Header::Reading(Decoder::new(&RequestHeader::SCHEMA, version, len)?);
            let ids = self.ids.clone();
            self.push(&mut &ids[..])?;
        }
        let mut rest = input.get(..self.frame.left() as usize).unwrap_or(input);
        let before = rest.len();
        self.push(&mut rest)?;
        self.frame.take(input, (before - rest.len()) as u32);
        if !matches!(self.header, Header::Read) {
            return Ok(None);
        }
        Ok(Some(Frame {
            header: RequestHeader {
                request_api_key: ids.api_key.0,
                request_api_version: ids.api_version,
                correlation_id: ids.correlation_id,
                client_id: None,
                ..Default::default()
            },
            schema: api.request,
            response: api.response,
            version: ids.api_version,
            body: &[],
            body_offset: self.frame.position(),
            is_streamed: self.frame.left() > 0,
        }))
    }

    /// Reads bytes of the header from the start of `input`.
    fn push(&mut self, input: &mut &[u8]) -> Result<()> {
        let Header::Reading(decoder) = &mut self.header else { return Ok(()) };
        while let Some(event) = decoder.next(input)? {
            if let Some(chunk) = event.get(RequestHeader::client_id) {
                let client_id = self.client_id.get_or_insert_default();
                let room = client_id.capacity() - client_id.len();
                // `extend` could panic.
                _ = client_id.extend_from_slice(chunk.bytes.get(..room).unwrap_or(chunk.bytes));
            } else if let EventKind::StructEnd(_) = event.kind {
                self.header = Header::Read;
                break;
            }
        }
        Ok(())
    }

    /// Returns the client id of the request, or `None` if it has none.
    ///
    /// If the client id is longer than 64 bytes or not UTF-8, returns only its start.
    pub fn client_id(&self) -> Option<&str> {
        self.client_id.as_deref().map(client_id_text)
    }

    /// Returns the next chunk of the body: all bytes at the start of `input` that belong to the body. The chunk is
    /// empty if the header has not been read.
    pub fn body<'i>(&mut self, input: &mut &'i [u8]) -> &'i [u8] {
        if let Header::Read = self.header { self.frame.body(input) } else { &[] }
    }

    /// Returns the number of bytes of the frame that have not been read.
    pub const fn left(&self) -> u32 {
        self.frame.left()
    }

    /// Returns `true` between two requests, where the stream may end.
    pub const fn is_between(&self) -> bool {
        self.frame.is_between()
    }
}
