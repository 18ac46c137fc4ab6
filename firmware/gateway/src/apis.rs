//! The APIs that clients can use. Each further one takes flash for its schemas.

use kafka_codec::api::*;
use kafka_codec::{ApiKey, Request, schema::ApiSchema};

/// Returns the schemas of the APIs of producers and consumer groups. Those of transactions and admin clients are hidden.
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
    APIS.iter().find(|api| api.request.api_key == key).copied()
}
