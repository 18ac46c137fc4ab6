//! Tracks recent requests, and estimates whether the connections suffice if each Fetch waits at its broker.

// The length of the queue cannot tell, since it is empty as long as the waits are shortened.

use super::Ms;
use crate::request::Kind;
use core::net::Ipv4Addr;

/// The time for which a need is remembered.
const MEMORY: Ms = 90_000;

/// The need for `N` connections: one for each client that fetches, and one for each port that gets records.
pub struct Demand<const CLIENTS: usize, const N: usize> {
    /// The address of each client that fetches.
    fetchers: [Option<Ipv4Addr>; CLIENTS],
    /// The last ports that have got records, each with the time until which it counts.
    ports: [(u16, Ms); N],
    high_until: Ms,
    last_address: Option<Ipv4Addr>,
    shared_until: Ms,
}

impl<const CLIENTS: usize, const N: usize> Demand<CLIENTS, N> {
    pub const fn new() -> Self {
        Self {
            fetchers: [None; _],
            ports: [(0, 0); _],
            high_until: 0,
            last_address: None,
            shared_until: 0,
        }
    }

    pub fn handle_request(
        &mut self,
        client: usize,
        address: Ipv4Addr,
        port: u16,
        kind: Kind,
        now: Ms,
    ) {
        if self.last_address.replace(address).is_some_and(|last| last != address) {
            self.shared_until = now + MEMORY;
        }
        if kind == Kind::Fetch {
            self.fetchers[client] = Some(address);
        }
        if matches!(kind, Kind::Produce | Kind::Upload)
            && let Some(entry) =
                self.ports.iter_mut().min_by_key(|(other, until)| (*other != port, *until))
        {
            *entry = (port, now + MEMORY);
        }
        let fetching = self.fetchers.iter().flatten().count();
        let own = self.fetchers.iter().filter(|it| **it == Some(address)).count();
        let producing = self.ports.iter().filter(|(_, until)| now < *until).count();
        // A Fetch never gets the last connection, nor one beyond the share of its address.
        if fetching + producing.max(1) > N || own > N / 2 && self.is_shared(now) {
            self.handle_shortage(now);
        }
    }

    pub fn handle_departure(&mut self, client: usize) {
        self.fetchers[client] = None;
    }

    pub fn handle_shortage(&mut self, now: Ms) {
        self.high_until = now + MEMORY;
    }

    /// Returns `true` if several addresses have sent requests lately.
    pub fn is_shared(&self, now: Ms) -> bool {
        now < self.shared_until
    }

    pub fn is_high(&self, now: Ms) -> bool {
        now < self.high_until
    }
}
