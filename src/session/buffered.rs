//! A session with a buffer for each direction.

use super::window::Window;
use super::{Refusal, Response, Sent, Session, throttle_time_ms};
use crate::error::{Error, ErrorKind, Result, SessionFault};
use crate::frame::answered_version;
use crate::message::{Message, Request};
use crate::schema::{ApiKey, Role};
use crate::stream::Encoder;
use core::fmt;

/// A [`Session`] with a buffer for each direction. It does no I/O: callers write the [`unsent`](Self::unsent)
/// bytes to the broker, and read the broker's bytes into [`space`](Self::space).
///
/// [`submit`](Self::submit) adds a request to the unsent bytes. [`receive`](Self::receive) returns its response
/// once it has arrived:
///
/// ```
/// use kafka_codec::api::heartbeat::HeartbeatRequest;
/// use kafka_codec::session::{BufferedSession, Session};
/// use kafka_codec::ApiKey;
///
/// # fn main() -> kafka_codec::Result<()> {
/// let (mut incoming, mut outgoing) = ([0; 64], [0; 64]);
/// let session = Session::new(16_384);
/// let mut kafka = BufferedSession::new(session, Some("meter"), &mut incoming, &mut outgoing);
/// # kafka.session_mut().versions_mut().set(ApiKey::HEARTBEAT, 0, 0);
/// let request = HeartbeatRequest { group_id: "g", ..Default::default() };
/// let sent = kafka.submit(&request)?;
///
/// // Write the unsent bytes to the broker:
/// let written = kafka.unsent().len();
/// kafka.sent(written);
///
/// for chunk in [&b"\0\0\0\x06\0"[..], b"\0\0\0\0\x1b"] {
///     // Read from the broker:
///     kafka.space()[..chunk.len()].copy_from_slice(chunk);
///     kafka.received(chunk.len());
///     if let Some(response) = kafka.receive(sent)? {
///         assert_eq!(response.error_code, 27);
///     }
/// }
/// # Ok(())
/// # }
/// ```
///
/// The incoming buffer has to hold the largest response that is read with `receive`. Responses of any size can
/// be read in chunks: the tasks [`Walk`](super::Walk) and [`Captured`](super::Captured) do that, and so does
/// [`piece`](Self::piece) after [`response`](Self::response).
///
/// The outgoing buffer has to hold the largest request. To send a larger one, first receive all responses, so
/// that nothing is unsent. Then encode the request with [`session_mut`](Self::session_mut) into another buffer, and
/// write its frame to the transport.
pub struct BufferedSession<'b, const N: usize = 4> {
    pub(super) session: Session<N>,
    pub(super) client_id: Option<&'b str>,
    pub(super) arrived: Buffer<'b>,
    pub(super) unsent: Buffer<'b>,
    window: Window<N>,
    /// The response whose body is being read.
    pub(super) response: Option<Response>,
    /// The correlation id of the last response, of which some may still have to arrive.
    last_id: i32,
    /// Responses to requests with lower correlation ids are skipped.
    wanted: i32,
    /// `true` if the outgoing buffer may contain a password.
    pub(super) has_secret: bool,
}

impl<'b, const N: usize> BufferedSession<'b, N> {
    /// Returns a session for a new connection. Requests are encoded into `outgoing`. Responses are read into
    /// `incoming`.
    pub const fn new(
        session: Session<N>,
        client_id: Option<&'b str>,
        incoming: &'b mut [u8],
        outgoing: &'b mut [u8],
    ) -> Self {
        let (arrived, unsent) = (Buffer::new(incoming), Buffer::new(outgoing));
        Self {
            session,
            client_id,
            arrived,
            unsent,
            window: Window::new(),
            response: None,
            last_id: 0,
            wanted: 0,
            has_secret: false,
        }
    }

    /// Returns the session without its buffers.
    pub const fn session(&self) -> &Session<N> {
        &self.session
    }

