//! The limits of a client on a host, and the division of its memory.

use crate::base::ids::ConnectionId;
use crate::client::Client;
use crate::client::setup::Resources;
use crate::producer::host::receipts::RECEIPT_SIZE;
use std::io;
use std::ops::RangeInclusive;

const MIB: usize = 1 << 20;

const DEFAULT_MEMORY: usize = 64 * MIB;

/// Brokers close the connection at a request above `socket.request.max.bytes`, which defaults to 100 MiB.
const REQUEST_SIZES: RangeInclusive<usize> = 4 << 10..=100 * MIB;

/// Ids have 16 bits, and the highest two have other uses.
const SLOTS: RangeInclusive<usize> = 1..=u16::MAX as usize - 1;

/// The number of partitions to send to, if the table may grow. With too few slots, those of a broker that is down would take all.
const GROWN_PARTITIONS: u16 = 32_768;

const RECEIPTS: RangeInclusive<usize> = 0..=1 << 26;

/// The size up to which requests are collected for one write.
pub(super) const COALESCE: usize = 64 << 10;

/// The most that one read takes from a socket. It stays in the processor's cache until it is decoded.
pub(super) const READ_SIZE: usize = 128 << 10;

/// An allowance for the stack of a connection's thread, and for the buffers of TLS.
const THREAD_SIZE: usize = 256 << 10;

/// An allowance for the client's code, and for the working memory of codecs.
const CODE_SIZE: usize = 4 * MIB;

/// An allowance for the buffers of a store.
const STORE_SIZE: usize = 6 * MIB;

/// The number of requests that the record buffer holds at least. With a store, a record can take a quarter of it.
const MIN_REQUESTS: usize = 4;

/// The size of the record buffer with a store, which has the backlog. More would only evict the processor's caches.
const DURABLE_RECORDS: usize = 24 * MIB;

/// Positions in the buffers, and the sizes in Fetch requests, have 31 bits.
const MAX_BUFFER: usize = 2_000_000_000;

/// The limits that the program has set. They may be invalid.
#[derive(Clone, Copy, Debug)]
pub(super) struct Limits {
    pub(super) memory: Option<usize>,
    pub(super) request_size: usize,
    pub(super) topics: usize,
    pub(super) partitions: usize,
    pub(super) receipts: usize,
    /// `true` while the program has limited neither the memory nor the partitions.
    pub(super) may_grow: bool,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            memory: None,
            request_size: MIB,
            topics: 4_096,
            partitions: 4_096,
            receipts: 1 << 17,
            may_grow: true,
        }
    }
}

impl Limits {
    pub(super) fn check(self, has_store: bool) -> io::Result<()> {
        let invalid = |message| Err(io::Error::new(io::ErrorKind::InvalidInput, message));
        for (name, value, range) in [
            ("max_request_size", self.request_size, REQUEST_SIZES),
            ("max_topics", self.topics, SLOTS),
            ("max_partitions", self.partitions, SLOTS),
            ("max_receipts", self.receipts, RECEIPTS),
        ] {
            if !range.contains(&value) {
                let (least, most) = range.into_inner();
                return invalid(format!("{name} is {value}, and must be from {least} to {most}"));
            }
        }
        let least = self.least_memory(has_store);
        match self.memory {
            Some(memory) if memory < least => invalid(format!(
                "memory_limit is {memory}, and must be at least {least} with this \
                 max_request_size, max_topics, max_partitions and max_receipts"
            )),
            _ => Ok(()),
        }
    }

    fn clamped(self) -> Self {
        let clamp =
            |value: usize, range: RangeInclusive<_>| value.clamp(*range.start(), *range.end());
        Self {
            request_size: clamp(self.request_size, REQUEST_SIZES),
            topics: clamp(self.topics, SLOTS),
            partitions: clamp(self.partitions, SLOTS),
            receipts: clamp(self.receipts, RECEIPTS),
            ..self
        }
    }

