//! Decides each step of `serve`. It does no I/O.

// A broker handles the requests of a connection one after the other, so the relay takes turns too: it either writes to the
// broker, or reads a response from it. That transport therefore needs no halves, and no call that moves its bytes is
// cancelled, which TLS would not survive.
//
// This file has the state, and takes the results of steps. `passing` moves bytes through the gateway, `admission` decides
// when a request may begin, and `schedule` chooses the next step. `session` takes over during the gateway's login,
// and `stand_in` keeps a client from getting ready at the wrong broker. `merging` applies if several clients share the
// connection. The relay then pipelines requests of any API, and does cancel a read from the broker when a request arrives.
//
// Each enum changes by itself. `Phase` and `Client` last as long as the client, and the others for one connection.
//
//   Phase     Connected ─ApiVersions─▶ Greeted ─SASL─▶ LoginBegun
//                 └───────────────────────┴────────────────┴─a list confirms the broker─▶ Relaying
//
//   Client    Quiet ◀─a glance finds nothing─ Sending ─its stream ends─▶ Finished
//               └──────bytes of either peer──────▲        Any state becomes Gone if its responses cannot be delivered.
//
//   Broker    Gone ─connect─▶ Usable ─a response cannot pass─▶ Unreadable
//               ▲───────────────┴──────an error or a close─────────┘
//
//   List      Stale ─a request or the end needs it─▶ Asked ─response─▶ Fresh ─a request passes─▶ Stale
//             Wanted ─nothing is in flight─────────────▲
//
//   Delivery  Confirmed ─acks 0─▶ Unconfirmed ─a list, a login or a linger─▶ Confirmed
//
//   StandIn   AskFirst ─refused─▶ AskAfterLogin ◀─▶ TokenAccepted ─▶ LoginEnding ─▶ Withholding
//                 └─────────────────────┴───────a list confirms the broker───────────────┴─▶ No
//
// In any of these states, `end` can get a cause. The relay then delivers what has passed, and leaves.

mod admission;
mod merging;
mod passing;
mod schedule;
mod session;
mod stand_in;

use super::deadline::Deadline;
use super::departure::{Departure, Waiting};
use super::misdirection::Misdirection;
use super::site::merges_clients;
use super::step::{Awaited, Exit, Peer, Step, Wait};
use super::{End, Site, Timeouts};
use crate::gateway::brokers::{Address, Listed};
use crate::gateway::{Gate, Gateway, Pipe};
use crate::schema::{ApiKey, Role};
use embedded_io_async::ErrorKind;
use merging::Merging;
use stand_in::StandIn;

/// The state of one client, and of its current connection to a broker.
pub(super) struct Relay<'r, 'b, const N: usize, const B: usize> {
    pub(super) gateway: &'r mut Gateway<'b, N>,
    /// The port that the client has connected to.
    pub(super) port: u16,
    /// The low bits of the time at which it has done so.
    since_ms: u32,
    timeouts: Timeouts,
    pub(super) client: Client,
    broker: Broker,
    phase: Phase,
    stand_in: StandIn,
    list: List<B>,
    /// The API of the newest request that the broker gets.
    last_api: ApiKey,
    /// The time from which a request has to wait for a login.
    login_due_ms: u64,
    /// `true` while the gateway logs in, so that the output of the pipe for responses is for the broker.
    is_logging_in: bool,
    deadline: Deadline,
    misdirection: Misdirection,
    merging: Merging,
    /// `true` once the broker has responded to more than the gateway's login. Until then, the address may not lead to a
    /// working broker, and a TLS transport may be receiving its tickets.
    has_responded: bool,
    delivery: Delivery,
    is_client_flushed: bool,
    is_broker_flushed: bool,
    /// The cause of the end. Once there is one, no further request begins, and the relay delivers what has passed.
    end: Option<End>,
}

#[derive(Clone, Copy)]
pub(super) enum Client {
    /// It may have sent more bytes.
    Sending,
    /// It had no more bytes at the last glance.
    Quiet,
    /// It has closed its side, or a read has failed with this error. It still gets responses.
    Finished(Option<ErrorKind>),
    /// Its responses are dropped, usually since a write has failed.
    Gone,
}

#[derive(Clone, Copy, PartialEq)]
enum Broker {
    Usable,
    /// A response has stopped the gateway, so no further one can be read. The broker still gets what has passed.
    Unreadable,
    /// Its transport has failed or ended, it has refused the login, or there is no connection yet.
    Gone,
}

