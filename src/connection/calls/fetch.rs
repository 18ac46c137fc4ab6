//! The request of `fetch` and `download`, and the way of its response to their feed.

use super::Next;
use crate::api::constants::IsolationLevel;
use crate::api::fetch::*;
use crate::compose;
use crate::connection::{BufferedSession, Progress};
use crate::error::{Error, ErrorCode, Result};
use crate::record::Feed;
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
    /// The committed end of the partition, once the response has told it.
    end: Option<i64>,
    /// `true` if the response has any bytes of records.
    has_records: bool,
}

enum Stage {
    Unsent,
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
            end: None,
            has_records: false,
        }
    }

    pub(in crate::connection) const fn is_unsent(&self) -> bool {
        matches!(self.stage, Stage::Unsent)
    }

    /// Returns `true` if the response says that no committed record has `offset` or a later one.
    pub(in crate::connection) fn ends_before(&self, offset: i64) -> bool {
        self.end.is_some_and(|end| (0..=offset).contains(&end))
    }

    pub(in crate::connection) fn submit<const N: usize>(
        &mut self,
        kafka: &mut BufferedSession<'_, N>,
        feed: &mut impl Feed,
        fetch_offset: i64,
    ) -> Result<()> {
        let Self { topic, partition, max_wait_ms, .. } = *self;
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
        kafka.submit_call(FETCH, request, RESPONSE)?;
        self.stage = Stage::Fields;
        self.offset = fetch_offset;
        self.has_records = false;
        Ok(())
    }

    /// Returns `true` if the request has to be sent again, since the response that has ended leaves the reader at `offset`, before
    /// the end of the partition.
    ///
    /// # Errors
    /// [`ErrorCode::OffsetNotAvailable`] if that keeps happening.
    pub(in crate::connection) fn repeats(&mut self, offset: i64) -> Result<bool> {
        if offset != self.offset || self.ends_before(offset) {
            return Ok(false);
        }
        self.withdraw();
        self.tries += 1;
        if self.tries == MAX_TRIES {
            self.tries = 0;
            return Err(ErrorCode::OffsetNotAvailable.into());
        }
        Ok(true)
    }

    /// Forgets a response that was of no use.
    const fn withdraw(&mut self) {
        self.stage = Stage::Unsent;
        self.end = None;
    }

    /// Reads until `feed` has an item. The result is `false` at the end of the response.
    pub(in crate::connection) fn step<const N: usize>(
        &mut self,
        kafka: &mut BufferedSession<'_, N>,
        feed: &mut impl Feed,
    ) -> Result<Progress<bool>> {
        if let Stage::Failed(error) = self.stage {
            return Err(error);
        }
        let progress =
            self.read(kafka, feed).inspect_err(|error| self.stage = Stage::Failed(*error))?;
        if matches!(progress, Progress::Done(false)) && !self.has_records {
            // Above a quota, Kafka responds without the partition, and other brokers may respond without its records.
            if let Err(throttled) = kafka.check_quota() {
                self.withdraw();
                feed.note_throttle();
                return Err(throttled);
            }
            self.end.ok_or(ErrorCode::UnknownTopicOrPartition)?;
        }
        Ok(progress)
    }

    fn read<const N: usize>(
        &mut self,
        kafka: &mut BufferedSession<'_, N>,
        feed: &mut impl Feed,
    ) -> Result<Progress<bool>> {
        kafka.check()?;
        loop {
            if let Stage::Records = self.stage {
                let room = kafka.arrived.capacity();
                let end = self.end.unwrap_or(-1);
                if kafka.scan_body(|scan, input| pass_records(feed, scan, input, room, end))? {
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
            // The last stable offset follows the high watermark, and is -1 if the broker does not know it.
            if field == PartitionData::high_watermark
                || field == PartitionData::last_stable_offset && value >= 0
            {
                self.end = Some(value);
            } else if field == PartitionData::records {
                self.stage = Stage::Records;
                self.has_records = kafka.calls.scan.payload() > 0;
            }
            feed.read_number(field, value)?;
        }
    }
}

/// Passes the records at the start of `input` to `feed`, and removes the bytes that it takes.
fn pass_records(
    feed: &mut impl Feed,
    scan: &mut Scan,
    input: &mut &[u8],
    room: usize,
    end: i64,
) -> Result<bool> {
    let bytes = input.get(..scan.payload() as usize).unwrap_or(input);
    let mut chunk = Chunk { bytes, is_first: false, left: scan.payload() - bytes.len() as u32 };
    let has_item = feed.read_records(&mut chunk, room, end);
    scan.take(input, bytes.len() - chunk.bytes.len());
    has_item
}
