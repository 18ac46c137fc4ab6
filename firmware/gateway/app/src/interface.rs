//! Wraps the driver, so that neither an absent neighbour nor a narrow path stalls the stack.
//!
//! smoltcp sends one ARP request a second for all its sockets together, and forgets a neighbour after a minute. A socket for an
//! absent neighbour would take every request, so that no other socket could find its neighbour again. Two rules prevent that:
//!
//! 1. If a neighbour does not reply within that second, the stack gets a placeholder for its MAC, and so stops asking. Each
//!    frame for the placeholder leaves as an ARP request instead. A reply replaces the placeholder, and TCP repeats the frame.
//! 2. The wrapper itself keeps asking the router, so the way to the brokers never waits for a request of the stack.

use core::cell::Cell;
use core::net::Ipv4Addr;
use core::task::Context;
use embassy_net::driver::{Capabilities, Driver, HardwareAddress, LinkState, RxToken, TxToken};
use embassy_net::{Ipv4Cidr, StaticConfigV4};
use embassy_time::{Duration, Instant};
use smoltcp::wire::{
    ArpOperation, ArpPacket, ArpRepr, EthernetAddress, EthernetFrame, EthernetProtocol,
    EthernetRepr, Ipv4Packet,
};

/// The most bytes that a TCP segment carries.
// smoltcp forbids fragments and does not discover a path's MTU, which can be as low as 1,280 on cellular links and in tunnels.
pub const MAX_SEGMENT_LEN: usize = 1_024;
/// The length of the longest frame: the headers of Ethernet, IPv4 and TCP, and a segment.
const MAX_FRAME_LEN: usize = 14 + 20 + 20 + MAX_SEGMENT_LEN;
const _: () = assert!(MAX_FRAME_LEN <= 14 + 1_280);
const ARP_FRAME_LEN: usize = 14 + 28;
/// The time for a neighbour to reply. It ends just before the stack would ask again.
const REPLY_TIMEOUT: Duration = Duration::from_millis(900);
/// The interval of the requests to the router. A crowd of clients can push it out of the stack's cache within seconds.
const ROUTER_INTERVAL: Duration = Duration::from_secs(2);

pub struct Interface<'n, D> {
    driver: D,
    neighbours: &'n Neighbours,
    /// The time at which the router is asked next.
    router_due: Instant,
}

/// The knowledge about the local network that an [`Interface`] needs.
pub struct Neighbours {
    /// The gateway's own MAC. It is also the placeholder, since no real frame is sent to it.
    mac: EthernetAddress,
    /// The gateway's address and subnet, and its router.
    config: Cell<Option<(Ipv4Cidr, Option<Ipv4Addr>)>>,
    router_mac: Cell<Option<EthernetAddress>>,
    /// The stack's last request and its time, until the reply arrives.
    unanswered: Cell<Option<(Ipv4Addr, Instant)>>,
}

/// The MAC and the address of one end of an ARP message.
type Host = (EthernetAddress, Ipv4Addr);

impl<'n, D: Driver> Interface<'n, D> {
    pub const fn new(driver: D, neighbours: &'n Neighbours) -> Self {
        Self { driver, neighbours, router_due: Instant::MIN }
    }

    /// Sends the request to the router if it is due. It is no broadcast, which would wake all sleeping devices on Wi-Fi.
    fn ask_router(&mut self, task: &mut Context<'_>) {
        let neighbours = self.neighbours;
        if let Some((own, Some(router))) = neighbours.config.get()
            && let Some(mac) = neighbours.router_mac.get()
            && Instant::now() >= self.router_due
            && let Some(tx) = self.driver.transmit(task)
        {
            let own = (neighbours.mac, own.address());
            tx.consume(ARP_FRAME_LEN, |frame| {
                write_arp(frame, ArpOperation::Request, own, (mac, router))
            });
            self.router_due = Instant::now() + ROUTER_INTERVAL;
        }
    }
}

impl Neighbours {
    pub fn new(own: HardwareAddress) -> Self {
        let mac = if let HardwareAddress::Ethernet(mac) = own { mac } else { [0; _] };
        let (config, router_mac, unanswered) = Default::default();
        Self { mac: EthernetAddress(mac), config, router_mac, unanswered }
    }

    pub const fn mac(&self) -> EthernetAddress {
        self.mac
    }

    /// Takes the stack's configuration, for which a driver cannot ask.
    pub fn configure(&self, config: Option<&StaticConfigV4>) {
        self.config.set(config.map(|config| (config.address, config.gateway)));
    }

    /// Returns the reply with the placeholder, if the stack's last request has had no other in time.
    fn placeholder(&self) -> Option<[u8; ARP_FRAME_LEN]> {
        let (absent, _) = self.unanswered.get().filter(|(_, at)| at.elapsed() >= REPLY_TIMEOUT)?;
        let (own, _) = self.config.get()?;
        let mut frame = [0; _];
        write_arp(&mut frame, ArpOperation::Reply, (self.mac, absent), (self.mac, own.address()));
        Some(frame)
    }

