//! The link to the cloud, with its NAT.

use super::{is_lost, parse_tcp};
use crate::clock::now;
use crate::setup::Setup;
use std::collections::{BTreeSet, VecDeque};
use std::net::Ipv4Addr;

/// The time for which the modem queues packets before it drops further ones.
const MAX_QUEUE_US: u64 = 5_000_000;

pub struct Link {
    setup: Setup,
    upward: Direction,
    downward: Direction,
    /// The local ends of the connections that the NAT knows.
    flows: BTreeSet<(Ipv4Addr, u16)>,
    is_down: bool,
    /// The bytes of all IP packets on the link.
    pub bytes: u64,
    /// The number of connections that have crossed the link.
    pub connections: u64,
}

#[derive(Default)]
struct Direction {
    /// The packets, each with the millisecond of its arrival.
    packets: VecDeque<(u64, Vec<u8>)>,
    busy_until_us: u64,
}

impl Link {
    pub(super) fn new(setup: Setup) -> Self {
        let (upward, downward, flows) = Default::default();
        Self { setup, upward, downward, flows, is_down: false, bytes: 0, connections: 0 }
    }

    /// Lets the NAT forget all connections. It drops their packets, and tells neither side.
    pub fn forget(&mut self) {
        self.flows.clear();
    }

    /// Begins or ends an outage, in which the NAT forgets.
    pub fn set_down(&mut self, is_down: bool) {
        self.is_down = is_down;
        if is_down {
            self.forget();
        }
    }

    /// Begins or ends a fade, in which all packets are lost but the connections survive.
    pub fn set_faded(&mut self, is_faded: bool) {
        self.is_down = is_faded;
    }

    /// Takes a packet for the cloud. Returns its port if it opens a connection.
    pub(super) fn send_up(&mut self, packet: Vec<u8>) -> Option<u16> {
        let port = self.open_flow(&packet);
        self.cross(packet, |link| &mut link.upward);
        port
    }

    pub(super) fn send_down(&mut self, packet: Vec<u8>) {
        self.cross(packet, |link| &mut link.downward);
    }

    pub(super) fn arrival_at_cloud(&mut self) -> Option<Vec<u8>> {
        self.upward.arrival()
    }

    pub(super) fn arrival_at_site(&mut self) -> Option<Vec<u8>> {
        self.downward.arrival()
    }

    pub(super) fn next_arrival(&self) -> u64 {
        let firsts = [&self.upward, &self.downward].map(|direction| direction.packets.front());
        firsts.iter().flatten().map(|(time, _)| *time).min().unwrap_or(u64::MAX)
    }

    fn open_flow(&mut self, packet: &[u8]) -> Option<u16> {
        let (ip, tcp) = parse_tcp(packet)?;
        let is_new =
            !self.is_down && tcp.syn() && self.flows.insert((ip.src_addr(), tcp.src_port()));
        self.connections += u64::from(is_new);
        is_new.then(|| tcp.dst_port())
    }

    fn cross(&mut self, packet: Vec<u8>, direction: fn(&mut Self) -> &mut Direction) {
        let is_known = parse_tcp(&packet).is_none_or(|(ip, tcp)| {
            [(ip.src_addr(), tcp.src_port()), (ip.dst_addr(), tcp.dst_port())]
                .iter()
                .any(|end| self.flows.contains(end))
        });
        let Setup { round_trip_ms, rate, loss_per_mille, mtu, .. } = self.setup;
        // smoltcp forbids fragments, and ignores the ICMP message about a packet that is too long.
        if self.is_down || !is_known || packet.len() > mtu || is_lost(loss_per_mille) {
            return;
        }
        self.bytes += packet.len() as u64;
        let (direction, now_us) = (direction(self), 1_000 * now());
        if direction.busy_until_us < now_us + MAX_QUEUE_US {
            let duration_us = (1_000_000 * packet.len() as u64).checked_div(rate).unwrap_or(0);
            direction.busy_until_us = direction.busy_until_us.max(now_us) + duration_us;
            direction
                .packets
                .push_back((direction.busy_until_us / 1_000 + round_trip_ms / 2, packet));
        }
    }
}

impl Direction {
    fn arrival(&mut self) -> Option<Vec<u8>> {
        self.packets.pop_front_if(|(time, _)| *time <= now()).map(|(_, packet)| packet)
    }
}
