//! Chooses the addresses to try for one client.

use super::{Address, Brokers, entry};

/// The progress of the search for a client's broker.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(in crate::gateway) enum Search {
    /// Nothing has been tried. The port's own broker comes first, unless it has just failed.
    Own,
    /// Any broker will do, since each can say where the port's own broker is. This number of them has been tried.
    Any(usize),
    /// A list has shown that the port belongs to another broker, which is the last one to try.
    Redirected,
    /// Nothing is left to try.
    Over,
}

/// The time for clients to learn that a broker is gone. They refresh their metadata after each failed connection, and
/// librdkafka waits up to 10 s between two.
const RESERVATION_MS: u64 = 30_000;

impl Search {
    /// Writes the next address to try for a client of `port`. Returns `false` if there is none.
    pub(in crate::gateway) fn next<const N: usize>(
        &mut self,
        brokers: &mut Brokers<'_, N>,
        port: u16,
        address: &mut Address,
    ) -> bool {
        let found = match (*self, brokers.behind(port)) {
            (Self::Over, _) => None,
            (Self::Own, Some(own)) if !own.has_failed => {
                *self = Self::Any(0);
                Some(own.address.parts())
            }
            (Self::Redirected, own) => {
                *self = Self::Over;
                own.map(|own| own.address.parts())
            }
            (Self::Own | Self::Any(_), _) => {
                let tried = if let Self::Any(tried) = *self { tried } else { 0 };
                *self = Self::Any(tried + 1);
                brokers.any(tried)
            }
        };
        found.map(|found| address.set(found)).is_some()
    }

    /// Returns the search that has only the port's own broker left, unless it has come to that before.
    pub(in crate::gateway) fn redirected(self) -> Self {
        if self == Self::Over { Self::Over } else { Self::Redirected }
    }
}

impl<const N: usize> Brokers<'_, N> {
    /// Notes that an address has refused a connection, or has not responded on it. Other addresses then come first.
    pub(in crate::gateway) fn handle_failure(&mut self, address: &Address) {
        for broker in &mut self.known {
            broker.has_failed |= broker.is_at(address);
        }
        // Another connection may have moved on already.
        if self.any(0) == Some(address.parts()) {
            self.preferred += 1;
        }
    }

    /// Returns `true` if the last attempt to reach the broker of `port` has failed.
    pub(in crate::gateway) fn has_failed(&self, port: u16) -> bool {
        self.behind(port).is_some_and(|broker| broker.has_failed)
    }

    /// Returns `true` if, by the latest list, a new client of `port` may stay at `address`. `had_failed` is the result of
    /// [`has_failed`](Self::has_failed) before that list.
    pub(in crate::gateway) fn confirm(
        &mut self,
        port: u16,
        address: &Address,
        had_failed: bool,
        now_ms: u64,
    ) -> bool {
        let is_own = self.behind(port).map(|broker| broker.is_at(address));
        let index = self.index_of(port);
        let Some(until_ms) = self.reserved_until_ms.get_mut(index) else {
            return true;
        };
        // If a listed broker has crashed, its port soon becomes vacant, while clients still have records for it.
        if had_failed && is_own == Some(false) {
            *until_ms = now_ms.saturating_add(RESERVATION_MS);
        }
        is_own.unwrap_or(now_ms >= *until_ms)
    }

    /// Returns the preferred address, unless `tried` covers all addresses.
    fn any(&mut self, tried: usize) -> Option<(&str, u16)> {
        let mut known = self.known.iter().filter(|broker| broker.id.is_some());
        let count = self.bootstrap_len + known.clone().count();
        if tried >= count {
            return None;
        }
        self.preferred %= count;
        match self.preferred.checked_sub(self.bootstrap_len) {
            Some(index) => known.nth(index).map(|broker| broker.address.parts()),
            None => entry(self.bootstrap, self.preferred).ok()?,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::tests::list;
    use super::*;
    use std::string::{String, ToString};
    use std::vec::Vec;

    /// Returns the hosts that are tried for a client of `port`, if only those in `up` respond.
    fn tried(brokers: &mut Brokers<'_, 4>, port: u16, up: &[&str]) -> Vec<String> {
        let (mut search, mut address, mut hosts) = (Search::Own, Address::NONE, Vec::new());
        while search.next(brokers, port, &mut address) {
            hosts.push(address.host.to_string());
            if up.contains(&address.host.as_str()) {
                break;
            }
            brokers.handle_failure(&address);
        }
        hosts
    }

    #[test]
    fn the_next_client_begins_with_the_address_that_worked() {
        let brokers = &mut Brokers::new("x,y,z", 100).unwrap();
        assert_eq!(tried(brokers, 100, &["y", "z"]), ["x", "y"]);
        assert_eq!(tried(brokers, 103, &["x", "y", "z"]), ["y"]);
        assert_eq!(tried(brokers, 100, &[]), ["y", "z", "x"]);
    }

    #[test]
    fn known_brokers_stand_in_for_a_dead_bootstrap_address() {
        let brokers = &mut Brokers::new("x", 100).unwrap();
        list(brokers, &[1, 2]).unwrap();
        assert_eq!(tried(brokers, 100, &["b2"]), ["x", "b1", "b2"]);
    }

    #[test]
    fn a_broker_that_has_failed_comes_first_again_once_it_is_listed() {
        let brokers = &mut Brokers::new("x", 100).unwrap();
        list(brokers, &[1, 2]).unwrap();
        assert_eq!(tried(brokers, 102, &["x"]), ["b1", "x"]);
        assert_eq!(tried(brokers, 102, &["x", "b1"]), ["x"]);
        list(brokers, &[1, 2]).unwrap();
        assert_eq!(tried(brokers, 102, &["x", "b1"]), ["b1"]);
    }

    #[test]
    fn a_client_is_redirected_once() {
        let brokers = &mut Brokers::<4>::new("x", 100).unwrap();
        let (mut search, mut address) = (Search::Own, Address::NONE);
        assert!(search.next(brokers, 102, &mut address));
        list(brokers, &[1]).unwrap();
        search = search.redirected();
        assert!(search.next(brokers, 102, &mut address));
        assert_eq!(address.host, "b1");
        assert!(!search.redirected().next(brokers, 102, &mut address));
    }
}
