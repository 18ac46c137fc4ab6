//! Lets clients delay their acknowledgements as lwIP and Windows can: every second segment gets one at once, and a lone
//! segment only after a timer. Their stack is smoltcp, which waits for just 10 ms.

use super::{Segment, parse_tcp};
use crate::clock::now;
use smoltcp::wire::{EthernetFrame, EthernetProtocol};
use std::collections::BTreeMap;

pub struct DelayedAcks {
    delay_ms: u64,
    /// The connections with unacknowledged segments, by their node and its port.
    debts: BTreeMap<(u8, u16), Debt>,
}

struct Debt {
    segments: u32,
    due_ms: u64,
    /// The newest acknowledgement that is held back.
    frame: Option<Vec<u8>>,
}

impl DelayedAcks {
    pub const fn new(delay_ms: u64) -> Self {
        Self { delay_ms, debts: BTreeMap::new() }
    }

    pub fn handle_received(&mut self, node: u8, frame: &[u8]) {
        if let Some((_, tcp)) = segment_in(frame).filter(|(_, tcp)| !tcp.payload().is_empty())
            && self.delay_ms > 0
        {
            let first = Debt { segments: 0, due_ms: now() + self.delay_ms, frame: None };
            self.debts.entry((node, tcp.dst_port())).or_insert(first).segments += 1;
        }
    }

    /// Takes a frame of a client, and returns it unless it is held back.
    pub fn handle_sent(&mut self, node: u8, frame: Vec<u8>) -> Option<Vec<u8>> {
        let Some((_, tcp)) = segment_in(&frame) else { return Some(frame) };
        let (key, is_bare) = ((node, tcp.src_port()), tcp.segment_len() == 0 && !tcp.rst());
        match self.debts.get_mut(&key) {
            Some(debt) if is_bare && debt.segments == 1 => {
                debt.frame = Some(frame);
                None
            }
            _ => {
                self.debts.remove(&key);
                Some(frame)
            }
        }
    }

    pub fn take_due(&mut self) -> Vec<Vec<u8>> {
        let due = self.debts.extract_if(.., |_, debt| debt.due_ms <= now());
        due.filter_map(|(_, debt)| debt.frame).collect()
    }

    pub fn next_due(&self) -> u64 {
        self.debts.values().map(|debt| debt.due_ms).min().unwrap_or(u64::MAX)
    }

    pub fn forget(&mut self, node: u8) {
        self.debts.retain(|(other, _), _| *other != node);
    }
}

fn segment_in(frame: &[u8]) -> Option<Segment<'_>> {
    let ethernet = EthernetFrame::new_unchecked(frame);
    (ethernet.ethertype() == EthernetProtocol::Ipv4).then(|| parse_tcp(ethernet.payload()))?
}
