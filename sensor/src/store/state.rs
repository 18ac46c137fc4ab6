//! The state that a sensor saves besides its records. `docs/spec/sensor-format.md` lists the same fields in the same order.

use core::slice::IterMut;
use heapless::String;

/// The longest name in the DNS.
pub(crate) const MAX_HOST_LEN: usize = 253;
/// The size of the state with the longest host.
pub(super) const MAX_LEN: usize = 116 + MAX_HOST_LEN;
/// The size of a [`Subscription`] with the longest host.
const TAIL_LEN: usize = 59 + MAX_HOST_LEN;
/// The size for which the state's rings have room.
pub(super) const RESERVED_LEN: u32 = (MAX_LEN + TAIL_LEN) as u32;

/// A pass over the fields that either loads or saves them, so that both have the same layout.
pub(super) struct Transfer<'b> {
    pub(super) bytes: IterMut<'b, u8>,
    pub(super) loads: bool,
}

/// A value that is saved as little-endian bytes.
pub(super) trait Saved {
    fn transfer(&mut self, transfer: &mut Transfer<'_>);
}

/// Defines structs whose fields are saved in the order of their declaration.
macro_rules! saved { ($($(#[$meta:meta])* struct $name:ident { $($(#[$doc:meta])* $field:ident: $type:ty,)* })*) => { $(
    $(#[$meta])*
    #[derive(Default)]
    pub(crate) struct $name { $($(#[$doc])* pub(crate) $field: $type,)* }

    impl Saved for $name {
        fn transfer(&mut self, transfer: &mut Transfer<'_>) {
            $(self.$field.transfer(transfer);)*
        }
    }
)* } }

saved! {
    /// The progress of the delivery, which the outbox owns.
    struct Progress {
        /// Fingerprints of the device id, of the topic with the key and the given partition, and of the cluster id.
        device: u32,
        target: u32,
        cluster: u32,
        /// All zeros if the broker has no topic ids.
        topic_id: [u8; 16],
        /// The partition plus 1, or 0 until it is chosen.
        partition: u32,
        /// The producer id plus 1, or 0 for none.
        producer_id: i64,
        epoch: i16,
        /// The sequence number of the oldest waiting record.
        sequence: i32,
        /// The number of the oldest waiting record. Records are numbered from 0 as they are stored.
        first: u32,
        /// The number after the last record that has a sequence number. Above `first`, there is a batch.
        batch_end: u32,
        /// The oldest time, in ticks, by which a broker may expire the producer if it has the batch. 0 if that is unknown.
        batch_time: u32,
        /// An offset before which the log does not have the batch, or the next one.
        offset: i64,
        /// The number of bytes that the search for the batch has downloaded.
        searched: u32,
        /// 1 if the search has passed records that were removed from the log.
        has_gap: u8,
        /// The records before this number are not counted as uncertain again.
        uncertain_end: u32,
        delivered: u32,
        refused: u32,
        dropped: u32,
        lost: u32,
        uncertain: u32,
        /// The error code of the newest refused record, and the number of the newest doubt, or 0.
        refusal: i16,
        doubt: u8,
    }

    /// The way to the leader. It saves round trips, and no guarantee depends on it.
    struct Route {
        /// A fingerprint of the bootstrap list.
        bootstrap: u32,
        /// The entry of the bootstrap list that is tried next.
        turn: u8,
        /// 1 if the leader is tried before that entry.
        tries_leader: u8,
        /// The versions in which the leader gets each `Api`. All zeros if they have to be negotiated.
        versions: [u8; 5],
        node_id: i32,
        port: u16,
        host: String<MAX_HOST_LEN>,
    }

    /// An offset in the log of the commands.
    #[derive(Clone, Copy)]
    struct Place {
        /// A fingerprint of the topic and the partition.
        target: u32,
        /// A fingerprint of the cluster id.
        cluster: u32,
        topic_id: [u8; 16],
        /// The offset of the next command, or -1 for the oldest.
        offset: i64,
    }

    /// The state of the commands, which the inbox owns.
    struct Subscription {
        /// The target that the route leads to.
        target: u32,
        confirmed: Place,
        /// 1 if it is their turn for the next connection, and not that of the readings.
        goes_first: u8,
        leader_epoch: i32,
        route: Route,
    }
}

/// The bytes of the [`Subscription`], which follow the route. A program without commands keeps them as they are.
pub(crate) struct Tail {
    pub(super) bytes: [u8; TAIL_LEN],
    pub(super) len: u16,
}

impl Tail {
    pub(super) const EMPTY: Self = Self { bytes: [0; TAIL_LEN], len: 0 };

    pub(crate) fn load(&self, subscription: &mut Subscription) {
        // A new store has no bytes for the targets, and a host is appended.
        (subscription.target, subscription.confirmed.target) = (0, 0);
        subscription.route.host.clear();
        let mut bytes = self.bytes;
        let bytes = bytes.get_mut(..self.len.into()).unwrap_or_default();
        subscription.transfer(&mut Transfer { bytes: bytes.iter_mut(), loads: true });
    }

    /// Returns `true` if the bytes have changed.
    pub(crate) fn save(&mut self, subscription: &mut Subscription) -> bool {
        let old = self.bytes;
        let mut transfer = Transfer { bytes: self.bytes.iter_mut(), loads: false };
        subscription.transfer(&mut transfer);
        self.len = (TAIL_LEN - transfer.bytes.len()) as u16;
        !old.iter().eq(&self.bytes)
    }
}

macro_rules! integers { ($($type:ty)*) => { $(
    impl Saved for $type {
        #[inline(never)]
        fn transfer(&mut self, transfer: &mut Transfer<'_>) {
            let mut bytes = self.to_le_bytes();
            bytes.transfer(transfer);
            *self = Self::from_le_bytes(bytes);
        }
    }
)* } }
integers!(u8 u16 i16 u32 i32 i64);

impl Saved for [u8] {
    #[inline(never)]
    fn transfer(&mut self, transfer: &mut Transfer<'_>) {
        for (field, byte) in self.iter_mut().zip(&mut transfer.bytes) {
            if transfer.loads { *field = *byte } else { *byte = *field }
        }
    }
}

impl Saved for String<MAX_HOST_LEN> {
    fn transfer(&mut self, transfer: &mut Transfer<'_>) {
        let mut len = self.len() as u8;
        len.transfer(transfer);
        let bytes = transfer.bytes.by_ref().take(len.into());
        if transfer.loads {
            bytes.for_each(|byte| push_ascii(self, *byte));
        } else {
            bytes.zip(self.bytes()).for_each(|(byte, own)| *byte = own);
        }
    }
}

/// Appends a byte of a host, if there is room. Hosts are ASCII, so no check of UTF-8 has to be linked.
pub(crate) fn push_ascii(host: &mut String<MAX_HOST_LEN>, byte: u8) {
    _ = host.push(char::from(byte & 0x7f));
}