    fn handle_received(&self, frame: &[u8]) {
        let Some(((mac, sender), _)) = read_arp(frame) else { return };
        self.unanswered.update(|request| request.filter(|(wanted, _)| *wanted != sender));
        if self.config.get().is_some_and(|(_, router)| router == Some(sender)) && mac != self.mac {
            self.router_mac.set(Some(mac));
        }
    }

    /// Takes a frame of the stack, and turns it into an ARP request if it is for the placeholder.
    fn handle_sent(&self, frame: &mut [u8]) {
        let ethernet = EthernetFrame::new_unchecked(&*frame);
        if let Some((_, (_, wanted))) = read_arp(frame)
            && ethernet.dst_addr().is_broadcast()
        {
            self.unanswered.set(Some((wanted, Instant::now())));
        } else if ethernet.dst_addr() == self.mac
            && ethernet.ethertype() == EthernetProtocol::Ipv4
            && let Some((own, router)) = self.config.get()
        {
            let target = Ipv4Packet::new_unchecked(ethernet.payload()).dst_addr();
            let next_hop = router.filter(|_| !own.contains_addr(&target)).unwrap_or(target);
            let everyone = (EthernetAddress::BROADCAST, next_hop);
            write_arp(frame, ArpOperation::Request, (self.mac, own.address()), everyone);
        }
    }
}

/// Returns the sender and the target of an ARP message.
fn read_arp(frame: &[u8]) -> Option<(Host, Host)> {
    let ethernet = EthernetFrame::new_checked(frame).ok();
    let ethernet = ethernet.filter(|it| it.ethertype() == EthernetProtocol::Arp)?;
    match ArpRepr::parse(&ArpPacket::new_checked(ethernet.payload()).ok()?).ok()? {
        ArpRepr::EthernetIpv4 {
            source_hardware_addr,
            source_protocol_addr,
            target_hardware_addr,
            target_protocol_addr,
            ..
        } => Some((
            (source_hardware_addr, source_protocol_addr),
            (target_hardware_addr, target_protocol_addr),
        )),
        _ => None,
    }
}

/// Overwrites a frame with an ARP message and padding. No frame with a packet of TCP, UDP or ICMP is too short for that.
fn write_arp(frame: &mut [u8], operation: ArpOperation, sender: Host, target: Host) {
    frame.fill(0);
    let mut ethernet = EthernetFrame::new_unchecked(frame);
    EthernetRepr { src_addr: sender.0, dst_addr: target.0, ethertype: EthernetProtocol::Arp }
        .emit(&mut ethernet);
    let message = ArpRepr::EthernetIpv4 {
        operation,
        source_hardware_addr: sender.0,
        source_protocol_addr: sender.1,
        target_hardware_addr: target.0,
        target_protocol_addr: target.1,
    };
    message.emit(&mut ArpPacket::new_unchecked(ethernet.payload_mut()));
}

/// A frame for the stack.
pub enum Received<'n, R> {
    New(R, &'n Neighbours),
    Placeholder([u8; ARP_FRAME_LEN]),
}

/// The room for a frame of the stack.
pub struct Sent<'n, T>(T, &'n Neighbours);

impl<'n, D: Driver> Driver for Interface<'n, D> {
    type RxToken<'a>
        = Received<'n, D::RxToken<'a>>
    where
        Self: 'a;
    type TxToken<'a>
        = Sent<'n, D::TxToken<'a>>
    where
        Self: 'a;

    fn receive(
        &mut self,
        task: &mut Context<'_>,
    ) -> Option<(Self::RxToken<'_>, Self::TxToken<'_>)> {
        self.ask_router(task);
        let neighbours = self.neighbours;
        if let Some(frame) = neighbours.placeholder() {
            let tx = self.transmit(task)?;
            neighbours.unanswered.set(None);
            return Some((Received::Placeholder(frame), tx));
        }
        let (rx, tx) = self.driver.receive(task)?;
        Some((Received::New(rx, neighbours), Sent(tx, neighbours)))
    }

    fn transmit(&mut self, task: &mut Context<'_>) -> Option<Self::TxToken<'_>> {
        self.driver.transmit(task).map(|tx| Sent(tx, self.neighbours))
    }

    fn link_state(&mut self, task: &mut Context<'_>) -> LinkState {
        self.driver.link_state(task)
    }

    fn capabilities(&self) -> Capabilities {
        let mut capabilities = self.driver.capabilities();
        capabilities.max_transmission_unit = capabilities.max_transmission_unit.min(MAX_FRAME_LEN);
        capabilities
    }

    fn hardware_address(&self) -> HardwareAddress {
        self.driver.hardware_address()
    }
}

impl<R: RxToken> RxToken for Received<'_, R> {
    fn consume<T, F: FnOnce(&mut [u8]) -> T>(self, process: F) -> T {
        match self {
            Self::New(rx, neighbours) => rx.consume(|frame| {
                neighbours.handle_received(frame);
                process(frame)
            }),
            Self::Placeholder(mut frame) => process(&mut frame),
        }
    }
}

impl<T: TxToken> TxToken for Sent<'_, T> {
    fn consume<R, F: FnOnce(&mut [u8]) -> R>(self, len: usize, fill: F) -> R {
        self.0.consume(len, |frame| {
            let result = fill(frame);
            self.1.handle_sent(frame);
            result
        })
    }
}
