//! Searches the log for a batch in doubt, from the last acknowledgement to the end of the leader's log.
//!
//! The store keeps the progress, so that short wakes complete a search too.

use super::{Batch, Outbox};
use crate::status::{Cause, Doubt};
use embedded_storage::nor_flash::NorFlash;
use kafka_codec::ErrorCode;
use kafka_codec::record::{BATCH_HEADER_LEN, BatchCrc, BatchHeader, BatchScanner};

/// The number of bytes that one Fetch asks for.
const FETCH_BYTES: u32 = 16 * 1024;
/// The bytes with which a response counts besides its records, so that the limit also ends a search that makes no progress.
const RESPONSE_BYTES: u32 = 64;
/// The number of throttled responses in a row that end a search. A quota never lets through a response that is too large for it.
const MAX_THROTTLES: u8 = 4;

/// The search in one Fetch response.
pub(crate) struct Search {
    batches: BatchScanner,
    crc: BatchCrc,
    /// `true` after a corrupt batch, which has to be fetched again.
    is_spoiled: bool,
    pub(crate) has_records: bool,
}

impl Search {
    pub(crate) fn new() -> Self {
        Self {
            batches: BatchScanner::new(),
            crc: BatchCrc::new(&[0; BATCH_HEADER_LEN]),
            is_spoiled: false,
            has_records: false,
        }
    }
}

impl<F: NorFlash> Outbox<'_, F> {
    /// Returns the number of bytes for the next Fetch, which is 0 at the limit of the search.
    pub(crate) fn fetch_bytes(&self) -> u32 {
        self.config.max_search_bytes.saturating_sub(self.store.progress().searched).min(FETCH_BYTES)
    }

    /// Reads a chunk of the fetched records. Returns `false` if the rest of the response is not worth its download.
    pub(crate) fn scan(&mut self, search: &mut Search, mut input: &[u8]) -> bool {
        if !input.is_empty() {
            search.has_records = true;
            self.spend(input.len() as u32);
        }
        // Until a header is complete, it may be that of the batch.
        let mut is_own = true;
        while let Some(body) = search.batches.next(&mut input) {
            let header = BatchHeader::read(search.batches.header());
            let saved = self.store.progress();
            is_own = (Some(header.producer_id), header.producer_epoch, header.base_sequence)
                == (saved.producer_id(), saved.epoch, saved.sequence);
            if body.is_first {
                search.crc = BatchCrc::new(search.batches.header());
            }
            search.crc.update(body.bytes);
            if body.is_last() {
                search.is_spoiled |= search.crc.verdict().check().is_err();
                if !search.is_spoiled && self.batch == Batch::InDoubt {
                    self.pass(&header, is_own);
                }
            }
        }
        // Brokers send the first batch whole, whatever the request allows.
        is_own || self.fetch_bytes() > 0
    }

    fn pass(&mut self, header: &BatchHeader, is_own: bool) {
        let progress = self.store.progress();
        let has_own_count =
            header.last_offset_delta as u32 == progress.batch_end - progress.first - 1;
        if is_own && (!has_own_count || self.is_from_copy(header.max_timestamp)) {
            return self.abandon_sequence();
        } else if is_own {
            // Consumers get only replicated records, so this is as good as an acknowledgement.
            return self.acknowledge(header.base_offset);
        }
        let progress = self.store.progress_mut();
        if header.base_offset > progress.offset {
            progress.note_gap();
        }
        progress.set_throttles(0);
        progress.offset = progress.offset.max(header.last_offset().saturating_add(1));
    }

    /// Takes the end of a Fetch response. `log_end` includes the records that are not replicated yet, if `is_exact`.
    /// `has_records` is also `true` if a quota has withheld them.
    pub(crate) fn handle_fetch(
        &mut self,
        code: ErrorCode,
        log_end: i64,
        has_records: bool,
        is_exact: bool,
    ) -> Result<(), Cause> {
        let progress = self.store.progress();
        match code {
            ErrorCode::None if self.batch != Batch::InDoubt => {}
            ErrorCode::None if progress.offset < log_end => {
                self.spend(RESPONSE_BYTES);
                // A leader that was replaced never replicates the batch, so another broker has to be asked.
                if !has_records {
                    return Err(Cause::TimedOut);
                }
            }
            ErrorCode::None if progress.has_gap() => self.end_search(Doubt::LogGap),
            ErrorCode::None if !is_exact => self.end_search(Doubt::OldBroker),
            ErrorCode::None => self.batch = Batch::Absent,
            ErrorCode::TopicAuthorizationFailed => self.end_search(Doubt::Unreadable),
            ErrorCode::OffsetOutOfRange => self.spend(RESPONSE_BYTES),
            _ => return Err(Cause::Broker(code)),
        }
        Ok(())
    }

    /// Counts a throttled Fetch response. Returns `true` if that ends the search.
    pub(crate) fn note_throttle(&mut self) -> bool {
        if !self.is_doubt_uncounted() {
            return false;
        }
        let progress = self.store.progress_mut();
        progress.set_throttles(progress.throttles() + 1);
        let is_over = progress.throttles() >= MAX_THROTTLES;
        if is_over {
            self.end_search(Doubt::SearchLimit);
        }
        is_over
    }

    pub(crate) fn is_search_throttled(&self) -> bool {
        self.is_doubt_uncounted() && self.store.progress().throttles() > 0
    }

    /// Continues the search at `offset`, since the log no longer has the place where it was.
    pub(crate) fn skip_gap(&mut self, offset: i64) {
        let progress = self.store.progress_mut();
        progress.offset = offset;
        progress.note_gap();
    }

    /// Has the batch searched for, even if the broker still remembers the producer.
    pub(super) fn require_search(&mut self) {
        // A search that has downloaded anything goes on, also after a restart.
        self.spend(1);
    }

    /// Gives up the search. The batch is counted, and then resent as it is, since the broker may still drop the copy.
    pub(crate) fn end_search(&mut self, doubt: Doubt) {
        self.count_uncertain(self.store.progress().batch_end, doubt);
    }

    fn spend(&mut self, bytes: u32) {
        let progress = self.store.progress_mut();
        progress.searched = progress.searched.saturating_add(bytes);
    }
}
