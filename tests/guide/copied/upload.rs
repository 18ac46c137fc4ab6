// The guide of 0.1.5 printed this function, and users have copied it. It has to keep working, so do not change it.

use embedded_io::{Read, Write};
use kafka_codec::api::produce::*;
use kafka_codec::capture::{MaxLen, heapless::{String, Vec}};
use kafka_codec::record::{BatchOptions, Record, ValueSum, large_batch};
use kafka_codec::{Connection, ErrorCode, Pinned, compose, pinned::Nullable, session::io::Error};

const PRODUCE: Pinned<ProduceRequest<'_>, 7> = Pinned::NEWEST;
const CLIENT_ID: &str = "camera";

// These structs only compute the size of the buffer. Without its value, the batch takes 80 bytes, plus any key and headers.
kafka_codec::capture! {
    struct Around: ProduceRequest { topic_data: Vec<Topic, 1> }
    struct Topic: TopicProduceData { name: String<32>, partition_data: Vec<Partition, 1> }
    struct Partition: PartitionProduceData { records: Option<Vec<u8, 80>> }
}

/// `read` fills a chunk from a position in the picture, and returns the number of bytes, or 0 at the end.
pub fn upload<T: Read + Write, E: From<Error<T::Error>>>(
    socket: T,
    topic: &str,
    timestamp: i64,
    mut read: impl FnMut(usize, &mut [u8]) -> Result<usize, E>,
) -> Result<i64, E> {
    let (mut incoming, mut outgoing) = ([0; 32], [0; Around::MAX_FRAME_LEN + CLIENT_ID.len()]);
    let mut kafka = Connection::new(socket, CLIENT_ID, &mut incoming, &mut outgoing);

    // The length and the checksum precede the value, so the picture is read twice.
    let (mut chunk, mut sum) = ([0; 32], ValueSum::default());
    while let len @ 1.. = read(sum.len as usize, &mut chunk)? {
        sum.update(chunk.get(..len).unwrap_or(&chunk));
    }
    let batch = large_batch(BatchOptions::default(), Record { timestamp, ..Default::default() }, sum);
    let partition = compose!(PartitionProduceData { index: 0, records: Nullable(Some(batch)) });
    let topic = compose!(TopicProduceData { name: topic, partition_data: [partition] });
    let request = compose!(ProduceRequest { acks: -1, timeout_ms: 10_000, topic_data: [topic] });

    let (mut upload, mut position) = (kafka.upload(PRODUCE, request)?, 0);
    while let len @ 1.. = read(position, &mut chunk)? {
        upload.write_all(chunk.get(..len).unwrap_or(&chunk))?;
        position += len;
    }
    let sent = upload.finish()?;

    let (mut code, mut offset) = (ErrorCode::UnknownTopicOrPartition.code(), -1);
    let mut events = kafka.events(sent);
    while let Some(event) = events.next()? {
        code = event.get(PartitionProduceResponse::error_code).unwrap_or(code);
        offset = event.get(PartitionProduceResponse::base_offset).unwrap_or(offset);
    }
    ErrorCode::check(code).map_err(Error::from)?;
    Ok(offset)
}
