//! Reads the segments of clients, and writes the frames that the stack gets from the door.

use super::Ends;
use core::net::{Ipv4Addr, SocketAddrV4};
use smoltcp::phy::ChecksumCapabilities;
use smoltcp::wire::{
    ArpOperation, ArpPacket, ArpRepr, EthernetAddress, EthernetFrame, EthernetProtocol,
    EthernetRepr, IpProtocol, Ipv4Packet, Ipv4Repr, TcpControl, TcpPacket, TcpRepr, TcpSeqNumber,
};

/// The size of a segment if the SYN states none.
const DEFAULT_SEGMENT_LEN: u16 = 536;

/// The headers of Ethernet, IPv4 and TCP, with one option. Shorter frames are padded.
pub type Frame = [u8; 14 + 20 + 24];

/// A segment of TCP over IPv4.
pub struct Segment<'f> {
    ethernet: EthernetFrame<&'f [u8]>,
    ip: Ipv4Packet<&'f [u8]>,
    tcp: TcpPacket<&'f [u8]>,
}

/// A device on the local network.
#[derive(Clone, Copy)]
pub struct Host {
    pub mac: EthernetAddress,
    pub address: Ipv4Addr,
}

/// The parts of a SYN that a connection needs. Its other options only help large windows, and the client repeats any data.
#[derive(Clone, Copy)]
pub struct Syn {
    pub client: Ends,
    client_mac: EthernetAddress,
    pub own: Host,
    sequence: TcpSeqNumber,
    window: u16,
    max_segment_len: u16,
}

impl<'f> Segment<'f> {
    pub fn parse(frame: &'f [u8]) -> Option<Self> {
        let ethernet = EthernetFrame::new_checked(frame).ok()?;
        let ip = Ipv4Packet::new_checked(ethernet.payload()).ok()?;
        let tcp = TcpPacket::new_checked(ip.payload()).ok()?;
        let is_ipv4 = ethernet.ethertype() == EthernetProtocol::Ipv4 && ip.frag_offset() == 0;
        (is_ipv4 && ip.next_header() == IpProtocol::Tcp).then_some(Self { ethernet, ip, tcp })
    }

    pub fn client(&self) -> Ends {
        let address = SocketAddrV4::new(self.ip.src_addr(), self.tcp.src_port());
        Ends { address, port: self.tcp.dst_port() }
    }

    pub fn is_syn(&self) -> bool {
        self.tcp.syn() && !self.tcp.ack()
    }

    pub fn is_reset(&self) -> bool {
        self.tcp.rst()
    }

    /// Returns the contents of a SYN, unless it is damaged.
    pub fn to_syn(&self) -> Option<Syn> {
        let checksums = &ChecksumCapabilities::default();
        let Ipv4Repr { src_addr, dst_addr, .. } = Ipv4Repr::parse(&self.ip, checksums).ok()?;
        let tcp = TcpRepr::parse(&self.tcp, &src_addr.into(), &dst_addr.into(), checksums).ok()?;
        Some(Syn {
            client: self.client(),
            client_mac: self.ethernet.src_addr(),
            own: Host { mac: self.ethernet.dst_addr(), address: dst_addr },
            sequence: tcp.seq_number,
            window: tcp.window_len,
            max_segment_len: tcp.max_seg_size.unwrap_or(DEFAULT_SEGMENT_LEN),
        })
    }
}

impl Syn {
    pub const fn sender(&self) -> Host {
        Host { mac: self.client_mac, address: *self.client.address.ip() }
    }

    /// Returns the SYN, with which the stack sends segments of at most `max_segment_len` bytes.
    pub fn frame(&self, max_segment_len: u16) -> Frame {
        self.segment(
            TcpControl::Syn,
            self.sequence,
            Some(max_segment_len.min(self.max_segment_len)),
        )
    }

    /// Returns an RST that makes the stack check the connection that already has the SYN's ports.
    ///
    /// The RST is outside the window of a connection that has carried data, so the stack responds with an ACK (RFC 5961). A
    /// client that still has the connection ignores that, and one that has restarted resets it. Comparing sequence numbers
    /// would not do, since a device without random numbers repeats them along with its port. If such a device has sent no
    /// data, the RST itself ends the connection.
    pub fn challenge(&self) -> Frame {
        self.segment(TcpControl::Rst, self.sequence + 1, None)
    }

    fn segment(
        &self,
        control: TcpControl,
        seq_number: TcpSeqNumber,
        max_seg_size: Option<u16>,
    ) -> Frame {
        let tcp = TcpRepr {
            src_port: self.client.address.port(),
            dst_port: self.client.port,
            control,
            seq_number,
            ack_number: None,
            window_len: self.window,
            window_scale: None,
            max_seg_size,
            sack_permitted: false,
            sack_ranges: [None; _],
            timestamp: None,
            payload: &[],
        };
        let (src_addr, dst_addr) = (*self.client.address.ip(), self.own.address);
        let (next_header, payload_len) = (IpProtocol::Tcp, tcp.buffer_len());
        let checksums = &ChecksumCapabilities::default();
        let mut ethernet = ethernet(self.client_mac, self.own.mac, EthernetProtocol::Ipv4);
        let mut ip = Ipv4Packet::new_unchecked(ethernet.payload_mut());
        Ipv4Repr { src_addr, dst_addr, next_header, payload_len, hop_limit: 64 }
            .emit(&mut ip, checksums);
        let packet = &mut TcpPacket::new_unchecked(ip.payload_mut());
        tcp.emit(packet, &src_addr.into(), &dst_addr.into(), checksums);
        ethernet.into_inner()
    }
}

/// Returns an ARP reply from a client. smoltcp forgets a neighbour after a minute or when its cache is full, and asks for only
/// one a second, so a crowd would otherwise be served at that rate. It ignores the reply if the client is in another subnet.
pub fn introduction(client: Host, own: Host) -> Frame {
    let reply = ArpRepr::EthernetIpv4 {
        operation: ArpOperation::Reply,
        source_protocol_addr: client.address,
        target_protocol_addr: own.address,
        source_hardware_addr: client.mac,
        target_hardware_addr: own.mac,
    };
    let mut ethernet = ethernet(client.mac, own.mac, EthernetProtocol::Arp);
    reply.emit(&mut ArpPacket::new_unchecked(ethernet.payload_mut()));
    ethernet.into_inner()
}

/// Returns the sender of an ARP message for `own`, which the stack puts into its cache.
pub fn arp_sender(frame: &[u8], own: Host) -> Option<Host> {
    let ethernet = EthernetFrame::new_checked(frame).ok();
    let ethernet = ethernet.filter(|it| it.ethertype() == EthernetProtocol::Arp)?;
    match ArpRepr::parse(&ArpPacket::new_checked(ethernet.payload()).ok()?).ok()? {
        ArpRepr::EthernetIpv4 {
            source_hardware_addr: mac,
            source_protocol_addr: address,
            target_protocol_addr,
            ..
        } if target_protocol_addr == own.address => Some(Host { mac, address }),
        _ => None,
    }
}

fn ethernet(
    src_addr: EthernetAddress,
    dst_addr: EthernetAddress,
    ethertype: EthernetProtocol,
) -> EthernetFrame<Frame> {
    let mut frame = EthernetFrame::new_unchecked([0; _]);
    EthernetRepr { src_addr, dst_addr, ethertype }.emit(&mut frame);
    frame
}
