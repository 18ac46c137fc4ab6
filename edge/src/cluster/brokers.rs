//! The addresses of brokers, the order in which they are tried, and which connection serves which of them.

use crate::base::ids::{ConnectionId, Endpoint, NodeId};
use crate::base::managed::ManagedSlice;
use crate::base::strings::{StringRef, Strings};
use crate::base::time::Time;
use crate::cluster::address::Address;
use crate::cluster::directory::Directory;
use crate::cluster::profile::{Profile, Profiles};
use crate::status::cause::{Cause, Limit};
use kafka_codec::session::bootstrap;

/// The brokers of the cluster. If not all addresses fit, it keeps those whose turn comes next, and the others are looked up.
pub(crate) struct Brokers<'d> {
    bootstrap: StringRef,
    /// Changes with the bootstrap list.
    generation: u8,
    known: Directory<'d>,
    /// `true` if the addresses are from the store, and the cluster has not listed its brokers since.
    is_recalled: bool,
    profiles: Profiles,
    peers: [Peer; ConnectionId::COUNT],
    /// Brokers take turns in the order of their ids, beginning at this one.
    next_turn: i32,
    /// A number that chooses the broker with the first turn, until brokers are known.
    turn_seed: Option<u32>,
    /// The number of turns that end as soon as each partition has been served. A device may be awake for only one round.
    short_turns: u8,
    /// The known broker that is tried for work that any can do. It moves on after a failure.
    next_known: u16,
    /// The entry of the bootstrap list that is tried next. It moves on after a failure.
    next_bootstrap: u16,
    /// The broker that a connection was last opened for as a witness.
    last_witness: Option<NodeId>,
    /// The number of consecutive connections that have not reached the cluster. It wraps around.
    misses: u8,
    /// The end of the backoff after the last connection that has failed.
    retry_at: Time,
}

/// The other end of a connection.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Peer {
    /// The connection is closed.
    None,
    /// The connection is closed, and will open as soon as there is work for it.
    Spare,
    Unidentified,
    Broker(NodeId),
}

impl<'d> Brokers<'d> {
    pub(crate) fn new(bootstrap: StringRef, memory: ManagedSlice<'d, u8>) -> Self {
        Self {
            bootstrap,
            generation: 0,
            known: Directory::new(memory),
            is_recalled: false,
            profiles: Profiles::default(),
            peers: [Peer::None; ConnectionId::COUNT],
            next_turn: 0,
            turn_seed: None,
            short_turns: 0,
            next_known: 0,
            next_bootstrap: 0,
            last_witness: None,
            misses: 0,
            retry_at: 0,
        }
    }

    /// Returns `true` if the address of a broker is known.
    pub(crate) fn contains(&self, node: NodeId) -> bool {
        self.known.get(node).is_some()
    }

    /// Begins the cluster's list of its brokers, which [`insert`](Self::insert) takes.
    pub(crate) fn begin_list(&mut self) {
        self.known.doubt_all();
    }

    /// Remembers the address of a broker. If there is no room, it displaces those that are not needed, or are needed later.
    pub(crate) fn insert(
        &mut self,
        node: NodeId,
        address: &Address,
        is_needed: &dyn Fn(NodeId) -> bool,
    ) {
        let first = self.next_turn;
        self.known.insert(node, address, |node| {
            u32::from(!is_needed(node)) << 31 | distance(first, node)
        });
    }

    /// Remembers an address from the store.
    pub(crate) fn recall(&mut self, node: NodeId, address: &Address) {
        // The last broker of the first round holds up no other.
        self.short_turns += u8::from(self.is_recalled && !self.contains(node));
        self.is_recalled = true;
        self.insert(node, address, &|_| true);
    }

    /// Lets the next [`draw_turn`](Self::draw_turn) choose a broker.
    pub(crate) fn seed_turn(&mut self, seed: u32) {
        self.turn_seed = Some(seed);
    }

    /// Gives the first turn to one of the known brokers. Otherwise, short wakes would all end at the same one.
    pub(crate) fn draw_turn(&mut self) {
        let count = self.known.entries().count();
        if let Some(index) = self.turn_seed.and_then(|seed| (seed as usize).checked_rem(count)) {
            let node = self.known.entries().nth(index).map(|entry| entry.node.get());
            (self.next_turn, self.turn_seed) = (node.unwrap_or(0), None);
        }
    }

