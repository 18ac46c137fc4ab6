// The guide of 0.1.5 printed this function, and users have copied it. It has to keep working, so do not change it.

use embedded_io::{Read, Write};
use kafka_codec::api::{constants::*, list_offsets::*};
use kafka_codec::{Connection, ErrorCode, Pinned, compose, session::io::Result};

const LIST_OFFSETS: Pinned<ListOffsetsRequest<'_>, 2> = Pinned::NEWEST;

/// Returns the first offset of partition 0 for `ListOffsetsTimestamp::EARLIEST`. For `LATEST`, returns its end, which is the
/// offset of the next record, or of the oldest open transaction.
/// For a time, returns the first offset since then, or -1 if there is none.
pub fn find_offset<T: Read + Write>(kafka: &mut Connection<'_, T>, topic: &str, timestamp: i64) -> Result<i64, T::Error> {
    let partitions = [compose!(ListOffsetsPartition { partition_index: 0, timestamp })];
    let request = compose!(ListOffsetsRequest {
        replica_id: ReplicaId::CONSUMER,
        isolation_level: IsolationLevel::READ_COMMITTED,
        topics: [compose!(ListOffsetsTopic { name: topic, partitions })],
    });
    let sent = kafka.send_pinned(LIST_OFFSETS, request)?;

    let (mut code, mut offset) = (ErrorCode::UnknownTopicOrPartition.code(), -1);
    let mut events = kafka.events(sent);
    while let Some(event) = events.next()? {
        code = event.get(ListOffsetsPartitionResponse::error_code).unwrap_or(code);
        offset = event.get(ListOffsetsPartitionResponse::offset).unwrap_or(offset);
    }
    ErrorCode::check(code)?;
    Ok(offset)
}
