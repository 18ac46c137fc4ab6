//! The TCP segment in a packet.

use super::layers::{Content, Layers};
use super::{Packet, Time};
use etherparse::TcpSlice;
use std::net::SocketAddr;

/// A TCP segment: its addresses, the fields of its header that matter here, and its data.
#[derive(Clone, Copy, Debug)]
pub(super) struct Segment<'a> {
    pub(super) time: Time,
    pub(super) from: SocketAddr,
    pub(super) to: SocketAddr,
    /// A hash of the ids of the VLANs and virtual networks that carry the segment.
    pub(super) network: u32,
    pub(super) sequence: u32,
    /// The number of the next byte that the sender expects.
    pub(super) acknowledged: Option<u32>,
    pub(super) opens: bool,
    pub(super) closes: bool,
    /// `true` if the sender ends both directions at once.
    pub(super) resets: bool,
    pub(super) data: &'a [u8],
    /// The number of bytes after `data` that were not captured.
    pub(super) missing: u32,
}

impl<'a> Segment<'a> {
    /// Returns the segment after the headers of a packet, or `None` if its own header is incomplete.
    pub(super) fn of(layers: &Layers<'a>, time: Time) -> Option<Self> {
        let tcp = TcpSlice::from_slice(layers.bytes).ok()?;
        let Layers { addresses: [from, to], network, missing, is_partial, .. } = *layers;
        Some(Self {
            time,
            from: SocketAddr::new(from, tcp.source_port()),
            to: SocketAddr::new(to, tcp.destination_port()),
            network,
            sequence: tcp.sequence_number(),
            acknowledged: tcp.ack().then(|| tcp.acknowledgment_number()),
            opens: tcp.syn(),
            closes: tcp.fin() && !is_partial,
            resets: tcp.rst(),
            data: tcp.payload(),
            // Other fragments or a retransmission can still bring the rest.
            missing: if is_partial { 0 } else { missing },
        })
    }

    /// Returns the addresses of the segment.
    pub(super) fn route(&self) -> Route {
        let addresses = [self.from.min(self.to), self.from.max(self.to)];
        Route { addresses, from: usize::from(self.from > self.to) }
    }
}

/// One direction between two addresses.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Route {
    /// The addresses in ascending order, so that both directions have the same ones.
    pub(super) addresses: [SocketAddr; 2],
    /// The index of the sender.
    pub(super) from: usize,
}

impl Route {
    /// Returns the opposite direction.
    pub(super) fn reversed(self) -> Self {
        Self { from: 1 - self.from, ..self }
    }
}

/// Returns the data of the TCP segment in a packet, which begins with the header of IP, of Ethernet or of Linux's
/// interface `any`. The segment can be in a tunnel.
pub(crate) fn data(packet: &[u8]) -> Option<&[u8]> {
    const LINKS: [i32; 4] = [101, 1, 276, 113];
    let time = Time::default();
    LINKS.into_iter().find_map(|link| {
        let mut layers = Layers::of(&Packet { time, link, bytes: packet, missing: 0 })?;
        loop {
            match layers.content() {
                Content::Tcp => return Some(Segment::of(&layers, time)?.data),
                Content::Fragment(fragment) if fragment.offset == 0 => {}
                // The data goes on here. An Ethernet address can look like the start of IP, but not like these two.
                Content::Fragment(_) if link != 101 || matches!(packet, [0x45 | 0x60, ..]) => {
                    return Some(layers.bytes);
                }
                _ => return None,
            }
        }
    })
}
