//! The values of store format 1, and what they become. `docs/spec/store-format.md` specifies them.

use crate::base::bytes::shift;
use crate::base::ids::ValueKey;
use crate::cluster::topics::TopicTag;
use crate::consumer::lineage::Lineage;
use crate::outbox::backlog::{BacklogSnapshot, Origin, Routing};
use crate::outbox::checkpoint::findings::Search;
use crate::outbox::checkpoint::snapshot::{PartitionSnapshot, Source};
use crate::outbox::inventory::Totals;
use crate::persist::value::{FREE, OffsetSnapshot, Value};
use crate::persist::varint::MAX_COUNT;
use crate::producer::identity::ProducerEpoch;
use crate::producer::record::Target;

/// The first key of consumer offsets. Producer slots begin at 1.
pub(crate) const FIRST_OFFSET_KEY: u16 = 128;

/// The flag of a sticky partition, above its epoch.
const STICKY: u64 = 1 << 16;

/// A producer slot or a consumer offset.
#[derive(Clone, Copy)]
pub(crate) struct Slot([u64; 5]);

impl Slot {
    /// Returns the slot in a value, and the name of its topic.
    #[inline(never)]
    pub(crate) fn decode(value: &[u8]) -> Option<(Self, &[u8])> {
        value.last().filter(|last| **last < FREE)?;
        let numbers = value.as_chunks().0.first_chunk()?.map(u64::from_le_bytes);
        Some((Self(numbers), value.get(size_of::<Self>()..)?))
    }

    /// Moves the name in a value of `len` bytes to its start, and returns the size of the name.
    pub(crate) fn keep_name(value: &mut [u8], len: usize) -> usize {
        let name_len = len.saturating_sub(size_of::<Self>()).min(u8::MAX.into());
        shift(value, size_of::<Self>(), 0, name_len);
        name_len
    }

    pub(super) fn to_offset(self) -> OffsetSnapshot {
        let [partition, offset, ..] = self.0;
        OffsetSnapshot {
            index: partition as i32,
            partition_count: (partition >> 32) as i32,
            offset: offset as i64,
            lineage: Lineage::UNKNOWN,
            handover: None,
            cluster_changes: 0,
        }
    }

    pub(crate) fn is_sticky(&self) -> bool {
        let [.., flags] = self.0;
        flags & STICKY != 0
    }

    /// Returns a backlog for the slot's topic.
    pub(crate) fn to_backlog(self) -> Value {
        let [partition, ..] = self.0;
        let sticky = if self.is_sticky() { (partition as i32).max(-1) } else { -1 };
        Value::Backlog(BacklogSnapshot {
            origin: Origin::Own,
            cursor: 0,
            floor: 0,
            routing: Routing { sticky, ..Routing::UNKNOWN },
        })
    }

    /// Returns the partition for a slot whose entries end before the number `end`, and adds its records to `totals`.
    pub(crate) fn to_partition(
        self,
        producer_id: i64,
        backlog: ValueKey,
        end: u64,
        totals: &mut Totals,
    ) -> Value {
        let [partition, done, base, log_offset, flags] = self.0;
        let (done, log_offset) = (done % MAX_COUNT, log_offset as i64);
        let end = end.max(done);
        totals.stored += end;
        totals.delivered += done;
        totals.oldest = totals.stored;
        // Format 1 does not say which records were sent, so all are in doubt once one was.
        let is_in_doubt = producer_id >= 0 && log_offset >= 0 && end > done;
        Value::Partition(PartitionSnapshot {
            backlog,
            source: Source::Format1,
            target: Target::unpack(partition as i32),
            cluster_changes: 0,
            producer: ProducerEpoch {
                id: if is_in_doubt { producer_id } else { -1 },
                epoch: flags as i16,
            },
            sequence: if is_in_doubt { done.wrapping_sub(base) as i32 & i32::MAX } else { 0 },
            done,
            reserved: if is_in_doubt { (end - done) as u32 } else { 0 },
            reserved_end: end,
            log_offset,
            is_migrated: is_in_doubt,
            is_uncertain: false,
            has_create_time: false,
            topic_tag: TopicTag::NONE,
            reserved_at: 0,
            search: Search::default(),
        })
    }
}
