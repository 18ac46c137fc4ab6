//! The request with which `fetch` asks a new leader how much of an earlier leader's log it has.

use super::Next;
use crate::api::offset_for_leader_epoch::*;
use crate::compose;
use crate::connection::{BufferedSession, Progress};
use crate::error::{ErrorCode, Result};

// Kafka 2.1 has no later version, and Kafka 4 no earlier one.
pin!(OFFSET_FOR_LEADER_EPOCH, RESPONSE: 2 of OffsetForLeaderEpochRequest);

impl<const N: usize> BufferedSession<'_, N> {
    pub(super) fn submit_epoch_end(
        &mut self,
        topic: &str,
        partition: i32,
        leader_epoch: i32,
    ) -> Result<()> {
        let partitions = [compose!(OffsetForLeaderPartition { partition, leader_epoch })];
        let topics = [compose!(OffsetForLeaderTopic { topic, partitions })];
        let request = compose!(OffsetForLeaderEpochRequest { topics });
        self.submit_call(OFFSET_FOR_LEADER_EPOCH, request, RESPONSE)
    }

    /// Reads the response. The result is the offset from which the leader's log may differ, or `i64::MAX` if it does not tell.
    ///
    /// # Errors
    /// [`ErrorCode::OffsetOutOfRange`] if the leader has never had the epoch, so that no offset is known to be right.
    // An `OffsetReply` would have to be kept between reads, and takes 700 bytes more flash in a program that also produces.
    pub(super) fn read_epoch_end(&mut self) -> Result<Progress<i64>> {
        loop {
            let field = match self.next_field()? {
                Next::Field(field) => field,
                Next::Waiting => return Ok(Progress::Waiting),
                Next::End => break,
            };
            let value = self.calls.scan.value();
            if field == EpochEndOffset::error_code && value != 0 {
                // Kafka 2.1 demands a broker's permission for this request. The fetch reports any cause that also applies to it.
                break;
            } else if field == EpochEndOffset::end_offset && value < 0 {
                return Err(ErrorCode::OffsetOutOfRange.into());
            } else if field == EpochEndOffset::end_offset {
                return Ok(Progress::Done(value));
            }
        }
        Ok(Progress::Done(i64::MAX))
    }
}