    /// Returns `true` if the turn that begins is a short one.
    pub(crate) fn take_short_turn(&mut self) -> bool {
        let left = self.short_turns;
        self.short_turns = left.saturating_sub(1);
        left > 0
    }

    /// Forgets the brokers that the list has not named.
    pub(crate) fn end_list(&mut self) {
        self.known.remove_doubtful();
        self.is_recalled = false;
        self.draw_turn();
        self.handle_reached();
    }

    /// Notes that a connection has reached the cluster.
    pub(crate) fn handle_reached(&mut self) {
        self.misses = 0;
    }

    /// Forgets all addresses but the bootstrap list.
    pub(crate) fn reset(&mut self) {
        self.known.clear();
        self.profiles = Profiles::default();
    }

    /// Replaces the bootstrap list, and forgets all other addresses. Returns `false` if it is the same list.
    ///
    /// # Errors
    /// The list has no valid entry, or there is no room for it. Nothing changes.
    pub(crate) fn set_bootstrap(
        &mut self,
        strings: &mut Strings<'_>,
        list: &[u8],
    ) -> Result<bool, Cause> {
        if strings.get(self.bootstrap) == list {
            return Ok(false);
        }
        let default_port = Some(bootstrap::DEFAULT_PORT).filter(|_| !may_have_secret(list));
        bootstrap::entries(list)
            .find_map(|entry| bootstrap::parse(entry, default_port))
            .ok_or(Cause::InvalidAddress)?;
        let room = strings.widen(self.bootstrap, list.len());
        self.bootstrap = room
            .and_then(|room| strings.replace(room, list))
            .ok_or(Cause::Limit(Limit::Settings))?;
        (self.generation, self.next_bootstrap) = (self.generation.wrapping_add(1), 0);
        (self.misses, self.retry_at) = (0, 0);
        self.reset();
        Ok(true)
    }

    /// Returns a number that changes with the bootstrap list.
    pub(crate) fn generation(&self) -> u8 {
        self.generation
    }

    /// Returns the versions that a broker had on the last connection, if they are remembered.
    pub(crate) fn profile(&self, node: NodeId) -> Profile {
        self.profiles.get(node)
    }

    pub(crate) fn set_profile(&mut self, node: NodeId, profile: Profile) {
        self.profiles.set(node, profile);
    }

    /// Returns a number that is lower for a broker whose turn comes sooner.
    pub(crate) fn turn_of(&self, node: NodeId) -> u32 {
        distance(self.next_turn, node)
    }

    /// Returns the known broker that follows `node` in the order of ids, wrapping around, unless there is no other.
    pub(crate) fn after(&self, node: Option<NodeId>) -> Option<NodeId> {
        let others =
            self.known.entries().map(|entry| entry.node).filter(|other| Some(*other) != node);
        others.min_by_key(|other| distance(node.map_or(0, NodeId::get), *other))
    }

    /// Returns a known broker other than `node`, if possible one that has a connection.
    pub(crate) fn other_than(&self, node: Option<NodeId>) -> Option<NodeId> {
        let mut others = self.known.entries().map(|entry| entry.node);
        others.find(|other| Some(*other) != node && self.is_served(*other)).or(self.after(node))
    }

    /// Returns the broker that is to confirm the metadata of `source`. Unless another one has a connection, they take turns.
    pub(crate) fn witness(&self, source: Option<NodeId>) -> Option<NodeId> {
        let served = self.other_than(source).filter(|other| self.is_served(*other));
        let next = self.after(self.last_witness).filter(|next| Some(*next) != source);
        served.or(next).or(self.after(source))
    }

    /// Notes that a connection is opened only to ask `node` as a witness.
    pub(crate) fn note_witness(&mut self, node: NodeId) {
        self.last_witness = Some(node);
    }

    /// Gives the next turn to a broker.
    pub(crate) fn give_turn(&mut self, node: NodeId) {
        self.next_turn = node.get();
    }

    /// Gives the next turn to the broker after this one.
    pub(crate) fn pass_turn(&mut self, node: NodeId) {
        self.next_turn = node.get().wrapping_add(1);
    }

