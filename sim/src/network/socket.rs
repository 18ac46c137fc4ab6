//! Both directions of a connection.

use super::link::Link;
use super::pipe::Pipe;
use crate::time::Time;

/// An end of a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Side {
    Client,
    Broker,
}

impl Side {
    const fn peer(self) -> Self {
        match self {
            Self::Client => Self::Broker,
            Self::Broker => Self::Client,
        }
    }
}

/// A TCP connection.
#[derive(Debug, Default)]
pub(crate) struct Socket {
    client: End,
    broker: End,
    /// The end of TCP's handshake.
    established_at: Time,
    /// The time at which the newest segment arrives.
    silent_since: Time,
    /// `true` if the network drops everything on this connection.
    is_severed: bool,
    /// The number of responses that the client has not read to their end.
    unread_responses: usize,
    /// The number of bytes that the client has written.
    written: u64,
    /// The value of `written` when the client last finished reading a response.
    written_before_response: u64,
}

#[derive(Debug, Default)]
struct End {
    outgoing: Pipe,
    is_closed: bool,
}

impl Socket {
    pub(super) fn new(established_at: Time) -> Self {
        new!(Self { established_at, silent_since: established_at })
    }

    const fn end(&self, side: Side) -> &End {
        match side {
            Side::Client => &self.client,
            Side::Broker => &self.broker,
        }
    }

    const fn end_mut(&mut self, side: Side) -> &mut End {
        match side {
            Side::Client => &mut self.client,
            Side::Broker => &mut self.broker,
        }
    }

    /// Queues bytes for the link. A broker writes one response at a time.
    pub(super) fn write(&mut self, side: Side, bytes: Vec<u8>) {
        match side {
            Side::Client => self.written += bytes.len() as u64,
            Side::Broker => self.unread_responses += 1,
        }
        if !self.is_severed && !self.end(side.peer()).is_closed {
            self.end_mut(side).outgoing.write(bytes);
        }
    }

    /// Returns the time from which a side can use the link, if it has bytes to send.
    pub(super) fn ready_at(&self, side: Side) -> Option<Time> {
        self.end(side).outgoing.has_queued().then_some(self.established_at)
    }

    /// Puts a segment on the link. Returns the time for which it occupies the link.
    pub(super) fn transmit(&mut self, side: Side, link: &Link, first_byte_arrives: Time) -> Time {
        let time = self.end_mut(side).outgoing.transmit(link, first_byte_arrives);
        self.silent_since = self.silent_since.max(first_byte_arrives + time);
        time
    }

    /// Reads for the client. Returns `None` if nothing has arrived, and 0 at the end of the connection.
    pub(super) fn read_response(&mut self, now: Time, buffer: &mut [u8]) -> Option<usize> {
        let pipe = &mut self.broker.outgoing;
        if pipe.has_ended(now) {
            return Some(0);
        }
        let received =
            pipe.read(now, buffer.len(), |bytes| buffer[..bytes.len()].copy_from_slice(bytes))?;
        if received.ends_write {
            self.unread_responses -= 1;
            self.written_before_response = self.written;
        }
        Some(received.len)
    }

    /// Passes all bytes that have arrived at the broker to `consume`.
    pub(super) fn read_requests(&mut self, now: Time, mut consume: impl FnMut(&[u8])) {
        while self.client.outgoing.read(now, usize::MAX, &mut consume).is_some() {}
    }

    /// Closes one end. The other still gets what was written before.
    pub(super) fn close(&mut self, side: Side, link: &Link, now: Time) {
        self.end_mut(side).is_closed = true;
        self.end_mut(side.peer()).outgoing = Pipe::default();
        if !self.is_severed {
            let arrives_at = now.max(self.established_at) + link.one_way();
            self.end_mut(side).outgoing.end(arrives_at);
        }
    }

    pub(super) fn sever(&mut self, now: Time) {
        self.is_severed = true;
        self.client.outgoing.sever(now);
        self.broker.outgoing.sever(now);
    }

    /// Severs the connection if it has been silent for longer than the link allows.
    pub(super) fn check_nat(&mut self, link: &Link, now: Time) {
        if link.nat_forgets_after(now.saturating_sub(self.silent_since)) && !self.is_transferring()
        {
            self.sever(now);
        }
    }

    /// Returns the time from which a side has something to read.
    pub(super) fn readable_at(&self, side: Side) -> Option<Time> {
        self.end(side.peer()).outgoing.readable_at()
    }

    pub(super) const fn is_closed(&self, side: Side) -> bool {
        self.end(side).is_closed
    }

    /// Returns `true` if a read of the client does not have to wait.
    pub(crate) fn is_readable(&self, now: Time) -> bool {
        self.broker.outgoing.is_readable(now)
    }

    /// Returns `true` if the broker has read everything up to the client's close.
    pub(crate) fn has_client_left(&self, now: Time) -> bool {
        self.client.outgoing.has_ended(now)
    }

    /// Returns `true` if no further response can reach the client, whether or not the broker knows.
    pub(crate) const fn is_abandoned(&self) -> bool {
        self.is_severed || self.client.is_closed
    }

    /// Returns `true` if bytes wait for the link in either direction.
    pub(crate) fn is_transferring(&self) -> bool {
        self.client.outgoing.has_queued() || self.broker.outgoing.has_queued()
    }

    pub(crate) const fn unread_responses(&self) -> usize {
        self.unread_responses
    }

    /// Returns `true` if the client wrote its first `len` bytes before it had read the newest response.
    pub(crate) const fn was_pipelined(&self, len: u64) -> bool {
        self.unread_responses > 0 || len <= self.written_before_response
    }
}
