//! Produce requests: writes those that send one batch, and checks the batches of others.

use super::RecordBatch;
use crate::api::constants::Acks;
use crate::api::produce::{PartitionProduceData, ProduceRequest, TopicProduceData};
use crate::error::{BatchFault, ErrorCode, ErrorKind, Result};
use crate::message::Uuid;
use crate::stream::Encoder;

/// Writes the fields of a Produce request that sends one batch to one partition. `build` writes the batch
/// directly into the request, and returns its size. So the batch needs no buffer of its own.
///
/// The broker responds when all in-sync replicas have stored the batch, or with an error after 30 seconds. Up
/// to version 12, the request contains the name of the topic, `topic`. Later versions contain `topic_id`
/// instead, which [`MetadataResponse::leader`](crate::api::metadata::MetadataResponse::leader) returns.
/// Without the id, pass [`Uuid::ZERO`], and send the request with `send_up_to(12, ..)` instead of `send_with`.
///
/// [`in_place`](crate::pinned::in_place) shows how to write the same request with `compose!`.
///
/// # Errors
/// The errors of `build`, and of [`Encoder::put`] if something has been written to `request` before.
#[deprecated(since = "0.1.2", note = "use `compose!`, with `in_place` for the batch")]
pub fn write_produce(
    request: &mut Encoder<'_>,
    topic: &str,
    topic_id: Uuid,
    partition: i32,
    build: impl FnOnce(&mut [u8]) -> Result<usize>,
) -> Result<()> {
    request.put(ProduceRequest::acks, Acks::ALL)?;
    request.put(ProduceRequest::timeout_ms, 30_000)?;
    request.begin_array(ProduceRequest::topic_data)?;
    request.begin_struct(ProduceRequest::topic_data)?;
    request.put(TopicProduceData::name, topic)?;
    request.put(TopicProduceData::topic_id, topic_id)?;
    request.begin_array(TopicProduceData::partition_data)?;
    request.begin_struct(TopicProduceData::partition_data)?;
    request.put(PartitionProduceData::index, partition)?;
    request.fill_payload(PartitionProduceData::records, build)?;
    request.end_struct()?;
    request.end_array()?;
    request.end_struct()?;
    request.end_array()
}

impl<'a> PartitionProduceData<'a> {
    /// Returns the batch that a client sends to the partition, without reading its records.
    ///
    /// This makes the first checks of Kafka's brokers: there is one batch, which is complete, its checksum is right, and
    /// the numbers in its header fit together. Before a server stores the batch, it has to add these steps, as the example
    /// `server` does:
    ///
    /// 1. In a copy of the batch, set the [timestamp type](super::Attributes::with_timestamp_type) to `CreateTime`. If a client
    ///    claims a log append time, that would replace the timestamps of its records.
    /// 2. Read the copy's records with [`records_with`](RecordBatch::records_with). Refuse the batch with
    ///    [`ErrorCode::InvalidRecord`] if that fails, or if their offsets do not count up from 0. A client can compute a right
    ///    checksum over a wrong count, length or offset, and then consumers stop or miss records.
    /// 3. Pass the highest timestamp of the records to [`set_max_timestamp`](super::RecordBatchMut::set_max_timestamp), since
    ///    some clients leave it out, and call [`update_crc`](super::RecordBatchMut::update_crc).
    /// 4. Give the batch its offset with [`set_base_offset`](super::RecordBatchMut::set_base_offset).
    ///
    /// # Errors
    /// The error for the response: [`ErrorCode::CorruptMessage`] or [`ErrorCode::InvalidRecord`].
    pub fn batch(&self) -> core::result::Result<RecordBatch<'a>, ErrorCode> {
        let records = self.records.unwrap_or_default().0;
        let batch = RecordBatch::decode(records).map_err(|error| match error.kind {
            ErrorKind::Batch(BatchFault::Length) => ErrorCode::CorruptMessage,
            _ => ErrorCode::InvalidRecord,
        })?;
        batch.verify_crc().map_err(|_| ErrorCode::CorruptMessage)?;
        let header = batch.header();
        let is_right = header.base_offset == 0
            && header.record_count > 0
            && header.last_offset_delta == header.record_count - 1
            && !header.attributes.is_control()
            && (header.producer_id < 0 || header.base_sequence >= 0);
        if is_right { Ok(batch) } else { Err(ErrorCode::InvalidRecord) }
    }
}