    /// Returns the most memory that the client needs besides the buffers for waiting and fetched records.
    fn overhead(self, has_store: bool) -> usize {
        let connection = self.request_size + COALESCE + READ_SIZE + THREAD_SIZE;
        CODE_SIZE
            + Resources::tables_size(self.topics, self.partitions)
            + self.receipts * RECEIPT_SIZE
            + ConnectionId::COUNT * connection
            + if has_store { STORE_SIZE } else { 0 }
    }

    fn least_records(self) -> usize {
        MIN_REQUESTS * self.request_size
    }

    /// Returns the memory with which the client can send and fetch a record of the size of a request.
    fn least_memory(self, has_store: bool) -> usize {
        self.overhead(has_store) + self.least_records() + self.request_size
    }
}

/// Valid limits, and the sizes of the buffers that follow from them.
#[derive(Clone, Copy)]
pub(super) struct Capacities {
    limits: Limits,
    /// The size of the record buffer and the fetch buffer together.
    total: usize,
    /// The size of the record buffer until the program subscribes to a topic.
    records: usize,
    fetch: usize,
}

impl Capacities {
    pub(super) fn new(limits: Limits, has_store: bool) -> Self {
        let limits = limits.clamped();
        let least = limits.least_memory(has_store);
        let extra = least.saturating_sub(Limits::default().least_memory(has_store));
        let memory = limits.memory.unwrap_or(DEFAULT_MEMORY + extra).max(least);
        let total = memory - limits.overhead(has_store);
        let records =
            if has_store { DURABLE_RECORDS.max(limits.least_records()) } else { MAX_BUFFER };
        let fetch = (memory / 2).min(total - limits.least_records()).min(MAX_BUFFER);
        Self { limits, total, records: records.min(total), fetch }
    }

    pub(super) fn request_size(&self) -> usize {
        self.limits.request_size
    }

    /// Returns the largest size of the buffer for fetched records.
    pub(super) fn fetch(&self) -> usize {
        self.fetch
    }

    pub(super) fn allocate(&self) -> Resources<'static> {
        let Limits { request_size, topics, partitions, .. } = self.limits;
        Resources::allocate(self.records, request_size, topics, partitions)
    }

    pub(super) fn apply(&self, client: &mut Client<'_>) {
        client.set_connections(ConnectionId::COUNT, self.request_size());
        client.set_host(self.total, self.fetch, self.limits.receipts);
        if self.limits.may_grow {
            client.allow_growth(GROWN_PARTITIONS);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_defaults_are_as_documented() {
        let limits = Limits::default();
        for (has_store, least) in [(false, 27), (true, 33)] {
            assert_eq!(Capacities::new(limits, has_store).fetch, 32 * MIB);
            assert!(
                limits.least_memory(has_store) <= least * MIB,
                "{}",
                limits.least_memory(has_store)
            );
        }
        assert!(Capacities::new(limits, false).records >= 42 * MIB);
        let example = Limits { memory: Some(48 * MIB), partitions: 12_000, ..limits };
        example.check(true).unwrap();
    }

    #[test]
    fn any_limits_leave_room_for_a_request() {
        let values = [0, 1, 5_000, 30 * MIB, 200 * MIB, usize::MAX];
        for memory in values.map(Some).into_iter().chain([None]) {
            for (request_size, slots) in values.iter().flat_map(|a| values.map(|b| (*a, b))) {
                for has_store in [false, true] {
                    let limits = Limits {
                        memory,
                        request_size,
                        topics: slots,
                        partitions: slots,
                        receipts: slots,
                        may_grow: false,
                    };
                    let sizes = Capacities::new(limits, has_store);
                    let kept = sizes.records.min(sizes.total - sizes.fetch);
                    assert!(kept >= sizes.limits.least_records(), "{limits:?}");
                    assert!(sizes.fetch >= sizes.request_size(), "{limits:?}");
                    if let (Some(memory), Ok(())) = (memory, limits.check(has_store)) {
                        assert!(sizes.total + limits.overhead(has_store) <= memory);
                    }
                }
            }
        }
    }
}
