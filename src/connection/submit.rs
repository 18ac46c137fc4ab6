//! Encodes a request into the outgoing buffer, and finds room for it among those in flight.

use super::numbering::number;
use super::{BufferedSession, Sent};
use crate::error::{Error, Result, SessionFault, Subject};
use crate::frame::{
    RequestHeader, WriteFields, Written, is_answered, request_message, write_request,
};
use crate::message::{AsMessage, Message, Request};
use crate::pinned::{Pinned, Source};
use crate::schema::{ApiKey, MessageSchema, Versions};
use crate::session::choice::choose;
use crate::session::in_flight::Slot;
use crate::session::topics::{Topics, first_with_ids};
use crate::session::{ApiVersions, fault};
use crate::wire::Writer;

/// A request at the start of the outgoing buffer. It does not count as in flight yet, so dropping this withdraws it.
#[derive(Clone, Copy)]
pub(super) struct Encoded {
    pub(super) slot: Slot,
    pub(super) is_answered: bool,
    pub(super) len: usize,
}

impl<'b, const N: usize> BufferedSession<'b, N> {
    /// Encodes a request in the newest stable version that both sides support and that can carry it.
    pub(super) fn encode<'a, Q: AsMessage<'a>>(&mut self, request: &Q) -> Result<Encoded> {
        // Only programs that send such a request link the decoder for this.
        let topics: ReadTopics = match const { first_with_ids(Q::Message::SCHEMA.api_key) } {
            Some(_) => Topics::of,
            None => |_, _, _| Ok(Topics::default()),
        };
        let fields = |writer: &mut Writer<'_>, cx| request.write_body(writer, cx);
        self.encode_any(request_message::<Q::Message>(), &fields, topics)
    }

    fn encode_any(
        &mut self,
        message: &'static MessageSchema,
        fields: &WriteFields<'_>,
        topics: ReadTopics,
    ) -> Result<Encoded> {
        let common = self.common_versions(message)?;
        let mut header = self.header(message, 0)?;
        let (buffer, mut written) = (self.unsent.whole(), Written { len: 0, body_at: 0 });
        choose(message.api_key, common, &mut |version| {
            header.request_api_version = version;
            written = write_request(message, &header, fields, buffer).map_err(in_outgoing)?;
            topics(message, version, written.body(buffer))
        })?;
        self.encoded(message, &header, Ok(written))
    }

    /// Encodes a request in a pinned version, whether or not the versions of the broker are known.
    #[inline(always)]
    pub(super) fn encode_pinned<'a, M: Request<'static>, const FIRST: u8, const LAST: u8>(
        &mut self,
        pinned: Pinned<M, FIRST, LAST>,
        request: impl Source<M::With<'a>, Pinned<M, FIRST, LAST>>,
    ) -> Result<Encoded> {
        let message = const { &M::SCHEMA };
        let header = self.header(message, pinned.version())?;
        let written = pinned.write_request(&header, request, self.unsent.whole());
        self.encoded(message, &header, written)
    }

    /// Chooses the API key of a request that is defined without one, such as those in
    /// [`kip_179`](crate::api::kip_179). The key stays after a restart of the connection.
    ///
    /// A request that has an API key does not compile.
    ///
    /// # Errors
    /// [`AboveLimit`](crate::ErrorKind::AboveLimit) if 4 other requests have assigned keys.
    pub fn assign_key<'a, Q: Request<'a>>(&mut self, api_key: ApiKey) -> Result<()> {
        const { assert!(matches!(Q::SCHEMA.api_key, ApiKey::NONE), "this request has an API key") };
        self.own_keys.assign(const { &Q::SCHEMA }, api_key)
    }

    /// Returns the versions that the broker supports of any API, also of one that Kafka does not have.
    ///
    /// Returns `None` if they are not known. That is so before a negotiation, and for all but the first 8 of the APIs that
    /// Kafka does not have. A connection asks the broker for these when it needs them.
    pub fn versions_of(&self, api_key: ApiKey) -> Option<Versions> {
        let known = self.session.versions();
        let versions = if ApiVersions::holds(api_key) {
            known.get(api_key)
        } else {
            self.own_versions.get(api_key)?
        };
        (known.is_complete || !versions.is_empty()).then_some(versions)
    }

