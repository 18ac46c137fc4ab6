//! The calls of a driver that writes while it awaits responses, and adds connections as brokers need them.

use crate::base::ids::ConnectionId;
use crate::client::Client;
use crate::client::session::{Session, Socket, until};
use crate::cluster::brokers::Peer;

impl Session {
    /// Returns the time until a request becomes due that may follow those in flight, such as a batch at the end of its linger.
    ///
    /// During a read, the driver polls again at that time, and whenever there is work for the network.
    pub(crate) fn next_write_in(&self, client: &Client<'_>) -> u32 {
        match self.connection.can_send(client.cx.now(), true) {
            true => until(client, self.schedule(client).wake_at()),
            false => u32::MAX,
        }
    }

    /// Returns `true` if this connection is in use, another broker has work, and no connection is ready for that.
    pub(crate) fn needs_another(&self, client: &Client<'_>) -> bool {
        !matches!(self.socket, Socket::Closed { .. })
            && !self.route.is_for_group()
            && !client.cx.brokers.has_spare_connection()
            && self.schedule(client).next_broker().is_some()
    }

    /// Offers a new connection before its first poll, so that no other one leaves its broker meanwhile.
    pub(crate) fn stand_by(client: &mut Client<'_>, id: ConnectionId) {
        client.cx.brokers.set_peer(id, Peer::Spare);
    }

    /// Makes this the connection to the coordinator. Heartbeats then never wait for a quota, and records never for a rebalance.
    pub(crate) fn reserve_for_group(&mut self, client: &mut Client<'_>) {
        self.route.reserve_for_group();
        client.has_group_connection = true;
    }
}
