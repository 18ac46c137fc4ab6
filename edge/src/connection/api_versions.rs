//! Asks a broker which API versions it supports.

use crate::connection::request::{Api, RequestWriter};
use crate::context::Context;
use kafka_codec::api::api_versions::{self, ApiVersion, ApiVersionsResponse};
use kafka_codec::session::ApiVersions;
use kafka_codec::{ApiKey, EventKind, compose};

static API_VERSIONS: Api<api_versions::ApiVersionsRequest<'_>, 0> =
    Api::new().error(ApiVersionsResponse::error_code.id());

/// An ApiVersions request in flight, with the entry of the response that is being read.
#[derive(Default)]
pub(super) struct ApiVersionsRequest {
    key: i16,
    min_version: i16,
}

/// Returns the versions that every broker supports.
pub(super) fn before_negotiation() -> ApiVersions {
    let mut versions = ApiVersions::NONE;
    versions.set(ApiKey::API_VERSIONS, 0, 0);
    versions
}

impl ApiVersionsRequest {
    pub(super) fn write(cx: &Context<'_>, out: &mut RequestWriter<'_>) -> Self {
        // Version 0 lacks both fields.
        let request = compose!(api_versions::ApiVersionsRequest {
            client_software_name: "",
            client_software_version: ""
        });
        out.write(cx, &API_VERSIONS, request);
        Self::default()
    }

    pub(super) fn handle_field(&mut self, versions: &mut ApiVersions, field: &EventKind<'_>) {
        match *field {
            EventKind::I16(ApiVersion::api_key, key) => self.key = key,
            EventKind::I16(ApiVersion::min_version, version) => self.min_version = version,
            EventKind::I16(ApiVersion::max_version, version) => {
                versions.set(ApiKey(self.key), self.min_version, version);
            }
            _ => {}
        }
    }
}
