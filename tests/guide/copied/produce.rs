// The guide of 0.1.5 printed this function, and users have copied it. It has to keep working, so do not change it.

use embedded_io::{Read, Write};
use kafka_codec::api::produce::*;
use kafka_codec::pinned::{Nullable, in_place};
use kafka_codec::record::{BatchOptions, Record, encode_batch};
use kafka_codec::{Connection, ErrorCode, Pinned, compose, session::io::Result};

// This pins the request to version 7, which Kafka 2.1 and newer have, so that no writer for other versions is linked.
// `NEWEST` is the highest version that the type allows, which here is 7.
const PRODUCE: Pinned<ProduceRequest<'_>, 7> = Pinned::NEWEST;

/// `timestamp` is in milliseconds since 1970. After an error, close the socket, since a response may still arrive.
pub fn produce<T: Read + Write>(socket: T, topic: &str, value: &[u8], timestamp: i64) -> Result<i64, T::Error> {
    let (mut incoming, mut outgoing) = ([0; 512], [0; 512]);
    let mut kafka = Connection::new(socket, "boiler-7", &mut incoming, &mut outgoing);

    let record = Record { timestamp, value: Some(value), ..Default::default() };
    // The batch is built directly in the outgoing buffer.
    let batch = in_place(|space| encode_batch(BatchOptions::default(), [record], space));
    let partition = compose!(PartitionProduceData { index: 0, records: Nullable(Some(batch)) });
    let topic = compose!(TopicProduceData { name: topic, partition_data: [partition] });
    // `acks` defaults to 0, which gets no response.
    let request = compose!(ProduceRequest { acks: -1, timeout_ms: 10_000, topic_data: [topic] });
    let sent = kafka.send_pinned(PRODUCE, request)?;

    // Each field of the response is an event. If the response lacks the partition, this error code remains.
    let (mut code, mut offset) = (ErrorCode::UnknownTopicOrPartition.code(), -1);
    let mut events = kafka.events(sent);
    while let Some(event) = events.next()? {
        code = event.get(PartitionProduceResponse::error_code).unwrap_or(code);
        offset = event.get(PartitionProduceResponse::base_offset).unwrap_or(offset);
    }
    ErrorCode::check(code)?;
    Ok(offset)
}