/// The progress towards the right broker. Only a list of brokers shows whether this is the one, and a client that logs in
/// by itself has to do so before the gateway can ask for that list.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Phase {
    /// No request of the client has passed.
    Connected,
    /// Only ApiVersions has passed, which leaves no state in the broker.
    Greeted,
    /// A login has begun that cannot move to another broker: the client's own, or one that the broker has refused.
    LoginBegun,
    /// A list has confirmed the broker.
    Relaying,
}

/// The gateway's own request for the list of brokers.
enum List<const B: usize> {
    /// The table may be out of date.
    Stale,
    /// The gateway sends its Metadata request as soon as it can, even if the connection is ending.
    Wanted,
    /// The request is in flight, except for the `unsent` bytes. The response has named the `listed` brokers so far.
    /// `had_failed` is `true` if the port's broker counted as failed before.
    Asked { unsent: &'static [u8], listed: Listed<B>, had_failed: bool },
    /// No request but ApiVersions has passed since the response.
    Fresh,
}

/// The fate of the requests whose responses the gateway will not see, such as those with acks 0.
#[derive(Clone, Copy, PartialEq)]
enum Delivery {
    /// There are none, the broker has responded to a later request of the gateway, or the relay has lingered for them.
    Confirmed,
    /// They may still be on their way, so closing the connection could lose them.
    Unconfirmed,
}

impl<'r, 'b, const N: usize, const B: usize> Relay<'r, 'b, N, B> {
    pub(super) fn new(
        gateway: &'r mut Gateway<'b, N>,
        port: u16,
        timeouts: Timeouts,
        has_login: bool,
        now_ms: u64,
    ) -> Self {
        gateway.reset();
        (gateway.gate, gateway.policy.has_login) = (Gate::Shut, has_login);
        Self {
            gateway,
            port,
            since_ms: now_ms as u32,
            timeouts,
            client: Client::Sending,
            broker: Broker::Gone,
            phase: Phase::Connected,
            stand_in: StandIn::No,
            list: List::Stale,
            last_api: ApiKey::NONE,
            login_due_ms: 0,
            is_logging_in: false,
            deadline: Deadline::default(),
            misdirection: Misdirection::default(),
            merging: Merging::default(),
            has_responded: false,
            delivery: Delivery::Confirmed,
            is_client_flushed: true,
            is_broker_flushed: true,
            end: None,
        }
    }

    /// Returns the next step. `address` is that of the broker.
    pub(super) fn next(&mut self, site: &impl Site<B>, address: &Address) -> Step {
        loop {
            self.pass(site);
            if let Some(step) = self.decide(site, address) {
                return step;
            }
        }
    }

    /// Returns the bytes to write to a peer.
    pub(super) fn output(&self, peer: Peer) -> &[u8] {
        match &self.list {
            _ if peer == Peer::Client || self.is_logging_in => self.gateway.responses.output(),
            List::Asked { unsent: unsent @ [_, ..], .. } => unsent,
            _ => self.gateway.requests.output(),
        }
    }

    /// Returns the wait for a connection, or for its first response.
    pub(super) fn wait_for_broker(&self) -> Wait {
        let waiting =
            Waiting { since_ms: self.since_ms, has_greeted: self.phase != Phase::Connected };
        Wait {
            awaited: Awaited::Broker(waiting),
            limit_ms: self.timeouts.connect_ms,
            reads_broker: true,
        }
    }

    /// Returns the time limit for a write or a flush.
    pub(super) fn limit_ms(&self, peer: Peer) -> u32 {
        match peer {
            Peer::Client => self.timeouts.client_ms,
            Peer::Broker if self.phase == Phase::Relaying => self.timeouts.broker_ms,
            Peer::Broker => self.timeouts.connect_ms,
        }
    }

    /// Returns the cause of the end, once `serve` has no address left to try.
    pub(super) fn end(&self) -> End {
        debug_assert!(self.end.is_some(), "each exit has a cause");
        self.end.unwrap_or(End::WrongBroker)
    }

    /// Returns `true` if the client could not be served at all, and would fail in the same way if it came back at once.
    pub(super) fn would_fail_again(&self) -> bool {
        match self.end() {
            End::Closed | End::Idle | End::Truncated | End::Client(_) => false,
            End::Stopped(stop) if stop.role == Role::Request => false,
            _ => self.phase != Phase::Relaying,
        }
    }

    /// Takes the reason why there is no connection to a broker. It replaces that of an earlier address.
    pub(super) fn handle_no_connection(&mut self, end: End) {
        self.end = Some(end);
    }

    pub(super) fn handle_unreachable(&mut self, kind: ErrorKind) -> Exit {
        self.handle_no_connection(End::Unreachable(kind));
        Exit::Failed { can_retry: true }
    }

