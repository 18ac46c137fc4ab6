//! Records as the program sends them, and their destinations.

use crate::base::ids::TopicId;
use crate::base::slots::SlotId;
use core::fmt;
use kafka_codec::record::{RecordHeader, hash_key};

/// The size of a record's own timestamp. In memory and in a store, it comes before the key, as a little-endian `i64`.
pub(crate) const TIMESTAMP_LEN: usize = size_of::<i64>();

/// A record to send.
///
/// The client sets its timestamp when it sends the record, since brokers delete records by their age. To give it the time of a
/// measurement, use [`Kafka::send_at`](crate::Kafka::send_at).
#[doc(alias("ProducerRecord", "Message"))]
#[derive(Clone, Copy, Debug, Default)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub struct Record<'a> {
    /// The key. Records with the same key go to the same partition, in order. It is the partition that Java's producer
    /// chooses.
    pub key: Option<&'a [u8]>,
    /// The value. In compacted topics, `None` deletes the key.
    pub value: Option<&'a [u8]>,
    /// The headers.
    pub headers: &'a [RecordHeader<'a>],
    /// The partition. If it is `None` or negative, the client chooses one.
    pub partition: Option<i32>,
}

impl<'a> Record<'a> {
    /// Returns a record without a key.
    pub const fn new(value: &'a [u8]) -> Self {
        Self { key: None, value: Some(value), headers: &[], partition: None }
    }

    /// Returns a record with a key.
    pub const fn keyed(key: &'a [u8], value: &'a [u8]) -> Self {
        Self { key: Some(key), ..Self::new(value) }
    }
}

/// Identifies a record that was accepted, to ask what became of it. No two records of a client have the same ticket.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub struct Ticket {
    pub(super) index: u64,
    pub(super) topic: TopicId,
    pub(super) place: Place,
}

impl Ticket {
    /// Returns the number of records that this run has accepted before.
    pub(crate) fn index(self) -> u64 {
        self.index
    }

    /// Returns the topic and the target of a record that had no partition when it was accepted.
    pub(crate) fn destination(self) -> Option<(TopicId, Target)> {
        match self.place {
            Place::Unpartitioned(target) => Some((self.topic, target)),
            Place::Queued { .. } => None,
        }
    }

    /// Returns the ticket as plain numbers.
    #[doc(hidden)]
    pub fn to_words(self) -> [u64; 3] {
        let (partition, place) = match self.place {
            Place::Queued { partition, number } => (u64::from(partition.0) + 1, number),
            Place::Unpartitioned(target) => (0, target.pack() as u64),
        };
        [self.index, partition << 16 | u64::from(self.topic.slot()), place]
    }

    /// Reverses [`to_words`](Self::to_words).
    #[doc(hidden)]
    pub fn from_words([index, slots, place]: [u64; 3]) -> Self {
        let place = match (slots >> 16).checked_sub(1) {
            Some(slot) => Place::Queued { partition: PartitionId(slot as u16), number: place },
            None => Place::Unpartitioned(Target::unpack(place as i32)),
        };
        Self { index, topic: TopicId::from_slot(slots as u16), place }
    }
}

/// The place of a record when it was taken.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub(super) enum Place {
    Queued { partition: PartitionId, number: u64 },
    Unpartitioned(Target),
}

/// The reason why a record was not accepted. The network is never a reason.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum SendError {
    /// The record does not fit into the client's memory, or on a host into a request of `Builder::max_request_size`.
    TooLarge {
        /// The size that a record can have, with its key and headers.
        limit: usize,
    },
    /// There is no room at the moment. [`Kafka::send`](crate::Kafka::send) waits instead.
    #[doc(alias = "QUEUE_FULL")]
    Full,
    /// The client cannot accept records for this topic. Its [status](crate::Kafka::problems) says why:
    ///
    /// - Kafka does not allow the name.
    /// - The client's memory has no slot for another topic, or it or the store has no room for its name.
    /// - The topic or the record's partition has been missing or forbidden for ten retries, such records have used up their share
    ///   of the memory or the store, and others need the rest.
    Topics,
}

impl fmt::Display for SendError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::TooLarge { limit } => {
                write!(f, "the record is larger than {limit} bytes: raise max_request_size on a host, or give a device more memory")
            }
            Self::Full => f.write_str("no room until the cluster has stored other records"),
            Self::Topics => f.write_str("the topic is invalid, missing or forbidden, or there is no place for it: see the status"),
        }
    }
}

impl core::error::Error for SendError {}

/// Returns the own timestamp of a record, if it has one, and its packed key, value and headers.
pub(crate) fn split_timestamp(bytes: &[u8], has_timestamp: bool) -> (Option<i64>, &[u8]) {
    match bytes.split_first_chunk() {
        Some((timestamp, packed)) if has_timestamp => {
            (Some(i64::from_le_bytes(*timestamp)), packed)
        }
        _ => (None, bytes),
    }
}

/// Returns `true` if a record in the buffer has a key.
pub(super) fn has_key(bytes: &[u8], has_timestamp: bool) -> bool {
    /// The length -1 as a varint.
    const NULL: u8 = 1;
    !matches!(split_timestamp(bytes, has_timestamp), (_, [NULL, ..]))
}

/// A property of a record for which a broker can reject its batch.
#[derive(Clone, Copy)]
pub(crate) enum Property {
    OwnTimestamp,
    Keyless,
}

/// The partition that a record asks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub(crate) enum Target {
    /// Any partition.
    Any,
    /// The partition of keys with this hash, which is positive.
    Hash(i32),
    Index(i32),
}

impl Target {
    pub(crate) fn of(partition: Option<i32>, key: Option<&[u8]>) -> Self {
        match (partition, key) {
            (Some(index @ 0..), _) => Self::Index(index),
            (_, Some(key)) => match hash_key(key) {
                0 => Self::Index(0),
                hash => Self::Hash(hash),
            },
            _ => Self::Any,
        }
    }

    /// Turns a hash into an index, if the number of partitions is known.
    pub(crate) fn resolve(self, partition_count: i32) -> Self {
        match self {
            Self::Hash(hash) if partition_count > 0 => Self::Index(hash % partition_count),
            _ => self,
        }
    }

    pub(super) fn is_resolved(self) -> bool {
        matches!(self, Self::Index(_))
    }

    /// Returns the target as one number. This is part of the store format.
    pub(crate) fn pack(self) -> i32 {
        match self {
            Self::Any => -1,
            Self::Hash(hash) => !hash,
            Self::Index(index) => index,
        }
    }

    pub(crate) fn unpack(number: i32) -> Self {
        match number {
            -1 => Self::Any,
            ..-1 => Self::Hash(!number),
            0.. => Self::Index(number),
        }
    }
}

/// A partition of the producer, by its slot in the client's memory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub(crate) struct PartitionId(u16);

impl SlotId for PartitionId {
    fn from_slot(slot: u16) -> Self {
        Self(slot)
    }

    fn slot(self) -> u16 {
        self.0
    }
}
