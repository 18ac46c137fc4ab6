//! IP packets that were sent in fragments, as those of tunnels are if they exceed the MTU.

use super::Time;
use super::layers::Layers;
use etherparse::IpNumber;
use std::net::IpAddr;

/// The number of packets that wait for fragments. Each takes up to 72 KiB.
const MAX_PACKETS: usize = 128;

/// The largest payload in bytes.
const MAX_LEN: usize = 1 << 16;

/// The time in nanoseconds for which a packet waits. It is short because IPv4 soon uses an id again.
const TIMEOUT: i64 = 1_000_000_000;

/// The number of bytes of which the offsets of fragments are multiples.
const UNIT: usize = 8;

/// Puts fragments together.
#[derive(Debug, Default)]
pub(super) struct Fragments {
    /// The packets that lack fragments, the oldest first.
    packets: Vec<Incomplete>,
}

/// The fields of an IP header that describe a fragment.
#[derive(Clone, Copy, Debug)]
pub(super) struct Fragment {
    pub(super) protocol: IpNumber,
    pub(super) id: u32,
    /// The number of bytes of the payload before this fragment.
    pub(super) offset: usize,
    pub(super) has_more: bool,
}

#[derive(Debug)]
struct Incomplete {
    /// The addresses, the virtual network, the protocol and the id.
    key: ([IpAddr; 2], u32, IpNumber, u32),
    since: Time,
    bytes: Vec<u8>,
    /// `true` for each unit of the payload whose fragment has been seen.
    is_seen: Vec<bool>,
    /// The offset of the first byte that a snap length has cut off.
    cut: usize,
    /// The length of the payload, once its last fragment has been seen.
    len: Option<usize>,
}

impl Fragments {
    /// Adds the fragment in `layers`. If it completes its packet, returns the payload and the number of bytes after it that
    /// were not captured.
    pub(super) fn add(
        &mut self,
        time: Time,
        fragment: Fragment,
        layers: &Layers<'_>,
    ) -> Option<(Vec<u8>, u32)> {
        let Fragment { protocol, id, offset, has_more } = fragment;
        let captured = offset + layers.bytes.len();
        let end = captured.checked_add(layers.missing as usize).filter(|end| *end <= MAX_LEN)?;
        let place = self.place((layers.addresses, layers.network, protocol, id), time);
        let packet = &mut self.packets[place];
        if end > packet.bytes.len() {
            packet.bytes.resize(end, 0);
            packet.is_seen.resize(end.div_ceil(UNIT), false);
        }
        packet.bytes[offset..captured].copy_from_slice(layers.bytes);
        let units = if has_more { end / UNIT } else { end.div_ceil(UNIT) };
        packet.is_seen[offset / UNIT..units].fill(true);
        if captured < end {
            packet.cut = packet.cut.min(captured);
        }
        if !has_more {
            packet.len = Some(end);
        }
        let len = packet.len.filter(|_| packet.is_seen.iter().all(|is_seen| *is_seen))?;
        let Incomplete { mut bytes, cut, .. } = self.packets.remove(place);
        bytes.truncate(len.min(cut));
        Some((bytes, len.saturating_sub(cut) as u32))
    }

    /// Returns the index of the packet with this key, which is added if it is new.
    fn place(&mut self, key: ([IpAddr; 2], u32, IpNumber, u32), now: Time) -> usize {
        let is_it = |packet: &Incomplete| packet.key == key && now.since(packet.since) < TIMEOUT;
        if let Some(place) = self.packets.iter().rposition(is_it) {
            return place;
        }
        if self.packets.len() == MAX_PACKETS {
            self.packets.remove(0);
        }
        let (bytes, is_seen) = (Vec::new(), Vec::new());
        self.packets.push(Incomplete { key, since: now, bytes, is_seen, cut: MAX_LEN, len: None });
        self.packets.len() - 1
    }
}
