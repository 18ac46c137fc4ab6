//! Remembers the addresses of clients beyond the life of their sockets.

use super::{Ms, TICK};
use core::net::Ipv4Addr;
use heapless::Vec;

/// The last `N` addresses that have been noted, oldest first, each with the number of ticks since then.
pub struct Recent<const N: usize>(Vec<(Ipv4Addr, u8), N>);

impl<const N: usize> Recent<N> {
    pub const fn new() -> Self {
        Self(Vec::new())
    }

    pub fn note(&mut self, address: Ipv4Addr) {
        self.0.retain(|(other, _)| *other != address);
        if self.0.is_full() {
            self.0.remove(0);
        }
        _ = self.0.push((address, 0));
    }

    pub fn handle_tick(&mut self) {
        self.0.iter_mut().for_each(|(_, ticks)| *ticks = ticks.saturating_add(1));
    }

    /// Returns `true` if `address` has been noted within the last `ms`.
    pub fn has(&self, address: Ipv4Addr, ms: Ms) -> bool {
        debug_assert!(ms / TICK <= u8::MAX.into(), "the count of ticks ends there");
        self.0.iter().any(|(other, ticks)| *other == address && Ms::from(*ticks) * TICK < ms)
    }
}