    /// Returns the session without its buffers, to limit versions or to set the throttle time.
    pub const fn session_mut(&mut self) -> &mut Session<N> {
        &mut self.session
    }

    /// Starts again for a new connection. Drops all requests in flight and all bytes in the buffers. Run the
    /// task [`Negotiate`](super::Negotiate) next, since the broker may support other versions.
    pub fn restart(&mut self) {
        self.wipe();
        self.session.restart();
        (self.arrived.start, self.arrived.end) = (0, 0);
        (self.unsent.start, self.unsent.end) = (0, 0);
        (self.window, self.response) = (Window::new(), None);
    }

    /// Returns the buffers for incoming and outgoing bytes.
    pub fn into_buffers(mut self) -> (&'b mut [u8], &'b mut [u8]) {
        self.wipe();
        (self.arrived.buffer, self.unsent.buffer)
    }

    /// Returns `true` if the connection can still be used. If not, each call that reads or sends returns the
    /// error that ended the connection. Connect again then, and [`restart`](Self::restart) the session.
    pub fn is_open(&self) -> bool {
        self.session.check().is_ok()
    }

    /// Adds a request to the unsent bytes, in the newest stable version that both sides support.
    ///
    /// # Errors
    /// - The errors of [`Session::version`] and [`Session::encode`]. If the buffer is too small, the error
    ///   contains the size of this request. It may fit once the unsent bytes have been written.
    /// - The error that ended the connection, if it is not [open](Self::is_open).
    pub fn submit<'a, Q: Request<'a>>(
        &mut self,
        request: &Q,
    ) -> Result<Sent<Q::Response<'static>>> {
        self.session.check()?;
        self.submit_as(self.session.version(const { &Q::SCHEMA })?, request)
    }

    /// Adds a request in this version to the unsent bytes.
    fn submit_as<'a, Q: Request<'a>>(
        &mut self,
        version: i16,
        request: &Q,
    ) -> Result<Sent<Q::Response<'static>>> {
        self.free_slot()?;
        let room = self.unsent.space();
        let outgoing = self.session.encode(version, self.client_id, request, room)?;
        let sent = (Sent::of(&outgoing), outgoing.frame.len());
        Ok(self.submitted(sent))
    }

    /// If the maximum number of requests is in flight, begins to read the next response, provided that it has
    /// arrived. This request no longer counts as in flight then.
    fn free_slot(&mut self) -> Result<()> {
        match self.session.in_flight() {
            len if len >= N => self.response().map(drop),
            _ => self.session.check(),
        }
    }

    /// Submits a request whose caller waits for the response. If there is no room, returns `None`, and the caller
    /// has to do I/O first. Skips the responses to earlier requests to make room.
    #[cfg(any(feature = "embedded-io", feature = "embedded-io-async"))]
    pub(super) fn submit_soon<'a, Q: Request<'a>>(
        &mut self,
        request: &Q,
    ) -> Result<Option<Sent<Q::Response<'static>>>> {
        self.session.check()?;
        self.submit_soon_as(self.session.version(const { &Q::SCHEMA })?, request)
    }

    /// Does the same as `submit_soon` for a request in this version.
    pub(super) fn submit_soon_as<'a, Q: Request<'a>>(
        &mut self,
        version: i16,
        request: &Q,
    ) -> Result<Option<Sent<Q::Response<'static>>>> {
        loop {
            let before = self.unsent.len();
            match self.submit_as(version, request) {
                Ok(sent) if sent.is_answered => return Ok(Some(sent)),
                Ok(_) => {
                    self.unsent.end = self.unsent.start + before;
                    return Err(super::fault(SessionFault::Unanswered));
                }
                Err(error) if !self.may_have_room_later(error) => return Err(error),
                // Responses have to be read first, either to free a slot or since the unsent bytes are held back.
                Err(_) if self.unsent().is_empty() && self.response()?.is_some() => self.skip(),
                Err(_) => return Ok(None),
            }
        }
    }

    /// Returns `true` if there will be room for a request after some I/O. `error` is the reason why there is none.
    #[cold]
    fn may_have_room_later(&self, error: Error) -> bool {
        let is_full = error.kind == ErrorKind::Session(SessionFault::Full);
        is_full || error.needed().is_some_and(|need| need <= self.unsent.buffer.len())
    }

    /// Gives up waiting for the responses to all requests in flight. They are skipped when they arrive.
    ///
    /// This is necessary only if the maximum number of requests is in flight and the next request is sent without
    /// waiting for its response. All methods that wait for a response skip those before it.
    pub fn give_up(&mut self) {
        self.skip();
        self.wanted = self.session.next_id;
    }

    /// Returns `true` if there is no room for a request until the response to one that was given up arrives.
    #[cfg(any(feature = "embedded-io", feature = "embedded-io-async"))]
    pub(super) fn waits_for_given_up(&mut self) -> Result<bool> {
        self.free_slot()?;
        let oldest = self.session.waiting.front();
        Ok(self.session.in_flight() >= N
            && self.response.is_none()
            && oldest.is_some_and(|oldest| oldest.correlation_id < self.wanted))
    }

    /// Adds a request to the unsent bytes, in the newest stable version that both sides support. `fill`
    /// writes its fields, so record batches can be built in the buffer, without a copy. [`Session::fill`] has
    /// an example.
    ///
    /// # Errors
    /// The errors of [`submit`](Self::submit) and [`Session::fill`].
    pub fn fill<'a, Q: Request<'a>>(
        &mut self,
        fill: impl FnOnce(&mut Encoder<'_>) -> Result<()>,
    ) -> Result<Sent<Q::Response<'static>>> {
        self.session.check()?;
        let schema = const { &Q::SCHEMA };
        let version = self.session.version(schema)?;
        self.free_slot()?;
        let room = self.unsent.space();
        let outgoing = self.session.fill(schema, version, self.client_id, room, fill)?;
        let sent = (Sent::of(&outgoing), outgoing.frame.len());
        Ok(self.submitted(sent))
    }

    /// Adds a request to the unsent bytes. It has been encoded into the free part of the buffer, and takes `len`
    /// bytes there.
    pub(super) fn submitted<R: Message<'static>>(
        &mut self,
        (sent, len): (Sent<R>, usize),
    ) -> Sent<R> {
        self.unsent.fill(len);
        // Responses to Produce requests are small.
        if sent.is_answered && const { !matches!(R::SCHEMA.api_key, ApiKey::PRODUCE) } {
            self.window.add(sent.correlation_id, self.unsent.len());
        }
        sent
    }

    /// Returns the bytes to write to the broker next. After writing, call [`sent`](Self::sent).
    ///
    /// While the broker owes a response, this returns no more than 64 KiB of later requests. The rest follows
    /// when the response has been read. Otherwise both sides could wait for each other: the broker reads no
    /// further request until somebody reads its response.
    pub fn unsent(&self) -> &[u8] {
        let reading = (self.session.body_left() > 0).then_some(self.last_id);
        let bytes = self.unsent.bytes();
        bytes.get(..self.window.len(&self.session, reading)).unwrap_or(bytes)
    }

    /// Removes the first `len` of the [`unsent`](Self::unsent) bytes, which have been written.
    pub fn sent(&mut self, len: usize) {
        self.window.written(len);
        self.unsent.drop_front(len);
        if self.unsent.len() == 0 {
            self.wipe();
        }
    }

    /// Overwrites the outgoing buffer if it may contain a password.
    pub(super) fn wipe(&mut self) {
        if self.has_secret {
            self.unsent.buffer.fill(0);
            self.has_secret = false;
        }
    }

    /// Returns the free part of the incoming buffer, to read bytes from the broker into. It is empty only if
    /// the buffer is full.
    pub fn space(&mut self) -> &mut [u8] {
        self.arrived.space()
    }

    /// Tells the session that `len` bytes have been read into [`space`](Self::space).
    pub fn received(&mut self, len: usize) {
        self.arrived.fill(len);
    }

    /// Returns the response to this request, or `None` until the complete response has arrived. Skips the
    /// responses to earlier requests. Sets the session's throttle time.
    ///
    /// # Errors
    /// - The errors of [`response`](Self::response).
    /// - [`SessionFault::Unanswered`] if the response will not come: the request was sent with acks 0 or on an
    ///   earlier connection, or its response has been read or skipped.
    /// - [`ErrorKind::ResponseTooLarge`] if the response is larger than the incoming buffer. It can still be
    ///   read in chunks.
    /// - [`SessionFault::PartlyRead`] if part of the response has been read in chunks.
    /// - The errors of [`Message::decode`]. The byte offset counts from the start of the frame.
    pub fn receive<'r, R>(&'r mut self, sent: Sent<R>) -> Result<Option<R::With<'r>>>
    where
        R: Message<'static>,
        R::With<'r>: Message<'r>,
    {
        match self.has_arrived(sent.correlation_id)? {
            true => self.take().map(Some),
            false => Ok(None),
        }
    }

    /// Returns `true` if the complete response to this request has arrived. Skips the responses to earlier
    /// requests.
    pub(super) fn has_arrived(&mut self, correlation_id: i32) -> Result<bool> {
        let Some(response) = self.response_to(correlation_id)? else { return Ok(false) };
        let need = self.session.body_left();
        if need as usize != response.body_len {
            return Err(super::fault(SessionFault::PartlyRead));
        }
        if need as usize > self.arrived.buffer.len() {
            return Err(Error::new(ErrorKind::ResponseTooLarge { need }, 0));
        }
        Ok(self.arrived.len() >= need as usize)
    }

    /// Returns the header of the response to this request, or `None` until it has arrived. Skips the responses
    /// to earlier requests.
    pub(super) fn response_to(&mut self, correlation_id: i32) -> Result<Option<Response>> {
        loop {
            match self.response()? {
                Some(response) if response.correlation_id == correlation_id => {
                    return Ok(Some(response));
                }
                _ if !self.session.is_in_flight(correlation_id) => {
                    return Err(super::fault(SessionFault::Unanswered));
                }
                Some(_) => self.skip(),
                None => return Ok(None),
            }
        }
    }

    /// Returns the header of the next response, or `None` until the complete header has arrived. Further
    /// calls return the same response until its body has been read or [skipped](Self::skip).
    ///
    /// # Errors
    /// The errors of [`Session::receive`].
    pub fn response(&mut self) -> Result<Option<Response>> {
        self.session.check()?;
        while self.response.is_none() {
            let mut input = self.arrived.bytes();
            let response = self.session.receive(&mut input);
            let left = input.len();
            self.arrived.keep(left);
            let Some(response) = response? else { break };
            self.last_id = response.correlation_id;
            // After 2^31 requests, correlation ids begin at 0 again.
            let has_wrapped = self.session.next_id < self.wanted;
            if response.correlation_id >= self.wanted || has_wrapped {
                self.response = Some(response);
            }
        }
        Ok(self.response)
    }

    /// Decodes the response's body, which has arrived. Sets the session's throttle time.
    pub(super) fn take<'r, R: Message<'r>>(&'r mut self) -> Result<R> {
        const { assert!(matches!(R::SCHEMA.role, Role::Response)) };
        let message = const { &R::SCHEMA };
        let Some(Response { version, body_offset, .. }) =
            self.response.take_if(|response| response.api_key == message.api_key)
        else {
            // The caller waits for a request that was sent on another connection.
            return Err(super::fault(SessionFault::Unanswered));
        };
        let body = take_body(&mut self.session, &mut self.arrived);
        let version = answered_version(message.api_key, version, body);
        self.session.throttle(throttle_time_ms(message, version, body));
        R::decode(version, body).map_err(|error| error.at(body_offset))
    }

    /// Returns the next chunk of the response's body: all bytes of the body that have arrived. The chunk is
    /// empty at the end of the body. Returns `None` if more bytes have to arrive first.
    ///
    /// Call [`response`](Self::response) first.
    #[doc(alias = "chunk")]
    pub fn piece(&mut self) -> Option<&[u8]> {
        self.piece_and_session().map(|(piece, _)| piece)
    }

    pub(super) fn piece_and_session(&mut self) -> Option<(&[u8], &mut Session<N>)> {
        let is_waiting = self.session.body_left() > 0 && self.arrived.len() == 0;
        if is_waiting || !self.is_open() {
            return None;
        }
        let piece = take_body(&mut self.session, &mut self.arrived);
        if self.session.body_left() == 0 {
            self.response = None;
        }
        Some((piece, &mut self.session))
    }

    /// Returns the next `len` bytes of the body, or the complete rest if it is shorter, and does not remove
    /// them. Returns `None` until these bytes have arrived.
    pub(super) fn peek(&self, len: usize) -> Option<&[u8]> {
        let len = len.min(self.session.body_left() as usize);
        self.arrived.bytes().get(..len)
    }

    /// Skips the rest of the response's body, even if it has not arrived yet.
    pub fn skip(&mut self) {
        self.response = None;
    }

    /// Returns the broker's reasons if it has refused the last authentication.
    pub fn refusal(&self) -> Option<Refusal<'_>> {
        Refusal::decode(self.response.as_ref()?, self.arrived.bytes())
    }

    /// Tells the session that the transport has failed or the broker has closed it. Returns the error that each
    /// later call returns until the session [starts again](Self::restart).
    pub fn close(&mut self) -> Error {
        (self.unsent.start, self.unsent.end) = (0, 0);
        self.wipe();
        self.session.close()
    }
}

