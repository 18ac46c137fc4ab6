//! Decides when a client loses its socket, and when a connection is dropped: the last rule of the schedule.

use super::{BROKER_TIMEOUT, Kind, Ms, OVERDUE, PENALTY, Requester, SILENCE, Schedule, State};
use crate::cut::Cut;

/// The state of a client's socket.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Conduct {
    Normal,
    /// It has kept its connection waiting for [`OVERDUE`].
    Stalled,
    /// It has closed its side or reset. `has_records` is `true` if its socket may still have some.
    Left {
        has_records: bool,
    },
}

impl<const CLIENTS: usize, const N: usize> Schedule<CLIENTS, N> {
    /// Returns the reason for which a client that waits or has requests in flight loses its socket.
    pub fn client_verdict(&self, client: u8, conduct: Conduct) -> Option<Cut> {
        let Some(index) = self.connection_of(client) else {
            let Requester { address, since, .. } = *self.client(client);
            let is_useless = match conduct {
                // A device that opens a socket for each bad request would otherwise queue handshakes without limit.
                Conduct::Left { .. } if self.departed_suspects.has(address, PENALTY) => true,
                // A request whose client has timed out would only delay the others, until they time out too.
                Conduct::Left { has_records: false } => self.now - since >= OVERDUE,
                _ => false,
            };
            return (is_useless && self.queue.contains(&client)).then_some(Cut::Abandoned);
        };
        let is_behind_download = self.is_download(index) && self.receiver(index) != Some(client);
        match conduct {
            _ if is_behind_download && self.client(client).kind == Kind::Fetch => Some(Cut::Behind),
            Conduct::Stalled if self.has_others(index, client) || self.is_anyone_overdue() => {
                Some(Cut::Stalled)
            }
            Conduct::Left { .. } if self.silence(index) >= SILENCE => Some(Cut::Unanswered),
            _ => None,
        }
    }

    /// Returns the reason for which a connection is dropped.
    pub fn verdict(&self, index: usize) -> Option<Cut> {
        let connection = &self.connections[index];
        let is_unwanted = connection.owners.iter().all(Option::is_none);
        match (connection.state, connection.work()) {
            (State::Wanted, None) => Some(Cut::Moved),
            (State::Wanted, Some(_)) => Some(Cut::LongPoll),
            (_, None) => None,
            // A router may have forgotten this connection. Keeping it would make the remaining ones change brokers all the
            // time, so it is dropped even if no client is overdue.
            _ if is_unwanted && (self.is_download(index) || self.silence(index) >= SILENCE) => {
                Some(Cut::Unwanted)
            }
            _ if !self.is_anyone_overdue() => None,
            _ if self.excess_download() == Some(index) => Some(Cut::Share),
            _ => (self.lateness(index) >= BROKER_TIMEOUT).then_some(Cut::SilentBroker),
        }
    }

    /// Returns `true` if a client with records keeps its socket although the attempt to connect to its broker has failed. If
    /// no other broker responds either, the link may only have faded, and a reset would lose the records with acks 0.
    pub fn outlasts_failure(&self, client: u8) -> bool {
        self.now - self.heard_at >= SILENCE && self.now - self.client(client).since < BROKER_TIMEOUT
    }

    pub fn is_download(&self, index: usize) -> bool {
        self.connections[index].work() == Some(Kind::Download)
    }

    /// Returns the time for which a broker has owed bytes of a handshake or a response. A Fetch's `max_wait_ms` does not count,
    /// and neither does a join, which waits for the group's other members.
    pub fn lateness(&self, index: usize) -> Ms {
        let connection = &self.connections[index];
        let is_owed = connection.work().is_some_and(|kind| kind != Kind::Join);
        if is_owed || connection.state == State::Opening { self.silence(index) } else { 0 }
    }

    /// Returns the connection to drop if there are more downloads than a share allows: the one that has received the fewest
    /// bytes. A connection on which other clients have requests in flight is never chosen.
    fn excess_download(&self) -> Option<usize> {
        let exceeds_share = |address| self.room_for(address, Kind::Download) < 0;
        (0..N)
            .filter(|index| self.is_download(*index))
            .filter(|index| self.connections[*index].owners.iter().skip(1).all(Option::is_none))
            .filter(|index| self.holder(&self.connections[*index]).is_some_and(exceeds_share))
            .min_by_key(|index| self.connections[*index].received)
    }

    fn silence(&self, index: usize) -> Ms {
        let connection = &self.connections[index];
        self.now.saturating_sub(connection.silent_at + connection.wait_ms)
    }

    fn is_anyone_overdue(&self) -> bool {
        self.waiters().any(|it| self.now - it.since >= OVERDUE)
    }
}
