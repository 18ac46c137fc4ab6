//! Records as the program receives them.

use crate::status::cause::Cause;
use kafka_codec::record::{BATCH_HEADER_LEN, BatchHeader, Headers, Record};

/// The result of a [`Consumer`](crate::Consumer)'s poll: a record, a gap between records, a change of its partitions, or a problem.
#[doc(alias("ConsumerRebalanceListener", "rebalance_cb"))]
#[derive(Clone, Copy, Debug)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[non_exhaustive]
pub enum Event<'b> {
    /// A record.
    Record(Received<'b>),
    /// A record that is larger than the buffer or the client's memory. Read its value with [`rest`](crate::Consumer::rest), or call
    /// [`skip_rest`](crate::Consumer::skip_rest). Until then, no commit includes it, and the topic's later records wait. A client
    /// with neither a group nor a store skips it at the next poll.
    ///
    /// **The record counts only once `rest` has returned 0,** since its checksum comes last.
    Long {
        /// The record, with the beginning of its value and without its headers.
        head: Received<'b>,
        /// The size of the complete value in bytes.
        value_len: usize,
    },
    /// Records that cannot be read. Most often, the topic has deleted them. Otherwise, a [problem](crate::Kafka::problems) has the reason.
    Missed {
        /// The number of records, or more if the topic is compacted. It is 0 if the number is not known: the topic was
        /// [recreated](crate::Cause::TopicRecreated), a log was [truncated](crate::Cause::LogTruncated), a
        /// [key may have moved](crate::Cause::KeyMayHaveMoved), or a full store
        /// [may have given up an offset](crate::Cause::StateLost). Offsets can then repeat.
        records: u64,
    },
    /// The consumer reads this partition from now on. This comes before its first record, also without a group, and after the
    /// commit of its start, if it had no offset.
    #[doc(alias = "onPartitionsAssigned")]
    Assigned {
        /// The partition.
        partition: i32,
    },
    /// The consumer gets no more records of this partition. Finish the polled ones, and commit them.
    ///
    /// If some are uncommitted, the group waits for that commit, or for the first poll that finds no further change. It waits for at
    /// most [`max_poll_interval`](crate::Options::max_poll_interval). If none are, the client gives the partition up without
    /// waiting for a poll. Another member may then have it already, and the commit still succeeds.
    #[doc(alias = "onPartitionsRevoked")]
    Revoked {
        /// The partition.
        partition: i32,
    },
    /// The consumer has lost its partitions without a chance to commit, as after its session has expired. All uncommitted records
    /// come again, to this consumer or another. [`Assigned`](Self::Assigned) follows for each partition that it keeps or gets.
    ///
    /// This also replaces [`Revoked`](Self::Revoked) if, before the next poll, the membership ends or new partitions need the slots.
    #[doc(alias = "onPartitionsLost")]
    Lost,
    /// The consumer cannot read some or all of its partitions, and no retry changes that. The cause is
    /// [`Limit::ConsumerPartitions`](crate::Limit::ConsumerPartitions) if the topic turns out to have more partitions than slots.
    Error(Cause),
    /// The consumer cannot read some or all of its partitions until somebody changes a setting or a permission, or repairs the store.
    /// Examples are a wrong password, a certificate that is not accepted, and a forbidden group or topic. It also reports a
    /// [long record that is unread](crate::Cause::UnreadRecord).
    ///
    /// The client keeps trying, so the program can go on polling. The event comes after the records that have arrived, and once for
    /// each kind of cause, however many partitions, brokers and retries meet it. It comes again only after a poll that has found no
    /// problem. [`Kafka::problems`](crate::Kafka::problems) has the details, and shows when the problem is over. Problems that
    /// can pass by themselves, such as an outage or a missing topic, are only there.
    #[doc(alias("AuthenticationException", "AuthorizationException"))]
    Problem(Cause),
}

/// A record that a consumer has read.
#[doc(alias("ConsumerRecord", "Message"))]
#[derive(Clone, Copy, Debug)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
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

/// An [`Event`] that does not borrow the program's buffer yet.
pub(crate) enum Polled {
    /// The first bytes of the buffer contain the record as it was sent.
    Record(Copied),
    /// They contain its beginning. The value has this size.
    Long(Copied, usize),
    Other(Event<'static>),
}

/// A record in the first bytes of the buffer.
pub(crate) struct Copied {
    pub(super) partition: i32,
    pub(super) offset: i64,
    pub(super) timestamp: i64,
    pub(super) len: usize,
}

impl Polled {
    /// Returns the event, given the buffer.
    pub(crate) fn view(self, buffer: &[u8]) -> Event<'_> {
        match self {
            Self::Record(copied) => Event::Record(copied.whole(buffer)),
            Self::Long(copied, length) => {
                Event::Long { head: copied.beginning(buffer), value_len: length }
            }
            Self::Other(event) => event,
        }
    }
}

// The records have been read before, so reading them again cannot fail.
impl Copied {
    fn whole(self, buffer: &[u8]) -> Received<'_> {
        let record = absent_batch().split_record(self.of(buffer)).map(|(record, _)| record);
        self.view(record.unwrap_or_default())
    }

    fn beginning(self, buffer: &[u8]) -> Received<'_> {
        let record = absent_batch().begin_record(self.of(buffer)).map(|start| start.record);
        self.view(record.unwrap_or_default())
    }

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

/// Returns the headers of the [`Event::Record`] that was last copied to `buffer`.
pub fn headers_in(buffer: &[u8]) -> Option<Headers<'_>> {
    absent_batch().split_record(buffer).ok().map(|(record, _)| record.headers)
}

/// Returns the batch to which times and offsets in the program's buffer are relative.
fn absent_batch() -> BatchHeader {
    BatchHeader::read(&[0; BATCH_HEADER_LEN])
}
