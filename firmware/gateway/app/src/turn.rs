//! One client's use of a connection, from a request until the broker has read all and has responded.
//!
//! A turn has one request, or several Produce requests. It passes only whole frames, so that a connection can go on with
//! another client.

use crate::client::{BUFFER, Client, Outcome};
use crate::cut::Cut;
use crate::log;
use crate::request::{HEAD_LEN, Head, Kind, Next, Request};
use crate::schedule::{Awaited, Ms, OVERDUE};
use crate::uplink::WINDOW;
use core::net::Ipv4Addr;
use core::pin::pin;
use core::task::{Context, Poll, ready};
use embassy_net::tcp::{self, State};
use kafka_codec::api::fetch::{self, FetchRequest};
use kafka_codec::api::produce::{self, ProduceRequest};
use kafka_codec::api::{
    consumer_group_heartbeat, heartbeat, join_group, list_offsets, offset_commit,
};
use kafka_codec::{ErrorCode, Event, EventKind, Value};

/// The most bytes of several requests in a turn while others wait. With the overhead of TLS, they take two round trips.
const MAX_TURN_BYTES: usize = 2 * WINDOW - 512;
/// The limit on `max_bytes` in a Fetch. A consumer that is behind would ask for more than can pass before its timeout.
const MAX_FETCH_BYTES: usize = 4 * WINDOW;
/// The longest wait of a Fetch at the gateway. A record that the broker gets meanwhile is late by up to this time.
const MAX_WAIT_MS: i32 = 5_000;

pub struct Turn {
    pub client: Client,
    /// The current request.
    request: Request,
    /// The number of its bytes that the connection has taken.
    taken: usize,
    /// The number of further bytes that the client can send while others wait.
    credit: usize,
    /// The number of bytes of responses that have found the client gone.
    discarded: usize,
    /// The number of bytes that the broker has sent, before the filter.
    received: usize,
    /// `true` if the gateway has reset the client.
    is_cut: bool,
    /// `true` if the socket has been so full that the client may have more requests ready.
    has_backlog: bool,
    pub delivery: Delivery,
    wait: Wait,
    /// `true` if the broker has said that it is not the leader or the coordinator.
    is_misdirected: bool,
}

/// The knowledge of whether the broker has read the turn's requests.
#[derive(Clone, Copy, PartialEq)]
pub enum Delivery {
    /// The connection has taken nothing, so any other can serve the client instead.
    NotBegun,
    /// Each request gets a response.
    Acknowledged,
    /// A request has had acks 0.
    Unconfirmed,
    /// The turn ends with the response to a probe.
    Confirming,
}

/// The place where a Fetch waits for records.
#[derive(Clone, Copy, PartialEq)]
pub enum Wait {
    /// The request is no Fetch, its wait is short, or records have come.
    None,
    AtBroker {
        ms: u32,
    },
    /// The broker responds at once. Unless it has records, the client gets the last byte of the response only after its wait,
    /// or it would poll without a pause.
    AtGateway,
}

impl Turn {
    /// Returns the turn for the request whose head `client` has.
    pub const fn new(client: Client, request: Request) -> Self {
        Self {
            client,
            request,
            taken: 0,
            credit: MAX_TURN_BYTES,
            discarded: 0,
            received: 0,
            is_cut: false,
            has_backlog: false,
            delivery: Delivery::NotBegun,
            wait: Wait::None,
            is_misdirected: false,
        }
    }

    /// Reads the turn's requests. After the last one it stays pending, also if the client has left.
    pub fn poll_read(
        &mut self,
        buffer: &mut [u8],
        do_others_wait: bool,
        task: &mut Context<'_>,
    ) -> Poll<Result<usize, tcp::Error>> {
        if self.taken == self.request.len {
            let Poll::Ready(Some(next)) = self.poll_next(do_others_wait, task) else {
                // A request that comes later would keep the connection for another round trip.
                self.credit = 0;
                return Poll::Pending;
            };
            self.request = next;
            self.taken = 0;
        }
        if self.taken == 0 {
            self.begin_request();
        }
        let len = match self.request.head.get(self.taken..) {
            Some(head @ [_, ..]) => copy(head, buffer),
            _ => {
                self.has_backlog |= self.client.socket.recv_queue() >= BUFFER / 2;
                // The last byte comes by itself, for the sake of `awaits_backlog`.
                let most = buffer.len().min((self.request.len - self.taken - 1).max(1));
                ready!(pin!(self.client.socket.read(&mut buffer[..most])).poll(task))?
            }
        };
        self.taken += len;
        Poll::Ready(Ok(len))
    }

