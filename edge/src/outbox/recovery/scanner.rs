//! Searches a partition's log for the producer's batches, as they arrive in chunks.

use crate::base::fingerprint::Fingerprint;
use crate::outbox::checkpoint::Doubt;
use crate::outbox::checkpoint::findings::Verdict;
use crate::outbox::recovery::format1::BatchDigest;
use crate::outbox::recovery::subjects::Subjects;
use crate::producer::record::PartitionId;
use core::ops::Range;
use kafka_codec::record::{BatchHeader, BatchScanner};

/// A search through a log. Records are counted from the oldest reserved one.
#[derive(Default)]
pub(super) struct Scanner {
    /// The offset of the next batch.
    pub(super) offset: i64,
    /// `true` if records were deleted after the last batch of the producer, so that a later one may have been among them.
    pub(super) has_hole: bool,
    /// The last consecutive records of the producer.
    found: Range<u32>,
    /// Their digest, if they have to be compared with the stored ones.
    digest: Fingerprint,
    batches: BatchScanner,
    /// The digest with the batch that is arriving, if its records have to be compared.
    arriving: Option<BatchDigest>,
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
                digest.add(subjects.sender_mut(), id, &header, body.bytes, body.total());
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
                self.arriving = Some(BatchDigest::begin(
                    subjects.sender_mut(),
                    id,
                    header,
                    digest,
                    records.start,
                ));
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
        if let Some(arriving) = &mut self.arriving {
            // Compaction can have removed some of the records.
            let records = own_records(subjects, id, header)
                .filter(|records| records.len() == header.record_count as usize);
            let compared = records.and_then(|records| {
                Some((records, arriving.finish(subjects.sender_mut(), id, header)?))
            });
            self.has_hole = compared.is_none();
            if let Some((records, digest)) = compared {
                if records.start != self.found.end as i32 {
                    self.found.start = records.start.max(0) as u32;
                }
                (self.found.end, self.digest) = (records.end as u32, digest);
            }
            self.offset = header.last_offset().saturating_add(1);
        }
        self.end_response(subjects, id);
    }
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
