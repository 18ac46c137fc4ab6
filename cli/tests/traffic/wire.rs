//! Writes captures of made-up connections: segments, the headers before them, and both formats of files.

use std::net::{IpAddr, SocketAddr};

/// A TCP segment.
#[derive(Clone, Debug)]
pub(super) struct Segment {
    /// The time in nanoseconds.
    pub(super) time: u64,
    pub(super) from: SocketAddr,
    pub(super) to: SocketAddr,
    pub(super) sequence: u32,
    pub(super) acknowledged: u32,
    pub(super) flags: u8,
    pub(super) data: Vec<u8>,
}

pub(super) const FIN: u8 = 1;
pub(super) const SYN: u8 = 2;
pub(super) const ACK: u8 = 16;

/// A connection whose segments are written one after the other.
pub(super) struct Connection {
    /// The addresses of the client and the broker.
    addresses: [SocketAddr; 2],
    /// The number of the next byte of each side.
    next: [u32; 2],
    time: u64,
    pub(super) segments: Vec<Segment>,
}

/// The time at which connections begin, in nanoseconds.
const START: u64 = 1_796_064_154_000_000_000;

pub(super) const CLIENT: usize = 0;
pub(super) const BROKER: usize = 1;

impl Connection {
    /// Returns a connection that has been opened.
    pub(super) fn open(client: &str, broker: &str, first: [u32; 2]) -> Self {
        let addresses = [client, broker].map(|address| address.parse().unwrap());
        let mut connection = Self { addresses, next: first, time: START, segments: Vec::new() };
        connection.push(CLIENT, SYN, &[]);
        connection.push(BROKER, SYN | ACK, &[]);
        connection.push(CLIENT, ACK, &[]);
        connection
    }

    /// Adds a segment from one side, 1 ms after the last one.
    pub(super) fn push(&mut self, from: usize, flags: u8, data: &[u8]) {
        let [sequence, acknowledged] = [self.next[from], self.next[1 - from]];
        let [from_address, to] = [self.addresses[from], self.addresses[1 - from]];
        self.time += 1_000_000;
        self.segments.push(Segment {
            time: self.time,
            from: from_address,
            to,
            sequence,
            acknowledged,
            flags,
            data: data.to_vec(),
        });
        let len = data.len() as u32 + u32::from(flags & (SYN | FIN) != 0);
        self.next[from] = sequence.wrapping_add(len);
    }

    /// Sets the time of the next segment: `millis` after the connections of all tests begin.
    pub(super) fn at(&mut self, millis: u64) {
        self.time = START + (millis - 1) * 1_000_000;
    }

    /// Adds data in segments of at most `size` bytes. The other side acknowledges it.
    pub(super) fn send(&mut self, from: usize, data: &[u8], size: usize) {
        data.chunks(size).for_each(|data| self.push(from, ACK, data));
        self.push(1 - from, ACK, &[]);
    }

    pub(super) fn close(&mut self) {
        self.push(CLIENT, FIN | ACK, &[]);
        self.push(BROKER, FIN | ACK, &[]);
        self.push(CLIENT, ACK, &[]);
    }
}

/// The header before that of IP.
#[derive(Clone, Copy, Debug)]
pub(super) enum Link {
    Ethernet,
    Vlan,
    LinuxCooked,
    LinuxCooked2,
    Null,
    Raw,
}

impl Link {
    pub(super) const ALL: [Self; 6] =
        [Self::Ethernet, Self::Vlan, Self::LinuxCooked, Self::LinuxCooked2, Self::Null, Self::Raw];

    fn number(self) -> u32 {
        match self {
            Self::Ethernet | Self::Vlan => 1,
            Self::LinuxCooked => 113,
            Self::LinuxCooked2 => 276,
            Self::Null => 0,
            Self::Raw => 101,
        }
    }

    fn header(self, ether_type: [u8; 2]) -> Vec<u8> {
        match self {
            Self::Ethernet => [&[2; 12][..], &ether_type].concat(),
            Self::Vlan => [&[2; 12][..], &[0x81, 0, 0, 7], &ether_type].concat(),
            Self::LinuxCooked => [&[0; 14][..], &ether_type].concat(),
            Self::LinuxCooked2 => [&ether_type[..], &[0; 18]].concat(),
            Self::Null => vec![2, 0, 0, 0],
            Self::Raw => Vec::new(),
        }
    }
}

