//! A broker's work on a produced batch: the checks, and the values that the broker sets in the header.

mod refusal;

pub use refusal::BatchRefusal;

use super::builder::seal;
use super::compression::Strict;
use super::{BatchHeader, Compression, RecordBatch, TimestampType};
use crate::api::produce::PartitionProduceData;
use crate::error::{BatchFault, ErrorCode, ErrorKind};
use crate::wire::copy_exact;

/// The first version of Produce that allows Zstandard (KIP-110).
const ZSTD_SINCE: i16 = 7;

/// The options of [`PartitionProduceData::validate_into`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub struct ValidationOptions {
    version: i16,
    base_offset: i64,
    leader_epoch: i32,
    checks_offsets: bool,
}

impl ValidationOptions {
    /// Returns the options for a Produce request of this `version`, and for a log whose next record gets `base_offset`.
    /// The version decides whether Zstandard is allowed.
    pub const fn new(version: i16, base_offset: i64) -> Self {
        Self { version, base_offset, leader_epoch: -1, checks_offsets: true }
    }

    /// Sets the partition's leader epoch. It defaults to -1, which is right if your Metadata responses have no `leader_epoch`.
    /// Consumers compare the two, and ignore metadata that is older than their last batch.
    #[must_use]
    pub const fn with_leader_epoch(mut self, leader_epoch: i32) -> Self {
        self.leader_epoch = leader_epoch;
        self
    }

    /// Accepts an uncompressed batch whose records do not count up from its first offset, as Kafka does. This is for imitations
    /// of Kafka, since a consumer that continues after a wrong offset misses records.
    #[must_use]
    pub const fn with_unchecked_offsets(mut self) -> Self {
        self.checks_offsets = false;
        self
    }
}

impl<'a> PartitionProduceData<'a> {
    /// Checks the batch that a client sends to the partition, and writes it to the start of `buffer` as a broker stores it.
    ///
    /// A right checksum does not show that consumers can read a batch, so this reads all records. It also refuses forms of
    /// compression that this crate can read and Java's consumer cannot, such as LZ4 with linked blocks. The copy gets the offset
    /// and the leader epoch in `options`. It has the type `CreateTime` and the highest timestamp of its records, whatever the
    /// client claims.
    ///
    /// `buffer` has to hold the batch or its decompressed records, whichever is larger. So its size is your limit against a small
    /// batch that holds gigabytes of zeros. A batch that is larger than `buffer` is refused before any other work. Each
    /// compression that you accept needs its Cargo feature.
    ///
    /// The returned batch has been verified, so its methods do not compute the checksum again.
    ///
    /// The server checks the request's `acks`, transactions, the sequence numbers of idempotent producers, and any limits of its
    /// topics on sizes, keys and timestamps. Check the size first, since decompression takes time.
    ///
    /// ```
    /// use kafka_codec::api::produce::PartitionProduceData;
    /// use kafka_codec::record::{BatchRefusal, ValidationOptions};
    ///
    /// struct Log {
    ///     bytes: Vec<u8>,
    ///     next_offset: i64,
    /// }
    ///
    /// /// Returns the offset of the batch. `version` is that of the request.
    /// fn append(log: &mut Log, version: i16, partition: &PartitionProduceData<'_>, buffer: &mut [u8]) -> Result<i64, BatchRefusal> {
    ///     let batch = partition.validate_into(ValidationOptions::new(version, log.next_offset), buffer)?;
    ///     log.bytes.extend(batch.bytes());
    ///     log.next_offset = batch.next_offset();
    ///     Ok(batch.base_offset())
    /// }
    /// # use kafka_codec::record::{BatchOptions, Record, encode_batch};
    /// # let (mut log, mut sent) = (Log { bytes: vec![], next_offset: 5 }, [0; 100]);
    /// # let len = encode_batch(BatchOptions::default(), [Record::default()], &mut sent).unwrap();
    /// # let partition = PartitionProduceData { records: Some(kafka_codec::Records(&sent[..len])), ..Default::default() };
    /// # assert_eq!((append(&mut log, 7, &partition, &mut [0; 100]), log.next_offset), (Ok(5), 6));
    /// ```
    ///
    /// # Errors
    /// The reason for the refusal, which has the [error code](BatchRefusal::code) for the response.
    #[doc(alias("LogValidator", "validateMessagesAndAssignOffsets"))]
    pub fn validate_into<'b>(
        &self,
        options: ValidationOptions,
        buffer: &'b mut [u8],
    ) -> Result<RecordBatch<'b>, BatchRefusal> {
        let need = self.records.unwrap_or_default().0.len();
        if need > buffer.len() {
            return Err(BatchRefusal::TooLarge { need });
        }
        let batch = self.checked_header()?;
        if batch.compression() == Compression::Zstd && options.version < ZSTD_SINCE {
            return Err(BatchRefusal::ZstdVersion);
        }
        check_framing(&batch)?;
        let header = BatchHeader {
            base_offset: options.base_offset,
            partition_leader_epoch: options.leader_epoch,
            // A log append time from a client, such as in a copy of another log's batch, would hide the records' timestamps.
            attributes: batch.attributes().with_timestamp_type(TimestampType::CreateTime),
            // Some clients leave it out.
            max_timestamp: check_records(&batch, options, buffer)?,
            ..batch.header()
        };
        let copy = buffer.get_mut(..need).ok_or(BatchRefusal::TooLarge { need })?;
        copy_exact(copy, batch.bytes());
        // The checksum leaves out the offset and the epoch, and most clients have set the other two fields already.
        if (header.attributes, header.max_timestamp) != (batch.attributes(), batch.max_timestamp())
        {
            seal(&header, copy);
        } else if let Some(front) = copy.first_chunk_mut() {
            header.write(front);
        }
        // Never fails, since the length and the magic byte are those of `batch`.
        RecordBatch::decode(copy)
            .map(RecordBatch::without_crc_checks)
            .map_err(|_| BatchRefusal::Corrupt)
    }

    /// Returns the batch that a client sends to the partition, without reading its records.
    ///
    /// This makes the first checks of Kafka's brokers: there is one batch, which is complete, its checksum is right, and
    /// the numbers in its header fit together. That is not enough to store the batch, so a server calls
    /// [`validate_into`](Self::validate_into) instead.
    ///
    /// # Errors
    /// The error for the response: [`ErrorCode::CorruptMessage`] or [`ErrorCode::InvalidRecord`].
    pub fn batch(&self) -> Result<RecordBatch<'a>, ErrorCode> {
        self.checked_header().map_err(BatchRefusal::code)
    }

    fn checked_header(&self) -> Result<RecordBatch<'a>, BatchRefusal> {
        let records = self.records.unwrap_or_default().0;
        let batch = RecordBatch::decode(records).map_err(|error| match error.kind {
            ErrorKind::Batch(BatchFault::Length) => BatchRefusal::Corrupt,
            _ => BatchRefusal::NotOneBatch,
        })?;
        let batch = batch.checked().map_err(|_| BatchRefusal::Corrupt)?;
        let header = batch.header();
        let is_right = header.base_offset == 0
            && header.record_count > 0
            && header.last_offset_delta == header.record_count - 1
            && !header.attributes.is_control()
            && (header.producer_id < 0 || header.base_sequence >= 0);
        if is_right { Ok(batch) } else { Err(BatchRefusal::Header) }
    }
}

