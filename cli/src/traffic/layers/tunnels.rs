//! The headers of tunnels: of overlay networks, traffic mirrors and carriers.

use super::{Content, ETHERNET, Header, IP, Layers, ether, long, short};
use etherparse::{EtherType, IpNumber};

/// The type of a whole Ethernet frame ("transparent Ethernet bridging").
pub(super) const BRIDGED: EtherType = EtherType(0x6558);
const MPLS: EtherType = EtherType(0x8847);
const MPLS_MULTICAST: EtherType = EtherType(0x8848);
const PPPOE: EtherType = EtherType(0x8864);
const ERSPAN: EtherType = EtherType(0x88be);
const ERSPAN_3: EtherType = EtherType(0x22eb);

pub(super) const ENCRYPTED: Header = Header::End(Content::Encrypted);

/// The UDP ports of tunnels.
mod port {
    pub(super) const GTP_U: u16 = 2_152;
    pub(super) const IPSEC: u16 = 4_500;
    pub(super) const GRE: u16 = 4_754;
    pub(super) const VXLAN: u16 = 4_789;
    pub(super) const VXLAN_GPE: u16 = 4_790;
    pub(super) const MPLS: u16 = 6_635;
    pub(super) const VXLAN_OF_LINUX: u16 = 8_472;
    pub(super) const TZSP: u16 = 37_008;
}

