//! Downloads a value of any size with `send_pinned`, `events` and `chunks`.

use embedded_io::{Read, Write};
use kafka_codec::api::{constants::IsolationLevel, fetch::*};
use kafka_codec::record::{PartitionReader, RecordEvent};
use kafka_codec::{Connection, Pinned, compose, session::io::Error};

const FETCH: Pinned<FetchRequest<'_>, 6> = Pinned::NEWEST;

/// Fetches one batch of partition 0, and advances `reader`. Returns the length of the image in flash, if it is verified.
/// `program` erases as needed, and writes a page at an address. Each record overwrites the previous one, from address 0.
pub(crate) fn download<T: Read + Write, E: From<Error<T::Error>>>(
    kafka: &mut Connection<'_, T>,
    topic: &str,
    reader: &mut PartitionReader,
    mut program: impl FnMut(usize, &[u8]) -> Result<(), E>,
) -> Result<Option<usize>, E> {
    // A broker sends the first batch even if it is above this limit.
    let partitions =
        [compose!(FetchPartition { fetch_offset: reader.next_offset(), partition_max_bytes: 1 })];
    let topics = [compose!(FetchTopic { topic, partitions })];
    // Without this level, the image of an aborted transaction would count too.
    let isolation_level = IsolationLevel::READ_COMMITTED;
    let sent = kafka.send_pinned(FETCH, compose!(FetchRequest { isolation_level, topics }))?;

    let (mut page, mut len) = ([0; 256], 0);
    let mut chunks = reader.chunks(&mut page);
    let mut events = kafka.events(sent);
    while let Some(event) = events.next()? {
        while let Some(part) = chunks.next(&event).map_err(Error::from)? {
            match part {
                RecordEvent::Record(_) => len = 0,
                RecordEvent::Value(Some(chunk)) if !chunk.bytes.is_empty() => {
                    program(len, chunk.bytes)?;
                    len += chunk.bytes.len();
                }
                // The reader has just moved past the image, so return before anything else can fail.
                RecordEvent::BatchEnd(_) if len > 0 => return Ok(Some(len)),
                _ => {}
            }
        }
    }
    Ok(None)
}
