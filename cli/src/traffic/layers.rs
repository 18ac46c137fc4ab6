//! The headers before that of TCP: those of links, of IP, and of any tunnels between them.

mod tunnels;

use super::Packet;
use super::fragments::Fragment;
use etherparse::{
    EtherType, IpNumber, Ipv4HeaderSlice, Ipv6FragmentHeaderSlice, Ipv6HeaderSlice,
    MacsecHeaderSlice,
};
use pcap_parser::Linktype;
use std::net::{IpAddr, Ipv4Addr};

/// The number of headers that are read in a packet. A tunnel has up to six.
const MAX_HEADERS: u8 = 48;

/// The rest of a packet, and what its headers have told so far.
#[derive(Clone, Copy, Debug)]
pub(super) struct Layers<'a> {
    pub(super) bytes: &'a [u8],
    /// The number of bytes after these that were not captured.
    pub(super) missing: u32,
    /// `true` if the packet goes on in other fragments.
    pub(super) is_partial: bool,
    /// The source and the destination in the last header of IP.
    pub(super) addresses: [IpAddr; 2],
    /// A hash of the ids of the VLANs and virtual networks that carry the packet.
    pub(super) network: u32,
    next: Header,
    /// The number of headers that have been read.
    depth: u8,
}

/// The kind of a header.
#[derive(Clone, Copy, Debug)]
enum Header {
    /// The one with this number in Ethernet, GRE and Geneve.
    Ether(EtherType),
    /// The one with this number in IP.
    InIp(IpNumber),
    /// The end of the headers that are read here.
    End(Content),
}

const ETHERNET: Header = Header::Ether(tunnels::BRIDGED);
/// IP in any version: its header tells which.
const IP: Header = Header::Ether(EtherType::IPV4);

/// The content of a packet after its headers.
#[derive(Clone, Copy, Debug)]
pub(super) enum Content {
    /// A TCP segment.
    Tcp,
    /// A part of the payload of an IP packet. The headers go on in the whole payload.
    Fragment(Fragment),
    /// The data of IPsec, WireGuard or MACsec.
    Encrypted,
    /// Another protocol, or headers that are cut or damaged.
    Other,
}

impl<'a> Layers<'a> {
    /// Returns the start of a packet, or `None` if its link type is unknown.
    pub(super) fn of(packet: &Packet<'a>) -> Option<Self> {
        let Packet { bytes, missing, .. } = *packet;
        let cooked = |at| short(bytes, at).map_or(Header::End(Content::Other), ether);
        let (len, next) = match Linktype(packet.link) {
            Linktype::ETHERNET => (0, ETHERNET),
            Linktype::LINUX_SLL => (16, cooked(14)),
            Linktype::LINUX_SLL2 => (20, cooked(0)),
            // The address family has other numbers on each system.
            Linktype::NULL | Linktype::LOOP => (4, IP),
            // Some systems write 12 or 14 for raw IP.
            Linktype::RAW | Linktype::IPV4 | Linktype::IPV6 | Linktype(12 | 14) => (0, IP),
            _ => return None,
        };
        let bytes = bytes.get(len..).unwrap_or_default();
        let addresses = [Ipv4Addr::UNSPECIFIED.into(); 2];
        Some(Self { bytes, missing, is_partial: false, addresses, network: 0, next, depth: 0 })
    }