/// Returns the packet of a segment. Packets over Ethernet have at least 60 bytes.
pub(super) fn packet(segment: &Segment, link: Link) -> Vec<u8> {
    let Segment { from, to, sequence, acknowledged, flags, data, .. } = segment;
    let mut tcp = [from.port().to_be_bytes(), to.port().to_be_bytes()].concat();
    tcp.extend(sequence.to_be_bytes());
    tcp.extend(acknowledged.to_be_bytes());
    // 12 bytes of options follow the header.
    tcp.extend([8 << 4, *flags, 0xff, 0xff, 0, 0, 0, 0]);
    tcp.extend([1; 12]);
    tcp.extend(data);
    let len = tcp.len() as u16;
    let mut packet;
    match (from.ip(), to.ip()) {
        (IpAddr::V4(from), IpAddr::V4(to)) => {
            packet = link.header([8, 0]);
            packet.extend([0x45, 0]);
            packet.extend((len + 20).to_be_bytes());
            packet.extend([0, 0, 0x40, 0, 64, 6, 0, 0]);
            packet.extend([from.octets(), to.octets()].concat());
        }
        (IpAddr::V6(from), IpAddr::V6(to)) => {
            packet = link.header([0x86, 0xdd]);
            packet.extend([0x60, 0, 0, 0]);
            packet.extend(len.to_be_bytes());
            packet.extend([6, 64]);
            packet.extend([from.octets(), to.octets()].concat());
        }
        _ => panic!("addresses of two kinds"),
    }
    packet.extend(tcp);
    if matches!(link, Link::Ethernet | Link::Vlan) && packet.len() < 60 {
        packet.resize(60, 0);
    }
    packet
}

/// The format of a file.
#[derive(Clone, Copy, Debug)]
pub(super) struct Format {
    pub(super) is_next_generation: bool,
    pub(super) is_big_endian: bool,
    pub(super) has_nanos: bool,
    pub(super) link: Link,
    /// The number of bytes of a packet that are captured.
    pub(super) snap_len: usize,
}

impl Default for Format {
    fn default() -> Self {
        Self {
            is_next_generation: false,
            is_big_endian: false,
            has_nanos: false,
            link: Link::Ethernet,
            snap_len: 262_144,
        }
    }
}

/// Returns the bytes of a capture.
pub(super) fn capture(segments: &[Segment], format: Format) -> Vec<u8> {
    let packets = segments.iter().map(|segment| (segment.time, packet(segment, format.link)));
    capture_of(&packets.collect::<Vec<_>>(), format)
}

/// Returns the bytes of a capture of packets, each with its time in nanoseconds.
pub(super) fn capture_of(packets: &[(u64, Vec<u8>)], format: Format) -> Vec<u8> {
    let mut file = File { format, bytes: Vec::new() };
    if format.is_next_generation {
        file.write_ng(packets)
    } else {
        file.write(packets)
    }
    file.bytes
}

struct File {
    format: Format,
    bytes: Vec<u8>,
}

impl File {
    fn long(&mut self, number: u32) {
        self.bytes.extend(if self.format.is_big_endian {
            number.to_be_bytes()
        } else {
            number.to_le_bytes()
        });
    }

    fn short(&mut self, number: u16) {
        self.bytes.extend(if self.format.is_big_endian {
            number.to_be_bytes()
        } else {
            number.to_le_bytes()
        });
    }

    fn write(&mut self, packets: &[(u64, Vec<u8>)]) {
        let Format { has_nanos, link, snap_len, .. } = self.format;
        self.long(if has_nanos { 0xa1b2_3c4d } else { 0xa1b2_c3d4 });
        self.short(2);
        self.short(4);
        self.bytes.extend([0; 8]);
        self.long(snap_len as u32);
        self.long(link.number());
        for (time, packet) in packets {
            let len = packet.len().min(snap_len);
            self.long((time / 1_000_000_000) as u32);
            let nanos = (time % 1_000_000_000) as u32;
            self.long(if has_nanos { nanos } else { nanos / 1_000 });
            self.long(len as u32);
            self.long(packet.len() as u32);
            self.bytes.extend(&packet[..len]);
        }
    }

    fn write_ng(&mut self, packets: &[(u64, Vec<u8>)]) {
        let Format { has_nanos, link, snap_len, .. } = self.format;
        self.block(0x0a0d_0d0a, |file| {
            file.long(0x1a2b_3c4d);
            file.short(1);
            file.short(0);
            file.bytes.extend([0xff; 8]);
        });
        self.block(1, |file| {
            file.short(link.number() as u16);
            file.short(0);
            file.long(snap_len as u32);
            // The resolution of times: a power of ten.
            file.short(9);
            file.short(1);
            file.bytes.extend([if has_nanos { 9 } else { 6 }, 0, 0, 0]);
            file.long(0);
        });
        for (time, packet) in packets {
            let len = packet.len().min(snap_len);
            let time = if has_nanos { *time } else { time / 1_000 };
            self.block(6, |file| {
                file.long(0);
                file.long((time >> 32) as u32);
                file.long(time as u32);
                file.long(len as u32);
                file.long(packet.len() as u32);
                file.bytes.extend(&packet[..len]);
                file.bytes.resize(file.bytes.len().next_multiple_of(4), 0);
            });
        }
    }

    fn block(&mut self, kind: u32, write: impl FnOnce(&mut Self)) {
        let start = self.bytes.len();
        self.long(kind);
        self.long(0);
        write(self);
        let len = (self.bytes.len() + 4 - start) as u32;
        self.long(len);
        let end = self.bytes.len();
        self.bytes.copy_within(end - 4..end, start + 4);
    }
}
