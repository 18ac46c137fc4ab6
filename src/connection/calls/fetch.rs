//! The request of `fetch` and `download`, and the way of its response to their feed.

use super::Next;
use crate::api::constants::IsolationLevel;
use crate::api::fetch::*;
use crate::compose;
use crate::connection::{BufferedSession, Progress};
use crate::error::{Error, ErrorCode, Result};
use crate::record::Feed;
use crate::schema::FieldId;
use crate::stream::{Chunk, Scan};

// Event Hubs has no later version.
pin!(FETCH, RESPONSE: 6 of FetchRequest);

/// The most responses in a row that may leave the reader where it is, although the partition has more records.
const MAX_TRIES: u8 = 10;

/// A Fetch request for one partition, and the position in its response.
pub(in crate::connection) struct Fetch<'t> {
    pub(in crate::connection) topic: &'t str,
    pub(in crate::connection) partition: i32,
    pub(in crate::connection) max_wait_ms: i32,
    /// The offset in the last request.
    offset: i64,
    /// The number of responses that have left the reader at that offset.
    tries: u8,
    stage: Stage,
    /// `true` if the last stable offset is one below the high watermark.
    is_one_short: bool,
    content: Content,
}

/// The parts of the response that have been read so far.
#[derive(Clone, Copy, PartialEq)]
enum Content {
    Nothing,
    /// The partition, without any bytes of records.
    Partition,
    Records,
}

enum Stage {
    Unsent,
    /// The leader has been asked where the reader's epoch ends. The Fetch request follows its response.
    EpochEnd,
    Fields,
    Records,
    Failed(Error),
}

impl<'t> Fetch<'t> {
    pub(in crate::connection) const fn new(topic: &'t str, partition: i32) -> Self {
        Self {
            topic,
            partition,
            max_wait_ms: 500,
            offset: 0,
            tries: 0,
            stage: Stage::Unsent,
            is_one_short: false,
            content: Content::Nothing,
        }
    }

    pub(in crate::connection) const fn is_unsent(&self) -> bool {
        matches!(self.stage, Stage::Unsent)
    }

    /// Submits the Fetch request, or the question about the reader's epoch that has to precede it.
    pub(in crate::connection) fn submit<F: Feed, const N: usize>(
        &mut self,
        kafka: &mut BufferedSession<'_, N>,
        feed: &mut F,
    ) -> Result<()> {
        let Self { topic, partition, max_wait_ms, .. } = *self;
        let fetch_offset = feed.reader_mut().next_offset();
        self.offset = fetch_offset;
        if F::CHECKS_EPOCH
            && let Some(epoch) = feed.reader_mut().take_doubted_epoch()
        {
            kafka.submit_epoch_end(topic, partition, epoch)?;
            self.stage = Stage::EpochEnd;
            return Ok(());
        }
        let max_bytes = feed.begin(kafka.arrived.capacity()) as i32;
        let partitions =
            [compose!(FetchPartition { partition, fetch_offset, partition_max_bytes: max_bytes })];
        let request = compose!(FetchRequest {
            max_wait_ms,
            min_bytes: 1,
            max_bytes,
            isolation_level: IsolationLevel::READ_COMMITTED,
            topics: [compose!(FetchTopic { topic, partitions })],
        });
        match () {
            #[cfg(feature = "zstd")]
            () if kafka.calls.needs_newer_fetch => {
                pin!(FETCH, RESPONSE: 10 of FetchRequest);
                kafka.submit_call(FETCH, request, RESPONSE)?;
            }
            () => kafka.submit_call(FETCH, request, RESPONSE)?,
        }
        self.stage = Stage::Fields;
        self.content = Content::Nothing;
        Ok(())
    }

    /// Returns `true` if the request has to be sent again, since the response that has ended leaves the reader at `offset`, which
    /// is before the end of the partition.
    ///
    /// # Errors
    /// [`ErrorCode::OffsetNotAvailable`] if that keeps happening.
    pub(in crate::connection) fn repeats(&mut self, offset: i64) -> Result<bool> {
        if offset != self.offset {
            return Ok(false);
        }
        self.stage = Stage::Unsent;
        self.tries += 1;
        if self.tries == MAX_TRIES {
            self.tries = 0;
            return Err(ErrorCode::OffsetNotAvailable.into());
        }
        Ok(true)
    }

