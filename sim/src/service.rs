//! Other services that speak Kafka's protocol.

use kafka_codec::ApiKey;
use std::ops::RangeInclusive;

/// A service that a cluster can [imitate](crate::Cluster::imitate).
///
/// The facts come from documentation, source code and users' logs, not from tests against the services. In everything
/// that is not named here, the cluster still behaves like its [`Release`](crate::Release). None of the services has
/// ConsumerGroupHeartbeat here.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Service {
    /// Azure Event Hubs.
    ///
    /// Known: Produce up to version 7, Fetch 4 to 6, ListOffsets up to 8 and Metadata up to 5. Connections are closed
    /// after 240 idle seconds, and at a request of more than 1,046,528 bytes. The last stable offset is one below the high
    /// watermark, although the newest record can be read.
    ///
    /// Assumed: DescribeProducers and OffsetForLeaderEpoch are missing. Other APIs have the versions of Kafka 2.1.
    EventHubs,
    /// Redpanda 26.2.
    ///
    /// Known: the highest version of each API, such as Produce 7, Fetch 13, ListOffsets 6 and Metadata 12, so topics have ids. The
    /// cluster id begins with `redpanda.`. ListOffsets ignores the replica id, and Fetch ignores the last fetched epoch. A follower
    /// refuses a Fetch request without a rack id, with `NotLeaderOrFollower`. The acknowledgement of a duplicate has no timestamp,
    /// unless the topic has LogAppendTime. Producers expire after 7 days. In SCRAM, the salt and the broker's part of the nonce have
    /// 130 bytes each.
    Redpanda,
    /// WarpStream.
    ///
    /// Known: it has InitProducerId, but not DescribeProducers.
    ///
    /// Assumed: all versions are those of the release.
    WarpStream,
    /// Apache Kafka 2.1.
    ///
    /// Known: the highest version of each API, such as Produce 7, Fetch 10 and Metadata 7. DescribeProducers is missing.
    ///
    /// Not imitated: its handling of forgotten producers, which it refuses with `UnknownProducerId`.
    Kafka2_1,
}

impl Service {
    /// Returns the versions to which the service limits an API, or `None` if it lacks the API.
    pub(crate) fn versions(self, api: ApiKey) -> Option<RangeInclusive<i16>> {
        Some(match (self, api) {
            (_, ApiKey::CONSUMER_GROUP_HEARTBEAT) => return None,

            (Self::EventHubs, ApiKey::FETCH) => 4..=6,
            (Self::EventHubs, ApiKey::LIST_OFFSETS) => 0..=8,
            (Self::EventHubs, ApiKey::METADATA) => 0..=5,
            (Self::EventHubs, ApiKey::OFFSET_FOR_LEADER_EPOCH) => return None,
            (Self::EventHubs | Self::Kafka2_1, _) => 0..=highest_in_kafka_2_1(api)?,

            (Self::Redpanda, _) => versions_in_redpanda(api)?,

            (Self::WarpStream, ApiKey::DESCRIBE_PRODUCERS) => return None,
            (Self::WarpStream, _) => 0..=i16::MAX,
        })
    }
}

const fn versions_in_redpanda(api: ApiKey) -> Option<RangeInclusive<i16>> {
    Some(match api {
        ApiKey::FETCH => 4..=13,
        ApiKey::METADATA => 0..=12,
        ApiKey::OFFSET_COMMIT | ApiKey::OFFSET_FETCH => 1..=8,
        ApiKey::PRODUCE | ApiKey::CREATE_TOPICS => 0..=7,
        ApiKey::LIST_OFFSETS | ApiKey::JOIN_GROUP => 0..=6,
        ApiKey::FIND_COORDINATOR
        | ApiKey::HEARTBEAT
        | ApiKey::LEAVE_GROUP
        | ApiKey::SYNC_GROUP
        | ApiKey::API_VERSIONS
        | ApiKey::OFFSET_FOR_LEADER_EPOCH => 0..=4,
        ApiKey::INIT_PRODUCER_ID => 0..=3,
        ApiKey::SASL_AUTHENTICATE => 0..=2,
        ApiKey::SASL_HANDSHAKE => 0..=1,
        ApiKey::DESCRIBE_PRODUCERS => 0..=0,
        _ => return None,
    })
}

const fn highest_in_kafka_2_1(api: ApiKey) -> Option<i16> {
    Some(match api {
        ApiKey::FETCH => 10,
        ApiKey::PRODUCE | ApiKey::METADATA => 7,
        ApiKey::OFFSET_COMMIT => 6,
        ApiKey::OFFSET_FETCH => 5,
        ApiKey::LIST_OFFSETS => 4,
        ApiKey::JOIN_GROUP | ApiKey::CREATE_TOPICS => 3,
        ApiKey::FIND_COORDINATOR
        | ApiKey::HEARTBEAT
        | ApiKey::LEAVE_GROUP
        | ApiKey::SYNC_GROUP
        | ApiKey::API_VERSIONS
        | ApiKey::OFFSET_FOR_LEADER_EPOCH => 2,
        ApiKey::SASL_HANDSHAKE | ApiKey::INIT_PRODUCER_ID => 1,
        ApiKey::SASL_AUTHENTICATE => 0,
        _ => return None,
    })
}
