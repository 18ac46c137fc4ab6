//! The event loop: it lets time pass, moves requests from the network to their handlers, and applies faults.

use crate::complaints::{Attempt, Reason};
use crate::connection::Connection;
use crate::faults::{Effect, Fault, Faults, Hit};
use crate::network::{Link, Network, Side};
use crate::requests::{self, Outcome, Pending};
use crate::settings::Settings;
use crate::state::State;
use crate::time::Time;
use crate::traffic::Traffic;
use kafka_codec::{ApiKey, ErrorCode};
use std::collections::BTreeMap;
use std::io::{self, ErrorKind};

#[derive(Debug)]
pub(crate) struct Simulation {
    state: State,
    network: Network,
    /// The connections that brokers have not closed, by id.
    connections: BTreeMap<u64, Connection>,
    faults: Faults,
    traffic: Traffic,
    requests: BTreeMap<ApiKey, u64>,
    /// Rises whenever the state may have changed. Requests that wait are tried again only then.
    revision: u64,
    /// The revision that all requests that wait have seen.
    settled_revision: u64,
}

impl Simulation {
    pub(crate) fn new(settings: Settings) -> Self {
        Self {
            network: Network::new(settings.latency),
            state: State::new(settings),
            connections: BTreeMap::new(),
            faults: Faults::default(),
            traffic: Traffic::default(),
            requests: BTreeMap::new(),
            revision: 0,
            settled_revision: 0,
        }
    }

    pub(crate) const fn state(&self) -> &State {
        &self.state
    }

    /// Returns the state for a change. Requests that wait see it at the next event, within a second.
    pub(crate) const fn state_mut(&mut self) -> &mut State {
        self.revision += 1;
        &mut self.state
    }

    pub(crate) fn plan(&mut self, faults: impl IntoIterator<Item = Fault>) {
        self.faults.plan(faults);
    }

    pub(crate) fn clear_faults(&mut self) {
        self.faults = Faults::default();
    }

    pub(crate) fn faults(&self) -> &[Fault] {
        self.faults.planned()
    }

    pub(crate) const fn traffic(&self) -> Traffic {
        self.traffic
    }

    pub(crate) fn requests(&self, api: ApiKey) -> u64 {
        self.requests.get(&api).copied().unwrap_or_default()
    }

    pub(crate) fn set_link(&mut self, link: Link) {
        self.network.set_link(link, self.now());
    }

    pub(crate) fn set_online(&mut self, is_online: bool) {
        self.network.set_online(is_online, self.now());
    }
}

/// Time.
impl Simulation {
    pub(crate) const fn now(&self) -> Time {
        self.state.now()
    }

    pub(crate) fn advance_to(&mut self, end: Time) {
        while self.now() < end {
            self.step(end);
        }
    }

    /// Advances to the next event and processes it, or advances to `end` if that comes first.
    pub(crate) fn step(&mut self, end: Time) {
        let event = self.next_event().filter(|time| *time <= end);
        self.state.advance_to(event.unwrap_or(end));
        if event.is_some() {
            if self.state.tick() {
                self.revision += 1;
            }
            self.network.transmit(self.now());
            self.settle();
        }
    }

    pub(crate) fn next_event(&self) -> Option<Time> {
        let (now, clock) = (self.now(), self.state.clock());
        let max_idle = self.state.apis.max_idle();
        let idle = self.connections.values().filter_map(|own| own.idle_at(max_idle)).min();
        let events = [
            self.state.next_event(),
            self.network.next_event(now),
            self.connections.values().filter_map(Connection::deadline).min(),
            idle.map(|time| clock.next_check(time)),
            (self.revision != self.settled_revision).then(|| clock.next_check(now)),
        ];
        events.into_iter().flatten().min()
    }
}

/// The clients' ends of connections.
impl Simulation {
    /// Connects, and lets the time pass that a failure takes.
    pub(crate) fn connect(&mut self, address: &str) -> io::Result<u64> {
        self.open(address).inspect_err(|_| {
            self.advance_to(self.now() + self.network.refusal_time());
            self.note_refusal(address);
        })
    }

    pub(crate) fn try_connect(&mut self, address: &str) -> io::Result<u64> {
        self.open(address).inspect_err(|_| self.note_refusal(address))
    }

    fn open(&mut self, address: &str) -> io::Result<u64> {
        if self.network.is_offline() {
            return Err(ErrorKind::NetworkUnreachable.into());
        }
        let node = self.state.brokers.dial(address).ok_or(ErrorKind::ConnectionRefused)?;
        let (id, now) = (self.state.next_id(), self.now());
        self.network.open(id, now);
        self.connections.insert(id, Connection::new(id, node, now));
        self.traffic.connections += 1;
        self.traffic.open_connections += 1;
        Ok(id)
    }

    fn note_refusal(&mut self, address: &str) {
        self.traffic.refused_connections += 1;
        let attempt = || Attempt::Connect { address: address.into() };
        self.state.complaints.note_result(self.now(), 0, ErrorCode::NetworkException, attempt);
    }

    pub(crate) fn send(&mut self, id: u64, bytes: &[u8]) {
        self.traffic.bytes_sent += bytes.len() as u64;
        self.network.write(id, Side::Client, bytes.to_vec(), self.now());
        self.settle();
    }

    /// Reads bytes that have arrived. Returns `None` if there are none, and 0 at the end of the connection.
    pub(crate) fn receive(&mut self, id: u64, buffer: &mut [u8]) -> Option<usize> {
        let len = self.network.read_response(id, self.now(), buffer)?;
        self.traffic.bytes_received += len as u64;
        Some(len)
    }

