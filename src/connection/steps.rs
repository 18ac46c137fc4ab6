//! The steps with which a connection reads a response in chunks.

use super::{BufferedSession, Encoded};
use crate::capture::{Capture, advance};
use crate::error::{Result, SessionFault};
use crate::frame::answered_version;
use crate::message::Message;
use crate::schema::{ApiKey, MessageSchema};
use crate::session::fault;
use crate::stream::Decoder;

/// The result of a step that only reads.
#[derive(PartialEq)]
pub(super) enum Progress<T> {
    Done(T),
    /// More bytes have to arrive.
    Waiting,
}

/// The result of a step of a login or a negotiation, which take several requests.
pub(super) enum Turn<T> {
    Done(T),
    /// More bytes have to arrive.
    Waiting,
    /// The step needs more processor time.
    Busy,
    Send(Encoded),
}

/// The response that a reader waits for.
#[derive(Clone, Copy)]
pub(super) struct Awaited {
    pub(super) message: &'static MessageSchema,
    pub(super) correlation_id: i32,
}

/// The body of a response that is being read in chunks.
pub(super) struct Body {
    pub(super) decoder: Decoder,
    /// The byte offset of the body in the frame.
    pub(super) offset: u32,
}

/// Does a step of a capture into `kept`, which starts with the defaults of the response.
pub(super) fn capture<C: Capture<Of: Message<'static>>, const N: usize>(
    body: &mut Option<Body>,
    correlation_id: i32,
    kafka: &mut BufferedSession<'_, N>,
    kept: &mut C,
) -> Result<Progress<()>> {
    let awaited = Awaited { message: const { &C::Of::SCHEMA }, correlation_id };
    let Some(Body { decoder, offset }) = begun(body, awaited, kafka)? else {
        return Ok(Progress::Waiting);
    };
    while !decoder.is_done() {
        let Some((mut piece, session)) = kafka.piece_and_session() else {
            return Ok(Progress::Waiting);
        };
        advance(decoder, kept, &mut piece, &mut session.throttle_time_ms);
        if let Some(error) = decoder.error() {
            return Err(error.at(*offset));
        }
    }
    Ok(Progress::Done(()))
}

/// Returns the decoder of the awaited response, or `None` until that response begins.
pub(super) fn begun<'t, const N: usize>(
    body: &'t mut Option<Body>,
    Awaited { message, correlation_id }: Awaited,
    kafka: &mut BufferedSession<'_, N>,
) -> Result<Option<&'t mut Body>> {
    // If another call has skipped the rest of the response, this fails.
    let Some(response) = kafka.response_to(correlation_id)? else { return Ok(None) };
    if !message.accepts(response.api_key) {
        // The request was sent on another connection.
        return Err(fault(SessionFault::Unanswered));
    }
    let unread = body.as_ref().map_or(response.body_len, |body| body.decoder.remaining() as usize);
    if kafka.session.body_left() as usize != unread {
        return Err(fault(SessionFault::PartlyRead));
    }
    if body.is_none() {
        // The first two bytes decide the version of an ApiVersions response.
        let len = if message.api_key == ApiKey::API_VERSIONS { 2 } else { 0 };
        let Some(front) = kafka.peek(len) else { return Ok(None) };
        let version = answered_version(message.api_key, response.version, front);
        let decoder = Decoder::new(message, version, response.body_len)?;
        *body = Some(Body { decoder, offset: response.body_offset });
    }
    Ok(body.as_mut())
}