    /// Returns the stable versions of a request that both sides support. There is at least one.
    fn common_versions(&self, message: &MessageSchema) -> Result<Versions> {
        self.check()?;
        let api_key = self.own_keys.of(message)?;
        let theirs = self.versions_of(api_key).ok_or(fault(SessionFault::NotNegotiated))?;
        self.session.not_empty(api_key, theirs.and(message.negotiated()))
    }

    /// Returns the header of the next request.
    #[inline(always)]
    pub(super) fn header(
        &self,
        message: &MessageSchema,
        version: i16,
    ) -> Result<RequestHeader<'b>> {
        let request_api_key = self.own_keys.of(message)?.0;
        Ok(RequestHeader {
            request_api_key,
            ..self.session.header(message, version, self.client_id)
        })
    }

    /// Describes a request that has been written to the outgoing buffer.
    // Inlined, so that a program with pinned versions links no schema of a request.
    #[inline(always)]
    pub(super) fn encoded(
        &mut self,
        message: &MessageSchema,
        header: &RequestHeader<'_>,
        written: Result<Written>,
    ) -> Result<Encoded> {
        let written = written.map_err(in_outgoing)?;
        let is_answered = message.api_key != ApiKey::PRODUCE
            || is_answered(message, header.request_api_version, written.body(self.unsent.whole()));
        Ok(Encoded { slot: Slot::of(message, header), is_answered, len: written.len })
    }

    /// Returns `true` if a request of `len` bytes can be written, or `false` if more bytes have to arrive first. Skips as
    /// many of the responses that were given up as it has to.
    ///
    /// # Errors
    /// [`SessionFault::Full`] if the program has to read a response first.
    pub(super) fn make_room(&mut self, request: &Encoded, len: usize) -> Result<bool> {
        loop {
            self.check()?;
            let has_slot = !request.is_answered || self.session.in_flight() < N;
            if has_slot && len <= self.may_write() {
                return Ok(true);
            }
            let is_skipping = self.response.is_none() && self.session.body_left() > 0;
            if is_skipping {
                if !self.skip_body() {
                    return Ok(false);
                }
            } else if self.wanted >= self.owed() {
                return Err(fault(SessionFault::Full));
            } else if self.response()?.is_some() {
                self.skip();
            } else {
                return Ok(false);
            }
        }
    }

    /// Counts a request of the program as in flight, and begins its write.
    pub(super) fn admit(&mut self, request: Encoded) -> Result<Sent<()>> {
        let Encoded { slot, is_answered, len } = request;
        let correlation_id = self.begin_write(request)?;
        self.wanted = self.wanted.saturating_add(is_answered.into());
        self.window.written(len);
        // Responses to Produce requests are small.
        if slot.api_key != ApiKey::PRODUCE {
            self.window.add(correlation_id);
        }
        Ok(Sent::new(correlation_id, is_answered))
    }

    /// Counts a request as in flight, and closes the session until [`end_write`](Self::end_write). So no error and no
    /// cancellation can leave half a frame on an open connection. Returns the final correlation id.
    pub(super) fn begin_write(
        &mut self,
        Encoded { mut slot, is_answered, len }: Encoded,
    ) -> Result<i32> {
        number(&mut slot, self.unsent.whole().get_mut(..len).unwrap_or_default());
        self.session.count(slot, is_answered)?;
        self.unsent.fill(len);
        self.is_closed = true;
        Ok(slot.correlation_id)
    }

    /// Opens the session again. Call this when the whole request has been written and flushed.
    pub(super) const fn end_write(&mut self) {
        self.is_closed = false;
    }
}

/// [`Topics::of`], or a function that finds no topics.
type ReadTopics = fn(&MessageSchema, i16, &[u8]) -> Result<Topics>;

/// Names the outgoing buffer in an error from encoding a request.
#[inline]
pub(super) const fn in_outgoing(error: Error) -> Error {
    error.in_buffer(Subject::Outgoing)
}
