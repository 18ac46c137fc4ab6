//! One client's use of a connection: one request, or several Produce requests, until the end of the last response.

use crate::client::{ClientSocket, Outcome};
use crate::log;
use crate::request::{HEAD_LEN, Head, Kind, Next, Request};
use crate::schedule::{Conduct, Ms, OVERDUE, TICK};
use crate::uplink::WINDOW;
use core::net::Ipv4Addr;
use core::pin::pin;
use core::task::{Context, Poll, ready};
use embassy_net::tcp::State;

/// The longest wait of a Fetch at the gateway. A record that the broker gets meanwhile is late by up to this time.
const MAX_WAIT_MS: i32 = 5_000;

pub struct Turn {
    pub client: ClientSocket,
    /// The newest request.
    request: Request,
    /// The number of its bytes that the connection has taken.
    taken: usize,
    /// The number of bytes that the broker has sent in this turn, including those that the topic filter removes.
    received: usize,
    /// The time for which the client has kept its connection waiting. Each byte that it moves makes up for a millisecond.
    stall: Ms,
    /// The fate of the socket after the last response, if it has to end.
    pub end: Option<Outcome>,
}

impl Turn {
    /// Returns the turn for the request whose head `client` has.
    pub const fn new(mut client: ClientSocket, request: Request) -> Self {
        client.wait_ms = 0;
        Self { client, request, taken: 0, received: 0, stall: 0, end: None }
    }

    /// Takes up the next request if it can join the turn. Call this only after the newest one has passed.
    pub fn try_next(&mut self, task: &mut Context<'_>) -> bool {
        let can_go_on = self.request.kind == Kind::Produce && self.end.is_none();
        if can_go_on
            && let Poll::Ready(Next::Request(next)) =
                self.client.head.poll(&mut self.client.socket, task)
            && next.kind == Kind::Produce
        {
            self.request = next;
            self.taken = 0;
            return true;
        }
        false
    }

    /// Reads the newest request, and returns 0 if the client has left within it. After its last byte, this stays pending.
    pub fn poll_read(&mut self, buffer: &mut [u8], task: &mut Context<'_>) -> Poll<usize> {
        self.client.head = Head::default();
        let most = buffer.len().min(self.request.len - self.taken);
        let len = match self.request.head.get(self.taken..) {
            Some(head @ [_, ..]) => copy(head, buffer),
            _ if most == 0 => return Poll::Pending,
            _ => ready!(pin!(self.client.socket.read(&mut buffer[..most])).poll(task)).unwrap_or(0),
        };
        self.taken += len;
        self.stall = self.stall.saturating_sub(len as Ms);
        Poll::Ready(len)
    }

    /// Lets the Fetch wait at the gateway. The broker responds at once, and unless it has records, the client gets the last
    /// byte of the response only after its wait, or it would poll without a pause.
    pub fn wait_at_gateway(&mut self, wait_ms: i32) {
        self.client.wait_ms = wait_ms.min(MAX_WAIT_MS) as u16;
    }

    /// Writes bytes of a response. Returns `None` if the client is gone.
    pub fn poll_write(&mut self, bytes: &[u8], task: &mut Context<'_>) -> Poll<Option<usize>> {
        if let Some(byte) = self.client.last_byte {
            ready!(self.poll_send(&[byte], task));
            self.client.last_byte = None;
        }
        match (self.client.wait_ms, bytes) {
            (1.., [byte]) if self.client.socket.can_send() => {
                self.client.last_byte = Some(*byte);
                Poll::Ready(Some(1))
            }
            (1.., [start @ .., _]) if !start.is_empty() => self.poll_send(start, task),
            _ => self.poll_send(bytes, task),
        }
    }

    fn poll_send(&mut self, bytes: &[u8], task: &mut Context<'_>) -> Poll<Option<usize>> {
        let len = ready!(pin!(self.client.socket.write(bytes)).poll(task)).ok();
        self.stall = self.stall.saturating_sub(len.unwrap_or(0) as Ms);
        Poll::Ready(len)
    }

    /// Counts bytes of the broker, and warns if they belong to a response that has taken too long for its client.
    pub fn handle_broker_bytes(&mut self, len: usize) {
        // If the client has left before the first byte, the response's length is not why.
        if self.received > 0 || !self.has_client_left() {
            self.received = self.received.saturating_add(len);
        }
        if self.received > WINDOW && self.request.kind != Kind::Produce && self.has_client_left() {
            let api = self.request.api();
            let text = format_args!(
                "it has left during a long {api} response; its timeout may be too short for this link"
            );
            log::client(self.address(), &text);
        }
    }

    /// Lets time pass. Returns `true` if the client has to send the rest of a request, or to take a response.
    pub fn handle_tick(&mut self) -> bool {
        let socket = &self.client.socket;
        let is_within_request = (1..self.request.len).contains(&self.taken);
        let is_awaited = is_within_request && socket.may_recv() && !socket.can_recv()
            || socket.may_send() && !socket.can_send();
        if is_awaited {
            self.stall = OVERDUE.min(self.stall + TICK);
        }
        is_awaited
    }

    pub fn conduct(&self) -> Conduct {
        let has_records = matches!(self.request.kind, Kind::Produce | Kind::Upload)
            || HEAD_LEN + self.client.socket.recv_queue() > self.request.len;
        match self.stall {
            OVERDUE.. => Conduct::Stalled,
            // Records with acks 0 are delivered also after their client has left.
            _ if self.has_client_left() && !self.client.uses_acks_0 => {
                Conduct::Left { has_records }
            }
            _ => Conduct::Normal,
        }
    }

    /// Returns `true` if the socket of a request that waits may hold records that the client will not repeat.
    pub fn may_lose_records(&self) -> bool {
        let has_records = matches!(self.request.kind, Kind::Produce | Kind::Upload);
        self.client.uses_acks_0 || has_records && !self.has_client_left()
    }

    /// Returns the fate of the socket after a complete turn.
    pub fn outcome(&self) -> Outcome {
        // A client gives up its socket only after a Produce or a Fetch, and not after ApiVersions or Metadata, so that it makes
        // progress however few sockets there are. A client with acks 0 stays, since it would lose the records that it sends next.
        let may_leave = matches!(self.request.kind, Kind::Produce | Kind::Upload | Kind::Fetch)
            && !self.client.uses_acks_0;
        self.end.unwrap_or(if may_leave { Outcome::MayLeave } else { Outcome::Stay })
    }

    /// Returns `true` if no byte of the newest request has been taken, so that any connection can still pass it.
    pub const fn is_untouched(&self) -> bool {
        self.taken == 0
    }

    /// Returns `true` if the whole request has arrived in the socket. Call this only before the request begins to pass.
    pub fn is_whole(&self) -> bool {
        HEAD_LEN + self.client.socket.recv_queue() >= self.request.len
    }

    pub const fn kind(&self) -> Kind {
        self.request.kind
    }

    pub const fn address(&self) -> Ipv4Addr {
        *self.client.ends.address.ip()
    }

    pub fn has_client_left(&self) -> bool {
        self.client.socket.state() != State::Established
    }
}

/// Copies as much as fits, and returns the number of bytes.
pub fn copy(from: &[u8], to: &mut [u8]) -> usize {
    let len = from.len().min(to.len());
    to[..len].copy_from_slice(&from[..len]);
    len
}
