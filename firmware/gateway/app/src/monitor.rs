//! Tells the operator about the uplink, the load, and settings that are too low.

use crate::log;
use crate::schedule::{Ms, Schedule, State};
use crate::settings::{CONNECTIONS, FIRST_PORT, HOST, SOCKETS};
use core::net::Ipv4Addr;
use embassy_net::Stack;
use embassy_time::Timer;
use smoltcp::wire::EthernetAddress;

const STATUS_INTERVAL: Ms = 60_000;
/// The silence that suggests an outage. A handshake and a login on a satellite link take less.
const OUTAGE: Ms = 20_000;
/// The number of waiting clients with which each request is late by several round trips.
const LONG_QUEUE: usize = 4 * CONNECTIONS;
/// The time within which a response shows that clients do not just wait for the uplink.
const RECENTLY: Ms = 1_000;
/// The start of the MACs that QEMU gives. It forwards ports, so clients reach the gateway at an address of the computer.
const QEMU: [u8; 3] = [0x52, 0x54, 0];

pub struct Monitor {
    /// The number of sockets with a client.
    pub clients: usize,
    /// The time of the last bytes from any broker.
    responded_at: Ms,
    pub is_uplink_down: bool,
    /// For each connection, `true` if TCP has acknowledged all its bytes. A late response is then no sign of an outage.
    pub is_acknowledged: [bool; CONNECTIONS],
    request_bytes: u64,
    response_bytes: u64,
    refusals: u64,
    unserved_clients: u64,
    handshakes: u64,
    /// A bit for the port of each broker that clients have used since the last status.
    brokers: u64,
    /// The number of connections that have gone to another broker since the last status.
    moves: usize,
}

/// Logs each address that the gateway gets, and warns while `host` sends clients elsewhere.
#[embassy_executor::task]
pub async fn announce(network: Stack<'static>, mac: EthernetAddress) {
    let host = HOST.parse::<Ipv4Addr>().ok().filter(|_| !mac.0.starts_with(&QEMU));
    let mut last = None;
    loop {
        if let Some(subnet) = network.config_v4().map(|config| config.address) {
            if last != Some(subnet) {
                let [a, b, c, d, e, f] = mac.0;
                log::info(format_args!(
                    "the gateway has the address {subnet} and the MAC {a:02x}:{b:02x}:{c:02x}:{d:02x}:{e:02x}:{f:02x}"
                ));
            }
            if last.replace(subnet).is_none() {
                log::info(format_args!("clients can connect to {HOST}:{FIRST_PORT}"));
            }
            let own = subnet.address();
            if host.is_some_and(|host| host != own) {
                log::warn(format_args!(
                    "`host` is {HOST}, but the gateway has {own}; correct `host` or the DHCP reservation, unless that address leads here"
                ));
            }
        }
        // `wait_config_up` has room for one task, which the board may need.
        Timer::after_millis(100).await;
    }
}

impl Monitor {
    pub const fn new() -> Self {
        Self {
            clients: 0,
            responded_at: 0,
            is_uplink_down: false,
            is_acknowledged: [false; _],
            request_bytes: 0,
            response_bytes: 0,
            refusals: 0,
            unserved_clients: 0,
            handshakes: 0,
            brokers: 0,
            moves: 0,
        }
    }

    pub fn handle_request(&mut self, port: u16) {
        // The build allows at most 64 brokers.
        if let Some(broker) = (port - FIRST_PORT).checked_sub(1) {
            self.brokers |= 1 << broker;
        }
    }

    /// Counts a TCP connection to a broker, whatever becomes of its TLS handshake and its login.
    pub fn handle_handshake(&mut self) {
        self.handshakes += 1;
    }

    pub fn handle_move(&mut self) {
        self.moves += 1;
    }

    pub fn handle_request_bytes(&mut self, len: usize) {
        self.request_bytes += len as u64;
    }

    pub fn handle_response_bytes(&mut self, len: usize) {
        self.response_bytes += len as u64;
    }

    /// Notes that a broker has responded.
    pub fn handle_response(&mut self, now: Ms) {
        self.responded_at = now;
        if self.is_uplink_down {
            self.is_uplink_down = false;
            log::info(format_args!("the uplink is back"));
        }
    }

    pub fn handle_refusal(&mut self) {
        self.refusals += 1;
    }

    /// Counts a client that is turned away because no connection to its broker opens.
    pub fn handle_unserved_client(&mut self) {
        self.unserved_clients += 1;
    }

    /// Notes that no broker can be reached. The failed attempts have logged why.
    pub fn handle_outage(&mut self) {
        self.is_uplink_down = true;
    }

    /// Logs what is due after a tick.
    pub fn report(&mut self, schedule: &Schedule<SOCKETS, CONNECTIONS>, lacks_sockets: bool) {
        let quiet = schedule.now() - self.responded_at;
        for index in (0..CONNECTIONS).filter(|index| schedule.lateness(*index) >= OUTAGE) {
            if self.is_acknowledged[index] && schedule.state(index) == State::Open {
                log::warn(format_args!(
                    "a broker delays a response and those behind it; it may be throttling, or waiting for a replica"
                ));
            } else if quiet >= OUTAGE {
                self.is_uplink_down = true;
                log::warn(format_args!(
                    "no broker responds; the uplink may be down, or a router has forgotten the connections"
                ));
            }
        }
        if lacks_sockets && quiet <= RECENTLY {
            log::warn(format_args!(
                "clients wait, since all {SOCKETS} sockets are busy; raise `sockets`"
            ));
        }
        if schedule.are_joins_stuck() && !self.is_uplink_down {
            log::warn(format_args!(
                "only {} consumers can join their groups at a time; raise `connections` above the members of all groups together",
                CONNECTIONS - 1
            ));
        }
        if schedule.now().is_multiple_of(STATUS_INTERVAL) {
            if schedule.waiting().len() > LONG_QUEUE && quiet <= RECENTLY {
                log::warn(format_args!(
                    "many clients wait for a turn; raise `connections`, unless the link is full"
                ));
            }
            let brokers = core::mem::take(&mut self.brokers).count_ones() as usize;
            if core::mem::take(&mut self.moves) > CONNECTIONS && brokers >= CONNECTIONS {
                log::warn(format_args!(
                    "connections keep changing brokers, which costs handshakes; raise `connections` above {brokers}"
                ));
            }
            log::info(format_args!(
                "clients: {} of {SOCKETS}, waiting: {}, connections: {} of {CONNECTIONS}, bytes sent: {}, bytes received: {}, \
                requests refused: {}, clients turned away: {}, handshakes: {}",
                self.clients,
                schedule.waiting().len(),
                schedule.count_in(State::Open),
                self.request_bytes,
                self.response_bytes,
                self.refusals,
                self.unserved_clients,
                self.handshakes,
            ));
        }
    }
}