    /// Returns `true` if the last byte of a request should wait a moment for the head of the next. If the socket runs empty
    /// between two requests, `serve` waits a round trip for the responses.
    pub fn awaits_backlog(&self) -> bool {
        self.request.kind == Kind::Produce
            && self.has_backlog
            && self.taken + 1 == self.request.len
            && self.client.socket.recv_queue() <= HEAD_LEN
    }

    /// Returns the next request if it can join the turn. Call this only between two requests.
    pub fn poll_next(
        &mut self,
        do_others_wait: bool,
        task: &mut Context<'_>,
    ) -> Poll<Option<Request>> {
        if self.request.kind != Kind::Produce {
            return Poll::Ready(None);
        }
        let fits = |next: Request| !do_others_wait || next.len <= self.credit;
        match self.client.head.poll(&mut self.client.socket, task) {
            Poll::Ready(Next::Request(next)) if next.kind == Kind::Produce && fits(next) => {
                Poll::Ready(Some(next))
            }
            Poll::Pending if !do_others_wait => Poll::Pending,
            _ => Poll::Ready(None),
        }
    }

    fn begin_request(&mut self) {
        self.client.head = Head::default();
        self.credit = self.credit.saturating_sub(self.request.len);
        if self.delivery == Delivery::NotBegun {
            self.delivery = Delivery::Acknowledged;
        }
    }

    /// Writes bytes of a response.
    pub fn poll_write(
        &mut self,
        bytes: &[u8],
        task: &mut Context<'_>,
    ) -> Poll<Result<usize, tcp::Error>> {
        if let Some(byte) = self.client.last_byte {
            ready!(self.poll_send(&[byte], task))?;
            self.client.last_byte = None;
        }
        match (self.wait, bytes) {
            (Wait::AtGateway, [byte]) if self.client.socket.can_send() => {
                self.client.last_byte = Some(*byte);
                Poll::Ready(Ok(1))
            }
            (Wait::AtGateway, [start @ .., _]) if !start.is_empty() => self.poll_send(start, task),
            _ => self.poll_send(bytes, task),
        }
    }

    fn poll_send(
        &mut self,
        bytes: &[u8],
        task: &mut Context<'_>,
    ) -> Poll<Result<usize, tcp::Error>> {
        pin!(self.client.socket.write(bytes)).poll(task).map(|result| match result {
            // Skipping a response of the usual size is cheaper than a new connection.
            Err(_) if self.discarded < 2 * MAX_FETCH_BYTES => {
                self.discarded += bytes.len();
                Ok(bytes.len())
            }
            result => result,
        })
    }

    /// Counts bytes of the broker, and warns if they belong to a response that has taken too long for its client.
    pub fn handle_broker_bytes(&mut self, len: usize) {
        // A client that has left before the response has had another reason.
        if self.received > 0 || !self.has_client_left() {
            self.received = self.received.saturating_add(len);
        }
        let is_long = self.received > WINDOW && self.request.kind != Kind::Produce;
        if is_long && self.has_client_left() && !self.is_cut {
            let api = self.request.api();
            let text = format_args!(
                "it has left during a long {api} response; its timeout may be too short for this link"
            );
            log::client(self.address(), &text);
        }
    }

    /// Resets the client, and logs why. The turn still ends only when its connection is ready for another client.
    pub fn cut(&mut self, reason: Cut) {
        self.client.socket.abort();
        self.is_cut = true;
        reason.log(Some(self.address()));
    }

