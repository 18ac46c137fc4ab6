//! Both directions of a connection between a client and a broker, for programs that stand in between, such as
//! proxies, or that watch the traffic.
//!
//! An [`Exchange`] splits the bytes of both directions into messages, and matches each response to its request. It takes
//! a fixed amount of memory, does no I/O, and also accepts messages that are newer than this crate. [`Addresses`] finds
//! the addresses of brokers in responses.
//!
//! For a whole proxy, see the module [`gateway`](crate::gateway).

pub use crate::gateway::addresses::{AddressPart, Addresses};

use crate::error::{Error, ErrorKind, Result, SessionFault};
use crate::frame::{
    RequestHeader, RequestIds, ResponseHeader, SIZE, acks, answered_version, check_size,
    decode_request_header,
};
use crate::message::Message;
use crate::schema::{ApiKey, ApiSchema, MessageSchema};
use crate::wire::{FromWire, Mode};
use heapless::Deque;

/// Both directions of a connection, with at most `N` requests in flight.
///
/// The methods take the bytes that have arrived from one side and were not read yet, and remove what they have read.
/// If they return `None`, they need more bytes after these, so the buffer must have room for a header and the first
/// field of a message. Names of clients have up to 32 KB, but seldom more than 50 bytes.
///
#[cfg_attr(feature = "registry", doc = "```")]
#[cfg_attr(not(feature = "registry"), doc = "```ignore")]
/// use kafka_codec::exchange::Exchange;
/// use kafka_codec::{ApiKey, api};
///
/// # fn main() -> kafka_codec::Result<()> {
/// let mut exchange = Exchange::<16>::new(api::find_api, 100_000_000);
///
/// # let mut from_client: &[u8] = b"\0\0\0\x11\0\x0c\0\0\0\0\0\x07\0\x02me\0\x01g\0\0";
/// while let Some(request) = exchange.request(&mut from_client)? {
///     println!("{:?} asks for {:?}", request.header, request.schema);
///     while exchange.request_left() > 0 {
///         let chunk = exchange.request_body(&mut from_client);
///         // Forward the chunk, or read it with a `Decoder`. If it is empty, wait for more bytes.
///         # assert!(!chunk.is_empty());
///     }
/// }
///
/// # let mut from_broker: &[u8] = b"\0\0\0\x06\0\0\0\x07\0\x1b";
/// while let Some(response) = exchange.response(&mut from_broker)? {
///     let request = response.request.expect("the exchange has seen the request");
///     assert_eq!(request.api_key, ApiKey::HEARTBEAT);
/// }
/// # Ok(())
/// # }
/// ```
#[derive(Clone, Debug)]
#[doc(alias = "proxy")]
pub struct Exchange<const N: usize = 64> {
    find: fn(ApiKey) -> Option<ApiSchema>,
    max: u32,
    /// The number of bytes of the current request that have not been read.
    request_left: u32,
    /// The number of bytes of the current response that have not been read.
    response_left: u32,
    /// The requests that wait for their responses. `None` stands for a token.
    waiting: Deque<Option<RequestIds>, N>,
    /// `true` if the client can send tokens without a header.
    is_logging_in: bool,
}

/// The beginning of a request.
#[derive(Clone, Copy, Debug)]
pub struct RequestHead<'i> {
    /// The header. `None` if the request is a SASL token, which has none: this follows a SaslHandshake request in
    /// version 0.
    ///
    /// A client id that is not UTF-8 ends before its first invalid byte. `header_bytes` has all of it.
    pub header: Option<RequestHeader<'i>>,
    /// The bytes of the header, without the size of the frame. If the schema is unknown, they end before tagged fields.
    pub header_bytes: &'i [u8],
    /// The schema of the body. `None` if the API or its version is unknown, and for tokens.
    pub schema: Option<&'static MessageSchema>,
    /// The size of the body in bytes.
    pub body_len: usize,
    /// `false` if no response follows. This is so for Produce requests with acks 0.
    pub is_answered: bool,
}

/// The beginning of a response.
#[derive(Clone, Copy, Debug)]
pub struct ResponseHead<'i> {
    /// The header. `None` if this is the response to a token.
    pub header: Option<ResponseHeader<'i>>,
    /// The bytes of the header, without the size of the frame.
    pub header_bytes: &'i [u8],
    /// The ids of the request of this response. `None` if the exchange has not seen it, and for tokens.
    pub request: Option<RequestIds>,
    /// The schema of the body. `None` if the request, the API or its version is unknown, and for tokens.
    pub schema: Option<&'static MessageSchema>,
    /// The version of the body. If a broker does not know the version of an ApiVersions request, it responds in version 0.
    pub version: i16,
    /// The size of the body in bytes.
    pub body_len: usize,
}

/// A frame that is at the start of the input, as far as it has arrived.
struct Arriving<'i> {
    bytes: &'i [u8],
    size: u32,
}