    /// Begins with a new connection to a broker. A request of the client may be waiting.
    pub(super) fn handle_connect(&mut self) {
        self.gateway.forget_responses();
        self.deadline = Deadline::default();
        self.merging = Merging::default();
        (self.broker, self.list, self.end) = (Broker::Usable, List::Stale, None);
        (self.has_responded, self.is_broker_flushed) = (false, true);
        self.login_due_ms = if self.gateway.policy.has_login { 0 } else { u64::MAX };
    }

    pub(super) fn handle_write(&mut self, peer: Peer, len: usize) {
        match &mut self.list {
            _ if peer == Peer::Client || self.is_logging_in => self.gateway.responses.sent(len),
            List::Asked { unsent, .. } if !unsent.is_empty() => {
                *unsent = unsent.get(len..).unwrap_or_default();
            }
            _ => self.gateway.requests.sent(len),
        }
        *self.is_flushed(peer) = false;
    }

    pub(super) fn handle_flush(&mut self, peer: Peer) {
        *self.is_flushed(peer) = true;
    }

    /// Takes the result of a read into the space for responses.
    pub(super) fn handle_broker_read(&mut self, read: Result<usize, ErrorKind>) {
        match read {
            Ok(0) if self.phase == Phase::Relaying => self.lose_broker(End::BrokerClosed),
            Ok(0) => self.lose_broker(End::BrokerClosedEarly),
            Ok(len) => {
                self.gateway.responses.received(len);
                self.merging.handle_broker_bytes();
                if let Client::Quiet = self.client {
                    self.client = Client::Sending;
                }
            }
            Err(kind) => self.handle_error(Peer::Broker, kind),
        }
    }

    pub(super) fn handle_timeout(&mut self, awaited: Awaited) {
        match awaited {
            Awaited::Glance => self.client = Client::Quiet,
            // The confirmation takes a round trip, in which the client can still send. So the connection stays open, and
            // ends as soon as it is idle again.
            Awaited::NextRequest if self.delivery == Delivery::Unconfirmed => {
                self.list = List::Wanted;
                self.timeouts.idle_ms = 0;
            }
            Awaited::NextRequest => self.close(End::Idle),
            Awaited::RestOfRequest => self.close(End::Client(ErrorKind::TimedOut)),
            Awaited::Response(_) | Awaited::Broker(_) => {
                self.handle_error(Peer::Broker, ErrorKind::TimedOut)
            }
        }
    }

    /// Takes the error of a write or a flush, or of a read from the broker. The transport is not used again.
    pub(super) fn handle_error(&mut self, peer: Peer, kind: ErrorKind) {
        match peer {
            Peer::Client => {
                self.client = Client::Gone;
                // A client that has closed both directions cannot take its last responses.
                if !matches!(self.end, Some(End::Closed)) {
                    self.close(End::Client(kind));
                }
            }
            Peer::Broker => self.lose_broker(End::Broker(kind)),
        }
    }

    /// Takes the end of a client that has left during the search. The broker's transport is not used again.
    #[inline(never)] // An `End` is large.
    pub(super) fn handle_departure(&mut self, departure: Departure) {
        self.client = Client::Gone;
        self.broker = Broker::Gone;
        self.end = Some(match departure {
            Departure::Closed if self.gateway.requests.input().is_empty() => End::Closed,
            Departure::Closed => End::Truncated,
            Departure::Failed(kind) => End::Client(kind),
        });
    }

    pub(super) fn lose_broker(&mut self, end: End) {
        self.broker = Broker::Gone;
        self.close(end);
    }

    /// Lets no further request begin. The first fault is the cause of the end, and replaces a normal one.
    #[inline(never)] // An `End` is large, and has many callers here.
    fn close(&mut self, end: End) {
        if matches!(self.end, None | Some(End::Closed | End::Idle)) {
            self.end = Some(end);
        }
    }

    fn is_flushed(&mut self, peer: Peer) -> &mut bool {
        match peer {
            Peer::Client => &mut self.is_client_flushed,
            Peer::Broker => &mut self.is_broker_flushed,
        }
    }
}

impl Client {
    pub(super) fn is_readable(self) -> bool {
        matches!(self, Self::Sending | Self::Quiet)
    }

    fn is_gone(self) -> bool {
        matches!(self, Self::Gone)
    }

    /// Takes the result of a read into the space for requests.
    pub(super) fn handle_read(&mut self, requests: &mut Pipe<'_>, read: Result<usize, ErrorKind>) {
        *self = match read {
            Ok(0) => Self::Finished(None),
            Ok(len) => {
                requests.received(len);
                Self::Sending
            }
            Err(kind) => Self::Finished(Some(kind)),
        }
    }
}
