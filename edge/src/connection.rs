//! One connection to a broker, without I/O: its handshake, its requests in flight, and their timeouts.
//!
//! The handshake is `api_versions`, and then `sasl` with a mechanism from `login`, which may need `scram`. `request` frames
//! requests, and `response` decodes responses as their bytes arrive.

mod api_versions;
pub(crate) mod login;
pub(crate) mod request;
pub(crate) mod response;
pub(crate) mod sasl;
#[cfg(feature = "scram")]
mod scram;

use crate::base::strings::StringRef;
use crate::base::time::{NEVER, Time};
use crate::base::timing::Timing;
use crate::cluster::profile::Profile;
use crate::connection::api_versions::{ApiVersionsRequest, before_negotiation};
use crate::connection::request::{ApiInfo, RequestWriter, Written};
use crate::connection::response::{ProtocolError, ResponseDecoder};
use crate::connection::sasl::{Credentials, Exchange, Progress};
use crate::context::Context;
use crate::status::cause::Cause;
use kafka_codec::session::ApiVersions;
use kafka_codec::{ApiKey, ErrorCode, EventKind};

/// The number of requests in flight up to a batch. Brokers recognize the last five batches of a producer.
pub(crate) const MAX_IN_FLIGHT: usize = 5;

/// A connection to a broker. It knows none of the client's parts: with each request it keeps a tag `T`, which it hands back
/// with the response.
pub(crate) struct Connection<T> {
    client_id: StringRef,
    stage: Stage,
    versions: ApiVersions,
    /// `true` if the versions are those of an earlier connection.
    is_assumed: bool,
    sasl: Exchange,
    in_flight: heapless::Deque<InFlight<T>, { MAX_IN_FLIGHT + 1 }>,
    next_correlation_id: i32,
    /// Decodes the response to the oldest request, once it has begun to arrive.
    response: Option<ResponseDecoder>,
    /// The time at which bytes last arrived, or at which the connection stopped being idle.
    active_at: Time,
    /// The time for which the connection was idle before the requests in flight, until bytes arrive.
    idle_before: Time,
    /// The time for which the broker may hold the next response back on purpose.
    hold: Time,
    /// The shortest time that a response has taken to begin.
    round_trip: Time,
    /// The time before which no request is sent, since the broker throttles.
    paused_until: Time,
    /// The time at which the SASL session is about to expire.
    expires_at: Time,
    /// `true` if the driver's buffer may contain credentials.
    has_secret: bool,
    /// The reason to close the connection.
    failure: Option<Cause>,
}

#[derive(Clone, Copy, PartialEq)]
enum Stage {
    ApiVersions,
    Sasl,
    Ready,
}

struct InFlight<T> {
    api: &'static ApiInfo,
    version: u8,
    correlation_id: i32,
    sender: Sender<T>,
}

/// The origin of a request.
enum Sender<T> {
    ApiVersions(ApiVersionsRequest),
    Sasl,
    Part(T),
}

/// A response that is complete.
pub(crate) enum Completion<T> {
    /// The connection has handled it.
    Handshake,
    Part(T, ApiKey, ErrorCode),
}

impl<T> Connection<T> {
    pub(crate) fn new(client_id: StringRef) -> Self {
        Self {
            client_id,
            stage: Stage::ApiVersions,
            versions: before_negotiation(),
            is_assumed: false,
            sasl: Exchange::default(),
            in_flight: heapless::Deque::new(),
            next_correlation_id: 0,
            response: None,
            active_at: 0,
            idle_before: 0,
            hold: 0,
            round_trip: NEVER,
            paused_until: 0,
            expires_at: NEVER,
            has_secret: false,
            failure: None,
        }
    }

    /// Prepares for the next socket. Passes the tags of the requests in flight to `on_lost`, oldest first.
    pub(crate) fn reset(&mut self, mut on_lost: impl FnMut(&mut T)) {
        while let Some(mut request) = self.in_flight.pop_front() {
            request.sender.tag_mut().map(&mut on_lost);
        }
        (self.stage, self.versions, self.is_assumed) =
            (Stage::ApiVersions, before_negotiation(), false);
        (self.sasl, self.response, self.failure) = (Exchange::default(), None, None);
        (self.paused_until, self.expires_at, self.round_trip) = (0, NEVER, NEVER);
    }

    /// Skips ApiVersions, since the broker had this profile before.
    pub(crate) fn assume(&mut self, profile: Profile, credentials: &Credentials) {
        profile.apply_to(&mut self.versions);
        (self.stage, self.is_assumed) =
            (if credentials.uses_sasl() { Stage::Sasl } else { Stage::Ready }, true);
    }