    /// Reads until `feed` has an item. The result is `false` at the end of the response.
    pub(in crate::connection) fn step<F: Feed, const N: usize>(
        &mut self,
        kafka: &mut BufferedSession<'_, N>,
        feed: &mut F,
    ) -> Result<Progress<bool>> {
        if let Stage::Failed(error) = self.stage {
            return Err(error);
        }
        let progress = self.read(kafka, feed);
        // Kafka 3.9 sends a topic with `compression.type=zstd` only from version 10 on.
        #[cfg(feature = "zstd")]
        if let Err(error) = progress
            && error.kind == Error::from(ErrorCode::UnsupportedCompressionType).kind
            && !core::mem::replace(&mut kafka.calls.needs_newer_fetch, true)
        {
            self.stage = Stage::Unsent;
            return Ok(Progress::Done(false));
        }
        let progress = progress.inspect_err(|error| self.stage = Stage::Failed(*error))?;
        if matches!(progress, Progress::Done(false))
            && self.content != Content::Records
            && !self.is_unsent()
        {
            // Above a quota, Kafka responds without the partition, and other brokers may respond without its records.
            if let Err(throttled) = kafka.check_quota() {
                self.stage = Stage::Unsent;
                *feed.log_end_mut() = -1;
                feed.note_throttle();
                return Err(throttled);
            }
            if self.content == Content::Nothing {
                return Err(ErrorCode::UnknownTopicOrPartition.into());
            }
        }
        Ok(progress)
    }

    fn read<F: Feed, const N: usize>(
        &mut self,
        kafka: &mut BufferedSession<'_, N>,
        feed: &mut F,
    ) -> Result<Progress<bool>> {
        kafka.check()?;
        if F::CHECKS_EPOCH
            && let Stage::EpochEnd = self.stage
        {
            let Progress::Done(end) = kafka.read_epoch_end()? else { return Ok(Progress::Waiting) };
            self.offset = feed.reader_mut().go_back(end);
            self.stage = Stage::Unsent;
            return Ok(Progress::Done(false));
        }
        loop {
            if let Stage::Records = self.stage {
                let room = kafka.arrived.capacity();
                if kafka.scan_body(|scan, input| pass_records(feed, scan, input, room))? {
                    return Ok(Progress::Done(true));
                } else if kafka.calls.scan.payload() > 0 {
                    return Ok(Progress::Waiting);
                }
                self.stage = Stage::Fields;
            }
            let field = match kafka.next_field()? {
                Next::Field(field) => field,
                Next::Waiting => return Ok(Progress::Waiting),
                Next::End => return Ok(Progress::Done(false)),
            };
            let value = kafka.calls.scan.value();
            self.note_field(field, value, feed.log_end_mut());
            feed.read_number(field, value)?;
        }
    }

    /// Takes the number or length of a field. Notes where the records begin, and updates `end`, the committed end of the partition.
    fn note_field(&mut self, field: FieldId, value: i64, end: &mut i64) {
        // The last stable offset follows the high watermark, and is -1 if the broker does not know it.
        if field == PartitionData::high_watermark {
            self.is_one_short = false;
            *end = value;
        } else if field == PartitionData::last_stable_offset && value >= 0 {
            self.is_one_short = crate::session::client_rules::is_one_short(value, *end);
            *end = value;
        } else if field == PartitionData::records {
            self.stage = Stage::Records;
            self.content = if value > 0 { Content::Records } else { Content::Partition };
            // The last stable offset of Event Hubs is that of its newest record, so only an empty response shows that nothing is
            // there. Doubting a larger distance too would keep a loop from ending while transactions overlap.
            *end = end.wrapping_add(i64::from(self.is_one_short && value > 0));
        }
    }
}

/// Passes the records at the start of `input` to `feed`, and removes the bytes that it takes.
fn pass_records(
    feed: &mut impl Feed,
    scan: &mut Scan,
    input: &mut &[u8],
    room: usize,
) -> Result<bool> {
    let bytes = input.get(..scan.payload() as usize).unwrap_or(input);
    let mut chunk = Chunk { bytes, is_first: false, left: scan.payload() - bytes.len() as u32 };
    let has_item = feed.read_records(&mut chunk, room);
    scan.take(input, bytes.len() - chunk.bytes.len());
    has_item
}
