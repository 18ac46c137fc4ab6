//! The network between clients and brokers. It delays, limits and loses bytes, and knows nothing of their meaning.

mod link;
mod pipe;
mod socket;

pub use link::Link;
pub(crate) use socket::{Side, Socket};

use crate::time::Time;
use std::collections::BTreeMap;

const SIDES: [Side; 2] = [Side::Client, Side::Broker];

#[derive(Debug, Default)]
pub(crate) struct Network {
    link: Link,
    /// The delay of responses in addition to that of the link.
    latency: Time,
    is_offline: bool,
    /// The connections of which at least one end is open, by id.
    sockets: BTreeMap<u64, Socket>,
    /// The two directions of the link, by the side that sends.
    channels: [Channel; 2],
}

/// A direction of the link, which carries one segment at a time.
#[derive(Debug, Default)]
struct Channel {
    busy_until: Time,
    /// The connection that had the last turn.
    last_sender: u64,
}

impl Network {
    pub(crate) fn new(latency: Time) -> Self {
        new!(Self { latency })
    }

    pub(crate) fn set_link(&mut self, link: Link, now: Time) {
        self.sockets.values_mut().for_each(|socket| socket.check_nat(&self.link, now));
        self.link = link;
    }

    pub(crate) fn set_online(&mut self, is_online: bool, now: Time) {
        self.is_offline = !is_online;
        if self.is_offline {
            self.sockets.values_mut().for_each(|socket| socket.sever(now));
        }
    }

    pub(crate) const fn is_offline(&self) -> bool {
        self.is_offline
    }

    /// Returns the time until a client learns that it cannot connect.
    pub(crate) fn refusal_time(&self) -> Time {
        self.latency + 2 * self.link.one_way()
    }

    pub(crate) fn open(&mut self, id: u64, now: Time) {
        self.sockets.insert(id, Socket::new(now + 2 * self.link.one_way()));
    }

    pub(crate) fn socket(&self, id: u64) -> &Socket {
        &self.sockets[&id]
    }

    fn socket_mut(&mut self, id: u64, now: Time) -> &mut Socket {
        let socket = self.sockets.get_mut(&id).expect("one end is open");
        // Nobody notices a NAT timeout until the connection is used, so it needs no event.
        socket.check_nat(&self.link, now);
        socket
    }

    pub(crate) fn write(&mut self, id: u64, side: Side, bytes: Vec<u8>, now: Time) {
        if !bytes.is_empty() {
            self.socket_mut(id, now).write(side, bytes);
            self.transmit_from(side, now);
        }
    }

    /// Reads for a client. Returns `None` if nothing has arrived, and 0 at the end of the connection.
    pub(crate) fn read_response(&mut self, id: u64, now: Time, buffer: &mut [u8]) -> Option<usize> {
        self.socket_mut(id, now).read_response(now, buffer)
    }

    /// Passes all bytes that have arrived at the broker to `consume`.
    pub(crate) fn read_requests(&mut self, id: u64, now: Time, consume: impl FnMut(&[u8])) {
        self.socket_mut(id, now).read_requests(now, consume);
    }

    pub(crate) fn close(&mut self, id: u64, side: Side, now: Time) {
        let link = self.link;
        let socket = self.socket_mut(id, now);
        socket.close(side, &link, now);
        if SIDES.iter().all(|side| socket.is_closed(*side)) {
            self.sockets.remove(&id);
        }
    }

    /// Puts queued bytes on the link, as far as it is free.
    pub(crate) fn transmit(&mut self, now: Time) {
        SIDES.into_iter().for_each(|side| self.transmit_from(side, now));
    }

    fn transmit_from(&mut self, side: Side, now: Time) {
        let latency = if side == Side::Broker { self.latency } else { Time::ZERO };
        let channel = &mut self.channels[side as usize];
        while channel.busy_until <= now {
            let is_ready = |socket: &Socket| socket.ready_at(side).is_some_and(|time| time <= now);
            let ready = self.sockets.iter_mut().filter(|(_, socket)| is_ready(socket));
            // Round robin: the first connection after the last sender, or else the first of all.
            let next = ready.min_by_key(|(id, _)| **id <= channel.last_sender);
            let Some((id, socket)) = next else { break };
            let time = socket.transmit(side, &self.link, now + self.link.one_way() + latency);
            *channel = Channel { busy_until: now + time, last_sender: *id };
        }
    }

    /// Returns the next time after `now` at which a segment leaves or arrives.
    pub(crate) fn next_event(&self, now: Time) -> Option<Time> {
        let events = self.sockets.values().flat_map(|socket| {
            SIDES.into_iter().flat_map(move |side| {
                let free_at = self.channels[side as usize].busy_until;
                let departure = socket.ready_at(side).map(|time| time.max(free_at));
                departure.into_iter().chain(socket.readable_at(side))
            })
        });
        events.filter(|time| *time > now).min()
    }
}
