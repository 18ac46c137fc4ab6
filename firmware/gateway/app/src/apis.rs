//! The APIs that clients can use. Each further one takes flash for its schemas.

use core::cell::Cell;
use embassy_sync::blocking_mutex::CriticalSectionMutex;
use kafka_codec::api::*;
use kafka_codec::{ApiKey, Request, schema::ApiSchema};

/// The APIs that the board has added.
static EXTRA: CriticalSectionMutex<Cell<&[ApiSchema]>> = CriticalSectionMutex::new(Cell::new(&[]));

/// The APIs with which one client's login would serve all, or a client could take the gateway's rights elsewhere.
const NEVER: [ApiKey; 6] = [
    ApiKey::SASL_HANDSHAKE,
    ApiKey::SASL_AUTHENTICATE,
    ApiKey::CREATE_DELEGATION_TOKEN,
    ApiKey::RENEW_DELEGATION_TOKEN,
    ApiKey::EXPIRE_DELEGATION_TOKEN,
    ApiKey::DESCRIBE_DELEGATION_TOKEN,
];

pub fn set_extra(apis: &'static [ApiSchema]) {
    EXTRA.lock(|extra| extra.set(apis));
}

/// Returns the schemas of the APIs of producers and consumer groups, and of those that the board has added.
pub fn find(key: ApiKey) -> Option<ApiSchema> {
    const APIS: &[ApiSchema] = &[
        api_versions::ApiVersionsRequest::API,
        metadata::MetadataRequest::API,
        init_producer_id::InitProducerIdRequest::API,
        produce::ProduceRequest::API,
        fetch::FetchRequest::API,
        list_offsets::ListOffsetsRequest::API,
        offset_for_leader_epoch::OffsetForLeaderEpochRequest::API,
        find_coordinator::FindCoordinatorRequest::API,
        offset_commit::OffsetCommitRequest::API,
        offset_fetch::OffsetFetchRequest::API,
        join_group::JoinGroupRequest::API,
        sync_group::SyncGroupRequest::API,
        heartbeat::HeartbeatRequest::API,
        leave_group::LeaveGroupRequest::API,
        consumer_group_heartbeat::ConsumerGroupHeartbeatRequest::API,
    ];
    let mut all = APIS.iter().chain(EXTRA.lock(Cell::get));
    all.find(|api| api.request.api_key == key && !NEVER.contains(&key)).copied()
}

#[cfg(test)]
mod tests {
    use super::*;

    // The codec stops SASL only if the gateway logs in by itself.
    #[test]
    fn a_board_cannot_add_sasl_or_tokens() {
        const ADDED: &[ApiSchema] = &[
            sasl_handshake::SaslHandshakeRequest::API,
            sasl_authenticate::SaslAuthenticateRequest::API,
            create_delegation_token::CreateDelegationTokenRequest::API,
            renew_delegation_token::RenewDelegationTokenRequest::API,
            expire_delegation_token::ExpireDelegationTokenRequest::API,
            describe_delegation_token::DescribeDelegationTokenRequest::API,
            end_txn::EndTxnRequest::API,
        ];
        set_extra(ADDED);
        let keys = ADDED.iter().map(|api| api.request.api_key);
        assert!(keys.filter(|key| find(*key).is_some()).eq([ApiKey::END_TXN]));
    }
}
