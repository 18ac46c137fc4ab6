//! The clients that wait for a socket, and those that have one.

use super::Ends;
use super::segment::{Frame, Host, Syn, arp_sender, introduction};
use embassy_time::{Duration, Instant};
use heapless::Vec;
use smoltcp::config::IFACE_NEIGHBOR_CACHE_COUNT;
use smoltcp::wire::EthernetAddress;

/// The number of SYNs that can wait. Further ones are dropped, and their clients repeat them.
pub const BACKLOG: usize = 32;
/// The time after which a SYN that is not repeated is forgotten, since its client has probably given up.
const SYN_LIFETIME: Duration = Duration::from_secs(20);
/// The wait after which a client can get the socket of a busy one.
const OVERDUE: Duration = Duration::from_secs(2);
/// The time for which a SYN after another segment of its connection is a duplicate. No device restarts faster.
const MIN_RESTART: Duration = Duration::from_millis(500);

pub struct State<const N: usize> {
    /// The clients that wait for a socket, oldest first. The first may be in its handshake.
    backlog: Vec<Waiter, BACKLOG>,
    stage: Stage,
    /// The clients that have a socket, oldest first. One that has restarted can be here twice.
    connections: Vec<Connection, N>,
    /// The gateway's own MAC and address, which the newest connection's SYN has named.
    own: Option<Host>,
    /// The number of connections whose clients have been introduced again since the stack has last cached a neighbour. A
    /// passing crowd would otherwise push the silent ones out of its cache.
    reintroduced: usize,
    /// For each connection that could make room, the time at which it became idle.
    idle: Vec<Instant, N>,
    /// The number of connections that are making room, and are not closed yet.
    leaving: usize,
}

struct Waiter {
    syn: Syn,
    /// The time of the first transmission.
    since: Instant,
    /// The time of the last repetition.
    seen: Instant,
}

/// The progress of the one socket that accepts at a time.
#[derive(Clone, Copy, PartialEq)]
enum Stage {
    NoSocket,
    NoClient,
    /// The socket listens for the oldest client, so the stack gets an [`introduction`] next.
    Chosen {
        max_segment_len: u16,
    },
    /// The stack gets the SYN next.
    Introduced {
        max_segment_len: u16,
    },
    Passed,
}

struct Connection {
    client: Ends,
    mac: EthernetAddress,
    /// The low bits of the time of the client's last segment, in milliseconds.
    heard_ms: u32,
    /// `true` if that segment was an RST. The socket's task may not notice that before its broker responds.
    is_reset: bool,
}

/// The fate of a SYN.
#[derive(PartialEq)]
pub enum Admission {
    /// It waits in the backlog, or is dropped.
    Taken,
    /// Its ports have a connection. Either it is a late duplicate, or the client has restarted.
    Conflict,
}

impl<const N: usize> State<N> {
    pub const fn new() -> Self {
        Self {
            backlog: Vec::new(),
            stage: Stage::NoSocket,
            connections: Vec::new(),
            own: None,
            reintroduced: 0,
            idle: Vec::new(),
            leaving: 0,
        }
    }

    /// Takes any frame of the driver.
    pub fn handle_frame(&mut self, frame: &[u8]) {
        if let Some(sender) = self.own.and_then(|own| arp_sender(frame, own)) {
            self.handle_neighbour(sender);
        }
    }

    /// Takes a neighbour that the stack puts into its cache. Its address may have belonged to another device.
    fn handle_neighbour(&mut self, neighbour: Host) {
        self.reintroduced = 0;
        for connection in &mut self.connections {
            if *connection.client.address.ip() == neighbour.address {
                connection.mac = neighbour.mac;
            }
        }
    }

    pub fn handle_syn(&mut self, syn: Syn) -> Admission {
        // A duplicate would give the connection a second socket, which resets it.
        if let Some(open) = self.connections.iter().find(|it| it.is_open(syn.client)) {
            return if open.silence() < MIN_RESTART {
                Admission::Taken
            } else {
                Admission::Conflict
            };
        }
        self.forget_old_syns();
        let now = Instant::now();
        match self.backlog.iter_mut().find(|waiter| waiter.syn.client == syn.client) {
            Some(waiter) => *waiter = Waiter { syn, since: waiter.since, seen: now },
            None => _ = self.backlog.push(Waiter { syn, since: now, seen: now }),
        }
        Admission::Taken
    }

    /// Takes any other segment.
    pub fn handle_segment(&mut self, client: Ends, is_reset: bool) {
        if let Some(connection) = self.connections.iter_mut().rfind(|it| it.client == client) {
            connection.heard_ms = now_ms();
            connection.is_reset = is_reset;
        }
    }

    /// Returns `true` if the caller's socket is the one for the next client.
    pub fn begin_accepting(&mut self) -> bool {
        let is_first = self.stage == Stage::NoSocket;
        if is_first {
            self.stage = Stage::NoClient;
        }
        is_first
    }

