//! Encodes and decodes frames. A frame is a header and a message. On the wire, its size in four bytes
//! precedes it.
//!
//! [`next`] removes a frame from the start of a buffer. [`decode_request_with`] and [`decode_response`] split a frame into header
//! and body. With the feature `registry`, `decode_request` does so for any API, as the example below shows. [`encode_request`] and
//! [`encode_response`] write a frame.
//!
//! For frames that are larger than any buffer, [`FrameDecoder`] reads responses, [`RequestDecoder`] reads requests, and
//! [`Parts`] writes both.
//!
//! Servers respond to a request with methods of its [`Frame`], such as [`respond`](Frame::respond).
//!
//! The byte offset in a decoding error counts from the start of the header. In an encoding error, it counts
//! from the start of the buffer, which begins with the size.
//!
//! ```
//! use kafka_codec::api::metadata::MetadataRequest;
//! use kafka_codec::frame::{self, RequestHeader};
//! use kafka_codec::Message;
//!
//! # fn main() -> kafka_codec::Result<()> {
//! let mut buffer = [0; 64];
//! let header = RequestHeader::of(&MetadataRequest::SCHEMA, 12, 7, Some("my-client"));
//! let mut received = frame::encode_request(&header, &MetadataRequest::default(), &mut buffer)?;
//!
//! # #[cfg(feature = "registry")]
//! while let Some(frame) = frame::next(&mut received, 1_000_000)? {
//!     let frame = frame::decode_request(frame)?;
//!     println!("request {} from {:?}", frame.header.correlation_id, frame.header.client_id);
//!     let request: MetadataRequest = frame.decode()?;
//!     # assert_eq!(request, MetadataRequest::default());
//! }
//! # Ok(())
//! # }
//! ```

// `encode` writes frames. `incoming` reads the start of a response in chunks, and `request` that of a request.
// `header` decodes a request's whole header. `respond` and `refuse` write a server's responses, and `parts` the frames that
// have gaps.

mod encode;
mod header;
mod incoming;
mod parts;
#[cfg(feature = "names")]
mod refuse;
mod request;
mod respond;

pub(crate) use encode::{WriteFields, Written, fill_any, request_message, write_request};
pub use encode::{encode_request, encode_response, request_len};
pub(crate) use header::decode_request_header;
pub use incoming::FrameDecoder;
pub use parts::{Part, Parts};
pub use request::RequestDecoder;
pub(crate) use respond::{acks, is_answered};

pub use crate::api::header::{RequestHeader, ResponseHeader};

use crate::error::{Error, ErrorKind, Result};
use crate::message::Message;
use crate::schema::{ApiKey, ApiSchema, MessageSchema, Role};
use crate::wire::{FromWire, Mode};
use core::ops::Range;

/// The byte range of the size in a buffer. The size is an `i32`, and does not count its own four bytes.
pub const SIZE: Range<usize> = 0..4;

/// The byte ranges of the fields at the start of every request header.
pub(crate) mod fixed {
    use core::ops::Range;

    pub(super) const API_KEY: Range<usize> = 0..2;
    pub(crate) const API_VERSION: Range<usize> = API_KEY.end..API_KEY.end + 2;
    pub(crate) const CORRELATION_ID: Range<usize> = API_VERSION.end..API_VERSION.end + 4;
}

/// Takes the next frame of at most `max` bytes from the start of `input`, and returns it without its size.
///
/// Returns `None` if the frame is not complete. Append more bytes to `input` then, and call again.
///
/// # Errors
/// [`ErrorKind::FrameSize`] if the size is negative or above `max`. Close the connection then, since the
/// start of the next frame is unknown.
pub fn next<'i>(input: &mut &'i [u8], max: u32) -> Result<Option<&'i [u8]>> {
    let Some((size, after)) = input.split_first_chunk() else { return Ok(None) };
    let size = check_size(*size, max)? as usize;
    let Some((frame, rest)) = after.split_at_checked(size) else { return Ok(None) };
    *input = rest;
    Ok(Some(frame))
}

pub(crate) fn check_size(size: [u8; SIZE.end], max: u32) -> Result<u32> {
    let size = i32::from_wire(size);
    match u32::try_from(size) {
        Ok(n) if n <= max => Ok(n),
        _ => Err(Error::new(ErrorKind::FrameSize { size, limit: max }, 0)),
    }
}

