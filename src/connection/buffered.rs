//! A session with a buffer for each direction.

use super::Refusal;
use super::buffer::Buffer;
use super::own::{OwnKeys, OwnVersions};
use super::window::Window;
use crate::error::{Error, ErrorKind, Result, SessionFault};
use crate::frame::answered_version;
use crate::message::Message;
use crate::schema::{MessageSchema, Role};
use crate::session::fault;
use crate::session::{Response, Session, throttle, throttle_field};
use core::fmt;

/// The state of a connection: a [`Session`], and a buffer for each direction.
///
/// A connection's `with_session` takes one, and its `session` and `session_mut` return it.
pub struct BufferedSession<'b, const N: usize = 4> {
    pub(super) session: Session<N>,
    pub(super) client_id: Option<&'b str>,
    pub(super) arrived: Buffer<'b>,
    /// The rest of the request that is being written.
    pub(super) unsent: Buffer<'b>,
    pub(super) window: Window<N>,
    pub(super) own_keys: OwnKeys,
    pub(super) own_versions: OwnVersions,
    /// The response whose body is being read.
    pub(super) response: Option<Response>,
    /// The correlation id of the last response, of which some may still have to arrive.
    pub(super) last_id: i32,
    /// The number of the newest requests whose responses the program may still read. All others have been given up.
    pub(super) wanted: usize,
    /// `true` once the connection has ended, and also from the start of a write until its flush has succeeded. So the connection
    /// stays closed after any error or cancellation of a write.
    pub(super) is_closed: bool,
    /// `true` if a call has failed because of the throttle time of the last response.
    pub(super) is_throttle_reported: bool,
    pub(super) calls: super::calls::Calls,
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
            own_keys: OwnKeys::new(),
            own_versions: OwnVersions::new(),
            response: None,
            last_id: 0,
            wanted: 0,
            is_closed: false,
            is_throttle_reported: false,
            calls: super::calls::Calls::NONE,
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

    /// Starts again for a new connection. Drops all requests in flight and all bytes in the buffers.
    pub(super) fn restart(&mut self) {
        self.session.restart();
        self.arrived.clear();
        self.own_versions = OwnVersions::new();
        self.window = Window::new();
        self.response = None;
        self.is_closed = false;
        self.calls.restart();
    }

    /// Returns the buffers for incoming and outgoing bytes.
    pub fn into_buffers(self) -> (&'b mut [u8], &'b mut [u8]) {
        (self.arrived.into_inner(), self.unsent.into_inner())
    }

    /// Returns `true` if the connection can still be used. If not, each call that reads or sends returns the
    /// error that ended the connection. Connect again then.
    pub fn is_open(&self) -> bool {
        self.check().is_ok()
    }

    tuned! {
        /// Returns the error that has ended the connection, if there is one.
        pub(super) fn check(&self) -> Result<()> {
            match self.session.incoming.error() {
                Some(error) => Err(error),
                None if self.is_closed => Err(fault(SessionFault::Closed)),
                None => Ok(()),
            }
        }
    }

    /// Gives up all requests in flight, so that later requests can take their room. The broker still handles them, and the
    /// connection skips their responses.
    ///
    /// Only a request whose `receive` has failed or was cancelled, or whose response the program never reads, needs this. All
    /// other ways to read a response give up its request when they begin.
    pub const fn give_up(&mut self) {
        self.wanted = 0;
    }

    /// Gives up this request and those before it.
    pub(super) fn give_up_through(&mut self, correlation_id: i32) {
        let in_flight = self.session.in_flight();
        let later = match self.session.waiting.position(correlation_id) {
            Some(earlier) => in_flight - earlier - 1,
            None if self.last_id == correlation_id => in_flight,
            None => return,
        };
        self.wanted = self.wanted.min(later);
    }

    /// Returns the number of responses that have been neither read nor skipped.
    pub(super) fn owed(&self) -> usize {
        self.session.in_flight() + usize::from(self.response.is_some())
    }

    /// Returns the number of bytes that may be written before a response has to be read, or [`usize::MAX`] if the
    /// broker owes no response that may be large.
    #[inline(always)]
    pub(super) fn may_write(&self) -> usize {
        let reading = (self.session.body_left() > 0).then_some(self.last_id);
        self.window.len(&self.session, reading)
    }

    /// Returns `true` if the complete response to this request has arrived. Skips the responses to earlier
    /// requests.
    pub(super) fn has_arrived(&mut self, correlation_id: i32) -> Result<bool> {
        let Some(response) = self.response_to(correlation_id)? else { return Ok(false) };
        let need = self.session.body_left();
        if need as usize != response.body_len {
            return Err(fault(SessionFault::PartlyRead));
        }
        if need as usize > self.arrived.capacity() {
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
                _ if self.session.waiting.position(correlation_id).is_none() => {
                    return Err(fault(SessionFault::Unanswered));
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
    pub(super) fn response(&mut self) -> Result<Option<Response>> {
        self.check()?;
        if self.response.is_none() {
            self.response = self.next_header()?;
        }
        Ok(self.response)
    }

    /// Reads the header of the next response, and skips the rest of the last.
    pub(super) fn next_header(&mut self) -> Result<Option<Response>> {
        let mut input = self.arrived.bytes();
        let response = self.session.receive(&mut input);
        self.arrived.keep(input.len());
        if let Ok(Some(response)) = &response {
            self.last_id = response.correlation_id;
            // Some responses have no throttle time, and others are skipped.
            self.session.throttle(0);
            self.is_throttle_reported = false;
        }
        response
    }

    /// Drops the bytes of the body that have arrived. Returns `true` at its end.
    pub(super) fn skip_body(&mut self) -> bool {
        let skipped = self.session.body(&mut self.arrived.bytes()).len();
        self.arrived.drop_front(skipped);
        self.session.body_left() == 0
    }

    /// Removes the response's body, which has arrived and is a `message`.
    pub(super) fn take(&mut self, message: &MessageSchema) -> Result<Received<'_>> {
        let Some(Response { version, body_offset, .. }) =
            self.response.take_if(|response| message.accepts(response.api_key))
        else {
            // The caller waits for a request that was sent on another connection.
            return Err(fault(SessionFault::Unanswered));
        };
        let body = take_body(&mut self.session, &mut self.arrived);
        let version = answered_version(message.api_key, version, body);
        Ok(Received {
            version,
            body,
            body_offset,
            throttle_time_ms: &mut self.session.throttle_time_ms,
        })
    }

    /// Returns the next chunk of the response's body: all bytes of the body that have arrived. The chunk is
    /// empty at the end of the body. Returns `None` if more bytes have to arrive first.
    ///
    /// Call [`response`](Self::response) first.
    pub(super) fn piece(&mut self) -> Option<&[u8]> {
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
    pub(super) fn skip(&mut self) {
        self.response = None;
    }

    /// Returns the broker's reasons if it has refused the last authentication.
    pub fn refusal(&self) -> Option<Refusal<'_>> {
        Refusal::decode(self.response.as_ref()?, self.arrived.bytes())
    }

    /// Marks the connection as closed, without touching its transport. Returns the error that each later call returns until the
    /// connection restarts.
    pub fn close(&mut self) -> Error {
        self.is_closed = true;
        self.session.incoming.error().unwrap_or(fault(SessionFault::Closed))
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

/// The complete body of a response.
pub(super) struct Received<'r> {
    version: i16,
    body: &'r [u8],
    body_offset: u32,
    /// The session's throttle time, which decoding sets.
    throttle_time_ms: &'r mut i32,
}

impl<'r> Received<'r> {
    pub(super) fn decode<R: Message<'r>>(self) -> Result<R> {
        const { assert!(matches!(R::SCHEMA.role, Role::Response)) };
        let (field, message) = const { (throttle_field(R::SCHEMA.api_key), &R::SCHEMA) };
        *self.throttle_time_ms =
            throttle::read(field, message, self.version, self.body).unwrap_or(0);
        R::decode(self.version, self.body).map_err(|error| error.at(self.body_offset))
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