    pub const fn is_cut(&self) -> bool {
        self.is_cut
    }

    pub const fn address(&self) -> Ipv4Addr {
        *self.client.ends.address.ip()
    }

    /// Takes a field of a request or a response, and returns its new value if it gets one.
    pub fn inspect(
        &mut self,
        event: &Event<'_, '_>,
        are_connections_scarce: bool,
    ) -> Option<Value<'static>> {
        match event.kind {
            EventKind::I16(ProduceRequest::acks, 0) => self.delivery = Delivery::Unconfirmed,
            EventKind::I32(FetchRequest::max_bytes, most) => {
                return Some(most.min(MAX_FETCH_BYTES as i32).into());
            }
            EventKind::I32(FetchRequest::max_wait_ms, ms @ 1..) if are_connections_scarce => {
                self.wait = Wait::AtGateway;
                self.client.wait_ms = ms.min(MAX_WAIT_MS) as u16;
                return Some(0_i32.into());
            }
            EventKind::I32(FetchRequest::max_wait_ms, ms @ 1..) if ms as Ms > OVERDUE => {
                self.wait = Wait::AtBroker { ms: ms.unsigned_abs() }
            }
            EventKind::Records(_, records) if records.total() > 0 => self.wait = Wait::None,
            EventKind::I16(
                produce::PartitionProduceResponse::error_code
                | fetch::PartitionData::error_code
                | list_offsets::ListOffsetsPartitionResponse::error_code
                | offset_commit::OffsetCommitResponsePartition::error_code
                | join_group::JoinGroupResponse::error_code
                | heartbeat::HeartbeatResponse::error_code
                | consumer_group_heartbeat::ConsumerGroupHeartbeatResponse::error_code,
                code,
            ) => {
                self.is_misdirected |= code == ErrorCode::NotLeaderOrFollower.code()
                    || code == ErrorCode::NotCoordinator.code();
            }
            _ => {}
        }
        None
    }

    /// Ends a complete turn, and returns what happens to the client.
    pub fn finish(&self) -> Outcome {
        match (self.request.kind, self.delivery) {
            // Java keeps its socket when its broker gets another port, and would then ask the wrong broker for ever.
            _ if self.is_misdirected => {
                Cut::Misdirected.log(Some(self.address()));
                Outcome::Close
            }
            // A client that leaves after its work, and not while it gets ready, makes progress however few sockets there are.
            // With acks 0, it would lose the records that it sends next.
            (Kind::Produce | Kind::Upload | Kind::Fetch, Delivery::Acknowledged) => {
                Outcome::MayLeave
            }
            _ => Outcome::Stay,
        }
    }

    pub fn awaited(&self) -> Awaited {
        let socket = &self.client.socket;
        let is_within_request = self.taken < self.request.len;
        let owes_bytes = is_within_request && socket.may_recv() && !socket.can_recv();
        match self.wait {
            _ if owes_bytes || socket.may_send() && !socket.can_send() => Awaited::Client,
            Wait::AtBroker { ms } if self.has_client_left() => {
                Awaited::UnwantedRecords { wait_ms: ms }
            }
            Wait::AtBroker { .. } => Awaited::Records,
            _ if self.delivery == Delivery::Acknowledged && self.has_client_left() => {
                Awaited::UnwantedResponse
            }
            _ => Awaited::Broker,
        }
    }

    /// Returns `true` if the client of a turn that has not begun has left, and has sent no records.
    pub fn is_abandoned(&self) -> bool {
        self.has_client_left()
            && !matches!(self.request.kind, Kind::Produce | Kind::Upload)
            && HEAD_LEN + self.client.socket.recv_queue() <= self.request.len
    }

    fn has_client_left(&self) -> bool {
        self.client.socket.state() != State::Established
    }
}

/// Copies as much as fits, and returns the number of bytes.
pub fn copy(from: &[u8], to: &mut [u8]) -> usize {
    let len = from.len().min(to.len());
    to[..len].copy_from_slice(&from[..len]);
    len
}