/// The fields at the start of every request header.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub struct RequestIds {
    /// The key of the API.
    pub api_key: ApiKey,
    /// The version of the request.
    pub api_version: i16,
    /// The number that the response repeats.
    pub correlation_id: i32,
}

impl RequestIds {
    /// Reads the ids from a frame. Does not check if the API and the version are known, so a server can also
    /// respond to requests that it does not support (KIP-511).
    ///
    /// # Errors
    /// [`ErrorKind::Truncated`] if the frame has fewer than 8 bytes.
    pub fn of(frame: &[u8]) -> Result<Self> {
        let Some(front) = frame.first_chunk::<{ fixed::CORRELATION_ID.end }>() else {
            let (need, remaining) = (fixed::CORRELATION_ID.end as u32, frame.len() as u32);
            return Err(Error::new(ErrorKind::Truncated { need, remaining }, 0));
        };
        let [k0, k1, v0, v1, correlation_id @ ..] = *front;
        Ok(Self {
            api_key: ApiKey(i16::from_wire([k0, k1])),
            api_version: i16::from_wire([v0, v1]),
            correlation_id: i32::from_wire(correlation_id),
        })
    }

    /// Returns the version of the request's header.
    fn header_version(self, api: ApiSchema) -> Result<i16> {
        let Self { api_key, api_version: version, .. } = self;
        if !api.request.accepts(api_key) {
            let field = RequestHeader::request_api_key.id();
            return Err(Error { kind: ErrorKind::WrongMessage { api_key }, offset: 0, field });
        }
        api.request.header_version(version).ok_or(self.unsupported_version())
    }

    fn unsupported_version(self) -> Error {
        Error {
            kind: ErrorKind::UnsupportedVersion { version: self.api_version },
            offset: fixed::API_VERSION.start as u32,
            field: RequestHeader::request_api_version.id(),
        }
    }

    fn unknown_api(self) -> Error {
        let kind = ErrorKind::UnknownApi { api_key: self.api_key };
        Error { kind, offset: 0, field: RequestHeader::request_api_key.id() }
    }
}

/// A frame split into header and body.
#[derive(Clone, Copy)]
pub struct Frame<'a, H> {
    /// The header.
    pub header: H,
    /// The schema of the body.
    pub schema: &'static MessageSchema,
    /// The schema of the response to this request, or of the body if this is a response.
    response: &'static MessageSchema,
    /// The version of the body.
    pub version: i16,
    /// The bytes of the body.
    pub body: &'a [u8],
    /// The byte offset of the body in the frame.
    pub body_offset: u32,
    /// `true` if the frame has a body, which a [`RequestDecoder`] returns in chunks.
    is_streamed: bool,
}

// Leaves out the body, which may contain a password.
impl<H: core::fmt::Debug> core::fmt::Debug for Frame<'_, H> {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        f.debug_struct("Frame")
            .field("header", &self.header)
            .field("schema", self.schema)
            .field("version", &self.version)
            .field("body", &format_args!("{} bytes", self.body.len()))
            .finish_non_exhaustive()
    }
}

impl<'a, H> Frame<'a, H> {
    /// Decodes the body.
    ///
    /// # Errors
    /// - [`ErrorKind::WrongMessage`] if the body is not a `B`.
    /// - [`ErrorKind::BodyMissing`] if the frame comes from a [`RequestDecoder`].
    /// - The errors of [`Message::decode`]. The byte offset counts from the start of the frame.
    pub fn decode<B: Message<'a>>(&self) -> Result<B> {
        if !self.schema.is(&B::SCHEMA) {
            let api_key = self.schema.api_key;
            return Err(Error::new(ErrorKind::WrongMessage { api_key }, 0));
        }
        B::decode(self.version, self.body).map_err(|error| self.locate(error))
    }

    /// Turns an error in the body into one of the frame.
    fn locate(&self, error: Error) -> Error {
        // The program may have collected the chunks, and set `body`.
        let is_missing = self.is_streamed && self.body.is_empty();
        if is_missing { Error::new(ErrorKind::BodyMissing, 0) } else { error }.at(self.body_offset)
    }
}

/// Splits the frame of any Kafka request into header and body, as [`decode_request_with`] does.
///
/// # Errors
/// - [`ErrorKind::UnknownApi`] if no request has the API key in the header.
/// - [`ErrorKind::UnsupportedVersion`] if the schema does not have the version in the header.
/// - The errors of [`Message::decode`] if the header is malformed.
#[cfg(feature = "registry")]
pub fn decode_request(frame: &[u8]) -> Result<Frame<'_, RequestHeader<'_>>> {
    decode_request_with(frame, crate::api::find_api)
}