impl<'i> Arriving<'i> {
    /// Returns the frame, or `None` if its size has not arrived.
    fn of(input: &'i [u8], max: u32) -> Result<Option<Self>> {
        let Some((size, after)) = input.split_first_chunk::<{ SIZE.end }>() else {
            return Ok(None);
        };
        let size = check_size(*size, max)?;
        Ok(Some(Self { bytes: after.get(..size as usize).unwrap_or(after), size }))
    }

    fn is_complete(&self) -> bool {
        self.bytes.len() == self.size as usize
    }

    /// Returns the result of reading the bytes, or `None` if it can change with more of them.
    fn check<T>(&self, result: Result<T>) -> Result<Option<T>> {
        let lacks_bytes = |error: Error| {
            matches!(
                error.kind,
                ErrorKind::Truncated { .. }
                    | ErrorKind::LengthBeyondEnd { .. }
                    | ErrorKind::CountBeyondEnd { .. }
            )
        };
        match result {
            Err(error) if !self.is_complete() && lacks_bytes(error) => Ok(None),
            result => result.map(Some),
        }
    }

    /// Removes the size and a header from the input, and returns the header. Sets the number of bytes that follow.
    fn take_header(self, input: &mut &'i [u8], len: usize, left: &mut u32) -> &'i [u8] {
        let (header, _) = self.bytes.split_at_checked(len).unwrap_or((self.bytes, &[]));
        *input = input.get(SIZE.end + header.len()..).unwrap_or_default();
        *left = self.size - header.len() as u32;
        header
    }
}

impl<const N: usize> Exchange<N> {
    /// Returns the exchange of a new connection. `find` returns the schemas of an API, as `api::find_api` does, and
    /// `max` is the size of the largest message in bytes.
    pub const fn new(find: fn(ApiKey) -> Option<ApiSchema>, max: u32) -> Self {
        Self {
            find,
            max,
            request_left: 0,
            response_left: 0,
            waiting: Deque::new(),
            is_logging_in: false,
        }
    }

