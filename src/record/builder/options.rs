//! The values of a batch header that the producer chooses.

use crate::record::{Attributes, BatchHeader, TimestampType};

/// The values of a batch header that do not depend on the records. The default is for producers that are not
/// idempotent.
///
/// An idempotent producer gets an id from the broker, and calls [`after`](Self::after) after each batch:
///
/// ```
/// use kafka_codec::api::init_producer_id::InitProducerIdResponse;
/// use kafka_codec::record::{BatchOptions, Record, encode_batch};
///
/// # fn main() -> kafka_codec::Result<()> {
/// # let response = InitProducerIdResponse { producer_id: 7, ..Default::default() };
/// // The broker has sent `response` for `InitProducerIdRequest::idempotent()`.
/// let mut options = BatchOptions::idempotent(response.producer_id, response.producer_epoch);
/// let mut buffer = [0; 256];
/// for values in [["20.5", "20.7"], ["20.8", "20.6"]] {
///     let records = values.map(|value| Record { value: Some(value.as_bytes()), ..Default::default() });
///     let len = encode_batch(options, records, &mut buffer)?;
///     // Send `buffer[..len]` until the broker has stored it. Then:
///     options = options.after(values.len());
/// }
/// # assert_eq!(options.base_sequence, 4);
/// # Ok(())
/// # }
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub struct BatchOptions {
    /// The absolute offset of the first record. Producers use 0.
    pub base_offset: i64,
    /// The epoch of the leader that appends the batch. Producers use -1.
    pub partition_leader_epoch: i32,
    /// The id of the idempotent producer, or -1 (KIP-98).
    pub producer_id: i64,
    /// The epoch of the idempotent producer, or -1.
    pub producer_epoch: i16,
    /// The sequence number of the first record, or -1. Brokers refuse -1 from an idempotent producer with
    /// INVALID_RECORD.
    ///
    /// An idempotent producer numbers the records of each partition from 0, and continues with 0 after
    /// [`i32::MAX`]. If two batches have the same numbers, the broker takes the second for a repetition of
    /// the first: it **drops the records and reports success**, with the offset of the first batch. A batch
    /// that is sent again keeps its number and its records.
    pub base_sequence: i32,
    /// `true` if the batch is part of a transaction.
    pub transactional: bool,
    /// `true` if the batch contains control records.
    pub control: bool,
    /// The time at which the broker appended the batch, in milliseconds since 1970. Consumers use it
    /// instead of the timestamps of the records. Producers set `None`.
    pub log_append_time: Option<i64>,
    /// The time after which tombstones and markers may be removed (KIP-534). It is stored as the base
    /// timestamp.
    pub delete_horizon: Option<i64>,
}

impl Default for BatchOptions {
    fn default() -> Self {
        Self::DEFAULT
    }
}

impl BatchOptions {
    const DEFAULT: Self = Self {
        base_offset: 0,
        partition_leader_epoch: -1,
        producer_id: -1,
        producer_epoch: -1,
        base_sequence: -1,
        transactional: false,
        control: false,
        log_append_time: None,
        delete_horizon: None,
    };

    /// Returns the options for the first batch of an idempotent producer, with the id and epoch that an
    /// InitProducerId response assigns.
    #[doc(alias = "enable.idempotence")]
    pub const fn idempotent(producer_id: i64, producer_epoch: i16) -> Self {
        Self { producer_id, producer_epoch, base_sequence: 0, ..Self::DEFAULT }
    }

    /// Returns the values of `header` that do not depend on the records.
    pub(crate) const fn from_header(header: &BatchHeader) -> Self {
        let attributes = header.attributes;
        Self {
            base_offset: header.base_offset,
            partition_leader_epoch: header.partition_leader_epoch,
            producer_id: header.producer_id,
            producer_epoch: header.producer_epoch,
            base_sequence: header.base_sequence,
            transactional: attributes.is_transactional(),
            control: attributes.is_control(),
            log_append_time: header.log_append_time(),
            delete_horizon: if attributes.has_delete_horizon() {
                Some(header.base_timestamp)
            } else {
                None
            },
        }
    }

    /// Returns the options for the next batch, if the current batch has `record_count` records. For an
    /// idempotent producer, the sequence number increases by `record_count`.
    #[must_use]
    pub const fn after(mut self, record_count: usize) -> Self {
        if self.base_sequence >= 0 {
            // The number after 2^31 - 1 is 0.
            self.base_sequence = self.base_sequence.wrapping_add(record_count as i32) & i32::MAX;
        }
        self
    }

    pub(super) const fn attributes(&self) -> Attributes {
        let timestamp_type = match self.log_append_time {
            Some(_) => TimestampType::LogAppendTime,
            None => TimestampType::CreateTime,
        };
        Attributes(0)
            .with_timestamp_type(timestamp_type)
            .with_transactional(self.transactional)
            .with_control(self.control)
            .with_delete_horizon(self.delete_horizon.is_some())
    }
}