/// Splits the frame of a request into header and body. `find` gets the API key in the header, and returns the
/// schemas of this API. For a message that is defined without an API key, any key is right.
///
/// Use this to keep a program small: it links only the schemas that `find` can return.
///
/// Brokers accept any bytes as a client id. If they are not UTF-8, the header has only those before the first invalid one.
///
/// ```
/// use kafka_codec::api::api_versions::ApiVersionsRequest;
/// use kafka_codec::api::metadata::MetadataRequest;
/// use kafka_codec::{ApiKey, Request, frame};
///
/// # fn main() -> kafka_codec::Result<()> {
/// # let received = b"\0\x12\0\0\0\0\0\x07\xff\xff";
/// let request = frame::decode_request_with(received, |api_key| match api_key {
///     ApiKey::API_VERSIONS => Some(ApiVersionsRequest::API),
///     ApiKey::METADATA => Some(MetadataRequest::API),
///     _ => None,
/// })?;
/// # assert_eq!(request.schema.api_key, ApiKey::API_VERSIONS);
/// # Ok(())
/// # }
/// ```
///
/// # Errors
/// - [`ErrorKind::UnknownApi`] if `find` returns `None`.
/// - [`ErrorKind::WrongMessage`] if `find` returns the schemas of another API.
/// - [`ErrorKind::UnsupportedVersion`] if the schema does not have the version in the header.
/// - The errors of [`Message::decode`] if the header is malformed.
pub fn decode_request_with(
    frame: &[u8],
    find: impl FnOnce(ApiKey) -> Option<ApiSchema>,
) -> Result<Frame<'_, RequestHeader<'_>>> {
    let ids = RequestIds::of(frame)?;
    let api = find(ids.api_key).ok_or(ids.unknown_api())?;
    let parts = decode_request_header(ids.header_version(api)?, frame)?;
    let request = assemble(frame, parts, api.request, ids.api_version);
    Ok(Frame { response: api.response, ..request })
}

/// Splits the frame of a response into header and body. `version` is the version of the request.
///
/// A response does not contain its type. Get `schema` and `version` from the request with the same
/// correlation id. If a broker does not know the version of an ApiVersions request, it responds in version
/// 0, and the result has version 0 (KIP-511).
///
/// # Errors
/// - [`ErrorKind::WrongMessage`] if `schema` is not the schema of a response.
/// - [`ErrorKind::UnsupportedVersion`] if `schema` does not have this version.
/// - The errors of [`Message::decode`] if the header is malformed.
pub fn decode_response<'a>(
    schema: &'static MessageSchema,
    version: i16,
    frame: &'a [u8],
) -> Result<Frame<'a, ResponseHeader<'a>>> {
    if schema.role != Role::Response {
        return Err(Error::new(ErrorKind::WrongMessage { api_key: schema.api_key }, 0));
    }
    match schema.header_version(version) {
        Some(header_version) => {
            let parts = ResponseHeader::decode_prefix(Mode::default(), header_version, frame)?;
            let parts = assemble(frame, parts, schema, version);
            Ok(Frame { version: answered_version(schema.api_key, version, parts.body), ..parts })
        }
        None => Err(Error::new(ErrorKind::UnsupportedVersion { version }, 0)),
    }
}

/// Returns the [`Frame`] for the header and the body into which `frame` has been split.
fn assemble<'a, H>(
    frame: &[u8],
    (header, body): (H, &'a [u8]),
    schema: &'static MessageSchema,
    version: i16,
) -> Frame<'a, H> {
    let body_offset = (frame.len() - body.len()) as u32;
    Frame { header, schema, response: schema, version, body, body_offset, is_streamed: false }
}

/// Returns the version of the response to a request in version `version`. `body` is the start of the response
/// body, at least its first two bytes.
///
/// Only responses to ApiVersions requests can have another version than the request. A broker that does not
/// know the version responds in version 0 with UNSUPPORTED_VERSION (KIP-511).
#[doc(alias = "response_version")]
pub fn answered_version(api_key: ApiKey, version: i16, body: &[u8]) -> i16 {
    const UNSUPPORTED: [u8; 2] = crate::ErrorCode::UnsupportedVersion.code().to_be_bytes();
    if api_key == ApiKey::API_VERSIONS && matches!(body.first_chunk(), Some(&UNSUPPORTED)) {
        0
    } else {
        version
    }
}
