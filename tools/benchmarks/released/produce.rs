// The guide's `produce` in 0.1.4, unchanged. It shows what programs with `receive` cost today.

use embedded_io::{Read, Write};
use kafka_codec::api::produce::{PartitionProduceData, ProduceRequest, TopicProduceData};
use kafka_codec::pinned::{Nullable, in_place};
use kafka_codec::record::{BatchOptions, Record, encode_batch};
use kafka_codec::{Connection, Pinned, compose, session::io::Result};

// This pins the request to version 7, which Kafka 2.1 and newer have, so that no code for other versions is linked.
// `NEWEST` is the highest version that the type allows, which here is 7.
const PRODUCE: Pinned<ProduceRequest<'_>, 7> = Pinned::NEWEST;

pub fn produce<T: Read + Write>(socket: T, topic: &str, value: &[u8]) -> Result<i64, T::Error> {
    let (mut incoming, mut outgoing) = ([0; 512], [0; 512]);
    let mut kafka = Connection::new(socket, "boiler-7", &mut incoming, &mut outgoing);

    let record = Record { value: Some(value), ..Default::default() };
    // The batch is built directly in the outgoing buffer.
    let batch = in_place(|space| encode_batch(BatchOptions::default(), [record], space));
    let partition = compose!(PartitionProduceData { index: 0, records: Nullable(Some(batch)) });
    let topic = compose!(TopicProduceData { name: topic, partition_data: [partition] });
    // `acks` defaults to 0, which gets no response.
    let request = compose!(ProduceRequest { acks: -1, timeout_ms: 10_000, topic_data: [topic] });

    let sent = kafka.send_pinned(PRODUCE, request)?;
    Ok(kafka.receive(sent)?.only()?.base_offset) // `only` checks the error code of the single partition.
}