    /// Chooses the client for that socket.
    pub fn next_client(&mut self, max_segment_len: u16) -> Option<Ends> {
        self.forget_old_syns();
        let syn = self.backlog.first()?.syn;
        self.stage = Stage::Chosen { max_segment_len };
        self.handle_neighbour(syn.sender());
        Some(syn.client)
    }

    pub fn is_frame_due(&self) -> bool {
        self.next_to_reintroduce().is_some()
            || matches!(self.stage, Stage::Chosen { .. } | Stage::Introduced { .. })
    }

    /// Returns the frame that is due for the stack.
    pub fn next_frame(&mut self) -> Option<Frame> {
        if let Some(&Connection { client, mac, .. }) = self.next_to_reintroduce() {
            self.reintroduced += 1;
            return Some(introduction(Host { mac, address: *client.address.ip() }, self.own?));
        }
        let syn = self.backlog.first()?.syn;
        match self.stage {
            Stage::Chosen { max_segment_len } => {
                self.stage = Stage::Introduced { max_segment_len };
                Some(introduction(syn.sender(), syn.own))
            }
            Stage::Introduced { max_segment_len } => {
                self.stage = Stage::Passed;
                Some(syn.frame(max_segment_len))
            }
            _ => None,
        }
    }

    pub fn handle_handshake(&mut self, client: Ends, is_connected: bool) {
        self.stage = if is_connected { Stage::NoSocket } else { Stage::NoClient };
        // The chosen client has stayed first in the backlog.
        if is_connected && let Some(&Waiter { syn, .. }) = self.backlog.first() {
            self.own = Some(syn.own);
            let mac = syn.sender().mac;
            let connection = Connection { client, mac, heard_ms: now_ms(), is_reset: false };
            let result = self.connections.push(connection);
            debug_assert!(result.is_ok(), "the door has more than N sockets");
        }
        self.backlog.retain(|waiter| waiter.syn.client != client);
    }

    pub fn handle_close(&mut self, client: Ends) {
        if let Some(index) = self.connections.iter().position(|it| it.client == client) {
            self.connections.remove(index);
        }
        self.leaving = self.leaving.saturating_sub(1);
    }

    /// Returns `true` if a client has neither reset its connection nor sent anything for `time`.
    pub fn is_silent(&self, client: Ends, time: Duration) -> bool {
        self.connections.iter().any(|it| it.is_open(client) && it.silence() >= time)
    }

    pub fn add_idle(&mut self, since: Instant) {
        let result = self.idle.push(since);
        debug_assert!(result.is_ok(), "the door has more than N sockets");
    }

    pub fn remove_idle(&mut self, since: Instant) {
        if let Some(index) = self.idle.iter().position(|other| *other == since) {
            self.idle.swap_remove(index);
        }
    }

    /// Returns `true` if the connection that is idle `since` this time has to make room, and counts it as leaving.
    pub fn try_leave_idle(&mut self, since: Instant) -> bool {
        let is_next = self.shortage() > 0 && self.idle.iter().all(|other| since <= *other);
        self.leaving += usize::from(is_next);
        is_next
    }

    /// Returns `true` if a busy connection has to make room, and counts it as leaving.
    pub fn try_leave_busy(&mut self) -> bool {
        let is_needed = self.is_anyone_overdue();
        self.leaving += usize::from(is_needed);
        is_needed
    }

    pub fn is_anyone_overdue(&mut self) -> bool {
        let shortage = self.shortage();
        self.backlog.iter().rev().take(shortage).any(|waiter| waiter.since.elapsed() >= OVERDUE)
    }

    fn next_to_reintroduce(&self) -> Option<&Connection> {
        // In a smaller cache, the clients would push out the router and the brokers.
        self.connections.get(self.reintroduced).filter(|_| 2 * N <= IFACE_NEIGHBOR_CACHE_COUNT)
    }

    /// Returns the number of clients for which no socket is free or about to be.
    fn shortage(&mut self) -> usize {
        self.forget_old_syns();
        (self.backlog.len() + self.connections.len()).saturating_sub(N + self.leaving)
    }

    fn forget_old_syns(&mut self) {
        let mut is_chosen = !matches!(self.stage, Stage::NoSocket | Stage::NoClient);
        self.backlog.retain(|waiter| {
            core::mem::take(&mut is_chosen) || waiter.seen.elapsed() < SYN_LIFETIME
        });
    }
}

impl Connection {
    fn is_open(&self, client: Ends) -> bool {
        self.client == client && !self.is_reset
    }

    fn silence(&self) -> Duration {
        Duration::from_millis(now_ms().wrapping_sub(self.heard_ms).into())
    }
}

fn now_ms() -> u32 {
    Instant::now().as_millis() as u32
}