    /// Returns the endpoint to connect to: `wanted` if its address is known, or else any.
    pub(crate) fn choose(&self, strings: &Strings<'_>, wanted: Option<NodeId>) -> Endpoint {
        let index = usize::from(self.next_known) % self.known.entries().count().max(1);
        let any = self.known.entries().nth(index).map(|entry| entry.node);
        // All known brokers may be gone, so in an outage every other attempt goes to the bootstrap list.
        let is_lost = self.misses > 0 && self.misses.is_multiple_of(2) && !self.is_connected();
        match wanted.filter(|node| self.contains(*node)).or(any) {
            Some(node) if !is_lost => Endpoint::Broker(node),
            _ => Endpoint::Bootstrap(
                self.next_bootstrap % (self.bootstrap(strings).count() as u16).max(1),
            ),
        }
    }

    /// Notes that a connection has ended before it reached the cluster.
    pub(crate) fn handle_miss(&mut self, endpoint: Endpoint) {
        // The store may know only this broker, so the bootstrap list comes next.
        self.misses =
            if self.is_recalled && self.misses == 0 { 2 } else { self.misses.wrapping_add(1) };
        match endpoint {
            Endpoint::Bootstrap(index) => self.next_bootstrap = index + 1,
            Endpoint::Broker(_) => self.next_known = self.next_known.wrapping_add(1),
        }
    }

    /// Returns the time before which no connection opens. While none is open, they share one backoff.
    pub(crate) fn retry_at(&self) -> Time {
        if self.is_connected() { 0 } else { self.retry_at }
    }

    pub(crate) fn set_retry_at(&mut self, time: Time) {
        self.retry_at = time;
    }

    /// Returns the host and the port of an endpoint, unless they are unknown or malformed.
    pub(crate) fn address<'s>(
        &'s self,
        strings: &'s Strings<'_>,
        endpoint: Endpoint,
    ) -> Option<(&'s [u8], u16)> {
        match endpoint {
            Endpoint::Bootstrap(index) => {
                let default_port =
                    Some(bootstrap::DEFAULT_PORT).filter(|_| !self.may_have_secret(strings));
                bootstrap::parse(self.bootstrap(strings).nth(index.into())?, default_port)
            }
            Endpoint::Broker(node) => self.known.get(node).map(|entry| (entry.host, entry.port)),
        }
    }

    /// Returns the entries of the bootstrap list, as the program has written them.
    pub(crate) fn bootstrap<'s>(&self, strings: &'s Strings<'_>) -> impl Iterator<Item = &'s [u8]> {
        bootstrap::entries(strings.get(self.bootstrap))
    }

    /// Returns `true` if a word of the bootstrap list that is no address can be a password.
    pub(crate) fn may_have_secret(&self, strings: &Strings<'_>) -> bool {
        may_have_secret(strings.get(self.bootstrap))
    }

    pub(crate) fn set_peer(&mut self, connection: ConnectionId, peer: Peer) {
        if let Some(known) = self.peers.get_mut(connection.index()) {
            *known = peer;
        }
    }

    /// Returns `true` if a connection serves a broker.
    pub(crate) fn is_served(&self, node: NodeId) -> bool {
        self.peers.contains(&Peer::Broker(node))
    }

    /// Returns the broker that a connection serves.
    pub(crate) fn served_by(&self, connection: ConnectionId) -> Option<NodeId> {
        match self.peers.get(connection.index())? {
            Peer::Broker(node) => Some(*node),
            _ => None,
        }
    }

    /// Returns `true` if any connection is open, or being opened.
    pub(crate) fn is_connected(&self) -> bool {
        self.peers.iter().any(|peer| matches!(peer, Peer::Unidentified | Peer::Broker(_)))
    }

    pub(crate) fn has_spare_connection(&self) -> bool {
        self.peers.iter().any(|peer| matches!(peer, Peer::Spare))
    }
}

/// Returns the number of ids from `first` up to that of a broker, wrapping around. It has 31 bits.
fn distance(first: i32, node: NodeId) -> u32 {
    (node.get().wrapping_sub(first) & i32::MAX) as u32
}

/// Returns `true` if a list looks like a URL or a connection string, so that any of its words can be a password.
fn may_have_secret(list: &[u8]) -> bool {
    list.iter().any(|byte| matches!(byte, b'@' | b'='))
}