impl Layers<'_> {
    pub(super) fn tunnel_in_ethernet(&mut self, kind: EtherType) -> Option<Header> {
        match (kind, self.bytes) {
            (MPLS | MPLS_MULTICAST, _) => self.mpls(),
            // PPP's numbers for IPv4 and IPv6 follow the header of the session.
            (PPPOE, [_, _, _, _, _, _, 0, 0x21 | 0x57, ..]) => self.skip(8, IP),
            (ERSPAN, _) => self.skip(8, ETHERNET),
            (ERSPAN_3, _) => {
                let flags = short(self.bytes, 10)?;
                let (is_ip, has_subheader) = (flags >> 10 & 0x1f == 2, flags & 1 != 0);
                self.skip(if has_subheader { 20 } else { 12 }, if is_ip { IP } else { ETHERNET })
            }
            _ => None,
        }
    }

    pub(super) fn tunnel_in_ip(&mut self, number: IpNumber) -> Option<Header> {
        match number {
            IpNumber::UDP => self.udp(),
            IpNumber::IPV4 | IpNumber::IPV6 => Some(IP),
            IpNumber::GRE => self.gre(),
            IpNumber::ETHER_IP => self.skip(2, ETHERNET),
            IpNumber::MPLS_IN_IP => self.mpls(),
            IpNumber::ENCAPSULATING_SECURITY_PAYLOAD => Some(ENCRYPTED),
            _ => None,
        }
    }

    /// Overlay networks can be set to any port, so their headers are also recognized by their content. A wrong guess
    /// ends at the next headers, which have to be those of IP and TCP.
    fn udp(&mut self) -> Option<Header> {
        let port = short(self.bytes, 2)?;
        let len = usize::from(short(self.bytes, 4)?);
        self.skip(8, IP)?;
        let is_rest = |before: usize, [a, b]: [u8; 2]| {
            8 + before + usize::from(u16::from_be_bytes([a, b])) == len
        };
        match (port, self.bytes) {
            (port::GRE, _) => self.gre(),
            (port::MPLS, _) => self.mpls(),
            (port::GTP_U, [0x30..=0x3f, 0xff, ..]) => self.gtp(),
            (port::TZSP, [1, 0 | 1, 0, 1, ..]) => self.tzsp(),
            // WireGuard's data, on any port.
            (port::IPSEC, _) | (_, [4, 0, 0, 0, ..]) => Some(ENCRYPTED),
            // With 32 bytes of options, Geneve has the first byte of VXLAN. Only Geneve names the next header.
            (_, &[words @ ..0x40, _, a, b, ..]) if is_in_geneve([a, b]) => {
                self.enter(long(self.bytes, 4)? >> 8);
                self.skip(8 + usize::from(words) * 4, ether(u16::from_be_bytes([a, b])))
            }
            (port::VXLAN | port::VXLAN_GPE | port::VXLAN_OF_LINUX, _)
            | (_, [0x08 | 0x0c | 0x88, ..]) => self.vxlan(),
            // IP without a header before it, as in Linux's FOU and flannel's UDP backend.
            (_, &[0x45, _, a, b, ..]) if is_rest(0, [a, b]) => Some(IP),
            (_, &[0x60..0x70, _, _, _, a, b, ..]) if is_rest(40, [a, b]) => Some(IP),
            _ => None,
        }
    }

    /// VXLAN (RFC 7348), also with a group policy or the generic protocol extension.
    fn vxlan(&mut self) -> Option<Header> {
        const HAS_PROTOCOL: u8 = 0x04;
        let [flags, _, _, protocol] = *self.bytes.first_chunk()?;
        self.enter(long(self.bytes, 4)? >> 8);
        let next = match if flags & HAS_PROTOCOL == 0 { 0 } else { protocol } {
            0 | 3 => ETHERNET,
            1 | 2 => IP,
            5 => Header::Ether(MPLS),
            _ => return None,
        };
        self.skip(8, next)
    }

    /// GRE (RFC 2784 and 2890), and NVGRE.
    fn gre(&mut self) -> Option<Header> {
        let (flags, kind) = (short(self.bytes, 0)?, EtherType(short(self.bytes, 2)?));
        // Each of these fields has four bytes, if its flag is set.
        let [checksum, key, sequence] =
            [0x8000, 0x2000, 0x1000].map(|flag| if flags & flag == 0 { 0 } else { 4 });
        if key > 0 {
            self.enter(long(self.bytes, 4 + checksum)?);
        }
        // ERSPAN has no header in type I, which is the one without sequence numbers.
        let next = if kind == ERSPAN && sequence == 0 { ETHERNET } else { Header::Ether(kind) };
        self.skip(4 + checksum + key + sequence, next)
    }

    /// A label of MPLS (RFC 3032). Nothing names the header after the last label, so it is guessed.
    fn mpls(&mut self) -> Option<Header> {
        const IS_LAST: u32 = 0x100;
        let label = long(self.bytes, 0)?;
        self.enter(label >> 12);
        let is_ethernet = |at: usize| {
            matches!(
                self.bytes.get(at + 12..),
                Some([0x08, 0, 0x45, ..] | [0x86, 0xdd, 0x60..0x70, ..] | [0x81, 0, ..])
            )
        };
        match self.bytes.get(4)? {
            _ if label & IS_LAST == 0 => self.skip(4, Header::Ether(MPLS)),
            0x45 => self.skip(4, IP),
            // A pseudowire, with a control word or without.
            0 if is_ethernet(8) => self.skip(8, ETHERNET),
            _ if is_ethernet(4) => self.skip(4, ETHERNET),
            _ => self.skip(4, IP),
        }
    }

    /// The user data of mobile networks (3GPP TS 29.281).
    fn gtp(&mut self) -> Option<Header> {
        const HAS_OPTIONS: u8 = 0x07;
        const HAS_EXTENSION: u8 = 0x04;
        let flags = *self.bytes.first()?;
        self.enter(long(self.bytes, 4)?);
        let mut len = if flags & HAS_OPTIONS == 0 { 8 } else { 12 };
        // An extension begins with its length, and the byte before it is its type.
        while flags & HAS_EXTENSION != 0 && *self.bytes.get(len - 1)? != 0 {
            len += usize::from(*self.bytes.get(len).filter(|words| **words > 0)?) * 4;
        }
        self.skip(len, IP)
    }

    /// The mirror of MikroTik's routers, with an Ethernet frame after a list of tags.
    fn tzsp(&mut self) -> Option<Header> {
        const PADDING: u8 = 0;
        const END: u8 = 1;
        let mut len = 4;
        loop {
            len += match *self.bytes.get(len)? {
                PADDING => 1,
                END => return self.skip(len + 1, ETHERNET),
                _ => 2 + usize::from(*self.bytes.get(len + 1)?),
            };
        }
    }
}

/// Returns `true` for the types of payload that Geneve (RFC 8926) carries.
fn is_in_geneve(kind: [u8; 2]) -> bool {
    let kind = EtherType(u16::from_be_bytes(kind));
    matches!(kind, BRIDGED | EtherType::IPV4 | EtherType::IPV6 | MPLS)
}
