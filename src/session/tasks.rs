//! Operations that have to wait for the broker.

use super::{BufferedSession, Sent, throttle_field};
use crate::capture::{Capture, CaptureDecoder};
use crate::error::{Result, SessionFault};
use crate::frame::answered_version;
use crate::message::Message;
use crate::stream::{Decoder, Event};

/// An operation on a [`BufferedSession`] that has to wait for the broker, such as
/// [`Negotiate`](super::Negotiate) or [`Login`](super::Login).
///
/// `Connection::run` runs a task. To run one without a connection, call [`step`](Self::step) until it returns
/// [`Progress::Done`].
pub trait Task {
    /// The result of the task.
    type Output;

    /// Continues as far as possible without I/O.
    ///
    /// # Errors
    /// The errors of the operation, which cannot be continued then.
    fn step<const N: usize>(
        &mut self,
        kafka: &mut BufferedSession<'_, N>,
    ) -> Result<Progress<Self::Output>>;
}

/// The state of a [`Task`] after a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum Progress<T> {
    /// The task has ended with this result.
    Done(T),
    /// The task waits for the broker. Write the unsent bytes or, if there are none, read some bytes. Then call
    /// [`Task::step`] again.
    Waiting,
    /// The task needs more processor time. Call [`Task::step`] again, now or after more urgent work.
    Busy,
}

/// A task that reads a response as events, and calls a function with each of them.
///
/// The response may be larger than the buffer. The task also sets the session's throttle time.
pub struct Walk<R, F> {
    sent: Sent<R>,
    on_event: F,
    body: Option<Body<Decoder>>,
}

/// A task that keeps the fields of a response that `C` declares. [`capture!`](crate::capture!) declares such
/// structures. The response may be larger than the buffer.
pub struct Captured<C: Capture> {
    sent: Sent<C::Of>,
    body: Option<Body<CaptureDecoder<C>>>,
}

/// The body of a response that is being read in chunks.
struct Body<D> {
    decoder: D,
    /// The byte offset of the body in the frame.
    offset: u32,
}

impl<R: Message<'static>, F: FnMut(&Event<'_, '_>) -> Result<()>> Walk<R, F> {
    /// Returns a task that calls `on_event` with each event of the response to this request.
    ///
    /// If `on_event` returns an error, the task returns this error, and the rest of the response is skipped.
    pub const fn new(sent: Sent<R>, on_event: F) -> Self {
        Self { sent, on_event, body: None }
    }
}

impl<C: Capture> Captured<C> {
    /// Returns a task that captures from the response to this request.
    pub const fn new(sent: Sent<C::Of>) -> Self {
        Self { sent, body: None }
    }
}

impl<R: Message<'static>, F: FnMut(&Event<'_, '_>) -> Result<()>> Task for Walk<R, F> {
    type Output = ();

    fn step<const N: usize>(&mut self, kafka: &mut BufferedSession<'_, N>) -> Result<Progress<()>> {
        let message = const { &R::SCHEMA };
        let begin = |version, len| Decoder::new(message, version, len);
        let Some(Body { decoder, offset }) = begun(&mut self.body, self.sent, kafka, begin)? else {
            return Ok(Progress::Waiting);
        };
        if decoder.remaining() != kafka.session.body_left() {
            return Err(super::fault(SessionFault::PartlyRead));
        }
        let throttle = throttle_field(message.api_key);
        while let Some((mut piece, session)) = kafka.piece_and_session() {
            while let Some(event) = decoder.next(&mut piece).map_err(|error| error.at(*offset))? {
                if let Some(time_ms) = throttle.and_then(|field| event.get(field)) {
                    session.throttle(time_ms);
                }
                (self.on_event)(&event)?;
            }
            if decoder.is_done() {
                return Ok(Progress::Done(()));
            }
        }
        Ok(Progress::Waiting)
    }
}

impl<C: Capture<Of: Message<'static>>> Task for Captured<C> {
    type Output = C;

    fn step<const N: usize>(&mut self, kafka: &mut BufferedSession<'_, N>) -> Result<Progress<C>> {
        let Some(Body { decoder, offset }) = begun(&mut self.body, self.sent, kafka, C::decoder)?
        else {
            return Ok(Progress::Waiting);
        };
        let at = *offset;
        if decoder.remaining() != kafka.session.body_left() as usize {
            return Err(super::fault(SessionFault::PartlyRead));
        }
        while !decoder.is_done() {
            let Some(mut piece) = kafka.piece() else { return Ok(Progress::Waiting) };
            decoder.push_from(&mut piece).map_err(|error| error.at(at))?;
        }
        let Some(Body { decoder, .. }) = self.body.take() else { return Ok(Progress::Waiting) };
        decoder.finish().map(Progress::Done)
    }
}

/// Returns the decoder of the response to `sent`. If there is none yet, waits for the response, and calls
/// `begin` with the version and length of its body.
fn begun<'t, R: Message<'static>, D, const N: usize>(
    body: &'t mut Option<Body<D>>,
    sent: Sent<R>,
    kafka: &mut BufferedSession<'_, N>,
    begin: impl FnOnce(i16, usize) -> Result<D>,
) -> Result<Option<&'t mut Body<D>>> {
    // If another call has skipped the rest of the response, this fails.
    let Some(response) = kafka.response_to(sent.correlation_id)? else { return Ok(None) };
    if response.api_key != const { R::SCHEMA.api_key } {
        // The request was sent on another connection.
        return Err(super::fault(SessionFault::Unanswered));
    }
    if body.is_none() {
        if kafka.session.body_left() as usize != response.body_len {
            return Err(super::fault(SessionFault::PartlyRead));
        }
        // The first two bytes decide the version of an ApiVersions response.
        let Some(front) = kafka.peek(2) else { return Ok(None) };
        let version = answered_version(response.api_key, response.version, front);
        let decoder = begin(version, response.body_len)?;
        *body = Some(Body { decoder, offset: response.body_offset });
    }
    Ok(body.as_mut())
}
