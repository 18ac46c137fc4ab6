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
    /// after 240 idle seconds, and at a request of more than 1,046,528 bytes.
    ///
    /// Assumed: DescribeProducers and OffsetForLeaderEpoch are missing. Other APIs have the versions of Kafka 2.1.
    EventHubs,
    /// Redpanda, as of December 2024.
    ///
    /// Known: Produce up to version 7, Fetch up to 11, ListOffsets up to 4, and DescribeProducers. ListOffsets ignores the
    /// replica id. A follower refuses a Fetch request without a rack id, with `NotLeaderOrFollower`. Producers expire after
    /// 7 days. In SCRAM, the salt and the broker's part of the nonce have 130 bytes each.
    ///
    /// Assumed: there are no topic ids, with Metadata up to version 8 and OffsetCommit and OffsetFetch up to 7.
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

            (Self::Redpanda, ApiKey::PRODUCE) => 0..=7,
            (Self::Redpanda, ApiKey::FETCH) => 4..=11,
            (Self::Redpanda, ApiKey::LIST_OFFSETS) => 0..=4,
            (Self::Redpanda, ApiKey::METADATA) => 0..=8,
            (Self::Redpanda, ApiKey::OFFSET_COMMIT | ApiKey::OFFSET_FETCH) => 0..=7,

            (Self::WarpStream, ApiKey::DESCRIBE_PRODUCERS) => return None,
            (Self::Redpanda | Self::WarpStream, _) => 0..=i16::MAX,
        })
    }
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
