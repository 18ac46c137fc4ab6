//! The state that a sensor saves besides its records. `docs/spec/sensor-format.md` lists the same fields in the same order.

use crate::status::Doubt;
use core::num::NonZeroU32;
use core::slice::IterMut;
use heapless::String;
use kafka_codec::ErrorCode;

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

/// Defines structs whose fields are saved in the order of their declaration. Private fields have an encoding, and accessors.
macro_rules! saved { ($($(#[$meta:meta])* struct $name:ident { $($(#[$doc:meta])* $vis:vis $field:ident: $type:ty,)* })*) => { $(
    $(#[$meta])*
    #[derive(Default)]
    pub(crate) struct $name { $($(#[$doc])* $vis $field: $type,)* }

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
        pub(crate) device: u32,
        pub(crate) target: u32,
        pub(crate) cluster: u32,
        pub(crate) topic_id: TopicId,
        /// The partition plus 1, or 0 until it is chosen.
        partition: u32,
        /// The producer id plus 1, or 0 for none.
        producer_id: i64,
        pub(crate) epoch: i16,
        /// The sequence number of the oldest waiting record.
        pub(crate) sequence: i32,
        /// The number of the oldest waiting record. Records are numbered from 0 as they are stored.
        pub(crate) first: u32,
        /// The number after the last record that has a sequence number. Above `first`, there is a batch.
        pub(crate) batch_end: u32,
        /// The oldest time, in ticks, by which a broker may expire the producer if it has the batch. 0 if that is unknown.
        batch_time: u32,
        /// An offset before which the log does not have the batch, or the next one.
        pub(crate) offset: i64,
        /// The number of bytes that the search for the batch has downloaded.
        pub(crate) searched: u32,
        /// [`GAP`] and [`CREATE_TIME`], plus [`THROTTLE`] for each throttled response in a row.
        findings: u8,
        /// The records before this number are not counted as uncertain again.
        pub(crate) uncertain_end: u32,
        pub(crate) delivered: u32,
        pub(crate) refused: u32,
        pub(crate) dropped: u32,
        pub(crate) lost: u32,
        pub(crate) uncertain: u32,
        /// The error code of the newest refused record, and the number of the newest doubt, or 0.
        refusal: i16,
        doubt: u8,
    }

    /// The way to the leader. It saves round trips, and no guarantee depends on it.
    #[repr(C)] // For the same reason as `Store`.
    struct Route {
        /// A fingerprint of the bootstrap list.
        pub(crate) bootstrap: u32,
        /// The entry of the bootstrap list that is tried next.
        pub(crate) turn: u8,
        /// `true` if the leader is tried before that entry.
        pub(crate) tries_leader: bool,
        /// The versions in which the leader gets each `Api`. All zeros if they have to be negotiated.
        versions: [u8; 5],
        pub(crate) node_id: i32,
        pub(crate) port: u16,
        pub(crate) host: String<MAX_HOST_LEN>,
    }

    /// The id of a topic, which is unknown if the broker has none.
    #[derive(Clone, Copy, PartialEq)]
    struct TopicId {
        /// All zeros if it is unknown, as in Kafka's messages.
        pub(crate) bytes: [u8; 16],
    }

    /// An offset in the log of the commands.
    #[derive(Clone, Copy)]
    struct Place {
        /// A fingerprint of the topic and the partition.
        pub(crate) target: u32,
        /// A fingerprint of the cluster id.
        pub(crate) cluster: u32,
        pub(crate) topic_id: TopicId,
        /// The offset of the next command, or -1 for the oldest.
        pub(crate) offset: i64,
    }

    /// The state of the commands, which the inbox owns.
    struct Subscription {
        /// The target that the route leads to.
        pub(crate) target: u32,
        pub(crate) confirmed: Place,
        /// [`HAS_TURN`] and [`ASKS_ALL`].
        flags: u8,
        /// The epoch of a leader whose log has the confirmed place.
        pub(crate) leader_epoch: i32,
        pub(crate) route: Route,
    }
}

/// The search has passed records that were removed from the log.
const GAP: u8 = 1;
const THROTTLE: u8 = 2;
/// The last acknowledgement has shown that the topic has CreateTime.
const CREATE_TIME: u8 = 0x80;

/// The commands get the next connection, and not the readings.
const HAS_TURN: u8 = 1;
/// All brokers with a lower id than that of the route have named a lower leader epoch.
const ASKS_ALL: u8 = 2;

impl Progress {
    pub(crate) const fn partition(&self) -> Option<u32> {
        self.partition.checked_sub(1)
    }

    pub(crate) fn set_partition(&mut self, index: Option<u32>) {
        self.partition = index.map_or(0, |index| index.wrapping_add(1));
    }

    pub(crate) fn producer_id(&self) -> Option<i64> {
        (self.producer_id != 0).then(|| self.producer_id.wrapping_sub(1))
    }

    pub(crate) fn set_producer_id(&mut self, id: Option<i64>) {
        self.producer_id = id.map_or(0, |id| id.saturating_add(1));
    }

    pub(crate) const fn batch_time(&self) -> Option<NonZeroU32> {
        NonZeroU32::new(self.batch_time)
    }

    pub(crate) fn set_batch_time(&mut self, ticks: Option<NonZeroU32>) {
        self.batch_time = ticks.map_or(0, NonZeroU32::get);
    }

    /// Forgets what the search for the last batch has spent and met.
    pub(crate) const fn reset_search(&mut self) {
        self.searched = 0;
        self.findings &= CREATE_TIME;
    }

    /// Returns `true` if the search has passed records that were removed from the log.
    pub(crate) const fn has_gap(&self) -> bool {
        self.findings & GAP != 0
    }

    pub(crate) const fn note_gap(&mut self) {
        self.findings |= GAP;
    }

    /// Returns the number of throttled responses since the search last got further.
    pub(crate) const fn throttles(&self) -> u8 {
        (self.findings & !CREATE_TIME) / THROTTLE
    }

    pub(crate) const fn set_throttles(&mut self, count: u8) {
        self.findings =
            self.findings & (GAP | CREATE_TIME) | count.wrapping_mul(THROTTLE) & !CREATE_TIME;
    }

    pub(crate) const fn has_create_time(&self) -> bool {
        self.findings & CREATE_TIME != 0
    }

    pub(crate) const fn set_create_time(&mut self, has_create_time: bool) {
        set_flag(&mut self.findings, CREATE_TIME, has_create_time);
    }

    pub(crate) fn refusal(&self) -> Option<ErrorCode> {
        (self.refusal != 0).then(|| ErrorCode::from_code(self.refusal))
    }

    /// Takes the number of an error code, since converting an [`ErrorCode`] would link a table.
    pub(crate) const fn set_refusal(&mut self, code: i16) {
        self.refusal = code;
    }

    pub(crate) fn doubt(&self) -> Option<Doubt> {
        Doubt::from_number(self.doubt)
    }

    pub(crate) const fn set_doubt(&mut self, doubt: Doubt) {
        self.doubt = doubt as u8;
    }
}

impl Subscription {
    pub(crate) const fn has_turn(&self) -> bool {
        self.flags & HAS_TURN != 0
    }

    pub(crate) const fn set_turn(&mut self, has_turn: bool) {
        set_flag(&mut self.flags, HAS_TURN, has_turn);
    }

    /// Returns `true` while the route leads from broker to broker, to ask each for the leader epoch.
    pub(crate) const fn asks_all(&self) -> bool {
        self.flags & ASKS_ALL != 0
    }

    pub(crate) const fn set_asks_all(&mut self, asks_all: bool) {
        set_flag(&mut self.flags, ASKS_ALL, asks_all);
    }
}

const fn set_flag(flags: &mut u8, flag: u8, is_set: bool) {
    *flags = if is_set { *flags | flag } else { *flags & !flag };
}

impl Route {
    /// Returns the versions in which the leader gets each `Api`, unless they have to be negotiated.
    pub(crate) fn versions(&self) -> Option<[u8; 5]> {
        Some(self.versions).filter(|versions| *versions != [0; 5])
    }

    pub(crate) fn set_versions(&mut self, versions: Option<[u8; 5]>) {
        self.versions = versions.unwrap_or_default();
    }
}

impl TopicId {
    #[inline(never)] // Its callers share one copy.
    pub(crate) fn is_known(&self) -> bool {
        *self != Self::default()
    }

    /// Returns `true` unless the two ids show that they belong to different topics.
    pub(crate) fn may_be(&self, other: &Self) -> bool {
        self == other || !self.is_known() || !other.is_known()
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
        #[inline(never)] // Each field then takes only a call.
        fn transfer(&mut self, transfer: &mut Transfer<'_>) {
            let mut bytes = self.to_le_bytes();
            bytes.transfer(transfer);
            *self = Self::from_le_bytes(bytes);
        }
    }
)* } }
integers!(u8 u16 i16 u32 i32 i64);

impl Saved for bool {
    fn transfer(&mut self, transfer: &mut Transfer<'_>) {
        let mut byte = u8::from(*self);
        byte.transfer(transfer);
        *self = byte != 0;
    }
}

impl Saved for [u8] {
    #[inline(never)] // Each type then takes only a call.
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
            self.bytes().zip(bytes).for_each(|(own, byte)| *byte = own);
        }
    }
}

/// Appends a byte of a host, if there is room. Hosts are ASCII, so no check of UTF-8 has to be linked.
pub(crate) fn push_ascii(host: &mut String<MAX_HOST_LEN>, byte: u8) {
    _ = host.push(char::from(byte & 0x7f));
}
