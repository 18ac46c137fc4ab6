//! Keeps a batch until a broker has stored it.

use super::{BatchBuilder, BatchOptions, seal};
use crate::error::{
    BatchFault, Error, ErrorCode, ErrorKind, Remedy, Result, SessionFault, Subject,
};
use crate::record::{Record, hash_key};
use core::{fmt, mem};

/// A time in 2001. An earlier timestamp is an uptime, or counts seconds.
const EARLIEST_MS: i64 = 1_000_000_000_000;
const NO_TIMESTAMP: i64 = -1;

/// A batch of records for one partition, which a connection's `deliver` stores once, however often that call is repeated.
///
/// ```
/// # #[cfg(feature = "embedded-io")]
/// # fn report<T>(kafka: &mut kafka_codec::Connection<'_, T>, timestamp: i64) -> kafka_codec::session::io::Result<(), T::Error>
/// # where T: embedded_io::Read + embedded_io::Write {
/// use kafka_codec::record::{PartitionWriter, Record};
///
/// let mut buffer = [0; 256];
/// let mut writer = PartitionWriter::new("readings", 0, &mut buffer);
/// writer.push(Record { timestamp, value: Some(b"21.5"), ..Default::default() })?;
/// // Repeat this after an error, on any connection to the leader. A broker that has just started can fail it for a while.
/// let offset = kafka.deliver(&mut writer)?;
/// # Ok(())
/// # }
/// ```
///
/// Keep one writer for all batches and connections. Each writer takes a producer id, which the leader keeps for a day.
///
/// # Duplicates
/// The guarantee is that of Java's default producer. A batch whose response was lost can still be stored twice if:
///
/// - `deliver` has failed with the remedy [`Settle`](crate::Remedy::Settle), and is called again;
/// - the broker has forgotten the writer, which by default takes a day from the batch's newest timestamp;
/// - the program pushes the records again, for example after a reset. The writer is only in RAM.
///
/// The writer tells clusters apart by their ids. So never rebuild a cluster with its old id while writers are running: it can give
/// their producer ids away, and then acknowledge a batch that it drops as a repetition.
#[doc(alias("producer", "idempotent", "enable.idempotence"))]
pub struct PartitionWriter<'b> {
    pub(crate) topic: &'b str,
    /// The partition for the next attempt. It is -1 until a key has chosen one.
    pub(crate) partition: i32,
    /// The hash of the key that chooses the partition.
    pub(crate) key_hash: Option<i32>,
    /// The log for which the producer id and the sequence numbers in `batch` hold.
    log: Log,
    batch: BatchBuilder<'b>,
    has_clock: bool,
    /// `true` if a broker may have the batch, which then must not change.
    is_in_doubt: bool,
}

/// A partition in a cluster.
#[derive(Clone, Copy, PartialEq)]
struct Log {
    /// A checksum of the cluster's id.
    cluster: u32,
    partition: i32,
}

impl<'b> PartitionWriter<'b> {
    /// Creates an empty writer. `buffer` has to hold the keys, values and headers of a batch, about 10 bytes more for each
    /// record, and 61 for the batch. By default, brokers refuse a batch above 1 MB.
    pub const fn new(topic: &'b str, partition: i32, buffer: &'b mut [u8]) -> Self {
        Self {
            topic,
            partition,
            key_hash: None,
            log: Log { cluster: 0, partition },
            batch: BatchBuilder::at_front(buffer, BatchOptions::idempotent(-1, 0)),
            has_clock: true,
            is_in_doubt: false,
        }
    }

    /// Creates an empty writer for the partition to which Java's producer sends `key`. A connection's `find_leader_for` chooses
    /// that partition, so it has to come before the first `deliver`. The records keep their own keys.
    pub fn for_key(topic: &'b str, key: &[u8], buffer: &'b mut [u8]) -> Self {
        Self { key_hash: Some(hash_key(key)), ..Self::new(topic, -1, buffer) }
    }

    /// Accepts records with the timestamp -1. The topic needs `message.timestamp.type=LogAppendTime`. Otherwise, the broker
    /// forgets the writer within minutes, and can store a retry twice.
    #[must_use]
    pub const fn without_clock(mut self) -> Self {
        self.has_clock = false;
        self
    }

