//! The requests of `produce`, `produce_large` and `deliver`.

use super::OffsetReply;
use crate::api::constants::Acks;
use crate::api::produce::*;
use crate::compose;
use crate::connection::{BufferedSession, submit::in_outgoing};
use crate::error::{BatchFault, Error, ErrorKind, Result};
use crate::message::{Message, Records};
use crate::pinned::{Nullable, Pinned, Source, gap, in_place};
use crate::record::{BatchOptions, PartitionWriter, Record, ValueSum, encode_batch, large_batch};
use crate::session::in_flight::Slot;
use crate::wire::{Place, VersionSet, WithGaps};

// Redpanda and Event Hubs have no later version.
pin!(PRODUCE, RESPONSE: 7 of ProduceRequest, only &[
    PartitionProduceResponse::error_code.id(),
    PartitionProduceResponse::base_offset.id(),
    ProduceResponse::throttle_time_ms.id(),
]);

/// The time for which the leader waits for the in-sync replicas.
const TIMEOUT_MS: i32 = 10_000;

const NO_DATE: Error = Error::new(ErrorKind::Batch(BatchFault::Timestamp), 0);

impl OffsetReply {
    pub(in crate::connection) const PRODUCE: Self =
        Self::new(PartitionProduceResponse::error_code, PartitionProduceResponse::base_offset);
}

impl<const N: usize> BufferedSession<'_, N> {
    /// Adds a Produce request with one batch. Returns `false` instead if there is no record, since brokers refuse an empty batch.
    // In an `async fn`, the iterator's type would keep `tokio::spawn` from accepting records that a closure maps.
    pub(in crate::connection) fn submit_produce<'r>(
        &mut self,
        topic: &str,
        partition: i32,
        records: impl IntoIterator<Item = Record<'r>>,
    ) -> Result<bool> {
        let mut records = records.into_iter().peekable();
        if records.peek().is_none() {
            return Ok(false);
        }
        let batch = in_place(|space| {
            let mut are_safe = true;
            let checked = (&mut records).inspect(|record| are_safe &= record.has_safe_timestamp());
            let len = encode_batch(BatchOptions::default(), checked, space);
            if are_safe { len } else { Err(NO_DATE) }
        });
        self.submit_call(PRODUCE, request(topic, partition, batch), RESPONSE).map(|()| true)
    }

    /// Adds a Produce request without the record's value. Returns the number of unsent bytes that precede the value. At least
    /// the count of the record's headers follows it, so writing the value never completes the request.
    pub(in crate::connection) fn submit_produce_large(
        &mut self,
        topic: &str,
        partition: i32,
        record: Record<'_>,
        value: ValueSum,
    ) -> Result<usize> {
        if !record.has_safe_timestamp() {
            return Err(NO_DATE);
        }
        self.submit_with_gap(topic, partition, large_batch(BatchOptions::default(), record, value))
    }

    /// Adds a Produce request with the batch of `writer`, as far as that fits in the outgoing buffer. Returns the rest.
    pub(in crate::connection) fn submit_batch<'w>(
        &mut self,
        writer: &'w mut PartitionWriter<'_>,
    ) -> Result<&'w [u8]> {
        // The batch is the end of the request.
        self.submit_with_gap(writer.topic, writer.partition, gap(writer.batch_len()))?;
        Ok(self.unsent.append(writer.seal()))
    }

    /// Adds a Produce request whose batch has a gap. Returns the number of unsent bytes that precede the gap.
    fn submit_with_gap<'a>(
        &mut self,
        topic: &'a str,
        partition: i32,
        batch: impl Source<Records<'a>, WithGaps<Pinned<ProduceRequest<'static>, 7>>>,
    ) -> Result<usize> {
        let (message, mut places) = (const { &ProduceRequest::SCHEMA }, [Place::default()]);
        let header = self.header(message, PRODUCE.version())?;
        let (request, space) = (request(topic, partition, batch), self.unsent.whole());
        let (written, _) = PRODUCE
            .write_request_with_gaps(&header, request, space, &mut places)
            .map_err(in_outgoing)?;
        self.add_call(Slot::of(message, &header), written.len, RESPONSE)?;
        let [place] = places;
        Ok(place.at)
    }
}

#[inline(always)]
fn request<'a, V: VersionSet>(
    topic: &'a str,
    index: i32,
    batch: impl Source<Records<'a>, V>,
) -> impl Source<ProduceRequest<'a>, V> {
    let partition = compose!(PartitionProduceData { index, records: Nullable(Some(batch)) });
    let topic = compose!(TopicProduceData { name: topic, partition_data: [partition] });
    compose!(ProduceRequest { acks: Acks::ALL, timeout_ms: TIMEOUT_MS, topic_data: [topic] })
}