// Does not print the buffers, which may contain passwords.
impl<const N: usize> fmt::Debug for BufferedSession<'_, N> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("BufferedSession")
            .field("session", &self.session)
            .field("client_id", &self.client_id)
            .field("arrived", &self.arrived.len())
            .field("unsent", &self.unsent.len())
            .field("response", &self.response)
            .finish()
    }
}

/// Returns the bytes of the body that have arrived, and removes them from the buffer.
fn take_body<'r, const N: usize>(
    session: &mut Session<N>,
    arrived: &'r mut Buffer<'_>,
) -> &'r [u8] {
    let mut input = arrived.bytes();
    let len = session.body(&mut input).len();
    arrived.take_front(len)
}

/// A buffer whose bytes from `start` to `end` are in use.
pub(super) struct Buffer<'b> {
    buffer: &'b mut [u8],
    start: usize,
    end: usize,
}

impl<'b> Buffer<'b> {
    const fn new(buffer: &'b mut [u8]) -> Self {
        Self { buffer, start: 0, end: 0 }
    }

    const fn len(&self) -> usize {
        self.end - self.start
    }

    pub(super) fn bytes(&self) -> &[u8] {
        self.buffer.get(self.start..self.end).unwrap_or(&[])
    }

    /// Moves the bytes in use to the start of the buffer, and returns the free part after them.
    pub(super) fn space(&mut self) -> &mut [u8] {
        if self.start > 0 {
            crate::wire::move_within(self.buffer, self.start..self.end, 0);
            (self.start, self.end) = (0, self.len());
        }
        self.buffer.get_mut(self.end..).unwrap_or_default()
    }

    fn fill(&mut self, len: usize) {
        self.end = self.buffer.len().min(self.end.saturating_add(len));
    }

    fn take_front(&mut self, len: usize) -> &[u8] {
        let start = self.start;
        self.start = self.end.min(start.saturating_add(len));
        self.buffer.get(start..self.start).unwrap_or(&[])
    }

    fn drop_front(&mut self, len: usize) {
        self.take_front(len);
    }

    /// Drops all but the last `len` bytes.
    fn keep(&mut self, len: usize) {
        self.start = self.end - len.min(self.len());
    }
}
