//! Reads the commands from one Fetch response. What does not fit the buffer, or cannot be judged yet, is fetched again.

use super::Inbox;
use super::packed::{self, Unpacked};
use crate::command::Skip;
use crate::config::RECORD_OVERHEAD;
use crate::status::Cause;
use crate::store::fingerprint;
use kafka_codec::Chunk;
use kafka_codec::record::{BatchHeader, Compression, RecordDecoder, RecordEvent};
use kafka_codec::session::client_rules::is_one_short;

/// The most that one Fetch asks for. Commands come after their response, which has to end within a wake on a slow link.
const MAX_FETCH_BYTES: u32 = 4_096;

/// The state of one response.
pub(crate) struct Fetch {
    progress: Progress,
    /// The offset before which all transactions have ended, or -1.
    pub(crate) stable_end: i64,
    /// `true` if that is the high watermark, although the broker has stated the offset before it.
    is_one_short: bool,
    /// The offset at which the leader's log leaves the epoch that the request has named, or -1.
    pub(crate) epoch_end: i64,
    // The list of aborted transactions comes before the records, and can have any size. These three stand in for it. They
    // tell the fate of one producer's batches. For another producer, the same records are fetched again.
    /// `true` if the list's current entry belongs to `Inbox::producer`.
    is_own_entry: bool,
    /// The first offsets of any aborted transaction, and of that producer's. The second is unknown after its marker.
    first_aborted: i64,
    first_own_aborted: Option<i64>,
    /// The size of the records, and their fingerprint so far.
    len: u32,
    digest: u32,
    /// The offset after the batch, or of its first command that does not fit the buffer.
    batch_end: i64,
    /// `true` if the batch's remaining records belong into the buffer.
    takes_records: bool,
    /// `true` if the buffer has no room for the rest of the batch.
    is_full: bool,
    /// The offset of the current record, or before the first one, of the batch.
    offset: i64,
    skip: Option<Skip>,
    /// The header of the batch, if it is compressed and its records belong into the buffer.
    packed: Option<BatchHeader>,
    /// `true` if the next request will differ from this one.
    has_advanced: bool,
    decoder: RecordDecoder,
}

#[derive(Clone, Copy, PartialEq)]
enum Progress {
    Reading,
    /// The rest of the response is ignored.
    Stopped,
    Corrupt,
    /// The rest of the response is not worth its download.
    Abandoned,
}

impl Fetch {
    pub(super) fn new() -> Self {
        Self {
            decoder: RecordDecoder::new(),
            progress: Progress::Reading,
            stable_end: -1,
            is_one_short: false,
            epoch_end: -1,
            is_own_entry: false,
            first_aborted: i64::MAX,
            first_own_aborted: Some(i64::MAX),
            len: 0,
            digest: 0,
            batch_end: 0,
            takes_records: false,
            is_full: false,
            offset: 0,
            skip: None,
            packed: None,
            has_advanced: false,
        }
    }

    /// Takes the last stable offset, which follows the high watermark.
    pub(crate) const fn note_last_stable_offset(&mut self, offset: i64) {
        self.is_one_short = is_one_short(offset, self.stable_end);
        if !self.is_one_short {
            self.stable_end = offset;
        }
    }
}

