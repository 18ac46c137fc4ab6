//! The steps that the relay decides on, and that `serve` carries out.

use super::departure::Waiting;

/// The next thing that `serve` does.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Step {
    /// Write the output for this peer.
    Write(Peer),
    Flush(Peer),
    Read(Wait),
    /// Begin a login with a new mechanism.
    LogIn,
    /// Let other tasks run once.
    Yield,
    /// Give the transport time to deliver the last requests, since the gateway cannot get a response that confirms them.
    Linger,
    /// Drop the connection to the broker.
    Leave(Exit),
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Peer {
    Client,
    Broker,
}

/// A read from both peers.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Wait {
    pub(super) awaited: Awaited,
    /// The time limit. With 0, the read takes only bytes that have arrived.
    pub(super) limit_ms: u32,
    /// `true` if the broker is read. If no response is due, that only notices when it closes the connection.
    pub(super) reads_broker: bool,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Awaited {
    /// More bytes of the client, which can join those that are on their way. It is no fault if none come.
    Glance,
    NextRequest,
    RestOfRequest,
    /// A response from the broker. Bytes from the client interrupt this wait only if the program merges clients. If it does
    /// not, and the client closes its side, the broker has at most this number of milliseconds left to respond.
    Response(u32),
    /// A connection to a broker, or its first response. The client ends this wait only by leaving.
    Broker(Waiting),
}

/// The outcome of one connection to a broker.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Exit {
    /// The client has been served as far as possible.
    Done,
    /// The address has failed before its first response, or has stalled before its list. If `can_retry`, it has got no
    /// request of the client, so another address can take over.
    Failed { can_retry: bool },
    /// The port belongs to another broker, which can take over.
    Redirect,
    /// This address needs a new connection, on which the client's login comes first.
    Reconnect,
    /// The client has left before the first response, and nothing has to be delivered.
    Abandoned,
}