    /// Returns the broker's profile, if this connection has asked for it.
    pub(crate) fn negotiated(&self) -> Option<Profile> {
        (!self.is_assumed).then(|| Profile::of(&self.versions))
    }

    /// Returns `true` while the broker has not completed SASL.
    fn is_logging_in(&self) -> bool {
        self.in_flight.front().is_some_and(|request| matches!(request.sender, Sender::Sasl))
    }

    /// Returns `true` if the next request may be sent before the response to the last one, which belongs to SASL.
    pub(crate) fn pipelines_login(&self) -> bool {
        self.sasl.is_pipelined()
            && self.in_flight.back().is_some_and(|request| matches!(request.sender, Sender::Sasl))
    }

    /// Returns `true` once other requests than those of the handshake may be sent.
    pub(crate) fn is_ready(&self) -> bool {
        self.stage == Stage::Ready
    }

    /// Returns `true` if no request is in flight.
    pub(crate) fn is_idle(&self) -> bool {
        self.in_flight.is_empty()
    }

    /// Returns `true` if there is room for another request, and the SASL session allows it.
    pub(crate) fn can_send(&self, now: Time, may_be_batch: bool) -> bool {
        self.in_flight.len() < MAX_IN_FLIGHT + usize::from(!may_be_batch) && now < self.expires_at
    }

    /// Returns the tag of the request whose response comes next.
    pub(crate) fn oldest(&mut self) -> Option<&mut T> {
        self.in_flight.front_mut()?.sender.tag_mut()
    }

    /// Returns the tag of the last request that was sent, while it is in flight.
    pub(crate) fn newest(&mut self) -> Option<&mut T> {
        self.in_flight.back_mut()?.sender.tag_mut()
    }

    /// Returns the time from which the broker owes the next bytes of a response.
    pub(crate) fn waits_since(&self) -> Time {
        self.active_at.max(self.paused_until) + self.hold
    }

    /// Returns the time for which the broker may hold the next response back on purpose.
    pub(crate) fn hold(&self) -> Time {
        self.hold
    }

    /// Returns the time until which the broker may hold the next response back on purpose, or 0.
    pub(crate) fn held_until(&self) -> Time {
        if self.hold > 0 && !self.is_idle() { self.waits_since() } else { 0 }
    }

    /// Notes that the socket has opened, or that the client reads again after it has kept a response waiting.
    pub(crate) fn resume(&mut self, now: Time) {
        self.active_at = now;
    }

    /// Returns the time for which the connection was idle, if nothing has arrived since then.
    pub(crate) fn idle_time(&self, now: Time) -> Time {
        if self.is_idle() { now - self.active_at } else { self.idle_before }
    }

    pub(crate) fn round_trip(&self) -> Time {
        self.round_trip
    }

    /// Returns the time at which the connection closes if it stays idle.
    pub(crate) fn idle_deadline(&self, timing: &Timing) -> Time {
        self.expires_at.min(self.active_at + timing.max_idle())
    }

    pub(crate) fn paused_until(&self) -> Time {
        self.paused_until
    }

    /// Returns the reason why the connection has to be closed, if there is one.
    pub(crate) fn failure(&self) -> Option<Cause> {
        self.failure
    }

    /// Returns the cause if the broker has responded with a TLS alert, or with a response that cannot be decoded. The error
    /// code of a SASL response is the cause whatever follows it.
    pub(crate) fn diagnose(&self) -> Option<Cause> {
        let response = self.response.as_ref()?;
        match response.error() {
            error if self.is_logging_in() && !matches!(error, ErrorCode::None) => {
                Some(Cause::Authentication(error))
            }
            _ => response.diagnose(),
        }
    }

    /// Returns the request that a failure after the handshake is about: the one that could not be sent, or else the one whose
    /// response comes next.
    pub(crate) fn failed_api(&self) -> Option<ApiKey> {
        let request =
            if self.failure.is_some() { self.in_flight.back() } else { self.in_flight.front() };
        let is_login =
            self.is_logging_in() || matches!(self.failure, Some(Cause::Authentication(_)));
        request.filter(|_| self.is_ready() && !is_login).map(|request| request.api.response.api_key)
    }

    pub(crate) fn has_secret(&self) -> bool {
        self.has_secret
    }

    /// Erases the driver's buffer if the last request contained credentials.
    pub(crate) fn erase_secret(&mut self, buffer: &mut [u8]) {
        if self.has_secret() {
            buffer.fill(0);
            self.has_secret = false;
        }
    }

