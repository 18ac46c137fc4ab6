//! The addresses of as many brokers as fit.

use crate::base::bytes::{copy, shift};
use crate::base::ids::NodeId;
use crate::base::managed::ManagedSlice;
use crate::cluster::address::{Address, MAX_HOST};

/// The size of an entry before its host name: a mark, the node id, the port, and the length of the name.
const HEADER: usize = 8;

/// The room that the longest address takes. The client works with any cluster if the directory has that much.
pub(crate) const MAX_ENTRY: usize = HEADER + MAX_HOST;

/// A cache of addresses, packed one after another.
pub(super) struct Directory<'d> {
    bytes: ManagedSlice<'d, u8>,
    len: usize,
}

pub(super) struct Entry<'b> {
    pub(super) node: NodeId,
    pub(super) host: &'b [u8],
    pub(super) port: u16,
    /// `true` if the cluster's newest list of brokers has not named it.
    is_doubtful: bool,
    start: usize,
}

impl<'d> Directory<'d> {
    pub(super) const fn new(bytes: ManagedSlice<'d, u8>) -> Self {
        Self { bytes, len: 0 }
    }

    pub(super) fn entries(&self) -> impl Iterator<Item = Entry<'_>> {
        core::iter::successors(self.entry_at(0), |entry| self.entry_at(entry.end()))
    }

    fn entry_at(&self, start: usize) -> Option<Entry<'_>> {
        let (&[mark, a, b, c, d, e, f, len], rest) =
            self.bytes.get(start..self.len)?.split_first_chunk::<HEADER>()?;
        Some(Entry {
            node: NodeId::new(i32::from_ne_bytes([a, b, c, d]))?,
            host: rest.get(..len.into())?,
            port: u16::from_ne_bytes([e, f]),
            is_doubtful: mark != 0,
            start,
        })
    }

    pub(super) fn get(&self, node: NodeId) -> Option<Entry<'_>> {
        self.entries().find(|entry| entry.node == node)
    }

    /// Adds or replaces an address. If there is no room, it displaces those with a higher `rank`.
    pub(super) fn insert(
        &mut self,
        node: NodeId,
        address: &Address,
        rank: impl Fn(NodeId) -> u32,
    ) -> Option<()> {
        self.remove(node);
        let host = address.is_valid().then_some(address.host().as_bytes())?;
        while self.len + HEADER + host.len() > self.bytes.len() {
            let last = self.entries().map(|entry| entry.node).max_by_key(|known| rank(*known));
            self.remove(last.filter(|last| rank(*last) > rank(node))?);
        }
        let ([a, b, c, d], [e, f]) = (node.get().to_ne_bytes(), address.port().to_ne_bytes());
        let (header, rest) = self.bytes.get_mut(self.len..)?.split_first_chunk_mut()?;
        *header = [0, a, b, c, d, e, f, host.len() as u8];
        self.len += HEADER + copy(host, rest);
        Some(())
    }

    fn remove(&mut self, node: NodeId) {
        let Some((start, end)) = self.get(node).map(|entry| (entry.start, entry.end())) else {
            return;
        };
        shift(&mut self.bytes, end, start, self.len - end);
        self.len -= end - start;
    }

    /// Marks all addresses as doubtful, until they are inserted again.
    pub(super) fn doubt_all(&mut self) {
        let mut start = 0;
        while let Some(end) = self.entry_at(start).map(|entry| entry.end())
            && let Some(mark) = self.bytes.get_mut(start)
        {
            (*mark, start) = (1, end);
        }
    }

    pub(super) fn remove_doubtful(&mut self) {
        let first =
            |directory: &Self| Some(directory.entries().find(|entry| entry.is_doubtful)?.node);
        while let Some(node) = first(self) {
            self.remove(node);
        }
    }

    pub(super) fn clear(&mut self) {
        self.len = 0;
    }
}

impl Entry<'_> {
    fn end(&self) -> usize {
        self.start + HEADER + self.host.len()
    }
}
