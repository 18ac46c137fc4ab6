//! The broker that a connection serves.

use crate::base::fingerprint::Fingerprint;
use crate::base::ids::{ConnectionId, Endpoint, NodeId};
use crate::base::time::Time;
use crate::base::wakers::Interest;
use crate::cluster::address::Address;
use crate::cluster::brokers::Peer;
use crate::context::Context;
use crate::persist::recovery::Recovery;

/// The time for which a connection stays at a broker while others have work, if there are too few connections for all.
const TURN: Time = 1_000;

/// The broker of a connection, and the state that the parts keep for each connection.
pub(super) struct Route {
    id: ConnectionId,
    endpoint: Endpoint,
    address: Address,
    node: Option<NodeId>,
    turn_ends_at: Time,
    /// `true` if the consumer has had a request in this turn.
    pub(super) has_fetched: bool,
    /// `true` if the producer has sent a batch in this turn.
    pub(super) has_produced: bool,
    /// The cluster that the connection has reached. Until that is known, it only asks for metadata.
    pub(super) cluster: Option<Fingerprint>,
    pub(super) recovery: Recovery,
    /// The address of the broker that a response is describing.
    pub(super) advertised: Address,
}

impl Route {
    pub(super) fn new(id: ConnectionId) -> Self {
        Self {
            id,
            endpoint: Endpoint::Bootstrap(0),
            address: Address::default(),
            node: None,
            turn_ends_at: 0,
            has_fetched: false,
            has_produced: false,
            cluster: None,
            recovery: Recovery::default(),
            advertised: Address::default(),
        }
    }

    pub(super) fn id(&self) -> ConnectionId {
        self.id
    }

    pub(super) fn endpoint(&self) -> Endpoint {
        self.endpoint
    }

    pub(super) fn address(&self) -> &Address {
        &self.address
    }

    /// Returns the broker that the connection serves, or served last. Without one, it only sends requests that any broker
    /// can take.
    pub(super) fn node(&self) -> Option<NodeId> {
        self.node
    }

    pub(super) fn turn_ends_at(&self) -> Time {
        self.turn_ends_at
    }

    /// Aims at `node`, or else at any broker, another one for each `attempt`. Returns `None` if its address is malformed.
    pub(super) fn choose(
        &mut self,
        cx: &mut Context<'_>,
        node: Option<NodeId>,
        attempt: u8,
    ) -> Option<()> {
        self.endpoint = match node {
            Some(node) => Endpoint::Broker(node),
            None => cx.brokers.candidate(&cx.strings, attempt.into()),
        };
        self.address = cx.brokers.address(&cx.strings, self.endpoint)?;
        self.serve(cx, node);
        Some(())
    }

    /// Offers the connection, which is closed, for the next broker that needs one.
    pub(super) fn stand_by(&self, cx: &mut Context<'_>) {
        cx.brokers.set_peer(self.id, Peer::Spare);
    }

    pub(super) fn begin_turn(&mut self, now: Time) {
        (self.turn_ends_at, self.has_fetched, self.has_produced) = (now + TURN, false, false);
    }

    /// Returns `true` if the connection has to close, since the client has moved on to another cluster.
    pub(super) fn is_obsolete(&self, cx: &Context<'_>) -> bool {
        self.cluster.is_some_and(|id| id != cx.cluster.id())
    }

    /// Serves `node` from now on, if the advertised address is that of the connection.
    pub(super) fn recognize(&mut self, cx: &mut Context<'_>, node: NodeId) {
        if self.advertised == self.address {
            self.endpoint = Endpoint::Broker(node);
            // Batches over two connections would arrive in any order.
            self.serve(
                cx,
                Some(node).filter(|node| !cx.brokers.is_served_by_other(self.id, *node)),
            );
        }
    }

    fn serve(&mut self, cx: &mut Context<'_>, node: Option<NodeId>) {
        self.node = node;
        self.announce(cx, node.map_or(Peer::Unidentified, Peer::Broker));
    }

    pub(super) fn handle_disconnect(&mut self, cx: &mut Context<'_>) {
        self.recovery.handle_disconnect();
        self.cluster = None;
        self.announce(cx, Peer::None);
    }

    fn announce(&self, cx: &mut Context<'_>, peer: Peer) {
        cx.brokers.set_peer(self.id, peer);
        // Other connections may have to refresh metadata now, or may serve this broker.
        cx.wake(Interest::Network);
    }
}
