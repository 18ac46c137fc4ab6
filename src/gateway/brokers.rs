//! The table that says which port of a gateway leads to which broker.

// `search` chooses the addresses to try for one client, and `backoff` spaces out logins after a refusal.

mod backoff;
mod search;

use backoff::Backoff;
pub(super) use search::Search;

use crate::session::bootstrap::{DEFAULT_PORT, entries, parse};
use core::fmt;
use core::ops::RangeInclusive;
use heapless::{String, Vec};

/// The ports of a gateway, and the broker of each. The first port leads to any broker, and each of the next `N` to
/// one broker. `N` has to be at least the number of brokers that run at the same time.
///
/// All connections of a gateway share one table, which [`Gateway::serve`](super::Gateway::serve) keeps up to date. It is
/// plain data of about `300 * N` bytes, so put it in a `RefCell` or a `Mutex`, as [`Site`](super::Site) shows.
///
/// ```
/// use kafka_codec::gateway::Brokers;
///
/// let brokers = Brokers::<4>::new("kafka-1:9092,kafka-2:9092", 19_000)?;
/// assert_eq!(brokers.ports(), 19_000..=19_004);
/// # Ok::<(), kafka_codec::gateway::InvalidBootstrap>(())
/// ```
///
/// **The ports follow only from the cluster's list of brokers,** so they are the same after a reboot. A broker has the
/// port `first_port + 1 + id % N`. If several brokers want one port, the lowest id gets it, and each of the others gets
/// the next port that is vacant. A vacant port leads to any broker, which tells the client where to go. If its broker was
/// unreachable while it was listed, the port first turns clients away for 30 seconds.
///
/// Until an admin client has refreshed its metadata, a request for one broker, such as DescribeLogDirs, can reach another one
/// through a port that is vacant or has changed hands.
#[derive(Debug)]
pub struct Brokers<'a, const N: usize> {
    bootstrap: &'a str,
    /// The number of entries in `bootstrap`.
    bootstrap_len: usize,
    first_port: u16,
    /// The id of the broker of each port after the first, or [`VACANT`].
    owners: [i32; N],
    /// The time until which each of these ports leads to no other broker than its own, even if it becomes vacant.
    reserved_until_ms: [u64; N],
    /// The addresses of the brokers, in any order.
    known: [Known; N],
    /// The address that serves a client of any broker, as an index into the bootstrap list followed by the brokers in
    /// `known`.
    preferred: usize,
    /// `true` if the last client whose broker has given a list had logged in by itself.
    pub(super) clients_log_in: bool,
    /// The backoff that all addresses share which are not in `known`.
    backoff: Backoff,
}

/// The error of [`Brokers::new`]: the list of bootstrap addresses is empty, or an entry is not a host with an optional
/// port.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[non_exhaustive]
pub struct InvalidBootstrap {
    /// The index of the first entry that is invalid or missing.
    pub index: usize,
}

#[derive(Debug)]
struct Known {
    /// The id of the broker, unless the entry is free.
    id: Option<i32>,
    address: Address,
    /// `true` if an attempt to reach the broker has failed since a list last named it.
    has_failed: bool,
    backoff: Backoff,
}

/// The address of a broker.
#[derive(Debug)]
pub(super) struct Address {
    pub(super) host: String<MAX_HOST, u8>,
    pub(super) port: u16,
}

/// The ids in one list of brokers, as far as it has arrived, in ascending order.
pub(super) type Listed<const N: usize> = Vec<i32, N>;

/// The reason why a list of brokers does not fit into the table.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Overflow {
    /// There are more brokers than this number of ports.
    Ports(u16),
    /// The host of the broker with this id is too long.
    Host(i32),
}

/// The length of the longest name in DNS.
pub(super) const MAX_HOST: usize = 253;
const VACANT: i32 = -1;

impl<'a, const N: usize> Brokers<'a, N> {
    /// Returns a table that knows only the addresses in `bootstrap`, which has the [syntax](crate::session::bootstrap) of
    /// `bootstrap.servers`. A scheme such as `SSL://` has no effect, since the program chooses the transport.
    ///
    /// # Errors
    /// If the list is empty, an entry is malformed, or a host has more than 253 bytes.
    // Inlined, so that the table is built in its final place and not on the stack.
    #[inline(always)]
    pub fn new(bootstrap: &'a str, first_port: u16) -> Result<Self, InvalidBootstrap> {
        const { assert!(N > 0, "a gateway needs a port for each broker") };
        let bootstrap_len = count(bootstrap)?;
        Ok(Self {
            bootstrap,
            bootstrap_len,
            first_port,
            owners: [VACANT; N],
            reserved_until_ms: [0; N],
            known: [const { Known::NONE }; N],
            preferred: 0,
            clients_log_in: false,
            backoff: Backoff::NONE,
        })
    }

    /// Returns the ports on which the program has to listen from its start: the first port, and the next `N` as far as
    /// they exist.
    pub fn ports(&self) -> RangeInclusive<u16> {
        self.first_port..=self.first_port + self.port_count()
    }

