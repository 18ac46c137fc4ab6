//! Decides which client has which connection, and where each connection leads. It does no I/O.
//!
//! 1. Clients get their turns in the order of their requests.
//! 2. No [kind](Kind) of request that can take long has all connections, and an address has a [share] of them.
//! 3. A port gets a connection at once if it has none that will be free soon, and a further one if its clients wait.
//! 4. Within its share, a turn is cut short only if it stands still, and either another client is overdue or its own has left.
//!
//! ```text
//! Closed ─▶ Wanted ─▶ Opening ─▶ Idle ◀─▶ Serving      When a connection ends, it becomes Closed unless it is Wanted.
//!              ▲──for another port──┘
//! ```

mod demand;
mod share;
#[cfg(test)]
mod tests;

use crate::cut::Cut;
use crate::request::Kind;
use core::net::Ipv4Addr;
use demand::Demand;
use heapless::Vec;

/// A time in milliseconds. It advances by ticks, and so stands still while a handshake has the processor.
pub type Ms = u64;

pub const TICK: Ms = 100;
/// The wait after which a client's port gets a further connection, if one can be spared.
const PATIENCE: Ms = 700;
/// The time after which a waiting client is overdue, and a silent turn stands still. It lets TCP retransmit twice.
pub const OVERDUE: Ms = 3_500;
/// The time after which a broker that owes a response counts as silent.
pub const SILENCE: Ms = 10_000;
/// The time after which an idle connection is no longer kept for its port.
const UNUSED: Ms = 30_000;
/// The time for which a silent broker can keep a connection. Producers let it wait for its replicas for up to a minute.
const BROKER_TIMEOUT: Ms = 90_000;
/// The number of DNS queries for which embassy-net has room. Tasks that wait for room wake each other without a pause.
const MAX_OPENING: usize = 4;

/// The turns of up to `CLIENTS` clients on `N` connections. Both are named by their indexes.
pub struct Schedule<const CLIENTS: usize, const N: usize> {
    now: Ms,
    /// The bootstrap port, whose clients can use any connection.
    first_port: u16,
    /// The waiting clients, oldest first.
    queue: Vec<Waiter, CLIENTS>,
    connections: [Connection; N],
    demand: Demand<CLIENTS, N>,
}

#[derive(Clone, Copy)]
struct Waiter {
    client: usize,
    address: Ipv4Addr,
    port: u16,
    kind: Kind,
    since: Ms,
}

#[derive(Clone, Copy)]
struct Connection {
    port: u16,
    state: State,
    /// The time at which the state began.
    since: Ms,
    /// The time at which the state began, or bytes last passed.
    active_at: Ms,
    /// The time for which the turn has kept other addresses waiting, as far as that counts against its [share].
    hindrance: Ms,
    opened_at: Ms,
    /// The time that opening took. A wait is worth another handshake once it is as long as that, on any link and processor.
    cost: Ms,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum State {
    Closed,
    /// Its task has to close what it has, and to connect for the port.
    Wanted,
    Opening,
    Idle,
    Serving {
        client: usize,
        address: Ipv4Addr,
        kind: Kind,
        awaited: Awaited,
    },
}

/// The thing that a turn needs in order to go on.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Awaited {
    /// The client has to send the rest of a request, or to take a response.
    Client,
    /// The broker has to take a request, or to respond.
    Broker,
    /// A Fetch lets the broker wait for records for longer than [`OVERDUE`].
    Records,
    /// The client of such a Fetch has left. The broker may still be silent for the Fetch's wait.
    UnwantedRecords { wait_ms: u32 },
    /// The broker owes a response to a client that has left.
    UnwantedResponse,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Verdict {
    Continue,
    DropClient(Cut),
    DropConnection(Cut),
}

impl<const CLIENTS: usize, const N: usize> Schedule<CLIENTS, N> {
    pub const fn new(first_port: u16) -> Self {
        let closed = Connection {
            port: 0,
            state: State::Closed,
            since: 0,
            active_at: 0,
            hindrance: 0,
            opened_at: 0,
            cost: 0,
        };
        Self {
            now: 0,
            first_port,
            queue: Vec::new(),
            connections: [closed; N],
            demand: Demand::new(),
        }
    }

    pub fn handle_tick(&mut self) {
        self.now += TICK;
        self.count_hindrance();
        if self.is_anyone_overdue() {
            self.demand.handle_shortage(self.now);
        }
        self.dispatch();
    }

    /// Queues a client that neither waits nor has a turn.
    pub fn handle_request(&mut self, client: usize, address: Ipv4Addr, port: u16, kind: Kind) {
        self.demand.handle_request(client, address, port, kind, self.now);
        let result = self.queue.push(Waiter { client, address, port, kind, since: self.now });
        debug_assert!(result.is_ok(), "a client waits only once");
        self.dispatch();
    }

