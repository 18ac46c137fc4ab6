//! The part of the gateway that is the same in firmware: the APIs, topics and ids that pass, and a change of one field. It
//! needs neither `std` nor an allocator.

use embedded_io_async::{Read, Write};
use kafka_codec::api::*;
use kafka_codec::gateway::{End, Gateway, Site, Upstream};
use kafka_codec::schema::ApiSchema;
use kafka_codec::{ApiKey, Event, Request, Value};

/// The most requests that pass in one round trip to the broker. Each takes 12 bytes.
const IN_FLIGHT: usize = 256;

/// The settings that all connections share.
pub struct Proxy<'a> {
    /// The address at which clients find the gateway.
    pub host: &'a str,
    /// The start of the names of all topics that clients may use, or `None` for all topics.
    pub prefix: Option<&'a str>,
    /// The start of all group ids and transactional ids that clients may use, or `None` for that of the topics.
    pub id_prefix: Option<&'a str>,
    /// Returns the schemas of the APIs that pass.
    pub find: fn(ApiKey) -> Option<ApiSchema>,
}

impl Proxy<'_> {
    /// Serves a client that has connected to `port`, and returns the cause of the end.
    pub async fn serve<const N: usize>(
        &self,
        buffer: &mut [u8],
        (client, port): (impl Read + Write, u16),
        upstream: &mut impl Upstream,
        site: &impl Site<N>,
    ) -> End {
        let allows = |topic: &str| self.prefix.is_some_and(|prefix| topic.starts_with(prefix));
        let allows_id = |id: &str| self.id_prefix.is_some_and(|prefix| id.starts_with(prefix));
        let mut gateway =
            Gateway::<IN_FLIGHT>::new(self.find, self.host, buffer).allow_topic_maintenance();
        if self.prefix.is_some() {
            gateway = gateway.only_topics(&allows);
        }
        if self.id_prefix.is_some() {
            gateway = gateway.only_ids(&allows_id);
        }
        gateway.serve(client, port, upstream, site).await
    }
}

/// Shows how to change a value: no producer lets a broker wait longer than 30 s for its replicas.
pub fn edit(event: &Event<'_, '_>) -> Option<Value<'static>> {
    event.get(produce::ProduceRequest::timeout_ms).map(|timeout| timeout.min(30_000).into())
}

/// Returns the schemas of the 17 APIs of producers, consumer groups and SASL. They take half the flash of all APIs.
pub fn find_basic_api(key: ApiKey) -> Option<ApiSchema> {
    const APIS: [ApiSchema; 17] = [
        api_versions::ApiVersionsRequest::API,
        sasl_handshake::SaslHandshakeRequest::API,
        sasl_authenticate::SaslAuthenticateRequest::API,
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