    /// Copies a record into the batch.
    ///
    /// # Errors
    /// The batch is unchanged after each of these:
    ///
    /// - [`BatchFault::Timestamp`] for a time before September 2001, such as an uptime, since retention would delete the record at
    ///   once. -1 needs [`without_clock`](Self::without_clock).
    /// - [`BatchFault::Undelivered`] if the batch is full or has been sent. Push the record again after `deliver` has succeeded.
    /// - [`ErrorKind::BufferTooSmall`] if the record does not fit in an empty batch.
    pub fn push(&mut self, record: Record<'_>) -> Result<()> {
        let fault = |fault| Err(Error::new(ErrorKind::Batch(fault), 0));
        if !record.has_safe_timestamp() || self.has_clock && record.timestamp == NO_TIMESTAMP {
            return fault(BatchFault::Timestamp);
        } else if self.is_in_doubt {
            return fault(BatchFault::Undelivered);
        }
        match self.batch.append(&record) {
            Err(_) if !self.is_empty() => fault(BatchFault::Undelivered),
            result => result.map_err(|error| error.in_buffer(Subject::Writer)),
        }
    }

    /// Returns `true` if there is nothing to deliver.
    pub const fn is_empty(&self) -> bool {
        self.batch.is_empty()
    }

    /// Drops the records, for example after an error that [refuses them](crate::session::io::Error::refuses_records). If they
    /// have been sent, the log may have them.
    pub fn clear(&mut self) {
        // With the same id, the broker could take the next batch for a repetition of this one, and drop it.
        if self.is_in_doubt {
            self.forget_producer();
        }
        self.begin(0);
    }

    /// Returns the partition to stay in while it exists, or -1 if the key chooses.
    pub(crate) const fn kept_partition(&self) -> i32 {
        if self.is_in_doubt || self.key_hash.is_none() { self.log.partition } else { -1 }
    }

    /// Prepares an attempt in this cluster. A producer id holds for only one log: another cluster may have given it to somebody
    /// else, and would take a new batch for a repetition of theirs.
    ///
    /// # Errors
    /// [`ErrorCode::UnknownProducerId`], once, if the batch has been sent to another log.
    pub(crate) fn enter(&mut self, cluster: u32) -> Result<()> {
        let log = Log { cluster, partition: self.partition };
        if mem::replace(&mut self.log, log) != log {
            self.forget_producer();
            if self.is_in_doubt {
                return Err(ErrorCode::UnknownProducerId.into());
            }
        }
        Ok(())
    }

    pub(crate) const fn has_producer(&self) -> bool {
        self.batch.options.producer_id >= 0
    }

    /// Numbers the records from 0, with this id.
    pub(crate) const fn set_producer(&mut self, id: i64, epoch: i16) {
        let options = &mut self.batch.options;
        options.producer_id = id;
        options.producer_epoch = epoch;
        options.base_sequence = 0;
    }

    const fn forget_producer(&mut self) {
        self.batch.options.producer_id = -1;
    }

    /// Returns the size of the batch in bytes.
    pub(crate) const fn batch_len(&self) -> usize {
        self.batch.len()
    }

    /// Returns the batch to send, which is in doubt from now on.
    pub(crate) fn seal(&mut self) -> &[u8] {
        self.is_in_doubt = true;
        let header = self.batch.header();
        let batch = self.batch.buffer.get_mut(..self.batch.position).unwrap_or_default();
        seal(&header, batch);
        batch
    }

    /// Takes the error of an attempt. Returns the offset -1 instead if it means that the log has the batch.
    pub(crate) const fn handle_error(&mut self, error: Error) -> Result<i64> {
        match error.kind {
            ErrorKind::Session(SessionFault::Refused(ErrorCode::DuplicateSequenceNumber)) => {
                return Ok(-1);
            }
            ErrorKind::Session(SessionFault::Refused(code))
                if matches!(code.remedy(), Remedy::Settle) =>
            {
                self.forget_producer()
            }
            _ => {}
        }
        Err(error)
    }

    /// Ends the batch, which the log has.
    pub(crate) fn confirm(&mut self) {
        self.begin(self.batch.record_count());
    }

    /// Begins the next batch, after `stored` records.
    fn begin(&mut self, stored: usize) {
        let buffer = mem::take(&mut self.batch.buffer);
        self.batch = BatchBuilder::at_front(buffer, self.batch.options.after(stored));
        self.is_in_doubt = false;
    }
}

impl Record<'_> {
    /// Returns `true` if the record has a date or no timestamp. With any other, retention would delete it at once.
    pub(crate) const fn has_safe_timestamp(&self) -> bool {
        self.timestamp >= EARLIEST_MS || self.timestamp == NO_TIMESTAMP
    }
}

impl fmt::Debug for PartitionWriter<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("PartitionWriter")
            .field("topic", &self.topic)
            .field("partition", &self.partition)
            .field("records", &self.batch.record_count())
            .field("is_in_doubt", &self.is_in_doubt)
            .finish_non_exhaustive()
    }
}
