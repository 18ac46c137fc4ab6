//! Kafka's messages in captured network traffic.
//!
//! [`Packets`] finds the packets in the bytes of a capture. [`Traffic`] takes them out of tunnels, puts the TCP streams
//! together, finds the messages in them, and pairs responses with their requests. Nothing here reads files, prints or
//! knows the time, so it also runs in a browser.
//!
//! ```
//! use kafka_codec_cli::traffic::{Event, Packets, Ports, Traffic};
//!
//! # fn main() -> anyhow::Result<()> {
//! # let capture: &[u8] = &[0xd4, 0xc3, 0xb2, 0xa1, 2, 0, 4, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 4, 0, 1, 0, 0, 0];
//! let mut input = capture;
//! let (mut packets, mut traffic) = (Packets::new(), Traffic::new(Ports::default()));
//! while packets.fill(&mut input)? {
//!     while let Some(packet) = packets.next()? {
//!         traffic.read(&packet, &mut |event| {
//!             if let Event::Message(message) = event {
//!                 println!("{} {:?}", message.time, message.ids);
//!             }
//!         });
//!     }
//! }
//! # Ok(())
//! # }
//! ```

mod clients;
mod connection;
mod dialog;
mod filter;
mod fragments;
mod gist;
mod groups;
mod header;
mod json;
mod layers;
mod lines;
mod nat;
mod order;
mod packets;
mod pairs;
mod proxy;
mod search;
mod segment;
mod side;
mod signs;
mod stream;
mod summary;
mod time;
mod topics;
mod undecoded;
mod units;
mod unread;
mod waiting;
mod watch;

pub use filter::{Filter, Selection};
pub use gist::{Context, Fault, Gist, Records};
pub use groups::Groups;
pub use json::MessageJson;
pub use lines::Lines;
pub use packets::{Packet, Packets};
pub use proxy::without_proxy_header;
pub use summary::Summary;
pub use time::{Time, TimeOfDay};
pub use undecoded::Undecoded;
pub use units::{Duration, Size};
pub use unread::Unread;

pub(crate) use segment::data;

use connection::Connection;
use fragments::Fragments;
use gist::Unsure;
use kafka_codec::frame::RequestIds;
use kafka_codec::inspect::{Framing, Subject};
use kafka_codec::schema::MessageSchema;
use kafka_codec::{Mode, Uuid};
use layers::{Content, Layers};
use nat::{Connections, Nat};
use segment::{Route, Segment};
use std::io::Read;
use std::net::SocketAddr;
use topics::Topics;
use undecoded::Reason;
use watch::{Seen, Watch};

/// Finds the messages in packets.
#[derive(Debug)]
pub struct Traffic {
    ports: Ports,
    fragments: Fragments,
    connections: Connections,
    nat: Nat,
    /// The number of connections and their aliases at which those that are over are removed next.
    sweep_at: usize,
    state: State,
    unread: Unread,
}

/// The state that all connections share.
#[derive(Debug, Default)]
struct State {
    topics: Topics,
    unsure: Unsure,
    gist: Gist,
    /// The number of connections that have been shown.
    shown: u32,
    totals: Totals,
}

/// The contents of a capture besides messages.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Totals {
    /// The number of connections with TLS.
    pub tls: u64,
    /// The number of connections with another protocol.
    pub foreign: u64,
    /// The number of bytes that the capture lacks in the streams of Kafka.
    pub lost: u64,
    /// The number of packets whose end was not captured, because of a snap length or a mirror that truncates.
    pub cut: u64,
    /// The number of packets with an unknown type of link.
    pub unknown_links: u64,
}

/// The ports of brokers. Without any, connections of Kafka are found by their content.
#[derive(Clone, Debug, Default)]
pub struct Ports(pub Vec<u16>);

impl Ports {
    fn contains(&self, address: SocketAddr) -> bool {
        self.0.contains(&address.port())
    }

    /// Returns `true` if a connection between these addresses is of interest.
    fn include(&self, addresses: [SocketAddr; 2]) -> bool {
        self.0.is_empty() || addresses.iter().any(|address| self.contains(*address))
    }

    /// Returns the side of the client, if only the other one has such a port.
    fn client_side(&self, addresses: [SocketAddr; 2]) -> Option<usize> {
        match addresses.map(|address| self.contains(address)) {
            [false, true] => Some(0),
            [true, false] => Some(1),
            _ => None,
        }
    }
}

