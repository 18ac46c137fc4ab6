//! The APIs, versions and limits that the brokers offer.

use crate::sasl::Lengths;
use crate::service::Service;
use crate::settings::Release;
use crate::time::Time;
use kafka_codec::ApiKey;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

type Versions = RangeInclusive<i16>;

/// The APIs of a release, narrowed by an imitated service and by the user.
#[derive(Debug, Default)]
pub(crate) struct Apis {
    release: Release,
    service: Option<Service>,
    /// The text that Metadata puts before the cluster id.
    cluster_id_prefix: &'static str,
    limits: BTreeMap<ApiKey, Versions>,
    disabled: BTreeSet<ApiKey>,
}

impl Apis {
    pub(crate) fn new(release: Release) -> Self {
        new!(Self { release })
    }

    /// Adopts a service. Its form of the cluster id is left out if a client `knows_cluster_id`.
    pub(crate) fn imitate(&mut self, service: Service, knows_cluster_id: bool) {
        self.service = Some(service);
        if !knows_cluster_id {
            self.cluster_id_prefix = if service == Service::Redpanda { "redpanda." } else { "" };
        }
    }

    pub(crate) fn limit(&mut self, api: ApiKey, versions: Versions) {
        self.limits.insert(api, versions);
    }

    pub(crate) fn disable(&mut self, api: ApiKey) {
        self.disabled.insert(api);
    }

    /// Returns the APIs that ApiVersions lists.
    pub(crate) fn listed(&self) -> impl Iterator<Item = (ApiKey, Versions)> {
        APIS.iter().filter_map(|api| Some((api.key, self.versions(api.key)?)))
    }

    /// Returns the listed versions of an API.
    pub(crate) fn versions(&self, key: ApiKey) -> Option<Versions> {
        let api = APIS.iter().find(|api| api.key == key && !self.disabled.contains(&key))?;
        let mut versions = match self.release {
            Release::V3_9 => api.v3_9.clone(),
            Release::V4_4 => api.v4_4.clone(),
        };
        if let Some(service) = self.service {
            versions = intersect(&versions, &service.versions(key)?);
        }
        if let Some(limit) = self.limits.get(&key) {
            versions = intersect(&versions, limit);
        }
        (!versions.is_empty()).then_some(versions)
    }

    pub(crate) fn accepts(&self, api: ApiKey, version: i16) -> bool {
        // Kafka 4.4 lists the first versions of Produce only for the sake of old clients (KIP-896).
        let is_removed = self.release == Release::V4_4 && api == ApiKey::PRODUCE && version < 3;
        !is_removed && self.versions(api).is_some_and(|versions| versions.contains(&version))
    }

    /// Returns the size above which brokers close the connection (`socket.request.max.bytes`).
    pub(crate) const fn max_request(&self) -> u32 {
        match self.service {
            Some(Service::EventHubs) => 1_046_528,
            _ => 104_857_600,
        }
    }

    /// Returns the time after which brokers close an idle connection (`connections.max.idle.ms`).
    pub(crate) const fn max_idle(&self) -> Time {
        match self.service {
            Some(Service::EventHubs) => Time::from_secs(240),
            _ => Time::from_secs(600),
        }
    }

    /// Returns the age of its newest timestamp at which brokers forget a producer (`producer.id.expiration.ms`).
    pub(crate) const fn producer_expiration_ms(&self) -> i64 {
        const DAY_MS: i64 = 86_400_000;
        match self.service {
            Some(Service::Redpanda) => 7 * DAY_MS,
            _ => DAY_MS,
        }
    }

    /// Returns the lengths of SCRAM's nonces and salts.
    pub(crate) const fn scram_lengths(&self) -> Lengths {
        match self.service {
            Some(Service::Redpanda) => Lengths::REDPANDA,
            _ => Lengths::SHORT,
        }
    }

    /// Returns `true` if ListOffsets treats every client as a consumer.
    pub(crate) fn ignores_replica_id(&self) -> bool {
        self.service == Some(Service::Redpanda)
    }

    /// Returns `true` if Fetch does not tell where a log diverges.
    pub(crate) fn ignores_last_fetched_epoch(&self) -> bool {
        self.service == Some(Service::Redpanda)
    }

    /// Returns `true` if the acknowledgement of a duplicate has the timestamp of the stored batch, also with CreateTime.
    pub(crate) fn names_time_of_duplicates(&self) -> bool {
        self.service != Some(Service::Redpanda)
    }

    pub(crate) const fn cluster_id_prefix(&self) -> &'static str {
        self.cluster_id_prefix
    }

    /// Returns the last stable offset of a partition without transactions.
    pub(crate) const fn last_stable_offset(&self, high_watermark: i64) -> i64 {
        match self.service {
            Some(Service::EventHubs) => high_watermark - 1,
            _ => high_watermark,
        }
    }

    /// Returns `true` if followers serve only Fetch requests that have a rack id.
    pub(crate) fn followers_need_rack_id(&self) -> bool {
        self.service == Some(Service::Redpanda)
    }
}

fn intersect(a: &Versions, b: &Versions) -> Versions {
    *a.start().max(b.start())..=*a.end().min(b.end())
}

/// An API with its versions in each release.
struct Api {
    key: ApiKey,
    v3_9: Versions,
    v4_4: Versions,
}

static APIS: &[Api] = &[
    Api { key: ApiKey::PRODUCE, v3_9: 0..=11, v4_4: 0..=13 },
    Api { key: ApiKey::FETCH, v3_9: 0..=17, v4_4: 4..=18 },
    Api { key: ApiKey::LIST_OFFSETS, v3_9: 0..=9, v4_4: 1..=11 },
    Api { key: ApiKey::METADATA, v3_9: 0..=12, v4_4: 0..=13 },
    Api { key: ApiKey::OFFSET_COMMIT, v3_9: 0..=9, v4_4: 2..=10 },
    Api { key: ApiKey::OFFSET_FETCH, v3_9: 0..=9, v4_4: 1..=10 },
    Api { key: ApiKey::FIND_COORDINATOR, v3_9: 0..=6, v4_4: 0..=6 },
    Api { key: ApiKey::JOIN_GROUP, v3_9: 0..=9, v4_4: 0..=9 },
    Api { key: ApiKey::HEARTBEAT, v3_9: 0..=4, v4_4: 0..=4 },
    Api { key: ApiKey::LEAVE_GROUP, v3_9: 0..=5, v4_4: 0..=5 },
    Api { key: ApiKey::SYNC_GROUP, v3_9: 0..=5, v4_4: 0..=5 },
    Api { key: ApiKey::SASL_HANDSHAKE, v3_9: 0..=1, v4_4: 0..=1 },
    Api { key: ApiKey::API_VERSIONS, v3_9: 0..=4, v4_4: 0..=5 },
    Api { key: ApiKey::CREATE_TOPICS, v3_9: 0..=7, v4_4: 2..=7 },
    Api { key: ApiKey::INIT_PRODUCER_ID, v3_9: 0..=5, v4_4: 0..=5 },
    Api { key: ApiKey::OFFSET_FOR_LEADER_EPOCH, v3_9: 0..=4, v4_4: 2..=4 },
    Api { key: ApiKey::SASL_AUTHENTICATE, v3_9: 0..=2, v4_4: 0..=2 },
    Api { key: ApiKey::DESCRIBE_PRODUCERS, v3_9: 0..=0, v4_4: 0..=0 },
    Api { key: ApiKey::CONSUMER_GROUP_HEARTBEAT, v3_9: 0..=0, v4_4: 0..=1 },
];
