//! Tells a driver what to do with one socket: when to open it and where, what to write, and when to close it.
//!
//! `flight` writes several requests at once, so that they need only one round trip. `backpressure` measures how long a
//! response has waited for the program to read its records. `closing` ends a connection, and `threaded` has the calls that
//! only the driver on a host makes.

mod backpressure;
mod closing;
mod flight;
#[cfg(feature = "std")]
mod threaded;

use crate::base::ids::ConnectionId;
use crate::base::log::emit;
use crate::base::time::Time;
use crate::base::wakers::Interest;
use crate::client::Client;
use crate::client::dispatch::Request;
use crate::client::route::{Opening, Route};
use crate::client::session::backpressure::Backpressure;
use crate::cluster::address::Address;
use crate::connection::response::{ProtocolError, Response};
use crate::connection::{Completion, Connection};
use crate::producer::sender::readiness::Batches;
use crate::producer::sender::response::ProduceRequest;
use crate::schedule::Schedule;
use crate::status::cause::{Cause, Limit};
use crate::status::problems::Scope;
use kafka_codec::ErrorCode;
use kafka_codec::session::bootstrap::asks_for_tls;

/// The longest time after which a connection checks again whether a due request can be sent, as once the store has saved a value.
const RECHECK: Time = 1_000;

/// The time between those checks before the first batch of a turn. Other brokers wait meanwhile.
const STORE_WAIT: u32 = 10;

/// One of the client's connections, through all of its reconnects.
///
/// The argument `now` is a reading of the driver's millisecond counter.
pub(crate) struct Session {
    socket: Socket,
    connection: Connection<Request>,
    route: Route,
    /// `true` if the driver's transport uses TLS.
    is_encrypted: bool,
    /// The time at which the last attempt to connect began.
    dialled_at: Time,
    /// `true` from an attempt that only has to confirm metadata, until the broker has responded.
    awaits_witness: bool,
    /// The number of consecutive connections that have failed.
    failures: u8,
    /// The number of the program's corrections when the connection last skipped a backoff.
    corrections: u8,
    backpressure: Backpressure,
    /// A request whose last acknowledgement is held until the Metadata response after it. Otherwise, a device could sleep before each refresh.
    acknowledged: Option<ProduceRequest>,
}

#[derive(Clone, Copy)]
enum Socket {
    Closed { retry_at: Time },
    Opening,
    Open,
}

/// The next step for a driver. Durations are in milliseconds.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Action {
    /// Connect to [`Session::address`].
    Open,
    /// Write this number of bytes from the start of the buffer.
    Write(usize),
    /// Read, with this timeout.
    Read(u32),
    /// Wait for this time, or until there is work for the network.
    Wait(u32),
    Close,
}

impl Session {
    pub(crate) fn new(client: &Client<'_>, id: ConnectionId) -> Self {
        Self {
            socket: Socket::Closed { retry_at: 0 },
            connection: Connection::new(client.client_id),
            route: Route::new(id),
            is_encrypted: false,
            dialled_at: 0,
            awaits_witness: false,
            failures: 0,
            corrections: client.corrections,
            backpressure: Backpressure::default(),
            acknowledged: None,
        }
    }

    pub(crate) fn set_encrypted(&mut self, is_encrypted: bool) {
        self.is_encrypted = is_encrypted;
    }

    pub(crate) fn address(&self) -> &Address {
        self.route.address()
    }

    /// Returns `true` once a broker has responded to a request after the handshake, until the connection closes.
    pub(crate) fn is_set_up(&self) -> bool {
        self.route.is_set_up()
    }

    /// Returns the time that a driver has for [`Action::Open`].
    pub(crate) fn connect_timeout(&self, client: &Client<'_>) -> Time {
        self.limit(client, client.cx.timing.connect_timeout())
    }

    /// Shortens a timeout while the connection waits for a witness.
    fn limit(&self, client: &Client<'_>, timeout: Time) -> Time {
        if self.awaits_witness { timeout.min(client.cx.timing.witness_timeout()) } else { timeout }
    }

    /// Returns the client's own reason to close the connection, if it has one.
    pub(super) fn failure(&self) -> Option<Cause> {
        self.connection.failure()
    }

    /// Returns `true` if the last request must be written before the next [`poll`](Self::poll), which erases it.
    #[cfg(feature = "std")]
    pub(crate) fn has_secret(&self) -> bool {
        self.connection.has_secret()
    }

    /// Returns what to do next. A request is written to `buffer`.
    #[inline(never)]
    pub(crate) fn poll(&mut self, client: &mut Client<'_>, now: u64, buffer: &mut [u8]) -> Action {
        let action = self.next_action(client, now, buffer);
        client.producer.assert_invariants();
        action
    }

