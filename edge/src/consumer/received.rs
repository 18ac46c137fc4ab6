//! Records as the program receives them.

use kafka_codec::record::{BATCH_HEADER_LEN, BatchHeader, Headers, Record};

/// A record, or a gap between records, that a [`Follower`](crate::Follower) has read.
// Not an error for long records. A loop with `?` would end at the same record after each restart.
#[derive(Clone, Copy, Debug)]
pub enum Next<'b> {
    /// A record.
    Record(Received<'b>),
    /// A record that is larger than the buffer or the client's memory. [`Follower::rest`](crate::Follower::rest) returns the rest of its value.
    Long {
        /// The record, with the beginning of its value and without its headers.
        begin: Received<'b>,
        /// The size of the complete value in bytes.
        length: usize,
    },
    /// Records that cannot be read. Most often, the topic has deleted them. Otherwise, [`Report::trouble`] is the reason.
    ///
    /// [`Report::trouble`]: crate::Report::trouble
    Missed {
        /// The number of records, or more if the topic is compacted. 0 if the topic was [recreated](crate::Cause::TopicRecreated)
        /// or a log was [truncated](crate::Cause::LogTruncated), so that their number is not known. Offsets can then repeat.
        records: u64,
    },
}

/// A record that a consumer has read.
#[doc(alias("ConsumerRecord", "Message"))]
#[derive(Clone, Copy, Debug)]
pub struct Received<'b> {
    /// The partition.
    pub partition: i32,
    /// The offset in the partition.
    pub offset: i64,
    /// The time in milliseconds since 1970, or -1 if the record has none.
    pub timestamp: i64,
    /// The key.
    pub key: Option<&'b [u8]>,
    /// The value. If it is null, this is empty.
    pub value: &'b [u8],
    /// `true` if the value is null. In compacted topics, that deletes the key.
    pub is_tombstone: bool,
    /// The headers.
    pub headers: Headers<'b>,
}

/// A [`Next`] that does not borrow the program's buffer yet.
pub(crate) enum Polled {
    Missed(u64),
    /// The first bytes of the buffer contain the record as it was sent.
    Record(Copied),
    /// They contain its beginning. The value has this size.
    Long(Copied, usize),
}

/// A record in the first bytes of the buffer.
pub(crate) struct Copied {
    pub(super) partition: i32,
    pub(super) offset: i64,
    pub(super) timestamp: i64,
    pub(super) len: usize,
}

impl Polled {
    /// Returns what was found, given the buffer.
    pub(crate) fn view(self, buffer: &[u8]) -> Next<'_> {
        let header = absent_batch();
        match self {
            Self::Missed(records) => Next::Missed { records },
            // These records have been read before, so this cannot fail.
            Self::Record(copied) => {
                let record = header.split_record(copied.of(buffer)).map(|(record, _)| record);
                Next::Record(copied.view(record.unwrap_or_default()))
            }
            Self::Long(copied, length) => {
                let record = header.begin_record(copied.of(buffer)).map(|start| start.record);
                Next::Long { begin: copied.view(record.unwrap_or_default()), length }
            }
        }
    }
}

impl Copied {
    fn of<'b>(&self, buffer: &'b [u8]) -> &'b [u8] {
        buffer.get(..self.len).unwrap_or_default()
    }

    fn view(self, record: Record<'_>) -> Received<'_> {
        Received {
            partition: self.partition,
            offset: self.offset,
            timestamp: self.timestamp,
            key: record.key,
            value: record.value.unwrap_or_default(),
            is_tombstone: record.value.is_none(),
            headers: record.headers,
        }
    }
}

/// Returns the headers of the [`Next::Record`] that was last copied to `buffer`.
pub fn headers_in(buffer: &[u8]) -> Option<Headers<'_>> {
    absent_batch().split_record(buffer).ok().map(|(record, _)| record.headers)
}

/// Returns the batch to which times and offsets in the program's buffer are relative.
fn absent_batch() -> BatchHeader {
    BatchHeader::read(&[0; BATCH_HEADER_LEN])
}
