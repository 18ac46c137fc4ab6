//! The request of `find_offset`, and the responses that have one offset.

use super::Next;
use crate::api::constants::{IsolationLevel, ReplicaId};
use crate::api::list_offsets::*;
use crate::compose;
use crate::connection::{BufferedSession, Progress};
use crate::error::{Error, ErrorCode, Result};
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
        ErrorCode::check(self.code).map_err(|code| match code {
            // The remedy of this code depends on its field. Other errors lack one, so that they equal `code.into()`.
            ErrorCode::PolicyViolation => Error { field: self.code_field, ..code.into() },
            _ => code.into(),
        })?;
        Ok(Progress::Done(self.offset))
    }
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
}