    /// Forgets a client that has no turn.
    pub fn handle_departure(&mut self, client: usize) {
        self.queue.retain(|waiter| waiter.client != client);
        self.demand.handle_departure(client);
    }

    /// Returns the port of a connection that is wanted and can open now, and counts it as opening.
    pub fn begin_opening(&mut self, index: usize) -> Option<u16> {
        if N > MAX_OPENING && self.opening() == MAX_OPENING {
            return None;
        }
        let connection = &mut self.connections[index];
        (connection.state == State::Wanted).then(|| {
            connection.enter(State::Opening, self.now);
            connection.port
        })
    }

    /// Takes a connection that has opened, or whose turn is over.
    pub fn handle_idle(&mut self, index: usize) {
        let connection = &mut self.connections[index];
        if connection.state == State::Opening {
            connection.cost = (self.now - connection.since).clamp(PATIENCE, SILENCE);
            connection.opened_at = self.now;
        }
        connection.enter(State::Idle, self.now);
        self.dispatch();
    }

    /// Notes that bytes have passed, or that nobody owes any.
    pub fn handle_progress(&mut self, index: usize) {
        self.connections[index].active_at = self.now;
    }

    /// Takes the end of a connection. If it was a failed attempt to reach a broker, this calls `turn_away` for the clients
    /// that have waited for it, so that they look for another one.
    pub fn handle_end(&mut self, index: usize, mut turn_away: impl FnMut(usize)) {
        let Connection { port, state, .. } = self.connections[index];
        if state != State::Wanted {
            self.connections[index].enter(State::Closed, self.now);
        }
        if state == State::Opening && self.count_available(port) == 0 {
            self.queue.iter().filter(|it| it.port == port).for_each(|it| turn_away(it.client));
            self.queue.retain(|waiter| waiter.port != port);
        }
        self.dispatch();
    }

    /// Notes what the turn on a connection waits for.
    pub fn handle_wait(&mut self, index: usize, new: Awaited) {
        if let State::Serving { awaited, .. } = &mut self.connections[index].state {
            *awaited = new;
        }
    }

    /// Returns what happens to a connection and its turn.
    pub fn verdict(&self, index: usize) -> Verdict {
        let (kind, awaited) = match self.state(index) {
            State::Serving { kind, awaited, .. } => (kind, awaited),
            State::Wanted => return Verdict::DropConnection(Cut::Moved),
            State::Closed | State::Opening | State::Idle => return Verdict::Continue,
        };
        let silence = self.now - self.connections[index].active_at;
        let hinders = |limit| silence >= limit && self.is_anyone_overdue();
        match awaited {
            Awaited::Client if self.exceeds_share(index) => Verdict::DropClient(Cut::Share),
            _ if self.exceeds_share(index) => Verdict::DropConnection(Cut::Share),
            Awaited::Client if hinders(OVERDUE) => Verdict::DropClient(Cut::Stalled),
            Awaited::Records | Awaited::UnwantedRecords { .. } if hinders(OVERDUE) => {
                Verdict::DropConnection(Cut::LongPoll)
            }
            // Even with nobody overdue, a connection that a router has forgotten makes the others change brokers all the time.
            Awaited::UnwantedResponse if silence >= SILENCE => {
                Verdict::DropConnection(Cut::Unwanted)
            }
            Awaited::UnwantedRecords { wait_ms } if silence >= SILENCE + Ms::from(wait_ms) => {
                Verdict::DropConnection(Cut::Unwanted)
            }
            Awaited::Broker if kind != Kind::Join && hinders(BROKER_TIMEOUT) => {
                Verdict::DropConnection(Cut::SilentBroker)
            }
            _ => Verdict::Continue,
        }
    }

    pub const fn now(&self) -> Ms {
        self.now
    }

    pub const fn state(&self, index: usize) -> State {
        self.connections[index].state
    }

    /// Returns the number of clients that wait for a turn.
    pub fn waiting(&self) -> usize {
        self.queue.len()
    }

    /// Returns `true` if `client` has waited too long for its turn.
    pub fn is_overdue(&self, client: usize) -> bool {
        self.overdue().any(|waiter| waiter.client == client)
    }

    /// Returns the number of open connections.
    pub fn open(&self) -> usize {
        self.count(|it| matches!(it.state, State::Idle | State::Serving { .. }))
    }

    /// Returns the number of connections that are opening.
    pub fn opening(&self) -> usize {
        self.count(|it| it.state == State::Opening)
    }

    /// Returns `true` if there are too few connections to let each Fetch wait at its broker.
    pub fn are_connections_scarce(&self) -> bool {
        self.demand.is_high(self.now)
    }

    /// Returns `true` if more members want to join their groups than can have a connection.
    pub fn are_joins_stuck(&self) -> bool {
        let is_stuck = |it: &Waiter| it.kind == Kind::Join && self.now - it.since >= SILENCE;
        !self.admits(Kind::Join) && self.queue.iter().any(is_stuck)
    }

