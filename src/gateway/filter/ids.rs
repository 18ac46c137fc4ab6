//! Decides what happens to a message with a forbidden group id or transactional id.

// Such a request stops the gateway, which cannot write a response. To report an error, a client needs one for the first
// request in which it names an id. That is FindCoordinator, or AddOffsetsToTxn for the group of a transaction's offsets.
// So these two pass in a form that changes nothing at the broker, and their responses get Kafka's error.

use crate::api::add_offsets_to_txn::{AddOffsetsToTxnRequest, AddOffsetsToTxnResponse};
use crate::api::constants::CoordinatorType;
use crate::api::find_coordinator::{Coordinator, FindCoordinatorRequest, FindCoordinatorResponse};
use crate::api::*;
use crate::error::ErrorCode;
use crate::gateway::change::Change;
use crate::gateway::stop::StopReason;
use crate::schema::FieldId;
use crate::stream::EventKind;

/// The last id of a request or of its response.
#[derive(Clone, Copy, Default, PartialEq)]
pub(super) struct Id {
    /// `true` if a FindCoordinator request has transactional ids as its keys.
    is_transactional: bool,
    is_forbidden: bool,
}

/// An epoch that no producer has, so a coordinator refuses the request.
const NO_EPOCH: i16 = -1;

const _: () = assert!(
    AddOffsetsToTxnRequest::group_id.id().follows(AddOffsetsToTxnRequest::producer_epoch.id()),
    "a new field precedes the group id, so `decide` has to keep its bytes open"
);

impl Id {
    /// Returns the change for a complete value of one of [`IDS`].
    pub(super) fn check(&mut self, field: FieldId, is_allowed: bool) -> Result<Change, StopReason> {
        self.is_forbidden = !is_allowed;
        if is_allowed || KEYS.contains(&field) {
            Ok(Change::None)
        } else if field == AddOffsetsToTxnRequest::group_id.id() {
            Ok(Change::Leading(NO_EPOCH))
        } else {
            Err(StopReason::ForbiddenId)
        }
    }

    /// Returns the change for any event that is not an id.
    pub(super) fn decide(&mut self, event: &EventKind<'_>) -> Result<Change, StopReason> {
        Ok(match *event {
            // The change keeps the program from overwriting the type that has been checked.
            EventKind::I8(FindCoordinatorRequest::key_type, kind) => match kind {
                CoordinatorType::GROUP | CoordinatorType::TRANSACTION => {
                    self.is_transactional = kind == CoordinatorType::TRANSACTION;
                    Change::Byte(kind as u8)
                }
                _ => return Err(StopReason::ForbiddenId),
            },
            EventKind::I16(AddOffsetsToTxnRequest::producer_epoch, _) => Change::Undecided,
            EventKind::I16(
                FindCoordinatorResponse::error_code
                | Coordinator::error_code
                | AddOffsetsToTxnResponse::error_code,
                _,
            ) if self.is_forbidden => Change::Leading(self.error_code()),
            // For a success, Kafka sends the message "NONE", which librdkafka would print in place of the error.
            EventKind::Str(FindCoordinatorResponse::error_message, text) if self.is_forbidden => {
                if text.is_first {
                    Change::Null
                } else {
                    Change::Remove
                }
            }
            _ => Change::None,
        })
    }

    fn error_code(self) -> i16 {
        if self.is_transactional {
            const { ErrorCode::TransactionalIdAuthorizationFailed.code() }
        } else {
            const { ErrorCode::GroupAuthorizationFailed.code() }
        }
    }
}

/// The fields of FindCoordinator with ids. A response with several coordinators repeats their keys.
const KEYS: [FieldId; 3] = [
    FindCoordinatorRequest::key.id(),
    FindCoordinatorRequest::coordinator_keys.id(),
    Coordinator::key.id(),
];

/// The fields with group ids and transactional ids that the filter checks.
pub(super) const IDS: [FieldId; 19] = [
    produce::ProduceRequest::transactional_id.id(),
    KEYS[0],
    KEYS[1],
    KEYS[2],
    join_group::JoinGroupRequest::group_id.id(),
    sync_group::SyncGroupRequest::group_id.id(),
    heartbeat::HeartbeatRequest::group_id.id(),
    leave_group::LeaveGroupRequest::group_id.id(),
    consumer_group_heartbeat::ConsumerGroupHeartbeatRequest::group_id.id(),
    offset_commit::OffsetCommitRequest::group_id.id(),
    offset_fetch::OffsetFetchRequest::group_id.id(),
    offset_fetch::OffsetFetchRequestGroup::group_id.id(),
    init_producer_id::InitProducerIdRequest::transactional_id.id(),
    add_partitions_to_txn::AddPartitionsToTxnRequest::v3_and_below_transactional_id.id(),
    AddOffsetsToTxnRequest::transactional_id.id(),
    AddOffsetsToTxnRequest::group_id.id(),
    txn_offset_commit::TxnOffsetCommitRequest::transactional_id.id(),
    txn_offset_commit::TxnOffsetCommitRequest::group_id.id(),
    end_txn::EndTxnRequest::transactional_id.id(),
];