/// Something that was found in the traffic.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub enum Event<'a> {
    /// A message.
    Message(Message<'a>),
    /// Something that is no message.
    Notice(Time, &'a Client, Notice),
}

/// A request or response.
#[derive(Clone, Copy, Debug)]
pub struct Message<'a> {
    /// The time at which its last byte was captured.
    pub time: Time,
    /// The client that has sent or received it.
    pub client: &'a Client,
    /// Tells requests and responses apart.
    pub direction: Direction,
    /// The ids of the request, also for its response. `None` for the raw tokens of a login.
    pub ids: Option<RequestIds>,
    /// The schema of the body. `None` if the API or version is unknown.
    pub schema: Option<&'static MessageSchema>,
    /// The version of the body. It differs from that of the request if a broker does not know the version of an
    /// ApiVersions request.
    pub version: i16,
    /// The size of the message in bytes, without the four bytes of the size itself.
    pub size: usize,
    /// The message with its size and header, as far as it was captured.
    pub frame: &'a [u8],
    /// The body, as far as it was captured.
    pub body: &'a [u8],
    /// The number of bytes at the end of the body that were not captured, or not kept since the message is very large.
    pub missing: usize,
    /// The time since the request in nanoseconds, for a response.
    pub latency: Option<i64>,
    /// `false` for a request that gets no response, which is a Produce request with acks 0.
    pub is_answered: bool,
    /// The subject of the message: its topics, group, errors and more.
    pub gist: &'a Gist,
    /// The names of topics that are known at this message.
    topics: &'a Topics,
}

impl<'a> Message<'a> {
    /// Returns the body for printing, if its schema is known. `shows_secrets` is `true` to print secrets too, instead of
    /// masking them.
    pub fn subject(&self, shows_secrets: bool) -> Option<Subject<'a>> {
        let subject = Subject::new(self.schema?, self.version, Framing::Body, self.body).ok()?;
        let subject = subject.with_mode(Mode::default()).with_metadata(crate::names::METADATA);
        Some(if shows_secrets { subject.with_secrets() } else { subject })
    }

    /// Describes why the message could not be decoded completely.
    pub fn fault(&self) -> Option<String> {
        Some(match Reason::of(self)? {
            Reason::UnknownVersion => "not read: unknown version".to_owned(),
            Reason::UnknownApi => "not read: unknown API".to_owned(),
            Reason::Incomplete => format!("the last {} bytes are missing", self.missing),
            Reason::Malformed => self.gist.malformed?.to_string(),
        })
    }
}

/// The direction of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Direction {
    /// From the client to the broker.
    Request,
    /// From the broker to the client.
    Response,
}

/// The client's side of a connection.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Client {
    /// The number of the connection. Connections are counted from 1, in the order in which they appear in events.
    pub connection: u32,
    /// The address of the client. If the connection begins with a PROXY header, it is the address in that header.
    pub address: SocketAddr,
    /// The address of the broker.
    pub server: SocketAddr,
    /// The id that the client has sent last.
    pub id: Option<String>,
}

/// Something in the traffic that is no message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Notice {
    /// Bytes were passed over, since the place of the next message or its request was unknown.
    Passed {
        /// The direction of the stream.
        direction: Direction,
        /// The number of bytes.
        bytes: u64,
    },
    /// The connection or the capture has ended within a message.
    Unfinished {
        /// The direction of the message.
        direction: Direction,
        /// The number of bytes of the message that are there.
        bytes: u64,
    },
    /// One side has closed the connection.
    Closed {
        /// `true` for the client, `false` for the broker.
        by_client: bool,
        /// The number of requests that wait for a response.
        unanswered: usize,
        /// The first of these requests. `None` if there is none, or if it is the token of a login.
        first: Option<RequestIds>,
    },
    /// The client uses no TLS, but the broker does.
    TlsExpected,
    /// The connection to a broker's port uses TLS, so it cannot be read.
    Tls,
    /// The connection to a broker's port uses another protocol.
    Foreign,
    /// The connection to a broker's port has no message. The capture lacks its start, or it uses another protocol.
    Unrecognized,
    /// The connection to a broker's port has only responses. They cannot be decoded, since only requests name the API.
    Unasked {
        /// The correlation id of the first response.
        correlation_id: i32,
        /// The number of bytes that the broker has sent.
        bytes: u64,
    },
}

impl Notice {
    /// Returns `true` if nothing is wrong. Clients may close a connection at any time.
    pub const fn is_usual(&self) -> bool {
        matches!(self, Self::Closed { by_client: true, .. } | Self::Closed { unanswered: 0, .. })
    }
}

impl Client {
    fn new([address, server]: [SocketAddr; 2]) -> Self {
        Self { connection: 0, address, server, id: None }
    }

    /// Returns the client's id, or `-` if it has none.
    pub fn name(&self) -> &str {
        self.id.as_deref().filter(|id| !id.is_empty()).unwrap_or("-")
    }
}