    /// Returns the layers of the whole payload, of which this is a fragment.
    pub(super) fn reassembled<'b>(&self, bytes: &'b [u8], missing: u32) -> Layers<'b> {
        let Self { is_partial, addresses, network, next, depth, .. } = *self;
        Layers { bytes, missing, is_partial, addresses, network, next, depth }
    }

    /// Reads headers, and returns what follows them.
    pub(super) fn content(&mut self) -> Content {
        while self.depth < MAX_HEADERS {
            self.depth += 1;
            let next = match self.next {
                Header::Ether(kind) => self.after_ether_type(kind),
                Header::InIp(number) => self.after_ip_number(number),
                Header::End(content) => return content,
            };
            match next {
                Some(Header::End(content)) => return content,
                Some(next) => self.next = next,
                None => break,
            }
        }
        Content::Other
    }

    /// Reads a header, and returns the kind of the next one. So do the other functions for headers.
    fn after_ether_type(&mut self, kind: EtherType) -> Option<Header> {
        match kind {
            tunnels::BRIDGED => self.skip(14, ether(short(self.bytes, 12)?)),
            EtherType::IPV4 | EtherType::IPV6 if self.bytes.first()? >> 4 == 4 => self.ipv4(),
            EtherType::IPV4 | EtherType::IPV6 => self.ipv6(),
            EtherType::VLAN_TAGGED_FRAME
            | EtherType::PROVIDER_BRIDGING
            | EtherType::VLAN_DOUBLE_TAGGED_FRAME => {
                self.enter(u32::from(short(self.bytes, 0)? & 0xfff));
                self.skip(4, ether(short(self.bytes, 2)?))
            }
            EtherType::MACSEC => {
                let header = MacsecHeaderSlice::from_slice(self.bytes).ok()?;
                let next = header.next_ether_type();
                self.skip(header.header_len(), next.map_or(tunnels::ENCRYPTED, Header::Ether))
            }
            _ => self.tunnel_in_ethernet(kind),
        }
    }

    fn ipv4(&mut self) -> Option<Header> {
        let header = Ipv4HeaderSlice::from_slice(self.bytes).ok()?;
        self.addresses = [header.source_addr().into(), header.destination_addr().into()];
        self.skip(header.slice().len(), IP)?;
        // With segmentation offload, the length can be 0.
        if let Ok(len) = header.payload_len() {
            self.limit(len);
        }
        let (id, offset) = (header.identification().into(), header.fragments_offset());
        Some(self.payload(header.protocol(), id, offset.byte_offset(), header.more_fragments()))
    }

    fn ipv6(&mut self) -> Option<Header> {
        let header = Ipv6HeaderSlice::from_slice(self.bytes).ok()?;
        self.addresses = [header.source_addr().into(), header.destination_addr().into()];
        let next = self.skip(header.slice().len(), Header::InIp(header.next_header()));
        // With segmentation offload, and in jumbograms, the length is 0.
        if let len @ 1.. = header.payload_length() {
            self.limit(len);
        }
        next
    }

    fn after_ip_number(&mut self, number: IpNumber) -> Option<Header> {
        let [next, len] = *self.bytes.first_chunk().unwrap_or(&[0; 2]);
        let (next, len) = (Header::InIp(IpNumber(next)), usize::from(len));
        match number {
            IpNumber::TCP => Some(Header::End(Content::Tcp)),
            IpNumber::IPV6_HEADER_HOP_BY_HOP
            | IpNumber::IPV6_ROUTE_HEADER
            | IpNumber::IPV6_DESTINATION_OPTIONS => self.skip(8 + len * 8, next),
            IpNumber::AUTHENTICATION_HEADER => self.skip(8 + len * 4, next),
            IpNumber::IPV6_FRAGMENTATION_HEADER => {
                let header = Ipv6FragmentHeaderSlice::from_slice(self.bytes).ok()?;
                self.skip(header.slice().len(), next)?;
                let (id, offset) = (header.identification(), header.fragment_offset());
                let has_more = header.more_fragments();
                Some(self.payload(header.next_header(), id, offset.byte_offset(), has_more))
            }
            _ => self.tunnel_in_ip(number),
        }
    }

    /// Returns the first header in the payload of an IP packet, unless the packet is a fragment.
    fn payload(&mut self, protocol: IpNumber, id: u32, offset: u16, has_more: bool) -> Header {
        self.next = Header::InIp(protocol);
        if offset == 0 && !has_more {
            return self.next;
        }
        Header::End(Content::Fragment(Fragment { protocol, id, offset: offset.into(), has_more }))
    }

    /// Passes over a header of `len` bytes, and returns `next`.
    fn skip(&mut self, len: usize, next: Header) -> Option<Header> {
        self.bytes = self.bytes.get(len..)?;
        Some(next)
    }

    /// Notes that the rest of the packet was sent with `len` bytes. Links add padding, and mirrors cut packets without
    /// a trace in the outer headers.
    fn limit(&mut self, len: u16) {
        self.bytes = self.bytes.get(..len.into()).unwrap_or(self.bytes);
        self.missing = u32::from(len) - self.bytes.len() as u32;
    }

    /// Notes that the rest of the packet belongs to the virtual network with this id.
    fn enter(&mut self, id: u32) {
        self.network = self.network.rotate_left(12) ^ id;
    }
}

fn ether(kind: u16) -> Header {
    Header::Ether(EtherType(kind))
}

fn short(bytes: &[u8], at: usize) -> Option<u16> {
    Some(u16::from_be_bytes(*bytes.get(at..)?.first_chunk()?))
}

fn long(bytes: &[u8], at: usize) -> Option<u32> {
    Some(u32::from_be_bytes(*bytes.get(at..)?.first_chunk()?))
}
