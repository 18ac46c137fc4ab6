//! ApiVersions.

use super::call::{Call, Handled, encode};
use super::pending::Outcome;
use crate::complaints::Reason;
use crate::error::ensure;
use crate::state::State;
use kafka_codec::api::api_versions::*;
use kafka_codec::frame::RequestIds;
use kafka_codec::{ApiKey, ErrorCode};

/// Returns the reaction to a request whose API or version the broker does not accept.
pub(super) fn refuse_version(state: &mut State, connection: u64, ids: RequestIds) -> Outcome {
    let api = ids.api_key;
    if api == ApiKey::API_VERSIONS
        && let Some(versions) = state.apis.versions(api)
    {
        let own = [ApiVersion::new(api, versions)];
        return encode(|buffer| Ok(ids.refuse_version(&own, buffer)?.len()))
            .unwrap_or(Outcome::Close);
    }
    state.complaints.add(state.now(), connection, Reason::Version(api, ids.api_version));
    Outcome::Close
}

pub(super) fn api_versions(state: &mut State, call: &Call) -> Handled {
    let request: ApiVersionsRequest = call.decode()?;
    let is_valid = |text: &str| {
        let has_end = text.starts_with(['.', '-']) || text.ends_with(['.', '-']);
        let is_legal = |byte: u8| byte.is_ascii_alphanumeric() || b".-".contains(&byte);
        !text.is_empty() && !has_end && text.bytes().all(is_legal)
    };
    let names = [request.client_software_name, request.client_software_version];
    let has_names = call.version() < 3 || names.into_iter().all(is_valid);
    // Clients name both the cluster and the broker that they expect, or none of them.
    let expected = (request.cluster_id, request.node_id);
    let is_half = expected.0.is_some() != (expected.1 != -1);
    ensure(has_names && !is_half, ErrorCode::InvalidRequest)?;
    let is_here = [(None, -1), (Some(state.cluster_id()), call.node())].contains(&expected);
    ensure(is_here, ErrorCode::RebootstrapRequired)?;
    let api_keys =
        call.list(state.apis.listed().map(|(api, versions)| ApiVersion::new(api, versions)));
    call.respond(&new!(ApiVersionsResponse { api_keys }))
}