    fn next_action(&mut self, client: &mut Client<'_>, now: u64, buffer: &mut [u8]) -> Action {
        client.cx.clock.advance(now);
        client.producer.review_metadata(&mut client.cx);
        if let Some(hooks) = client.optional.store {
            (hooks.review_doubts)(client);
        }
        self.connection.erase_secret(buffer);
        let paused_until = self.connection.paused_until();
        client.review_quota(paused_until);
        match self.socket {
            Socket::Closed { retry_at } => self.poll_connect(client, retry_at),
            Socket::Opening => Action::Open,
            Socket::Open if self.failure().is_some() || self.route.is_obsolete(&client.cx) => {
                Action::Close
            }
            Socket::Open if client.cx.now() < paused_until && self.connection.is_idle() => {
                Action::Wait(until(client, paused_until))
            }
            Socket::Open if self.awaits_first_batch(client) => Action::Wait(STORE_WAIT),
            Socket::Open => match self.poll_flight(client, buffer) {
                Some(len) => Action::Write(len),
                None if self.failure().is_some() => Action::Close,
                None if self.connection.is_idle() => self.poll_idle(client),
                None => self.poll_response(client),
            },
        }
    }

    /// Chooses a broker, if there is work.
    fn poll_connect(&mut self, client: &mut Client<'_>, retry_at: Time) -> Action {
        if let Err(cause) = self.check_settings(client) {
            client.cx.raise(Scope::Settings, cause);
            return Action::Wait(u32::MAX);
        }
        let is_redirected = self.route.has_old_bootstrap(&client.cx);
        let retry_at = if is_redirected { 0 } else { retry_at }.max(client.cx.brokers.retry_at());
        if client.cx.now() < retry_at
            && core::mem::replace(&mut self.corrections, client.corrections) == client.corrections
        {
            return Action::Wait(until(client, retry_at));
        }
        client.producer.sender_mut().begin_linger(client.cx.now(), None);
        let schedule = self.schedule(client);
        if !schedule.needs_connection(&client.cx) || !client.poll_recalled() {
            self.route.stand_by(&mut client.cx);
            return Action::Wait(until(client, schedule.wake_at()));
        }
        client.cx.resolve(Scope::Settings);
        if is_redirected {
            self.failures = 0;
        }
        (self.socket, self.dialled_at) = (Socket::Opening, client.cx.now());
        if self.route.choose(&mut client.cx, &schedule).is_none() {
            let retry_at = self.close(client, Some(Cause::InvalidAddress));
            return Action::Wait(until(client, retry_at));
        }
        if let Some(node) = self.route.node()
            && client.cx.topics.is_only_witness(node)
            && !client.has_work_for(node, None)
        {
            self.awaits_witness = true;
            client.cx.brokers.note_witness(node);
        }
        emit!(info, "connecting to {}:{}", self.address().host(), self.address().port());
        Action::Open
    }

    /// Checks that the client may connect at all.
    pub(crate) fn check_settings(&self, client: &Client<'_>) -> Result<(), Cause> {
        if !client.has_all_settings {
            Err(Cause::Limit(Limit::Settings))
        } else if !self.is_encrypted
            && client.cx.brokers.bootstrap(&client.cx.strings).any(asks_for_tls)
        {
            Err(Cause::TlsRequired)
        } else {
            Ok(())
        }
    }

    /// Returns the time at which the connection has to be free, for a priority request or to move to another broker.
    fn needed_at(&self, client: &Client<'_>) -> Time {
        let schedule = self.schedule(client);
        schedule.priority_at().min(schedule.leave_at(self.route.turn_ends_at()))
    }

    /// Returns what to do if there is no request to send, and none in flight.
    fn poll_idle(&self, client: &mut Client<'_>) -> Action {
        let now = client.cx.now();
        if !self.connection.is_ready() && self.connection.can_send(now, true) {
            // SASL is computing. Other tasks run before the next step.
            return Action::Wait(0);
        }
        let schedule = self.schedule(client);
        let idle_deadline = self.connection.idle_deadline(&client.cx.timing);
        let close_at = idle_deadline.min(schedule.leave_at(self.route.turn_ends_at()));
        // Otherwise, each turn could end while the store saves the sequence numbers of a partition's batch.
        if client.awaits_store(self.route.node(), Batches::FirstOfTurn) {
            return Action::Wait(STORE_WAIT);
        }
        if now >= close_at {
            if now >= idle_deadline {
                client.cx.timing.observe_idle_close();
            } else if let Some(node) = schedule.next_turn() {
                client.cx.brokers.give_turn(node);
            }
            return Action::Close;
        }
        if schedule.needs_spare() {
            client.cx.wake(Interest::Network);
        }
        let wake_at = match schedule.is_due_here() {
            true if client.has_store_work() || client.is_store_failing() => now + RECHECK,
            // The request waits for something else, such as a response on another connection.
            true => now + (self.connection.idle_time(now) / 2).clamp(1, RECHECK),
            false => schedule.wake_at(),
        };
        Action::Wait(until(client, close_at.min(wake_at)))
    }

