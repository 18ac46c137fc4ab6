//! The keys, values and entries of store format 1. `docs/store-format.md` specifies them.

use crate::base::bytes::copy;
use crate::base::ids::TopicId;
use crate::base::slots::SlotId;
use crate::consumer::partition::AssignmentId;
use crate::context::Context;
use crate::producer::backlog::StoredRecord;
use crate::producer::checkpoint::Checkpoint;
use crate::producer::record::{PartitionId, Target};
use core::ops::RangeInclusive;

const IDENTITY_KEY: u8 = 0;
const FIRST_PRODUCER_KEY: u8 = 1;
const FIRST_CONSUMER_KEY: u8 = 128;

/// The size of the numbers in the value of a partition. The name of its topic follows.
const NUMBERS_LEN: usize = 5 * size_of::<u64>();

/// The size of the largest value, with the longest name that a topic can have.
pub(crate) const MAX_VALUE_LEN: usize = NUMBERS_LEN + 249;

/// The size of the key and the number, which an entry has before its record.
pub(super) const ENTRY_HEADER_LEN: usize = 1 + size_of::<u64>();

/// The flag of a sticky partition, above its epoch.
const STICKY: u64 = 1 << 16;

/// Room for any value.
pub(crate) type ValueBuffer = [u8; MAX_VALUE_LEN];

/// The key of a value.
#[derive(Clone, Copy)]
pub(crate) enum Key {
    /// The producer id and the member id.
    Identity,
    Producer(PartitionId),
    Consumer(AssignmentId),
}

impl Key {
    pub(crate) fn encode(self) -> u8 {
        match self {
            Self::Identity => IDENTITY_KEY,
            Self::Producer(id) => FIRST_PRODUCER_KEY + id.slot() as u8,
            Self::Consumer(id) => FIRST_CONSUMER_KEY + id.slot() as u8,
        }
    }
}

/// The keys of one kind. They are used from the first on, without gaps.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Section {
    Identity,
    Producer,
    Consumer,
}

impl Section {
    pub(crate) const ALL: [Self; 3] = [Self::Identity, Self::Producer, Self::Consumer];

    pub(crate) fn keys(self) -> RangeInclusive<u8> {
        match self {
            Self::Identity => IDENTITY_KEY..=IDENTITY_KEY,
            Self::Producer => FIRST_PRODUCER_KEY..=FIRST_CONSUMER_KEY - 1,
            Self::Consumer => FIRST_CONSUMER_KEY..=u8::MAX,
        }
    }
}

pub(super) fn encode_identity(
    producer_id: Option<i64>,
    member_id: &[u8],
    out: &mut ValueBuffer,
) -> usize {
    let (producer, member) = out.split_at_mut(size_of::<i64>());
    copy(&producer_id.unwrap_or(-1).to_le_bytes(), producer) + copy(member_id, member)
}

/// Returns the producer id and the member id.
pub(super) fn decode_identity(value: &[u8]) -> Option<(Option<i64>, &[u8])> {
    let (producer_id, member_id) = value.split_first_chunk()?;
    Some((Some(i64::from_le_bytes(*producer_id)).filter(|id| *id >= 0), member_id))
}

/// The value of a partition. Producer and consumer use the same layout, each with its own `numbers`.
pub(super) struct PartitionValue<'v> {
    pub(super) topic: &'v [u8],
    pub(super) partition_count: i32,
    index: i32,
    numbers: [u64; 4],
}

impl<'v> PartitionValue<'v> {
    fn new(cx: &'v Context<'_>, topic: TopicId, index: i32, numbers: [u64; 4]) -> Self {
        Self {
            topic: cx.topic_name(topic),
            partition_count: cx.topics.partition_count(topic),
            index,
            numbers,
        }
    }

    pub(super) fn from_checkpoint(cx: &'v Context<'_>, checkpoint: &Checkpoint) -> Self {
        let flags =
            u64::from(checkpoint.epoch as u16) | if checkpoint.is_sticky { STICKY } else { 0 };
        let numbers =
            [checkpoint.completed, checkpoint.sequence_base, checkpoint.log_offset as u64, flags];
        Self::new(cx, checkpoint.topic, checkpoint.target.pack(), numbers)
    }

    pub(super) fn to_checkpoint(&self, topic: TopicId) -> Checkpoint {
        let [completed, sequence_base, log_offset, flags] = self.numbers;
        Checkpoint {
            topic,
            target: Target::unpack(self.index),
            is_sticky: flags & STICKY != 0,
            epoch: flags as i16,
            sequence_base,
            completed,
            log_offset: log_offset as i64,
        }
    }

    pub(super) fn from_offset(
        cx: &'v Context<'_>,
        topic: TopicId,
        index: i32,
        offset: i64,
    ) -> Self {
        Self::new(cx, topic, index, [offset as u64, 0, 0, 0])
    }

    /// Returns the index of a consumed partition, and its committed offset.
    pub(super) fn to_offset(&self) -> (i32, i64) {
        (self.index, self.numbers[0] as i64)
    }

    pub(super) fn encode(&self, out: &mut ValueBuffer) -> usize {
        let partition = u64::from(self.index as u32) | u64::from(self.partition_count as u32) << 32;
        let [a, b, c, d] = self.numbers;
        let (numbers, topic) = out.split_at_mut(NUMBERS_LEN);
        copy([partition, a, b, c, d].map(u64::to_le_bytes).as_flattened(), numbers)
            + copy(self.topic, topic)
    }

    pub(super) fn decode(value: &'v [u8]) -> Option<Self> {
        let (numbers, topic) = value.split_at_checked(NUMBERS_LEN)?;
        let [partition, numbers @ ..] =
            numbers.as_chunks().0.first_chunk::<5>()?.map(u64::from_le_bytes);
        Some(Self {
            topic,
            partition_count: (partition >> 32) as i32,
            index: partition as i32,
            numbers,
        })
    }
}

/// Writes the entry of a record, and returns its size. Returns `None` if it does not fit.
pub(super) fn encode_entry(record: StoredRecord<'_>, out: &mut [u8]) -> Option<usize> {
    let len = ENTRY_HEADER_LEN + record.bytes.len();
    let ([key, number @ ..], bytes) =
        out.get_mut(..len)?.split_first_chunk_mut::<ENTRY_HEADER_LEN>()?;
    (*key, *number) = (Key::Producer(record.partition).encode(), record.number.to_le_bytes());
    copy(record.bytes, bytes);
    Some(len)
}

pub(super) fn decode_entry(entry: &[u8]) -> Option<StoredRecord<'_>> {
    let ([key, number @ ..], bytes) = entry.split_first_chunk::<ENTRY_HEADER_LEN>()?;
    let partition = PartitionId::from_slot(key.checked_sub(FIRST_PRODUCER_KEY)?.into());
    Some(StoredRecord { partition, number: u64::from_le_bytes(*number), bytes })
}
