//! Notices a client that takes its broker for another one.

// Java and aiokafka keep a connection when the address of its broker changes, so they would repeat a request at the wrong
// broker for ever. Each election causes the same errors for a moment, and should not cost a handshake.

use crate::api::*;
use crate::error::ErrorCode;
use crate::schema::FieldId;

/// The latest run of errors which say that a request was meant for another broker.
#[derive(Default)]
pub(super) struct Misdirection(Option<Run>);

#[derive(Clone, Copy)]
struct Run {
    first_ms: u64,
    last_ms: u64,
    /// `true` if the broker has accepted something since the last error.
    has_succeeded: bool,
}

/// The length of a run that ends the connection.
const LIMIT_MS: u64 = 3_000;
/// The time without errors that ends a run, if something has succeeded. Clients retry at least once a second, and a
/// success by itself proves nothing, since a follower can serve some of a consumer's partitions.
const GAP_MS: u64 = 2_000;

const WRONG_BROKER: [i16; 2] =
    [ErrorCode::NotLeaderOrFollower.code(), ErrorCode::NotCoordinator.code()];

/// The error codes in the responses of leaders and coordinators to producers and consumers.
const FIELDS: [FieldId; 18] = [
    produce::PartitionProduceResponse::error_code.id(),
    fetch::PartitionData::error_code.id(),
    share_fetch::PartitionData::error_code.id(),
    list_offsets::ListOffsetsPartitionResponse::error_code.id(),
    offset_for_leader_epoch::EpochEndOffset::error_code.id(),
    delete_records::DeleteRecordsPartitionResult::error_code.id(),
    init_producer_id::InitProducerIdResponse::error_code.id(),
    add_partitions_to_txn::AddPartitionsToTxnPartitionResult::partition_error_code.id(),
    add_offsets_to_txn::AddOffsetsToTxnResponse::error_code.id(),
    txn_offset_commit::TxnOffsetCommitResponsePartition::error_code.id(),
    end_txn::EndTxnResponse::error_code.id(),
    join_group::JoinGroupResponse::error_code.id(),
    heartbeat::HeartbeatResponse::error_code.id(),
    consumer_group_heartbeat::ConsumerGroupHeartbeatResponse::error_code.id(),
    share_group_heartbeat::ShareGroupHeartbeatResponse::error_code.id(),
    offset_commit::OffsetCommitResponsePartition::error_code.id(),
    offset_fetch::OffsetFetchResponse::error_code.id(),
    offset_fetch::OffsetFetchResponseGroup::error_code.id(),
];

/// Returns `true` if `field` is one of the error codes in [`FIELDS`], and `code` says that the broker is not the leader or
/// not the coordinator.
pub(super) fn is_wrong_broker(field: FieldId, code: i16) -> bool {
    FIELDS.contains(&field) && WRONG_BROKER.contains(&code)
}

impl Misdirection {
    /// Takes an error code, or any other `i16` of a message.
    // Inlined, this would be in both copies of the closure that the gateway calls.
    #[inline(never)]
    pub(super) fn observe(&mut self, field: FieldId, code: i16, now_ms: impl FnOnce() -> u64) {
        if FIELDS.contains(&field) {
            if WRONG_BROKER.contains(&code) {
                self.handle_error(now_ms());
            } else {
                self.handle_success();
            }
        }
    }

    /// Returns `true` if the errors have persisted.
    pub(super) fn is_certain(&self) -> bool {
        self.0.is_some_and(|run| run.last_ms.saturating_sub(run.first_ms) >= LIMIT_MS)
    }

    fn handle_error(&mut self, now_ms: u64) {
        let is_over = |run: &Run| run.has_succeeded && now_ms.saturating_sub(run.last_ms) > GAP_MS;
        let first_ms = self.0.filter(|run| !is_over(run)).map_or(now_ms, |run| run.first_ms);
        self.0 = Some(Run { first_ms, last_ms: now_ms, has_succeeded: false });
    }

    fn handle_success(&mut self) {
        if let Some(run) = &mut self.0 {
            run.has_succeeded = true;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the second at which a connection ends whose broker fails (`x`), succeeds (`o`) or does both (`b`) in each.
    fn end_of(seconds: &str) -> Option<usize> {
        let mut misdirection = Misdirection::default();
        seconds.chars().enumerate().position(|(second, what)| {
            if matches!(what, 'x' | 'b') {
                misdirection.handle_error(1_000 * second as u64);
            }
            if matches!(what, 'o' | 'b') {
                misdirection.handle_success();
            }
            misdirection.is_certain()
        })
    }

    #[test]
    fn elections_keep_the_connection() {
        assert_eq!(end_of("oxxxooxooo      xo      xx"), None);
    }

    #[test]
    fn errors_that_persist_end_it() {
        assert_eq!(end_of("oxxxx"), Some(4));
        assert_eq!(end_of("x         x"), Some(10));
        assert_eq!(end_of("bbbb"), Some(3));
    }
}