    /// Returns what to do until the next response is complete.
    fn poll_response(&mut self, client: &mut Client<'_>) -> Action {
        if self.backpressure.stalled_since().is_some() && self.poll_room(client) > 0 {
            self.backpressure.resume(client.cx.now());
            self.connection.resume(client.cx.now());
        }
        let Some(since) = self.backpressure.stalled_since() else {
            let timeout =
                self.limit(client, client.cx.timing.request_timeout(self.route.is_set_up()));
            return Action::Read(until(client, self.connection.waits_since() + timeout));
        };
        let close_at = self.give_way_at(client, since);
        match until(client, close_at) {
            0 => Action::Close,
            time => Action::Wait(time),
        }
    }

    fn poll_room(&mut self, client: &mut Client<'_>) -> usize {
        self.connection.oldest().map_or(usize::MAX, |request| request.poll_room(client))
    }

    pub(crate) fn handle_open(&mut self, client: &mut Client<'_>, now: u64) {
        client.cx.clock.advance(now);
        self.socket = Socket::Open;
        self.connection.resume(client.cx.now());
        if let Some(node) = self.route.node().filter(|_| client.has_single_connection)
            && let Some(hooks) = client.optional.consumer
        {
            (hooks.prefer_replica)(client, node);
        }
        let profile = self.route.node().map(|node| client.cx.brokers.profile(node));
        if let Some(profile) = profile.filter(|profile| profile.is_known()) {
            self.connection.assume(profile, &client.credentials);
            self.route.opening = Opening::Pending;
        }
    }

    /// Handles bytes that have arrived, and returns how many it has consumed. Pass the rest again.
    #[inline(never)]
    pub(crate) fn handle_input(
        &mut self,
        client: &mut Client<'_>,
        now: u64,
        input: &[u8],
    ) -> Result<usize, ProtocolError> {
        client.cx.clock.advance(now);
        let (now, mut consumed) = (client.cx.now(), 0);
        if !input.is_empty() && self.backpressure.stalled_since().is_none() {
            client.cx.timing.observe_wait(now.saturating_sub(self.connection.waits_since()));
        }
        while let Some(rest @ [_, ..]) = input.get(consumed..) {
            self.backpressure.handle_input(now);
            let chunk = rest.get(..self.poll_room(client)).unwrap_or(rest);
            let len = self.connection.receive(now, chunk, |request, field| {
                if !self.route.is_obsolete(&client.cx) {
                    request.handle_response(client, &mut self.route, Response::Field(field));
                }
            })?;
            if self.route.is_obsolete(&client.cx) {
                return Err(ProtocolError);
            }
            consumed += len;
            if let Some(completion) =
                self.connection.poll_completion(&mut client.cx, &client.credentials)
            {
                self.backpressure = Backpressure::default();
                self.handle_completion(client, completion);
            } else if len == 0 {
                self.backpressure.stall(now);
                break;
            }
        }
        Ok(consumed)
    }

    fn handle_completion(&mut self, client: &mut Client<'_>, completion: Completion<Request>) {
        let Completion::Part(request, api, error) = completion else { return };
        if !self.route.is_set_up() {
            let setup = client.cx.now() - self.dialled_at;
            emit!(
                debug,
                "connected to {}:{} in {} ms",
                self.address().host(),
                self.address().port(),
                setup
            );
            client.cx.timing.observe_setup(setup, self.connection.round_trip());
            self.route.begin_turn(&mut client.cx);
            self.awaits_witness = false;
        }
        if request.is_progress() {
            self.failures = 0;
            client.cx.timing.observe_progress();
        }
        self.deliver(client, request, error);
        client.review_problems(self.route.endpoint(), api);
    }

    /// Passes the end of a response to its part.
    fn deliver(&mut self, client: &mut Client<'_>, mut request: Request, error: ErrorCode) {
        let is_acknowledged =
            matches!(&request, Request::Produce(batch) if batch.has_acknowledged());
        if is_acknowledged {
            client.confirm_cluster(&mut self.route);
        }
        self.route.opening = Opening::None;
        let precedes_metadata = matches!(self.connection.oldest(), Some(Request::Metadata(_)));
        match request {
            Request::Produce(batch) if is_acknowledged && precedes_metadata => {
                self.acknowledged = Some(batch)
            }
            _ => request.handle_response(client, &mut self.route, Response::Complete(error)),
        }
        if !precedes_metadata {
            self.release_acknowledged(client);
        }
        // A group needs more versions than a profile has.
        if let (Some(_), None, Some(node)) =
            (client.optional.store, client.optional.group, self.route.node())
            && let Some(profile) = self.connection.negotiated()
        {
            client.cx.brokers.set_profile(node, profile);
        }
    }

    fn release_acknowledged(&mut self, client: &mut Client<'_>) {
        if let Some(mut batch) = self.acknowledged.take() {
            client.producer.handle_produce(
                &mut client.cx,
                &mut batch,
                Response::Complete(ErrorCode::None),
            );
        }
    }

    fn schedule(&self, client: &Client<'_>) -> Schedule {
        client.schedule_of(&self.route)
    }
}

/// Returns the milliseconds from now until `time`.
#[inline(never)]
fn until(client: &Client<'_>, time: Time) -> u32 {
    time.saturating_sub(client.cx.now()).try_into().unwrap_or(u32::MAX)
}
