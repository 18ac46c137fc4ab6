//! The site's switch and its router. A node's number is the last byte of its addresses.
//!
//! The router responds to ARP, but never asks, so it does not refresh the gateway's cache as some real ones do.

mod acks;
mod interface;
mod link;

pub use interface::Interface;
pub use link::Link;

use crate::clock::now;
use crate::linux::Tunnel;
use crate::setup::Setup;
use acks::DelayedAcks;
use smoltcp::wire::{
    ArpOperation, ArpPacket, EthernetFrame, EthernetProtocol, IpProtocol, Ipv4Packet, TcpPacket,
};
use std::collections::{BTreeMap, VecDeque};
use std::net::Ipv4Addr;
use std::task::Waker;

/// The node at the far end of the link, whose frames are IP packets.
pub const CLOUD: u8 = 0;
/// The node to which clients connect.
pub const ENTRANCE: u8 = 1;
pub const ROUTER: u8 = 254;

pub struct Network {
    pub link: Link,
    /// The address of the cloud. If it is on the local subnet, the router responds to ARP for it.
    cloud: Ipv4Addr,
    /// The way to Linux, if it takes the cloud's TCP.
    tunnel: Option<Tunnel>,
    /// The frames that the switch delivers in the next millisecond, with their senders.
    sent: Vec<(u8, Vec<u8>)>,
    /// The nodes that have power.
    nodes: BTreeMap<u8, Node>,
    acks: DelayedAcks,
    local_loss_per_mille: u64,
}

#[derive(Default)]
struct Node {
    inbox: VecDeque<Vec<u8>>,
    waker: Option<Waker>,
}

pub fn address(node: u8) -> Ipv4Addr {
    // Stock clients reach the gateway at the address that it announces, so the site has the addresses of a loopback.
    Ipv4Addr::new(127, 0, 0, node)
}

fn mac(node: u8) -> [u8; 6] {
    [2, 0, 0, 0, 0, node]
}

impl Network {
    pub fn new(setup: Setup) -> Self {
        Self {
            link: Link::new(setup),
            cloud: setup.cloud_address(),
            tunnel: setup.has_linux_tcp.then(Tunnel::from_standard_input),
            sent: Vec::new(),
            nodes: [(ROUTER, Node::default())].into(),
            acks: DelayedAcks::new(setup.ack_delay_ms),
            local_loss_per_mille: setup.local_loss_per_mille,
        }
    }

    pub fn switch_on(&mut self, node: u8) {
        assert!(self.nodes.insert(node, Node::default()).is_none(), "node {node} has power");
    }

    /// Cuts the power of a node. It responds to nothing, not even to ARP, and its stack ends.
    pub fn switch_off(&mut self, node: u8) {
        self.nodes.remove(&node).and_then(|node| node.waker).into_iter().for_each(Waker::wake);
        self.acks.forget(node);
    }

    pub fn has_power(&self, node: u8) -> bool {
        self.nodes.contains_key(&node)
    }

    /// Returns the next time at which [`step`](Self::step) has work.
    pub fn next_step(&self) -> u64 {
        if self.sent.is_empty() && self.tunnel.is_none() {
            self.link.next_arrival().min(self.acks.next_due())
        } else {
            now()
        }
    }

    /// Moves the frames that are due, and returns the cloud's port for each new connection that is on its way.
    pub fn step(&mut self) -> Vec<u16> {
        let mut ports = Vec::new();
        let mut frames = self.acks.take_due();
        for (sender, frame) in std::mem::take(&mut self.sent) {
            match sender {
                CLOUD => self.link.send_down(frame),
                ENTRANCE => frames.push(frame),
                _ => frames.extend(self.acks.handle_sent(sender, frame)),
            }
        }
        for frame in frames {
            let ethernet = EthernetFrame::new_unchecked(&frame);
            match (ethernet.ethertype(), ethernet.dst_addr().0[5]) {
                (EthernetProtocol::Arp, _) => self.resolve(frame),
                (_, ROUTER) if !self.has_power(ROUTER) || is_lost(self.local_loss_per_mille) => {}
                (_, ROUTER) => ports.extend(self.link.send_up(ethernet.payload().into())),
                (_, receiver) => self.deliver(receiver, frame),
            }
        }
        while let Some(packet) = self.link.arrival_at_cloud() {
            match &mut self.tunnel {
                Some(tunnel) if parse_tcp(&packet).is_some() => tunnel.send(&packet),
                _ => self.push(CLOUD, packet),
            }
        }
        while let Some(packet) = self.tunnel.as_mut().and_then(Tunnel::receive) {
            self.link.send_down(packet);
        }
        while let Some(packet) = self.link.arrival_at_site() {
            let node = Ipv4Packet::new_unchecked(&packet).dst_addr().octets()[3];
            self.deliver_from_router(node, EthernetProtocol::Ipv4, &packet);
        }
        ports
    }

    /// Delivers a frame of ARP to its target, or responds for the router.
    fn resolve(&mut self, frame: Vec<u8>) {
        let mut arp =
            ArpPacket::new_unchecked(EthernetFrame::new_unchecked(&frame).payload().to_vec());
        let (sender, target) = (arp.source_protocol_addr()[3], arp.target_protocol_addr()[3]);
        if target != ROUTER && address(target) != self.cloud {
            return self.deliver(target, frame);
        }
        arp.set_operation(ArpOperation::Reply);
        arp.set_source_hardware_addr(&mac(ROUTER));
        arp.set_source_protocol_addr(&address(target).octets());
        arp.set_target_hardware_addr(&mac(sender));
        arp.set_target_protocol_addr(&address(sender).octets());
        self.deliver_from_router(sender, EthernetProtocol::Arp, &arp.into_inner());
    }

    fn deliver_from_router(&mut self, node: u8, protocol: EthernetProtocol, payload: &[u8]) {
        if self.has_power(ROUTER) {
            let protocol = u16::from(protocol).to_be_bytes();
            self.deliver(node, [&mac(node), &mac(ROUTER), &protocol[..], payload].concat());
        }
    }

    fn deliver(&mut self, node: u8, frame: Vec<u8>) {
        if !is_lost(self.local_loss_per_mille) {
            self.acks.handle_received(node, &frame);
            self.push(node, frame);
        }
    }

    fn push(&mut self, node: u8, frame: Vec<u8>) {
        if let Some(node) = self.nodes.get_mut(&node) {
            node.inbox.push_back(frame);
            node.waker.take().into_iter().for_each(Waker::wake);
        }
    }
}

fn is_lost(per_mille: u64) -> bool {
    fastrand::u64(..1_000) < per_mille
}

type Segment<'p> = (Ipv4Packet<&'p [u8]>, TcpPacket<&'p [u8]>);

fn parse_tcp(packet: &[u8]) -> Option<Segment<'_>> {
    let ip = Ipv4Packet::new_unchecked(packet);
    let tcp = TcpPacket::new_unchecked(ip.payload());
    (ip.next_header() == IpProtocol::Tcp).then_some((ip, tcp))
}