    /// Returns the beginning of the next request, or `None` if more bytes are needed. Skips the rest of the last request.
    ///
    /// # Errors
    /// - [`ErrorKind::FrameSize`] if the size is negative or above the limit. The bytes are no Kafka request then.
    /// - [`SessionFault::Full`] if `N` requests are in flight. Call this again after reading responses, or
    ///   [forget](Self::forget) a request.
    /// - The errors of [`Message::decode`] if the header is malformed.
    ///
    /// After an error, no bytes have been read.
    pub fn request<'i>(&mut self, input: &mut &'i [u8]) -> Result<Option<RequestHead<'i>>> {
        take(input, &mut self.request_left);
        let Some(frame) = Arriving::of(input, self.max)?.filter(|_| self.request_left == 0) else {
            return Ok(None);
        };
        if self.is_logging_in {
            match is_token(&frame) {
                Some(true) => {
                    self.push(None)?;
                    let header_bytes = frame.take_header(input, 0, &mut self.request_left);
                    return Ok(Some(RequestHead {
                        header: None,
                        header_bytes,
                        schema: None,
                        body_len: self.request_left as usize,
                        is_answered: true,
                    }));
                }
                Some(false) => {}
                None => return Ok(None),
            }
        }
        let Some(ids) = frame.check(RequestIds::of(frame.bytes))? else { return Ok(None) };
        let version = ids.api_version;
        let schema = (self.find)(ids.api_key).map(|api| api.request);
        let schema = schema.filter(|schema| schema.header_version(version).is_some());
        let header_version = schema.and_then(|schema| schema.header_version(version)).unwrap_or(1);
        let header = decode_request_header(header_version, frame.bytes);
        let Some((header, body)) = frame.check(header)? else { return Ok(None) };
        let mut is_answered = true;
        if let Some(schema) = schema.filter(|schema| schema.api_key == ApiKey::PRODUCE) {
            match acks(schema, version, body) {
                None if !frame.is_complete() => return Ok(None),
                acks => is_answered = acks != Some(0),
            }
        }
        if is_answered {
            self.push(Some(ids))?;
        }
        self.is_logging_in = ids.api_key == ApiKey::SASL_HANDSHAKE && version == 0;
        let header_len = frame.bytes.len() - body.len();
        Ok(Some(RequestHead {
            header: Some(header),
            header_bytes: frame.take_header(input, header_len, &mut self.request_left),
            schema,
            body_len: self.request_left as usize,
            is_answered,
        }))
    }

    /// Expects the response to a request that the exchange has not read, for example because a part of its header
    /// was lost.
    ///
    /// # Errors
    /// [`SessionFault::Full`] if `N` requests are in flight.
    pub fn expect(&mut self, request: RequestIds) -> Result<()> {
        self.push(Some(request))
    }

    fn push(&mut self, request: Option<RequestIds>) -> Result<()> {
        let full = ErrorKind::Session(SessionFault::Full);
        self.waiting.push_back(request).map_err(|_| Error::new(full, 0))
    }

    /// Returns the next chunk of the request's body: all bytes at the start of `input` that belong to it.
    pub fn request_body<'i>(&mut self, input: &mut &'i [u8]) -> &'i [u8] {
        take(input, &mut self.request_left)
    }

    /// Skips the rest of the request's body, for programs that have lost these bytes or read them by themselves. The next
    /// input begins with a new request.
    pub const fn skip_request_body(&mut self) {
        self.request_left = 0;
    }

    /// Returns the number of bytes of the request that have not been read.
    pub const fn request_left(&self) -> usize {
        self.request_left as usize
    }

    /// Returns the beginning of the next response, or `None` if more bytes are needed. Skips the rest of the last response.
    ///
    /// Brokers respond in the order of the requests. If the exchange has missed some responses, it forgets their requests.
    ///
    /// # Errors
    /// - [`ErrorKind::FrameSize`] if the size is negative or above the limit. The bytes are no Kafka response then.
    /// - The errors of [`Message::decode`] if the header is malformed.
    ///
    /// After an error, no bytes have been read.
    pub fn response<'i>(&mut self, input: &mut &'i [u8]) -> Result<Option<ResponseHead<'i>>> {
        take(input, &mut self.response_left);
        let Some(frame) = Arriving::of(input, self.max)?.filter(|_| self.response_left == 0) else {
            return Ok(None);
        };
        if self.waiting.front() == Some(&None) {
            self.waiting.pop_front();
            let header_bytes = frame.take_header(input, 0, &mut self.response_left);
            let body_len = self.response_left as usize;
            let (header, request, schema, version) = (None, None, None, 0);
            return Ok(Some(ResponseHead {
                header,
                header_bytes,
                request,
                schema,
                version,
                body_len,
            }));
        }
        let header = ResponseHeader::decode_prefix(Mode::default(), 0, frame.bytes);
        let Some((header, body)) = frame.check(header)? else { return Ok(None) };
        let id = header.correlation_id;
        let is_it =
            |request: &Option<RequestIds>| request.is_some_and(|ids| ids.correlation_id == id);
        let place = self.waiting.iter().position(is_it);
        let request = place.and_then(|place| self.waiting.iter().nth(place).copied()).flatten();
        let (mut header, mut body, mut version, mut schema) = (header, body, 0, None);
        if let Some(ids) = request {
            if ids.api_key == ApiKey::API_VERSIONS && body.len() < 2 && !frame.is_complete() {
                return Ok(None);
            }
            version = answered_version(ids.api_key, ids.api_version, body);
            schema = (self.find)(ids.api_key).map(|api| api.response);
            schema = schema.filter(|schema| schema.header_version(version).is_some());
            if schema.and_then(|schema| schema.header_version(version)) == Some(1) {
                let flexible = ResponseHeader::decode_prefix(Mode::default(), 1, frame.bytes);
                let Some(flexible) = frame.check(flexible)? else { return Ok(None) };
                (header, body) = flexible;
            }
        }
        for _ in 0..place.map_or(0, |place| place + 1) {
            self.waiting.pop_front();
        }
        let header_len = frame.bytes.len() - body.len();
        Ok(Some(ResponseHead {
            header: Some(header),
            header_bytes: frame.take_header(input, header_len, &mut self.response_left),
            request,
            schema,
            version,
            body_len: self.response_left as usize,
        }))
    }

    /// Returns the next chunk of the response's body: all bytes at the start of `input` that belong to it.
    pub fn response_body<'i>(&mut self, input: &mut &'i [u8]) -> &'i [u8] {
        take(input, &mut self.response_left)
    }

    /// Skips the rest of the response's body, for programs that have lost these bytes or read them by themselves. The next
    /// input begins with a new response.
    pub const fn skip_response_body(&mut self) {
        self.response_left = 0;
    }

    /// Returns the number of bytes of the response that have not been read.
    pub const fn response_left(&self) -> usize {
        self.response_left as usize
    }

    /// Returns the number of requests that wait for their responses.
    pub fn in_flight(&self) -> usize {
        self.waiting.len()
    }

    /// Forgets the oldest request in flight. Its response will have no request.
    pub fn forget(&mut self) {
        self.waiting.pop_front();
    }
}

/// Removes up to `left` bytes from the start of `input`, and returns them.
fn take<'i>(input: &mut &'i [u8], left: &mut u32) -> &'i [u8] {
    let len = input.len().min(*left as usize);
    let (taken, rest) = input.split_at_checked(len).unwrap_or_default();
    *input = rest;
    *left -= len as u32;
    taken
}

/// Returns `true` if a frame is a SASL token, `false` if it is a request, or `None` if that is not known yet.
///
/// Nothing but the bytes tells when authentication has ended. Tokens are text, which would be a far too high key or version, or
/// they begin with 0x60.
fn is_token(frame: &Arriving<'_>) -> Option<bool> {
    let Some([k0, k1, v0, v1]) = frame.bytes.first_chunk() else {
        return frame.is_complete().then_some(true);
    };
    let is_request = u16::from_wire([*k0, *k1]) < 1_000 && u16::from_wire([*v0, *v1]) < 100;
    Some(!is_request)
}
