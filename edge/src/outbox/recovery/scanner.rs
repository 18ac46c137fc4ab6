//! Searches a partition's log for the producer's batches, as they arrive in chunks.

use crate::base::bytes::copy;
use crate::base::fingerprint::Fingerprint;
use crate::outbox::checkpoint::Doubt;
use crate::outbox::checkpoint::findings::Verdict;
use crate::outbox::recovery::subjects::Subjects;
use crate::producer::record::PartitionId;
use core::ops::Range;
use kafka_codec::record::{BATCH_HEADER_LEN, BatchHeader, BatchScanner, Compression, Decompress};

/// The number of bytes of a batch header that the batch's length counts.
const COUNTED_HEADER_LEN: u32 = BATCH_HEADER_LEN as u32 - 12;

/// A search through a log. Records are counted from the oldest reserved one.
#[derive(Default)]
pub(super) struct Scanner {
    /// The offset of the next batch.
    pub(super) offset: i64,
    /// `true` if records were deleted after the last batch of the producer, so that a later one may have been among them.
    pub(super) has_hole: bool,
    /// The last consecutive records of the producer.
    found: Range<u32>,
    /// Their digest, if they are of store format 1.
    digest: Fingerprint,
    batches: BatchScanner,
    /// The digest with the batch that is arriving, if its records have to be compared.
    arriving: Option<RecordDigest>,
}

impl Scanner {
    /// Prepares for the next response. A batch that the last one has cut comes again, if it is needed.
    pub(super) fn end_response(&mut self, subjects: &mut Subjects<'_, '_>, id: PartitionId) {
        self.batches = BatchScanner::new();
        if self.arriving.take().is_some() {
            subjects.sender_mut().return_scratch(id);
        }
    }

    /// Returns the number of records up to the end of the producer's last batch so far.
    pub(super) fn count(&self) -> u32 {
        self.found.end
    }

    pub(super) fn verdict(&self, doubt: Doubt, is_exact: bool) -> Verdict {
        let Range { start: first, end: count } = self.found;
        match doubt {
            Doubt::Migrated if count > 0 => {
                Verdict::HasIfEqual { first, count, digest: self.digest.pack() as u32, is_exact }
            }
            _ => Verdict::Has { count, is_exact },
        }
    }

    pub(super) fn scan(
        &mut self,
        subjects: &mut Subjects<'_, '_>,
        id: PartitionId,
        mut bytes: &[u8],
    ) {
        while let Some(body) = self.batches.next(&mut bytes) {
            let header = BatchHeader::read(self.batches.header());
            if body.is_first {
                self.begin_batch(subjects, id, &header);
            }
            if let Some(digest) = &mut self.arriving {
                if header.attributes.compression() == Compression::None {
                    digest.add(body.bytes);
                } else if let Some(scratch) = subjects.sender_mut().scratch(id) {
                    let start = (body_len(&header) - body.total()) as usize;
                    copy(body.bytes, scratch.get_mut(start..).unwrap_or_default());
                }
            }
            if body.is_last() {
                self.end_batch(subjects, id, &header);
            }
        }
    }

    fn begin_batch(
        &mut self,
        subjects: &mut Subjects<'_, '_>,
        id: PartitionId,
        header: &BatchHeader,
    ) {
        self.has_hole |= header.base_offset > self.offset;
        if let Some(records) = own_records(subjects, id, header) {
            if subjects.get(id).is_some_and(|partition| partition.doubt() == Doubt::Migrated) {
                let digest = if records.start == self.found.end as i32 {
                    self.digest
                } else {
                    Fingerprint::default()
                };
                self.arriving = Some(RecordDigest {
                    digest,
                    skipped: records.start.min(0).unsigned_abs(),
                    ..RecordDigest::default()
                });
                if header.attributes.compression() != Compression::None {
                    // The batch and its records once fitted into a request together.
                    let size = subjects.sender().request_size();
                    subjects.sender_mut().borrow_scratch(id, size);
                }
                return;
            }
            (self.found.end, self.has_hole) = (self.found.end.max(records.end as u32), false);
        }
        self.offset = header.last_offset().saturating_add(1);
    }

    fn end_batch(
        &mut self,
        subjects: &mut Subjects<'_, '_>,
        id: PartitionId,
        header: &BatchHeader,
    ) {
        if self.arriving.is_some() {
            self.has_hole = self.add_to_digest(subjects, id, header).is_none();
            self.offset = header.last_offset().saturating_add(1);
        }
        self.end_response(subjects, id);
    }

    /// Takes a complete batch of store format 1. Returns `None` if its records cannot be compared.
    fn add_to_digest(
        &mut self,
        subjects: &mut Subjects<'_, '_>,
        id: PartitionId,
        header: &BatchHeader,
    ) -> Option<()> {
        // Compaction can have removed some.
        let records = own_records(subjects, id, header)
            .filter(|records| records.len() == header.record_count as usize)?;
        let (arriving, mut compression) =
            (self.arriving.as_mut()?, header.attributes.compression());
        if compression != Compression::None {
            let (body, out) = subjects
                .sender_mut()
                .scratch(id)?
                .split_at_mut_checked(body_len(header) as usize)?;
            let len = compression.decompress(body, out).ok()?;
            arriving.add(out.get(..len)?);
        }
        if records.start != self.found.end as i32 {
            self.found.start = records.start.max(0) as u32;
        }
        (self.found.end, self.digest) = (records.end as u32, arriving.digest);
        Some(())
    }
}

fn body_len(header: &BatchHeader) -> u32 {
    (header.batch_length as u32).saturating_sub(COUNTED_HEADER_LEN)
}

/// Returns the records of a batch, if it has the partition's producer id and epoch, and not only complete records.
fn own_records(
    subjects: &Subjects<'_, '_>,
    id: PartitionId,
    header: &BatchHeader,
) -> Option<Range<i32>> {
    let partition = subjects.get(id)?;
    let (own, first) =
        (subjects.sender().producer_of(&partition), partition.distance_to(header.base_sequence));
    let end = first.checked_add(header.last_offset_delta)?.checked_add(1)?;
    ((header.producer_id, header.producer_epoch) == (own.id, own.epoch)
        && header.base_sequence >= 0
        && end > 0)
        .then_some(first..end)
}

/// Hashes the keys, values and headers of the records in a batch, which is how a store has them.
#[derive(Default)]
struct RecordDigest {
    digest: Fingerprint,
    /// The number of records that are left out at the start.
    skipped: u32,
    /// The number of varints of the record so far. Its length, attributes, timestamp and offset come before its key.
    varints: u8,
    shift: u8,
    /// The zigzag-encoded length of the rest of the record, which is twice that length.
    left: u32,
}

impl RecordDigest {
    fn add(&mut self, bytes: &[u8]) {
        for &byte in bytes {
            if self.varints == 0 {
                self.left |= u32::from(byte & 0x7f).wrapping_shl(self.shift.into());
                self.shift = self.shift.wrapping_add(7);
            } else {
                self.left = self.left.saturating_sub(2);
            }
            if self.varints < 4 {
                self.varints += u8::from(byte < 0x80);
                continue;
            }
            if self.skipped == 0 {
                self.digest = self.digest.extend(&[byte]);
            }
            if self.left == 0 {
                *self = Self {
                    digest: self.digest,
                    skipped: self.skipped.saturating_sub(1),
                    ..Self::default()
                };
            }
        }
    }
}