    /// Returns the port that leads to any broker.
    pub(super) fn first_port(&self) -> u16 {
        self.first_port
    }

    /// Returns the port that leads to the broker with this id.
    pub(super) fn port_of(&self, id: i32) -> Option<u16> {
        let index = self.owners.iter().position(|owner| *owner == id)?;
        Some(self.first_port + 1 + index as u16)
    }

    /// Returns `false` if `port` belongs to a broker with another address.
    pub(super) fn leads_to(&self, port: u16, address: &Address) -> bool {
        self.behind(port).is_none_or(|broker| broker.is_at(address))
    }

    /// Returns `true` if `port` is the first one, or belongs to the broker at `address`.
    pub(super) fn expects(&self, port: u16, address: &Address) -> bool {
        port == self.first_port || self.behind(port).is_some_and(|broker| broker.is_at(address))
    }

    /// Stores the address of the next broker in a list. The ports change only when the list is [complete](Self::assign).
    // A list arrives in chunks of any size, so it needs no buffer of its own.
    pub(super) fn learn(
        &mut self,
        listed: &mut Listed<N>,
        id: i32,
        (host, port): (&str, u16),
    ) -> Result<(), Overflow> {
        let full = Overflow::Ports(self.port_count());
        if host.len() > MAX_HOST {
            return Err(Overflow::Host(id));
        }
        let index_of = |id| self.known.iter().position(|broker| broker.id == id);
        // In a full table, a new broker replaces one that the list has not named so far.
        let unlisted = || self.known.iter().position(|broker| !broker.is_in(listed));
        let index = index_of(Some(id)).or_else(|| index_of(None)).or_else(unlisted);
        if !listed.contains(&id) {
            if listed.len() == self.port_count().into() {
                return Err(full);
            }
            insert_in_order(listed, id);
        }
        let broker = index.and_then(|index| self.known.get_mut(index)).ok_or(full)?;
        if broker.id != Some(id) {
            broker.backoff = Backoff::NONE;
        }
        (broker.id, broker.has_failed) = (Some(id), false);
        broker.address.set((host, port));
        Ok(())
    }

    /// Gives each broker of a complete list its port, and forgets all others.
    pub(super) fn assign(&mut self, listed: &mut Listed<N>) {
        // A broker that has just started can send an empty list.
        if listed.is_empty() {
            return;
        }
        for broker in self.known.iter_mut().filter(|broker| !broker.is_in(listed)) {
            broker.id = None;
        }
        self.owners.fill(VACANT);
        // Each broker tries its own port before any moves on, so a collision leaves the other brokers where they are.
        let count = usize::from(self.port_count());
        let mut homeless = listed.len();
        for distance in 0..count {
            for id in listed.iter_mut().filter(|id| **id != VACANT) {
                let owner = self.owners.get_mut((*id as usize + distance) % count);
                if let Some(owner) = owner.filter(|owner| **owner == VACANT) {
                    core::mem::swap(owner, id);
                    homeless -= 1;
                }
            }
            if homeless == 0 {
                break;
            }
        }
    }

    /// Returns the number of ports after the first.
    fn port_count(&self) -> u16 {
        usize::from(u16::MAX - self.first_port).min(N) as u16
    }

    /// Returns the index of a port in `owners`, which is out of bounds for the first port and for foreign ones.
    fn index_of(&self, port: u16) -> usize {
        usize::from(port).wrapping_sub(usize::from(self.first_port) + 1)
    }

    /// Returns the broker of a port, unless the port leads to any broker.
    #[inline(never)] // It has many callers.
    fn behind(&self, port: u16) -> Option<&Known> {
        let owner = self.owners.get(self.index_of(port))?;
        self.known.iter().find(|broker| broker.id == Some(*owner))
    }
}

impl Known {
    const NONE: Self =
        Self { id: None, address: Address::NONE, has_failed: false, backoff: Backoff::NONE };

    fn is_in(&self, listed: &[i32]) -> bool {
        self.id.is_some_and(|id| listed.contains(&id))
    }

    fn is_at(&self, address: &Address) -> bool {
        self.id.is_some() && self.address.parts() == address.parts()
    }
}

impl Address {
    pub(super) const NONE: Self = Self { host: String::new(), port: 0 };

    fn parts(&self) -> (&str, u16) {
        (&self.host, self.port)
    }

    // A new string would take its whole capacity on the stack.
    fn set(&mut self, (host, port): (&str, u16)) {
        self.host.clear();
        let result = self.host.push_str(host);
        debug_assert!(result.is_ok(), "callers check the length");
        self.port = port;
    }
}

/// Returns the host and the port of an entry of a bootstrap list, or `None` after its end.
fn entry(bootstrap: &str, index: usize) -> Result<Option<(&str, u16)>, InvalidBootstrap> {
    let Some(entry) = entries(bootstrap.as_bytes()).nth(index) else { return Ok(None) };
    let (host, port) = parse(entry, Some(DEFAULT_PORT)).ok_or(InvalidBootstrap { index })?;
    let host = str::from_utf8(host).ok().filter(|host| host.len() <= MAX_HOST);
    Ok(Some((host.ok_or(InvalidBootstrap { index })?, port)))
}

