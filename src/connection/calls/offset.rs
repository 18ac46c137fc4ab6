//! The request of `find_offset`, and the responses that have one offset.

use super::Next;
use crate::api::constants::{IsolationLevel, ReplicaId};
use crate::api::list_offsets::*;
use crate::compose;
use crate::connection::{BufferedSession, Progress};
use crate::error::{ErrorCode, Result};
use crate::record::hash_key;
use crate::schema::{Field, FieldId};

// This is the first version with an isolation level.
pin!(LIST_OFFSETS, RESPONSE: 2 of ListOffsetsRequest);

/// Reads a response that has an error code and an offset for one partition.
pub(in crate::connection) struct OffsetReply {
    code_field: FieldId,
    offset_field: FieldId,
    code: i16,
    offset: i64,
}

impl OffsetReply {
    pub(in crate::connection) const LIST_OFFSETS: Self =
        Self::new(ListOffsetsPartitionResponse::error_code, ListOffsetsPartitionResponse::offset);

    pub(super) const fn new(code: Field<i16>, offset: Field<i64>) -> Self {
        Self {
            code_field: code.id(),
            offset_field: offset.id(),
            // This code remains if the response lacks the partition.
            code: ErrorCode::UnknownTopicOrPartition.code(),
            offset: -1,
        }
    }

    pub(in crate::connection) fn step<const N: usize>(
        &mut self,
        kafka: &mut BufferedSession<'_, N>,
    ) -> Result<Progress<i64>> {
        loop {
            match (kafka.next_field()?, kafka.calls.scan.value()) {
                (Next::Field(field), code) if field == self.code_field => self.code = code as i16,
                (Next::Field(field), offset) if field == self.offset_field => self.offset = offset,
                (Next::Field(_), _) => {}
                (Next::Waiting, _) => return Ok(Progress::Waiting),
                (Next::End, _) => break,
            }
        }
        ErrorCode::check(self.code)?;
        Ok(Progress::Done(self.offset))
    }
}

/// The committed end of a partition.
// It is packed for the same reason as a `Scan`.
#[derive(Clone, Copy)]
#[repr(Rust, packed(4))]
pub(super) struct End {
    /// The hash of the topic's name, and the partition.
    partition: (i32, i32),
    offset: i64,
}

impl<const N: usize> BufferedSession<'_, N> {
    pub(in crate::connection) fn submit_list_offsets(
        &mut self,
        topic: &str,
        partition_index: i32,
        timestamp: i64,
    ) -> Result<()> {
        let partitions = [compose!(ListOffsetsPartition { partition_index, timestamp })];
        let request = compose!(ListOffsetsRequest {
            replica_id: ReplicaId::CONSUMER,
            isolation_level: IsolationLevel::READ_COMMITTED,
            topics: [compose!(ListOffsetsTopic { name: topic, partitions })],
        });
        self.submit_call(LIST_OFFSETS, request, RESPONSE)
    }

    /// Keeps the end of a partition until the next call's request.
    pub(in crate::connection) fn keep_end(&mut self, topic: &str, partition: i32, offset: i64) {
        self.calls.end = Some(End { partition: (hash_key(topic.as_bytes()), partition), offset });
    }

    /// Returns the end that has been kept, if it is that of this partition.
    pub(in crate::connection) fn kept_end(&self, topic: &str, partition: i32) -> Option<i64> {
        let end = self.calls.end?;
        (end.partition == (hash_key(topic.as_bytes()), partition)).then_some(end.offset)
    }
}
