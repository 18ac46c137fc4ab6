//! Limits the long turns of one address. With one connection for several brokers, the other addresses would mostly wait for
//! handshakes.
//!
//! An address can have half of the connections for uploads and fetches, and one for a short request that its client drags out.
//! Further requests wait. A turn that has begun beyond the share is cut once it keeps others waiting, unless it is an upload.

use super::{Awaited, Connection, Kind, Ms, Schedule, State, TICK, Waiter};
use core::net::Ipv4Addr;

/// The time for which a turn can keep other addresses waiting before it counts as long. It lets TCP retransmit once.
const LONG: Ms = 1_200;

impl<const CLIENTS: usize, const N: usize> Schedule<CLIENTS, N> {
    /// Returns `false` if a request has to wait for another one of its address.
    pub(super) fn is_within_share(&self, Waiter { address, kind, .. }: Waiter) -> bool {
        self.is_exempt(kind)
            || self.count(|it| self.uses_share(it, address, kind)) < Self::share(kind)
    }

    /// Adds a tick to each turn that fetches or waits for its client, while another address waits.
    pub(super) fn count_hindrance(&mut self) {
        for connection in &mut self.connections {
            if let State::Serving { address, kind, awaited, .. } = connection.state
                && (kind == Kind::Fetch || kind != Kind::Upload && awaited == Awaited::Client)
                && self.queue.iter().any(|waiter| waiter.address != address)
            {
                connection.hindrance += TICK;
            }
        }
    }

    /// Returns `true` if a turn has become long, and uploads and older turns have the share of its address.
    pub(super) fn exceeds_share(&self, index: usize) -> bool {
        let Connection { state, hindrance, since, .. } = self.connections[index];
        let State::Serving { address, kind, .. } = state else { return false };
        let prior = self.connections.iter().enumerate().filter(|(other, it)| {
            let is_upload = matches!(it.state, State::Serving { kind: Kind::Upload, .. });
            (is_upload || (it.since, *other) < (since, index)) && self.uses_share(it, address, kind)
        });
        hindrance >= LONG && prior.count() >= Self::share(kind)
    }

    const fn share(kind: Kind) -> usize {
        if is_transfer(kind) { N / 2 } else { 1 }
    }

    /// Returns `true` if the turn on `connection` counts against the share that `owner` has for a `new` request.
    fn uses_share(&self, connection: &Connection, owner: Ipv4Addr, new: Kind) -> bool {
        let State::Serving { address, kind, awaited, .. } = connection.state else { return false };
        let is_dragged_out = awaited == Awaited::Client && connection.hindrance >= LONG;
        let counts = if is_transfer(kind) { !self.is_exempt(kind) } else { is_dragged_out };
        address == owner && is_transfer(kind) == is_transfer(new) && counts
    }

    /// Returns `true` for the fetches of an address that has the gateway to itself, so that all can wait at their brokers.
    fn is_exempt(&self, kind: Kind) -> bool {
        kind == Kind::Fetch && !self.demand.is_shared(self.now)
    }
}

const fn is_transfer(kind: Kind) -> bool {
    matches!(kind, Kind::Upload | Kind::Fetch)
}