    pub(crate) fn is_readable(&self, id: u64) -> bool {
        self.network.socket(id).is_readable(self.now())
    }

    pub(crate) fn disconnect(&mut self, id: u64) {
        self.traffic.open_connections -= 1;
        self.network.close(id, Side::Client, self.now());
        self.serve(id);
    }
}

/// The brokers' ends of connections.
impl Simulation {
    /// Processes requests until only those are left that have to wait.
    pub(crate) fn settle(&mut self) {
        loop {
            self.settled_revision = self.revision;
            let mut from = 0;
            while let Some((&id, _)) = self.connections.range(from..).next() {
                self.serve(id);
                from = id + 1;
            }
            if self.settled_revision == self.revision {
                break;
            }
        }
    }

    /// Processes the requests of a connection until one has to wait. Closes it if it is idle or the client has left.
    fn serve(&mut self, id: u64) {
        let now = self.now();
        let Some(connection) = self.connections.get_mut(&id) else { return };
        self.network.read_requests(id, now, |bytes| connection.receive(bytes));
        let socket = self.network.socket(id);
        let has_client_left = socket.has_client_left(now);
        if socket.is_transferring() {
            connection.keep_alive(now);
        }
        if connection.idle_at(self.state.apis.max_idle()).is_some_and(|time| time <= now) {
            if !socket.is_abandoned() && !connection.owes_response() {
                self.state.complaints.add(now, id, Reason::LeftOpen);
            }
            return self.cut(id);
        }
        while let Some(request) = self.due_request(id) {
            self.process(request);
        }
        if has_client_left && self.connections.get_mut(&id).is_some_and(Connection::drain) {
            self.cut(id);
        }
    }

    /// Returns the request of a connection that can be processed now.
    fn due_request(&mut self, id: u64) -> Option<Pending> {
        let (now, max_len) = (self.now(), self.state.apis.max_request());
        match self.connections.get_mut(&id)?.next_request(self.network.socket(id), max_len, now) {
            Ok(Some(request)) => self.admit(request),
            Ok(None) => {}
            Err(_) => self.cut(id),
        }
        self.connections.get_mut(&id)?.take_due(now, self.revision)
    }

    /// Counts a new request, and applies the faults that come before its processing.
    fn admit(&mut self, mut request: Pending) {
        let (api, node) = (request.api(), request.origin().node);
        self.traffic.requests += 1;
        *self.requests.entry(api).or_default() += 1;
        if let Some(fault) = self.faults.hit(api, node, self.now()) {
            request.set_fault(fault);
            if matches!(
                fault.effect,
                Effect::Restart | Effect::Lag | Effect::Isolate | Effect::MoveLeaders
            ) {
                self.strike(node, fault);
            }
        }
        self.park(request);
    }

    fn park(&mut self, request: Pending) {
        if let Some(connection) = self.connections.get_mut(&request.origin().connection) {
            connection.park(request);
        }
    }

    fn process(&mut self, mut request: Pending) {
        let id = request.origin().connection;
        if !request.has_started() && requests::can_end_waits(request.api()) {
            self.revision += 1;
        }
        let is_abandoned = self.network.socket(id).is_abandoned();
        let outcome = match request.effect() {
            Some(Effect::CutRequest) => Outcome::Close,
            Some(Effect::Silence) => Outcome::Silence,
            _ => requests::process(&mut self.state, &mut request, is_abandoned),
        };
        match outcome {
            Outcome::Answer(response) => self.respond(&request, response),
            Outcome::Close => self.cut(id),
            Outcome::Silence => self.connections.get_mut(&id).expect("is open").silence(),
            Outcome::Wait(wait, deadline) => {
                request.suspend(wait, deadline, self.revision);
                self.park(request);
            }
        }
    }

    /// Sends a response, unless a fault prevents that.
    fn respond(&mut self, request: &Pending, mut response: Vec<u8>) {
        let (origin, now) = (request.origin(), self.now());
        if let Some(connection) = self.connections.get_mut(&origin.connection) {
            connection.mute(now + request.throttle());
        }
        match request.fault() {
            Some(fault @ Hit { effect: Effect::Crash, .. }) => self.strike(origin.node, fault),
            Some(Hit { effect: Effect::CutResponse(len), .. }) => {
                response.truncate(len);
                self.network.write(origin.connection, Side::Broker, response, now);
                self.cut(origin.connection);
            }
            _ => self.network.write(origin.connection, Side::Broker, response, now),
        }
    }

    /// Applies a fault to a broker.
    pub(crate) fn strike(&mut self, node: i32, fault: Hit) {
        self.state_mut().strike(node, fault);
        if !self.state.brokers.is_reachable(node) {
            self.cut_broker(node);
        }
    }

    /// Closes all connections of a broker.
    pub(crate) fn cut_broker(&mut self, node: i32) {
        let own = self.connections.iter().filter(|(_, connection)| connection.node() == node);
        let ids: Vec<u64> = own.map(|(id, _)| *id).collect();
        ids.into_iter().for_each(|id| self.cut(id));
    }

    /// Closes a connection. The client still gets the responses that were sent before.
    fn cut(&mut self, id: u64) {
        self.connections.remove(&id);
        self.state.sasl.forget(id);
        self.network.close(id, Side::Broker, self.now());
    }
}
