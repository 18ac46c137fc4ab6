//! The broker that a connection serves.

use crate::base::fingerprint::Fingerprint;
use crate::base::ids::{ConnectionId, Endpoint, NodeId};
use crate::base::time::{NEVER, Time};
use crate::base::wakers::Interest;
use crate::cluster::address::Address;
use crate::cluster::brokers::Peer;
use crate::context::Context;
use crate::outbox::recovery::Recovery;
use crate::producer::sender::request::Lane;
use crate::schedule::Schedule;

/// The broker of a connection, and the state that the parts keep for each connection.
pub(super) struct Route {
    id: ConnectionId,
    endpoint: Endpoint,
    address: Address,
    node: Option<NodeId>,
    /// `true` if the connection is reserved for the coordinator. The other connections take no notice of it.
    #[cfg(feature = "std")]
    is_for_group: bool,
    /// The time at which the connection moves on, if other brokers wait for it. The turn begins once it is set up.
    turn_ends_at: Time,
    /// The time of the consumer's last response in this turn.
    pub(super) fetched_at: Option<Time>,
    /// The client's work counter when the consumer wrote its last request.
    pub(super) work_counter: u32,
    pub(super) lane: Lane,
    /// `true` if the recovery has had the last round trip.
    pub(super) owes_batch: bool,
    /// The cluster that the connection has reached. Until that is known, it only asks for metadata, or names topics by their ids.
    pub(super) cluster: Option<Fingerprint>,
    pub(super) opening: Opening,
    /// The generation of the bootstrap list when the connection was opened.
    generation: u8,
    pub(super) recovery: Recovery,
    /// The address of the broker that a response is describing.
    pub(super) advertised: Address,
}

/// The progress of a connection's first requests, which rely on what the client knew before.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Opening {
    /// The connection relies on nothing, or has had a response.
    None,
    /// No request has been written.
    Pending,
    /// Only batches are in flight. Further requests can join them.
    Producing,
    /// Other requests are in flight too. No batch can join them.
    Asking,
}

/// The next of those requests.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum FirstRequest {
    Produce,
    Metadata,
    Fetch,
}

impl Route {
    pub(super) fn new(id: ConnectionId) -> Self {
        Self {
            id,
            endpoint: Endpoint::Bootstrap(0),
            address: Address::default(),
            node: None,
            #[cfg(feature = "std")]
            is_for_group: false,
            turn_ends_at: NEVER,
            fetched_at: None,
            work_counter: 0,
            lane: Lane::new(id),
            owes_batch: false,
            cluster: None,
            opening: Opening::None,
            generation: 0,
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

    /// Returns the broker whose partitions the connection serves. Without one, it sends neither Produce nor Fetch requests.
    pub(super) fn node(&self) -> Option<NodeId> {
        self.node.filter(|_| !self.is_for_group())
    }

    /// Returns the broker at the other end, if it is known.
    pub(super) fn broker(&self) -> Option<NodeId> {
        self.node
    }

    #[cfg(feature = "std")]
    pub(super) fn reserve_for_group(&mut self) {
        self.is_for_group = true;
    }

    pub(super) fn is_for_group(&self) -> bool {
        #[cfg(feature = "std")]
        return self.is_for_group;
        #[cfg(not(feature = "std"))]
        false
    }

    pub(super) fn turn_ends_at(&self) -> Time {
        self.turn_ends_at
    }

    /// Aims at the next broker with work, or else at any. Returns `None` if the address is malformed.
    pub(super) fn choose(&mut self, cx: &mut Context<'_>, schedule: &Schedule) -> Option<()> {
        self.generation = cx.brokers.generation();
        self.endpoint = cx.brokers.choose(&cx.strings, schedule.next_broker());
        let (host, port) = cx.brokers.address(&cx.strings, self.endpoint)?;
        self.address.clear();
        self.address.push_host(host);
        self.address.set_port(port.into());
        let node = schedule.next_broker().filter(|node| self.endpoint == Endpoint::Broker(*node));
        if let Some(node) = node.and(schedule.next_turn()) {
            cx.brokers.pass_turn(node);
        }
        self.address.is_valid().then(|| self.serve(cx, node))
    }

    /// Offers the connection, which is closed, for the next broker that needs one.
    pub(super) fn stand_by(&self, cx: &mut Context<'_>) {
        self.set_peer(cx, Peer::Spare);
    }

    pub(super) fn begin_turn(&mut self, cx: &mut Context<'_>) {
        let length = if cx.brokers.take_short_turn() { 0 } else { cx.timing.turn() };
        self.turn_ends_at = cx.now() + length;
    }

    /// Returns `true` if the turn is over, and another broker waits for the connection.
    pub(super) fn is_overtime(&self, cx: &Context<'_>, schedule: &Schedule) -> bool {
        cx.now() >= schedule.leave_at(self.turn_ends_at)
    }

    /// Returns `true` once the handshake and the first request after it are complete.
    pub(super) fn is_set_up(&self) -> bool {
        self.turn_ends_at != NEVER
    }

    /// Returns `true` if the consumer has had no response for the length of a turn.
    pub(super) fn owes_fetch(&self, cx: &Context<'_>) -> bool {
        cx.now() >= self.fetched_at.map_or(self.turn_ends_at, |time| time + cx.timing.turn())
    }

    /// Returns `true` if the connection has to close, since the client has moved on to another cluster.
    pub(super) fn is_obsolete(&self, cx: &Context<'_>) -> bool {
        self.cluster.is_some_and(|id| id != cx.cluster.id()) || self.has_old_bootstrap(cx)
    }

    /// Returns `true` if the program has changed the bootstrap list since the last attempt to connect.
    pub(super) fn has_old_bootstrap(&self, cx: &Context<'_>) -> bool {
        self.generation != cx.brokers.generation()
    }

    /// Compares the advertised address of `node` with that of the connection, to find out which broker it has reached.
    pub(super) fn recognize(&mut self, cx: &mut Context<'_>, node: NodeId) {
        match (self.advertised == self.address, self.node) {
            // Batches over two connections would arrive in any order.
            (true, None) if self.is_for_group() || !cx.brokers.is_served(node) => {
                self.endpoint = Endpoint::Broker(node);
                self.serve(cx, Some(node));
            }
            // The broker has moved, and another one has its old address.
            (false, Some(served)) if served == node => self.serve(cx, None),
            _ => {}
        }
    }

    fn serve(&mut self, cx: &mut Context<'_>, node: Option<NodeId>) {
        self.node = node;
        self.announce(cx, node.map_or(Peer::Unidentified, Peer::Broker));
    }

    pub(super) fn handle_disconnect(&mut self, cx: &mut Context<'_>) {
        self.recovery.handle_disconnect();
        (self.cluster, self.node, self.opening) = (None, None, Opening::None);
        (self.turn_ends_at, self.fetched_at) = (NEVER, None);
        self.announce(cx, Peer::None);
    }

    fn announce(&self, cx: &mut Context<'_>, peer: Peer) {
        self.set_peer(cx, peer);
        // Other connections may have to refresh metadata now, or may serve this broker.
        cx.wake(Interest::Network);
    }

    fn set_peer(&self, cx: &mut Context<'_>, peer: Peer) {
        if !self.is_for_group() {
            cx.brokers.set_peer(self.id, peer);
        }
    }
}