/// Returns the number of entries of a valid bootstrap list.
fn count(bootstrap: &str) -> Result<usize, InvalidBootstrap> {
    let mut index = 0;
    while entry(bootstrap, index)?.is_some() {
        index += 1;
    }
    if index == 0 { Err(InvalidBootstrap { index }) } else { Ok(index) }
}

// `sort_unstable` would take more flash than the whole table.
fn insert_in_order<const N: usize>(listed: &mut Listed<N>, mut id: i32) {
    for other in listed.iter_mut() {
        if *other > id {
            core::mem::swap(other, &mut id);
        }
    }
    let result = listed.push(id);
    debug_assert!(result.is_ok(), "there are at most `N` ports");
}

impl fmt::Display for InvalidBootstrap {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let number = self.index + 1;
        write!(
            f,
            "bootstrap address {number} is not HOST:PORT with a host of 1 to {MAX_HOST} bytes"
        )
    }
}

impl core::error::Error for InvalidBootstrap {}

#[cfg(test)]
mod tests {
    use super::*;
    use std::{format, vec::Vec};

    /// Passes a list in which the host of each broker is `b` and its id.
    pub(super) fn list<const N: usize>(
        brokers: &mut Brokers<'_, N>,
        ids: &[i32],
    ) -> Result<(), Overflow> {
        let mut listed = Listed::new();
        for id in ids {
            brokers.learn(&mut listed, *id, (&format!("b{id}"), 9092))?;
        }
        brokers.assign(&mut listed);
        Ok(())
    }

    fn table(ids: &[i32]) -> Brokers<'static, 4> {
        let mut brokers = Brokers::new("a", 100).unwrap();
        list(&mut brokers, ids).unwrap();
        brokers
    }

    #[test]
    fn a_collision_moves_only_the_higher_id() {
        assert_eq!(table(&[1, 2, 3]).owners, [VACANT, 1, 2, 3]);
        assert_eq!(table(&[6, 5, 1]).owners, [VACANT, 1, 6, 5]);
        assert_eq!(table(&[i32::MAX, 3, 7, 0]).owners, [0, 7, i32::MAX, 3]);
        assert_eq!(table(&[6, 5, 1]).port_of(5), Some(104));
    }

    #[test]
    fn ports_depend_neither_on_earlier_lists_nor_on_the_order() {
        let (mut random, mut brokers) = (fastrand::Rng::with_seed(1), table(&[]));
        for _ in 0..1_000 {
            let id = |_| if random.bool() { random.i32(0..9) } else { random.i32(0..) };
            let mut ids: Vec<_> = (0..4).map(id).collect();
            ids.truncate(random.usize(1..=4));
            list(&mut brokers, &ids).unwrap();
            random.shuffle(&mut ids);
            assert_eq!(brokers.owners, table(&ids).owners);
            for id in ids {
                let broker = brokers.behind(brokers.port_of(id).unwrap()).unwrap();
                assert_eq!(broker.address.host.as_str(), format!("b{id}"));
            }
        }
    }

    #[test]
    fn an_empty_list_changes_nothing() {
        let mut brokers = table(&[1]);
        list(&mut brokers, &[]).unwrap();
        assert_eq!(brokers.behind(102).unwrap().id, Some(1));
    }

    #[test]
    fn a_list_that_does_not_fit_names_the_limit() {
        assert_eq!(list(&mut table(&[]), &[1, 2, 3, 4, 5]), Err(Overflow::Ports(4)));
        let learn = |len| table(&[]).learn(&mut Listed::new(), 7, (&"h".repeat(len), 1));
        assert_eq!((learn(253), learn(254)), (Ok(()), Err(Overflow::Host(7))));
    }

    #[test]
    fn ports_end_at_the_highest_number() {
        let mut brokers = Brokers::<4>::new("a", 65_533).unwrap();
        assert_eq!(brokers.ports(), 65_533..=65_535);
        list(&mut brokers, &[3, 5]).unwrap();
        assert_eq!([3, 5].map(|id| brokers.port_of(id)), [Some(65_535), Some(65_534)]);
        assert_eq!(list(&mut brokers, &[1, 2, 3]), Err(Overflow::Ports(2)));
        assert_eq!(
            list(&mut Brokers::<4>::new("a", 65_535).unwrap(), &[1]),
            Err(Overflow::Ports(0))
        );
    }

    #[test]
    fn an_invalid_bootstrap_list_names_its_entry() {
        let long = format!("a,b,{}", "h".repeat(254));
        for (bootstrap, index) in [("", 0), (" , ", 0), ("a:1,b:x", 1), (&long, 2)] {
            assert_eq!(Brokers::<1>::new(bootstrap, 1).err(), Some(InvalidBootstrap { index }));
        }
    }
}
