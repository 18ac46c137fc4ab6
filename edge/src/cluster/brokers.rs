//! The addresses of brokers, and which connection serves which of them.

use crate::base::ids::{ConnectionId, Endpoint, NodeId};
use crate::base::strings::{StringRef, Strings};
use crate::cluster::address::Address;

/// The brokers that the client needs, and others while there is room.
pub(crate) struct Brokers {
    /// The bootstrap list: addresses separated by commas.
    bootstrap: StringRef,
    known: heapless::Vec<(NodeId, Address), 4>,
    peers: [Peer; ConnectionId::COUNT],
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

impl Brokers {
    pub(crate) const fn new(bootstrap: StringRef) -> Self {
        Self { bootstrap, known: heapless::Vec::new(), peers: [Peer::None; ConnectionId::COUNT] }
    }

    /// Returns `true` if the address of a broker is known.
    pub(crate) fn contains(&self, node: NodeId) -> bool {
        self.known.iter().any(|(known, _)| *known == node)
    }

    /// Remembers the address of a broker. If there is no room, a broker that is needed replaces one that is not.
    pub(crate) fn insert(
        &mut self,
        node: NodeId,
        address: &Address,
        is_needed: impl Fn(NodeId) -> bool,
    ) {
        let mut slot = self.known.iter().position(|(known, _)| *known == node);
        if slot.is_none() && self.known.is_full() && is_needed(node) {
            slot = self.known.iter().position(|(known, _)| !is_needed(*known));
        }
        let broker = (node, address.clone());
        match slot.and_then(|slot| self.known.get_mut(slot)) {
            Some(old) => *old = broker,
            None => drop(self.known.push(broker)),
        }
    }

    /// Forgets all addresses but the bootstrap list.
    pub(crate) fn reset(&mut self) {
        self.known.clear();
    }

    /// Returns an endpoint to try, another one for each attempt: the known brokers, then the bootstrap list.
    pub(crate) fn candidate(&self, strings: &Strings<'_>, attempt: usize) -> Endpoint {
        let index = attempt % (self.known.len() + self.bootstrap(strings).count()).max(1);
        match self.known.get(index) {
            Some((node, _)) => Endpoint::Broker(*node),
            None => Endpoint::Bootstrap((index - self.known.len()) as u16),
        }
    }

    /// Returns the address of an endpoint, unless it is unknown or malformed.
    pub(crate) fn address(&self, strings: &Strings<'_>, endpoint: Endpoint) -> Option<Address> {
        match endpoint {
            Endpoint::Bootstrap(index) => {
                Address::parse(self.bootstrap(strings).nth(index.into())?)
            }
            Endpoint::Broker(node) => {
                let (_, address) = self.known.iter().find(|(known, _)| *known == node)?;
                Some(address.clone())
            }
        }
    }

    /// Returns the entries of the bootstrap list, as the program has written them.
    pub(crate) fn bootstrap<'s>(&self, strings: &'s Strings<'_>) -> impl Iterator<Item = &'s [u8]> {
        strings.get(self.bootstrap).split(|byte| *byte == b',')
    }

    pub(crate) fn set_peer(&mut self, connection: ConnectionId, peer: Peer) {
        if let Some(known) = self.peers.get_mut(connection.index()) {
            *known = peer;
        }
    }

    /// Returns `true` if a connection other than `connection` serves a broker.
    pub(crate) fn is_served_by_other(&self, connection: ConnectionId, node: NodeId) -> bool {
        let mut peers = self.peers.iter().enumerate();
        peers.any(|(index, peer)| index != connection.index() && *peer == Peer::Broker(node))
    }

    /// Returns `true` if any connection is open, or being opened.
    pub(crate) fn is_connected(&self) -> bool {
        self.peers.iter().any(|peer| matches!(peer, Peer::Unidentified | Peer::Broker(_)))
    }

    pub(crate) fn has_spare_connection(&self) -> bool {
        self.peers.iter().any(|peer| matches!(peer, Peer::Spare))
    }
}
