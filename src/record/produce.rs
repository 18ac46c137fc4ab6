//! Writes Produce requests that send one batch.

use crate::api::constants::Acks;
use crate::api::produce::{PartitionProduceData, ProduceRequest, TopicProduceData};
use crate::error::Result;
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
