// The guide of 0.1.5 printed this function, and users have copied it. It has to keep working, so do not change it.

use embedded_io::{Read, Write};
use kafka_codec::api::{constants::IsolationLevel, fetch::*};
use kafka_codec::record::{PartitionReader, StreamedRecord, TransactionSlot};
use kafka_codec::{Connection, Pinned, compose, session::io::Error};

const FETCH: Pinned<FetchRequest<'_>, 6> = Pinned::NEWEST;

/// Passes the next records of partition 0 to `handle`. Create `reader` with `PartitionReader::new(offset)`, and keep it.
pub fn fetch<T: Read + Write, E: From<Error<T::Error>>>(
    kafka: &mut Connection<'_, T>,
    topic: &str,
    reader: &mut PartitionReader,
    mut handle: impl FnMut(StreamedRecord<'_>) -> Result<(), E>,
) -> Result<(), E> {
    let partitions = [FetchPartition::new(0, reader.next_offset())];
    let request = compose!(FetchRequest {
        max_wait_ms: 500,
        min_bytes: 1,
        max_bytes: 16_384,
        isolation_level: IsolationLevel::READ_COMMITTED,
        topics: [compose!(FetchTopic { topic, partitions })],
    });
    let sent = kafka.send_pinned(FETCH, request)?;

    let (mut buffer, mut aborted) = ([0; 256], [TransactionSlot::EMPTY; 128]);
    // Without `at_least_once`, the reader would move past a record before `handle` has succeeded.
    let mut records = reader.stream(&mut buffer).with_transactions(&mut aborted).at_least_once();
    let mut events = kafka.events(sent);
    while let Some(event) = events.next()? {
        while let Some(record) = records.next(&event).map_err(Error::from)? {
            handle(record)?;
        }
    }
    Ok(())
}
