//! A batch in the fetch buffer.

use crate::base::ids::TopicId;
use crate::base::slots::SlotId;
use crate::consumer::partition::AssignmentId;
use kafka_codec::record::{BATCH_HEADER_LEN, BatchHeader};

/// The length of a batch counts the bytes from here.
const LENGTH_FROM: usize = 12;

/// A batch that the program can read, and how far it has done so.
// All of this is kept in the batch's header, in fields that have served their purpose once the batch has arrived.
#[derive(Clone, Copy)]
pub(super) struct Batch {
    /// Its record count is the number of unread records.
    pub(super) header: BatchHeader,
    pub(super) origin: Origin,
    /// The position in the buffer.
    pub(super) start: usize,
    /// The number of bytes after the header that have been read. In a streamed batch, they can be more than have arrived.
    pub(super) read: usize,
}

/// The partition of a batch.
#[derive(Clone, Copy)]
pub(super) struct Origin {
    pub(super) topic: TopicId,
    pub(super) partition: AssignmentId,
}

impl Batch {
    #[inline]
    pub(super) fn unpack(bytes: &[u8; BATCH_HEADER_LEN], start: usize) -> Self {
        let header = BatchHeader::read(bytes);
        let origin = Origin {
            topic: TopicId::from_slot(header.producer_epoch as u16),
            partition: AssignmentId::unpack(header.partition_leader_epoch),
        };
        Self { header, origin, start, read: header.crc as usize }
    }

    #[inline]
    pub(super) fn pack(&self, bytes: &mut [u8; BATCH_HEADER_LEN]) {
        let header = BatchHeader {
            producer_epoch: self.origin.topic.slot() as i16,
            partition_leader_epoch: self.origin.partition.pack(),
            crc: self.read as u32,
            ..self.header
        };
        header.write(bytes);
    }

    pub(super) fn size(&self) -> usize {
        self.header.batch_length as usize + LENGTH_FROM
    }

    pub(super) fn set_size(&mut self, size: usize) {
        self.header.batch_length = (size - LENGTH_FROM) as i32;
    }

    /// Returns the number of unread bytes, including those that have not arrived.
    pub(super) fn left(&self) -> usize {
        self.size().saturating_sub(BATCH_HEADER_LEN + self.read)
    }

    pub(super) fn has_records(&self) -> bool {
        self.header.record_count > 0
    }
}

/// Returns the size of a batch in bytes, or `None` if its header is not that of a batch of magic 2.
pub(super) fn size_of_batch(header: &BatchHeader) -> Option<usize> {
    let size = usize::try_from(header.batch_length).ok()?.checked_add(LENGTH_FROM)?;
    (header.magic == 2 && size >= BATCH_HEADER_LEN).then_some(size)
}

/// Returns the offset after the last record of a batch.
pub(super) fn end_offset(header: &BatchHeader) -> i64 {
    header.last_offset().saturating_add(1)
}