    /// Returns the longest time for which a broker has been silent without a reason of its own.
    pub fn longest_silence(&self) -> Ms {
        let owing = self.connections.iter().filter(|connection| match connection.state {
            State::Serving { kind, awaited, .. } => {
                kind != Kind::Join && awaited == Awaited::Broker
            }
            state => state == State::Opening,
        });
        owing.map(|connection| self.now - connection.active_at).max().unwrap_or(0)
    }

    /// Gives each waiting client an idle connection, or opens one for it.
    fn dispatch(&mut self) {
        let mut position = 0;
        while let Some(&waiter @ Waiter { client, address, port, kind, .. }) =
            self.queue.get(position)
        {
            if self.admits(kind) && self.is_within_share(waiter) {
                if let Some(index) = self.idle_for(port) {
                    let state = State::Serving { client, address, kind, awaited: Awaited::Broker };
                    self.connections[index].enter(state, self.now);
                    self.queue.remove(position);
                    continue;
                }
                if let Some(index) = self.spare_for(waiter) {
                    self.connections[index].port = port;
                    self.connections[index].enter(State::Wanted, self.now);
                }
            }
            position += 1;
        }
    }

    /// Returns `false` if a request of this kind would take the last connection from the other kinds.
    fn admits(&self, new: Kind) -> bool {
        let same = self.count(|it| matches!(it.state, State::Serving { kind, .. } if kind == new));
        !new.can_take_long() || same + 1 < N
    }

    /// Returns an idle connection for a client of `port`. It prefers the first, so that further ones fall out of use.
    fn idle_for(&self, port: u16) -> Option<usize> {
        let idle = (0..N).filter(|index| self.state(*index) == State::Idle);
        idle.filter(|index| self.serves(&self.connections[*index], port))
            .min_by_key(|index| self.connections[*index].port != port)
    }

    /// Returns the connection to open for a waiting client, if it needs one and one can be spared.
    fn spare_for(&self, waiter: Waiter) -> Option<usize> {
        let has_none = self.count_available(waiter.port) == 0;
        if self.is_opening(waiter.port) || !has_none && self.now - waiter.since < PATIENCE {
            return None;
        }
        let closed = self.connections.iter().position(|it| it.state == State::Closed);
        let idle = self.connections.iter().enumerate().filter(|(_, it)| it.state == State::Idle);
        let spare = idle.filter_map(|(index, it)| {
            let idle_for = self.now - it.since;
            let is_surplus = it.port == self.first_port || self.count_available(it.port) > 1;
            let is_spare = if has_none {
                // A busy connection first works 1.5 times as long as it took to open, or the gateway would mostly shake hands.
                // With a factor of 2, three brokers that share one connection at 200 ms can delay a client by over 10 s.
                is_surplus || idle_for > TICK || self.now - it.opened_at >= it.cost * 3 / 2
            } else {
                idle_for >= if is_surplus { it.cost } else { UNUSED }
            };
            is_spare.then_some((is_surplus, idle_for, index))
        });
        closed.or_else(|| spare.max().map(|(.., index)| index))
    }

    /// Returns the number of connections for a client of `port` that are idle, or will be soon.
    fn count_available(&self, port: u16) -> usize {
        self.count(|it| self.serves(it, port) && it.is_available(self.now))
    }

    fn serves(&self, connection: &Connection, port: u16) -> bool {
        port == connection.port || port == self.first_port
    }

    fn is_opening(&self, port: u16) -> bool {
        self.count(|it| it.port == port && matches!(it.state, State::Wanted | State::Opening)) > 0
    }

    /// Returns `true` if a client has waited too long, and not for a connection that is opening.
    fn is_anyone_overdue(&self) -> bool {
        self.overdue().any(|waiter| !self.is_opening(waiter.port))
    }

    fn overdue(&self) -> impl Iterator<Item = &Waiter> {
        self.queue.iter().take_while(|waiter| self.now - waiter.since >= OVERDUE)
    }

    fn count(&self, condition: impl Fn(&Connection) -> bool) -> usize {
        self.connections.iter().filter(|connection| condition(connection)).count()
    }
}

impl Connection {
    fn enter(&mut self, state: State, now: Ms) {
        self.state = state;
        self.since = now;
        self.active_at = now;
        self.hindrance = 0;
    }

    /// Returns `true` if waiting for this connection is likely to be faster than opening another one.
    fn is_available(&self, now: Ms) -> bool {
        match self.state {
            State::Closed | State::Wanted | State::Opening => false,
            State::Idle => true,
            // A join usually waits for seconds.
            State::Serving { kind: Kind::Join, .. } => false,
            State::Serving { kind, awaited, .. }
                if kind.can_take_long() || awaited == Awaited::Client =>
            {
                now - self.since < self.cost
            }
            State::Serving { .. } => now - self.active_at < SILENCE,
        }
    }
}