/// Refuses the options of a compression format at which Java's consumer stops. Malformed frames are left to decompression.
fn check_framing(batch: &RecordBatch<'_>) -> Result<(), BatchRefusal> {
    match batch.compression() {
        #[cfg(feature = "lz4")]
        Compression::Lz4 if super::Lz4::has_linked_blocks(batch.body()) => {
            Err(BatchRefusal::Lz4LinkedBlocks)
        }
        // The reference implementation, which Java calls, has this limit by default.
        #[cfg(feature = "zstd")]
        Compression::Zstd if super::ZstdDecoder::largest_window(batch.body()) > 128 << 20 => {
            Err(BatchRefusal::ZstdWindow)
        }
        _ => Ok(()),
    }
}

/// Reads all records, and returns their highest timestamp.
fn check_records(
    batch: &RecordBatch<'_>,
    options: ValidationOptions,
    buffer: &mut [u8],
) -> Result<i64, BatchRefusal> {
    let records = batch.records_using(Strict(batch.compression()), buffer).map_err(|error| {
        match error.kind {
            ErrorKind::BufferTooSmall { need } => BatchRefusal::TooLarge { need: need as usize },
            ErrorKind::Batch(BatchFault::Codec) => BatchRefusal::UnsupportedCompression,
            ErrorKind::Batch(BatchFault::Compressed) => BatchRefusal::MalformedCompression,
            _ => BatchRefusal::Records,
        }
    })?;
    let checks_offsets = options.checks_offsets || batch.compression() != Compression::None;
    let mut max_timestamp = -1;
    for (record, offset) in records.with_own_timestamps().zip(0..) {
        let record = record.map_err(|_| BatchRefusal::Records)?;
        if checks_offsets && record.offset != offset {
            return Err(BatchRefusal::Offsets);
        }
        max_timestamp = record.timestamp.max(max_timestamp);
    }
    Ok(max_timestamp)
}