impl Inbox<'_> {
    /// Prepares for a response, and returns the number of bytes to ask for.
    pub(crate) fn begin_fetch(&mut self) -> u32 {
        debug_assert!(
            self.queue.is_empty(),
            "the program takes all commands before the next request"
        );
        self.fetch = Fetch::new();
        self.queue.clear();
        if self.is_rationed {
            // A quota never lets through a response that is too large for it. Brokers send the first batch in any case.
            return 1;
        }
        // A short command takes several times as much room in a batch of its own as in the buffer.
        (2 * self.queue.capacity() as u32).min(MAX_FETCH_BYTES)
    }

    /// Takes the producer id of an aborted transaction.
    pub(crate) fn note_aborted_producer(&mut self, id: i64) {
        self.fetch.is_own_entry = id == self.producer;
    }

    /// Takes the first offset of that transaction.
    pub(crate) fn note_aborted_offset(&mut self, offset: i64) {
        let fetch = &mut self.fetch;
        fetch.first_aborted = fetch.first_aborted.min(offset);
        if fetch.is_own_entry {
            fetch.first_own_aborted = fetch.first_own_aborted.min(Some(offset));
        }
    }

    /// Reads a chunk of the records. Returns `false` if the rest of the response is not worth its download. `window` is the
    /// sensor's buffer.
    pub(crate) fn read(&mut self, chunk: Chunk<'_>, window: &mut [u8]) -> bool {
        let mut input = chunk.bytes;
        self.fetch.len = self.fetch.len.max(chunk.total());
        self.fetch.digest = fingerprint(self.fetch.digest, input);
        while self.fetch.progress == Progress::Reading {
            match self.fetch.decoder.next(&mut input) {
                Ok(Some(event)) => self.handle(&event, window),
                Ok(None) => break,
                Err(_) => self.fetch.progress = Progress::Corrupt,
            }
        }
        self.fetch.progress != Progress::Abandoned
    }

    fn handle(&mut self, event: &RecordEvent<'_>, window: &mut [u8]) {
        match (event, &self.fetch.packed) {
            (RecordEvent::Batch(header), _) => self.begin_batch(header),
            (RecordEvent::Compressed(chunk), Some(header)) => packed::gather(header, chunk, window),
            (RecordEvent::BatchEnd(_), _) => match self.unpack(window) {
                Some(()) => self.end_batch(),
                None => self.fetch.progress = Progress::Corrupt,
            },
            _ => self.take_part(event),
        }
    }

    /// Reads the records of a compressed batch that has ended, or reports it. Returns `None` if it is malformed.
    fn unpack(&mut self, window: &mut [u8]) -> Option<()> {
        let Some(header) = self.fetch.packed.take() else { return Some(()) };
        let max_record_len = self.queue.capacity() + RECORD_OVERHEAD - super::HEADER_LEN;
        match packed::decompress(&header, window, max_record_len as u32) {
            Unpacked::Batch(header, records) => {
                let mut decoder = RecordDecoder::new().without_crc_checks();
                let mut has_ended = false;
                for mut input in [&header, records] {
                    while let Some(event) = decoder.next(&mut input).ok()? {
                        has_ended = matches!(event, RecordEvent::BatchEnd(_));
                        self.take_part(&event);
                    }
                }
                return has_ended.then_some(());
            }
            Unpacked::Needs(need) => self.skip_batch(Skip::Compressed, need),
            Unpacked::Malformed => return None,
        }
        Some(())
    }

    /// Takes a part of a record.
    #[inline(never)] // Plain and compressed batches share it.
    fn take_part(&mut self, event: &RecordEvent<'_>) {
        let fetch = &mut self.fetch;
        match event {
            _ if !fetch.takes_records => {}
            RecordEvent::Record(record) => {
                (fetch.offset, fetch.skip) = (record.offset, None);
                self.queue.begin();
            }
            RecordEvent::Key(Some(chunk)) => self.queue.write(chunk.bytes, true),
            RecordEvent::Value(Some(chunk)) => self.queue.write(chunk.bytes, false),
            RecordEvent::Value(None) => fetch.skip = Some(Skip::Tombstone),
            RecordEvent::RecordEnd => self.push(0),
            _ => {}
        }
    }

    fn begin_batch(&mut self, header: &BatchHeader) {
        let (fetch, last_offset) = (&mut self.fetch, header.last_offset());
        let is_own = header.producer_id == self.producer;
        let own_aborted = fetch.first_own_aborted.filter(|_| is_own);
        let is_aborted = own_aborted.is_some_and(|first| last_offset >= first);
        // The checksum does not cover the base offset. Trusting a wrong one would pass over commands.
        if !(0..fetch.stable_end).contains(&last_offset) {
            fetch.progress = Progress::Corrupt;
            return;
        }
        (fetch.batch_end, fetch.takes_records) = (last_offset + 1, true);
        if header.attributes.is_control() {
            fetch.takes_records = false;
            if is_aborted {
                fetch.first_own_aborted = None;
            }
        } else if header.attributes.is_transactional() && last_offset >= fetch.first_aborted {
            if own_aborted.is_none() {
                (self.producer, fetch.progress) = (header.producer_id, Progress::Stopped);
                fetch.has_advanced = true;
                return;
            }
            fetch.takes_records = !is_aborted;
        }

        // Brokers send the first batch whole, whatever the request allows. Two sizes have to agree, since neither has a checksum.
        let is_too_large = fetch.len.min(header.batch_length as u32) > self.max_batch_bytes;
        let is_compressed = header.attributes.compression() != Compression::None;
        fetch.packed = (fetch.takes_records && is_compressed).then_some(*header);
        if is_too_large {
            if fetch.takes_records {
                self.skip_batch(Skip::TooLarge, 0);
            }
            self.end_batch();
            self.fetch.progress = Progress::Abandoned;
        }
    }

    /// Puts one report in place of all commands of the batch.
    fn skip_batch(&mut self, skip: Skip, need: u32) {
        self.fetch.offset = self.fetch.batch_end - 1;
        self.fetch.skip = Some(skip);
        self.queue.begin();
        self.push(need);
        if self.fetch.is_full {
            // The offset must not pass commands before their report.
            self.fetch.batch_end = self.next.offset;
        }
    }

    fn push(&mut self, need: u32) {
        let fetch = &mut self.fetch;
        if fetch.offset >= self.next.offset && !self.queue.push(fetch.offset, fetch.skip, need) {
            (fetch.batch_end, fetch.takes_records, fetch.is_full) = (fetch.offset, false, true);
        }
    }

    fn end_batch(&mut self) {
        self.queue.release();
        // Records only come from a log that has the offset, even if the rest of the response gets lost.
        self.checked_epoch = self.leader_epoch;
        if self.fetch.batch_end > self.next.offset {
            (self.next.offset, self.suspect) = (self.fetch.batch_end, None);
            self.fetch.has_advanced = true;
            self.attempts.succeed();
        }
        if self.fetch.is_full {
            self.fetch.progress = Progress::Stopped;
        }
    }

    /// Takes the end of a response without an error.
    pub(crate) fn end_fetch(&mut self) -> Result<(), Cause> {
        let Fetch { mut stable_end, epoch_end, progress, digest, len, has_advanced, .. } =
            self.fetch;
        if stable_end < 0 {
            return Err(Cause::Malformed);
        }
        if self.fetch.is_one_short
            && len == 0
            && epoch_end < 0
            && self.next.offset == stable_end - 1
        {
            // The broker holds the last record back, so its transaction is open.
            stable_end -= 1;
        }
        self.checked_epoch = self.leader_epoch;
        if (0..self.next.offset).contains(&epoch_end) {
            self.report(epoch_end - 1, Skip::Truncated);
            return Ok(());
        }
        // A response with the end of an epoch has no records.
        let has_advanced = has_advanced || epoch_end >= 0;
        let is_first = self.end.is_none();
        self.end.get_or_insert(stable_end);
        if has_advanced || self.next.offset >= stable_end {
            // A new leader can be behind the old one for a moment.
            self.end = self.end.min(Some(stable_end));
        } else if progress == Progress::Corrupt {
            // Damage on the way, such as on a UART, differs each time.
            match self.suspect.replace(digest) {
                None => {}
                // The batch cannot be trusted to tell its last offset.
                Some(suspect) if suspect == digest => self.report(self.next.offset, Skip::Corrupt),
                Some(_) => return Err(Cause::Malformed),
            }
        } else if !is_first {
            // Only the first request does not let the broker wait for records, for example from tiered storage.
            return Err(if len == 0 { Cause::TimedOut } else { Cause::Malformed });
        }
        Ok(())
    }
}