    /// Writes the next request of the handshake to `buffer`, if there is one now, and returns its size.
    pub(crate) fn poll_handshake(
        &mut self,
        cx: &mut Context<'_>,
        credentials: &Credentials,
        buffer: &mut [u8],
    ) -> Option<usize> {
        let mut out =
            RequestWriter::new(buffer, &self.versions, self.next_correlation_id, self.client_id);
        let sender = if self.stage == Stage::ApiVersions {
            Sender::ApiVersions(ApiVersionsRequest::write(cx, &mut out))
        } else {
            self.has_secret = true;
            match self.sasl.poll_request(cx, credentials, self.is_assumed, &mut out) {
                Progress::Request => Sender::Sasl,
                Progress::LastRequest => {
                    self.stage = Stage::Ready;
                    Sender::Sasl
                }
                Progress::Busy => return None,
                Progress::Done => {
                    (self.stage, self.sasl) = (Stage::Ready, Exchange::default());
                    return None;
                }
                Progress::Failed(cause) => {
                    self.failure = Some(cause);
                    return None;
                }
            }
        };
        let written = out.finish()?;
        self.enqueue(cx.now(), written, sender)
    }

    /// Lets `write` write a request to `buffer`, and returns its size. `write` returns its tag, or `None` if it has no request.
    pub(crate) fn send(
        &mut self,
        now: Time,
        buffer: &mut [u8],
        write: impl FnOnce(&mut RequestWriter<'_>) -> Option<T>,
    ) -> Option<usize> {
        let mut out =
            RequestWriter::new(buffer, &self.versions, self.next_correlation_id, self.client_id);
        let tag = write(&mut out)?;
        let written = out.finish()?;
        self.enqueue(now, written, Sender::Part(tag))
    }

    /// Counts a request as in flight. One that cannot be sent fails the connection, and is lost with it.
    fn enqueue(&mut self, now: Time, written: Written, sender: Sender<T>) -> Option<usize> {
        if self.is_idle() {
            (self.idle_before, self.active_at) = (now - self.active_at, now);
        }
        let Written { api, version, len, hold } = written;
        self.hold = hold;
        let correlation_id = self.next_correlation_id;
        self.in_flight.push_back(InFlight { api, version, correlation_id, sender }).ok()?;
        self.next_correlation_id = correlation_id.wrapping_add(1);
        self.failure = len.err();
        len.ok()
    }

    /// Decodes `input` up to the end of the next response, and returns the number of bytes read. Passes each field to
    /// `on_field`, with the tag of its request. Call [`poll_completion`](Self::poll_completion) afterwards.
    pub(crate) fn receive(
        &mut self,
        now: Time,
        input: &[u8],
        mut on_field: impl FnMut(&mut T, &EventKind<'_>),
    ) -> Result<usize, ProtocolError> {
        let request = self.in_flight.front_mut().ok_or(ProtocolError)?;
        if self.response.is_none() {
            self.round_trip = self.round_trip.min(now - self.active_at);
            self.response =
                ResponseDecoder::new(request.api, request.version, request.correlation_id);
        }
        let (response, mut rest) = (self.response.as_mut().ok_or(ProtocolError)?, input);
        let decoded = response.decode(now, &mut rest, |field| match &mut request.sender {
            Sender::ApiVersions(request) => request.handle_field(&mut self.versions, field),
            Sender::Sasl => self.sasl.handle_field(field),
            Sender::Part(tag) => on_field(tag, field),
        });
        decoded.ok_or(ProtocolError)?;
        if rest.len() < input.len() {
            (self.active_at, self.idle_before, self.hold) = (now, 0, 0);
        }
        Ok(input.len() - rest.len())
    }

    /// Ends the oldest request, if its response is complete.
    pub(crate) fn poll_completion(
        &mut self,
        cx: &mut Context<'_>,
        credentials: &Credentials,
    ) -> Option<Completion<T>> {
        let response = self.response.as_ref().filter(|response| response.is_complete())?;
        let error = response.error();
        self.paused_until = self.paused_until.max(response.throttled_until());
        self.response = None;
        let InFlight { api, sender, .. } = self.in_flight.pop_front()?;
        match (sender, error) {
            (Sender::Part(tag), _) => {
                return Some(Completion::Part(tag, api.response.api_key, error));
            }
            (Sender::ApiVersions(_), ErrorCode::None) => {
                self.stage = if credentials.uses_sasl() { Stage::Sasl } else { Stage::Ready };
            }
            (Sender::ApiVersions(_), _) => self.failure = Some(Cause::Refused(error)),
            (Sender::Sasl, ErrorCode::None) => self.expires_at = self.sasl.handle_success(cx.now()),
            (Sender::Sasl, _) => _ = self.failure.get_or_insert(Cause::Authentication(error)),
        }
        Some(Completion::Handshake)
    }
}

impl<T> Sender<T> {
    fn tag_mut(&mut self) -> Option<&mut T> {
        match self {
            Self::Part(tag) => Some(tag),
            Self::ApiVersions(_) | Self::Sasl => None,
        }
    }
}
