//! The site's switch, its router and the link to the cloud. A node's number is the last byte of its addresses.

use crate::site::{Setup, now};
use embassy_net::driver::{Capabilities, Driver, HardwareAddress, LinkState, RxToken, TxToken};
use smoltcp::wire::{
    ArpOperation, ArpPacket, EthernetFrame, EthernetProtocol, IpProtocol, Ipv4Packet, TcpPacket,
};
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::net::Ipv4Addr;
use std::task::{Context, Waker};

/// The time for which the modem queues packets before it drops further ones.
const MAX_QUEUE_US: u64 = 5_000_000;

pub struct Network {
    setup: Setup,
    /// The node at the far end of the link, whose frames are IP packets.
    pub cloud: u8,
    /// The frames that the switch delivers in the next millisecond, with their senders.
    sent: Vec<(u8, Vec<u8>)>,
    inboxes: BTreeMap<u8, Inbox>,
    upward: Direction,
    downward: Direction,
    /// The local ends of the connections that the router's NAT knows.
    flows: BTreeSet<(Ipv4Addr, u16)>,
    is_down: bool,
    /// The bytes of all IP packets on the link.
    pub bytes: u64,
    /// The number of connections that have crossed the link.
    pub connections: u64,
}

#[derive(Default)]
struct Inbox {
    frames: VecDeque<Vec<u8>>,
    waker: Option<Waker>,
}

#[derive(Default)]
struct Direction {
    /// The packets, each with the millisecond of its arrival.
    packets: VecDeque<(u64, Vec<u8>)>,
    busy_until_us: u64,
}

pub fn address(node: u8) -> Ipv4Addr {
    // Stock clients reach the gateway at the address that it announces, so the site has the addresses of a loopback.
    Ipv4Addr::new(127, 0, 0, node)
}

fn mac(node: u8) -> [u8; 6] {
    [2, 0, 0, 0, 0, node]
}

impl Network {
    pub fn new(setup: Setup, cloud: u8) -> Self {
        let (sent, inboxes, upward, downward, flows) = Default::default();
        Self {
            setup,
            cloud,
            sent,
            inboxes,
            upward,
            downward,
            flows,
            is_down: false,
            bytes: 0,
            connections: 0,
        }
    }

    /// Begins or ends an outage. The NAT forgets all connections in it, and tells neither side.
    pub fn set_down(&mut self, is_down: bool) {
        self.is_down = is_down;
        if is_down {
            self.flows.clear();
        }
    }

    /// Moves the frames of one millisecond, and returns the cloud's port for each new connection that is on its way.
    pub fn step(&mut self) -> Vec<u16> {
        let mut ports = Vec::new();
        for (sender, frame) in std::mem::take(&mut self.sent) {
            if sender == self.cloud {
                self.cross(frame, |network| &mut network.downward);
                continue;
            }
            let ethernet = EthernetFrame::new_unchecked(&frame);
            let receiver = ethernet.dst_addr().0[5];
            if ethernet.ethertype() == EthernetProtocol::Arp {
                self.resolve(sender, frame);
            } else if receiver == self.cloud {
                ports.extend(self.open_flow(ethernet.payload()));
                self.cross(ethernet.payload().into(), |network| &mut network.upward);
            } else {
                self.deliver(receiver, frame);
            }
        }
        while let Some(packet) = self.upward.arrival() {
            self.deliver(self.cloud, packet);
        }
        while let Some(packet) = self.downward.arrival() {
            let node = Ipv4Packet::new_unchecked(&packet).dst_addr().octets()[3];
            self.deliver_from_router(node, EthernetProtocol::Ipv4, &packet);
        }
        ports
    }

    /// Delivers a frame of ARP. The router answers for the cloud.
    fn resolve(&mut self, sender: u8, frame: Vec<u8>) {
        let mut arp =
            ArpPacket::new_unchecked(EthernetFrame::new_unchecked(&frame).payload().to_vec());
        let target = arp.target_protocol_addr()[3];
        if target != self.cloud {
            return self.deliver(target, frame);
        }
        arp.set_operation(ArpOperation::Reply);
        arp.set_source_hardware_addr(&mac(target));
        arp.set_source_protocol_addr(&address(target).octets());
        arp.set_target_hardware_addr(&mac(sender));
        arp.set_target_protocol_addr(&address(sender).octets());
        self.deliver_from_router(sender, EthernetProtocol::Arp, &arp.into_inner());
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
        let Setup { round_trip_ms, rate, loss_per_mille, .. } = self.setup;
        if self.is_down || !is_known || fastrand::u64(..1_000) < loss_per_mille {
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

    fn deliver_from_router(&mut self, node: u8, protocol: EthernetProtocol, payload: &[u8]) {
        self.deliver(
            node,
            [&mac(node), &mac(self.cloud), &u16::from(protocol).to_be_bytes()[..], payload]
                .concat(),
        );
    }

    fn deliver(&mut self, node: u8, frame: Vec<u8>) {
        let inbox = self.inboxes.entry(node).or_default();
        inbox.frames.push_back(frame);
        inbox.waker.take().into_iter().for_each(Waker::wake);
    }
}

impl Direction {
    fn arrival(&mut self) -> Option<Vec<u8>> {
        self.packets.pop_front_if(|(time, _)| *time <= now()).map(|(_, packet)| packet)
    }
}

type Segment<'p> = (Ipv4Packet<&'p [u8]>, TcpPacket<&'p [u8]>);

fn parse_tcp(packet: &[u8]) -> Option<Segment<'_>> {
    let ip = Ipv4Packet::new_unchecked(packet);
    let tcp = TcpPacket::new_unchecked(ip.payload());
    (ip.next_header() == IpProtocol::Tcp).then_some((ip, tcp))
}

/// The network interface of a node.
#[derive(Clone, Copy)]
pub struct Interface {
    pub network: &'static RefCell<Network>,
    pub node: u8,
}

pub struct Frame(Vec<u8>);

impl Driver for Interface {
    type RxToken<'a> = Frame;
    type TxToken<'a> = Self;

    fn receive(&mut self, task: &mut Context<'_>) -> Option<(Frame, Self)> {
        let mut network = self.network.borrow_mut();
        let inbox = network.inboxes.entry(self.node).or_default();
        inbox.waker = Some(task.waker().clone());
        Some((Frame(inbox.frames.pop_front()?), *self))
    }

    fn transmit(&mut self, _: &mut Context<'_>) -> Option<Self> {
        Some(*self)
    }

    fn link_state(&mut self, _: &mut Context<'_>) -> LinkState {
        LinkState::Up
    }

    fn capabilities(&self) -> Capabilities {
        let mut capabilities = Capabilities::default();
        capabilities.max_transmission_unit = 1_500;
        capabilities
    }

    fn hardware_address(&self) -> HardwareAddress {
        if self.node == self.network.borrow().cloud {
            HardwareAddress::Ip
        } else {
            HardwareAddress::Ethernet(mac(self.node))
        }
    }
}

impl RxToken for Frame {
    fn consume<R, F: FnOnce(&mut [u8]) -> R>(mut self, read: F) -> R {
        read(&mut self.0)
    }
}

impl TxToken for Interface {
    fn consume<R, F: FnOnce(&mut [u8]) -> R>(self, len: usize, write: F) -> R {
        let mut frame = vec![0; len];
        let result = write(&mut frame);
        self.network.borrow_mut().sent.push((self.node, frame));
        result
    }
}