impl Traffic {
    /// Returns a reader of the traffic of brokers with these ports.
    pub fn new(ports: Ports) -> Self {
        Self {
            ports,
            fragments: Fragments::default(),
            connections: Connections::new(),
            nat: Nat::default(),
            sweep_at: 1_024,
            state: State::default(),
            unread: Unread::default(),
        }
    }

    /// Applies the names that the capture tells late to earlier messages. `capture` is a second reader of it, which is used
    /// only to find the names of `ids`, and of the topic ids in messages.
    pub fn look_ahead(&mut self, capture: Box<dyn Read>, ids: impl Iterator<Item = Uuid>) {
        self.state.topics.look_ahead(capture, self.ports.clone());
        for id in ids {
            self.state.topics.look_up(id);
        }
    }

    /// Reads a packet, and passes what is found to `each`.
    pub fn read(&mut self, packet: &Packet<'_>, each: &mut dyn FnMut(Event<'_>)) {
        match Layers::of(packet) {
            Some(layers) => self.read_layers(layers, packet.time, each),
            None => {
                self.state.totals.unknown_links += 1;
                self.state.totals.cut += u64::from(packet.missing > 0);
            }
        }
    }

    fn read_layers(&mut self, mut layers: Layers<'_>, time: Time, each: &mut dyn FnMut(Event<'_>)) {
        let count = match layers.content() {
            Content::Tcp => match Segment::of(&layers, time) {
                Some(segment) => return self.read_segment(&segment, each),
                None => &mut self.unread.without_tcp,
            },
            Content::Fragment(fragment) => {
                if !layers.is_partial
                    && let Some((bytes, missing)) = self.fragments.add(time, fragment, &layers)
                {
                    self.read_layers(layers.reassembled(&bytes, missing), time, each);
                } else if fragment.offset == 0 {
                    // The others may never come: a capture filter for a port keeps only the first fragment.
                    layers.is_partial = true;
                    self.read_layers(layers, time, each);
                }
                return;
            }
            Content::Encrypted => &mut self.unread.encrypted,
            Content::Other => &mut self.unread.without_tcp,
        };
        if !layers.is_partial {
            *count += 1;
            self.state.totals.cut += u64::from(layers.missing > 0);
        }
    }

    fn read_segment(&mut self, segment: &Segment<'_>, each: &mut dyn FnMut(Event<'_>)) {
        let Self { ports, connections, nat, state, .. } = self;
        if !ports.include([segment.from, segment.to]) {
            self.unread.other_ports += 1;
            return;
        }
        state.totals.cut += u64::from(segment.missing > 0);
        let mut watch = Watch { ports, state, each };
        let Route { addresses: key, from } = nat.route(segment, connections);
        let all = connections.entry(key).or_insert_with(|| Vec::with_capacity(1));
        let index = Connection::find(all, segment, from).unwrap_or_else(|| {
            all.push(Connection::new(key, ports));
            all.len() - 1
        });
        let connection = &mut all[index];
        if connection.is_before(segment, from) {
            std::mem::replace(connection, Connection::new(key, ports)).finish(&mut watch);
        }
        connection.read(segment, from, &mut watch);
        if self.connections.len() + self.nat.len() > self.sweep_at {
            self.sweep(segment.time, each);
        }
    }

    /// Removes the connections that are over.
    fn sweep(&mut self, now: Time, each: &mut dyn FnMut(Event<'_>)) {
        let mut watch = Watch { ports: &self.ports, state: &mut self.state, each };
        self.connections.retain(|_, all| {
            while let Some(index) = all.iter().position(|connection| connection.is_over(now)) {
                all.swap_remove(index).finish(&mut watch);
            }
            !all.is_empty()
        });
        self.nat.sweep(&self.connections);
        self.sweep_at = (self.connections.len() + self.nat.len()) * 2 + 1_024;
    }

    /// Returns the numbers of the packets so far that were not searched for messages.
    pub fn unread(&self) -> Unread {
        self.unread
    }

    /// Reads what is left at the end of the capture. Returns what it contains besides messages.
    pub fn finish(mut self, each: &mut dyn FnMut(Event<'_>)) -> Totals {
        self.finish_connections(each);
        self.state.totals
    }

    fn finish_connections(&mut self, each: &mut dyn FnMut(Event<'_>)) {
        let mut watch = Watch { ports: &self.ports, state: &mut self.state, each };
        let mut connections: Vec<_> = self.connections.drain().flat_map(|(_, all)| all).collect();
        connections.sort_by_key(Connection::last_seen);
        for connection in connections {
            connection.finish(&mut watch);
        }
    }
}
