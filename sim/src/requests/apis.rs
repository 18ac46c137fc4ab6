//! The APIs of the simulated brokers, and ApiVersions, which lists them.

use super::*;
use kafka_codec::api::api_versions::*;
use std::ops::RangeInclusive;

/// The function that handles the requests of an API.
type Handler = fn(&mut State, &Call) -> Handled;

/// An API with its versions in Kafka 3.9 and in Kafka 4.4.
type Api = (ApiKey, [RangeInclusive<i16>; 2], Handler);

static APIS: [Api; 18] = [
    (ApiKey::PRODUCE, [0..=11, 0..=13], State::produce),
    (ApiKey::FETCH, [0..=17, 4..=18], State::fetch),
    (ApiKey::LIST_OFFSETS, [0..=9, 1..=11], State::list_offsets),
    (ApiKey::METADATA, [0..=12, 0..=13], State::metadata),
    (ApiKey::OFFSET_COMMIT, [0..=9, 2..=10], State::offset_commit),
    (ApiKey::OFFSET_FETCH, [0..=9, 1..=10], State::offset_fetch),
    (ApiKey::FIND_COORDINATOR, [0..=6, 0..=6], State::find_coordinator),
    (ApiKey::JOIN_GROUP, [0..=9, 0..=9], State::join_group),
    (ApiKey::HEARTBEAT, [0..=4, 0..=4], State::heartbeat),
    (ApiKey::LEAVE_GROUP, [0..=5, 0..=5], State::leave_group),
    (ApiKey::SYNC_GROUP, [0..=5, 0..=5], State::sync_group),
    (ApiKey::SASL_HANDSHAKE, [0..=1, 0..=1], State::sasl_handshake),
    (ApiKey::API_VERSIONS, [0..=4, 0..=5], State::api_versions),
    (ApiKey::CREATE_TOPICS, [0..=7, 2..=7], State::create_topics),
    (ApiKey::INIT_PRODUCER_ID, [0..=5, 0..=5], State::init_producer_id),
    (ApiKey::SASL_AUTHENTICATE, [0..=2, 0..=2], State::sasl_authenticate),
    (ApiKey::DESCRIBE_PRODUCERS, [0..=0, 0..=0], State::describe_producers),
    (ApiKey::CONSUMER_GROUP_HEARTBEAT, [0..=0, 0..=1], State::consumer_group_heartbeat),
];

impl State {
    /// Returns the handler of a request, or the outcome if the broker does not accept the API or the version.
    pub(super) fn handler(&mut self, id: u64, ids: RequestIds) -> Result<Handler, Outcome> {
        let (api, version, release) = (ids.api_key, ids.api_version, self.settings.release);
        // Kafka 4.4 lists the first versions of Produce only for the sake of old clients (KIP-896).
        let is_old = release == Release::V4_4 && api == ApiKey::PRODUCE && version < 3;
        let found = self.apis().find(|(own, ..)| *own == api && !is_old);
        match found.map(|(_, versions, handler)| (&versions[release as usize], handler)) {
            Some((versions, handler)) if versions.contains(&version) => Ok(*handler),
            Some((versions, _)) if api == ApiKey::API_VERSIONS => {
                let own = ApiVersion::new(api, versions.clone());
                let answer = encode(|buffer| Ok(ids.refuse_version(&[own], buffer)?.len()));
                Err(answer.unwrap_or(Outcome::Close))
            }
            _ => {
                self.complain(id, Reason::Version(api, version));
                Err(Outcome::Close)
            }
        }
    }

    /// Returns the APIs that are not disabled.
    fn apis(&self) -> impl Iterator<Item = &'static Api> {
        APIS.iter().filter(|(api, ..)| !self.disabled_apis.contains(api))
    }

    fn api_versions(&mut self, call: &Call) -> Handled {
        let request: ApiVersionsRequest = call.decode()?;
        let is_valid = |text: &str| {
            let has_end = text.starts_with(['.', '-']) || text.ends_with(['.', '-']);
            let is_legal = |byte: u8| byte.is_ascii_alphanumeric() || b".-".contains(&byte);
            !text.is_empty() && !has_end && text.bytes().all(is_legal)
        };
        let names = [request.client_software_name, request.client_software_version];
        let has_names = call.version < 3 || names.into_iter().all(is_valid);
        // Clients name both the cluster and the broker that they expect, or none of them.
        let expected = (request.cluster_id, request.node_id);
        let is_half = expected.0.is_some() != (expected.1 != -1);
        ensure(has_names && !is_half, ErrorCode::InvalidRequest)?;
        let is_here = [(None, -1), (Some(&*self.cluster_id), call.node)].contains(&expected);
        ensure(is_here, ErrorCode::RebootstrapRequired)?;
        let api_keys = call.list(self.apis().map(|(api, versions, _)| {
            ApiVersion::new(*api, versions[self.settings.release as usize].clone())
        }));
        call.respond(&new!(ApiVersionsResponse { api_keys }))
    }
}
