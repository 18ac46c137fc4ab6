//! A device whose settings Kafka's admin clients can read and replace. To them, it is the only broker of a cluster. It needs
//! no `std` and no allocator, and cannot panic. **It has no login,** so anyone who reaches it can change its settings.

use kafka_codec::api::constants::{ConfigResource, ConfigSource};
use kafka_codec::api::{alter_configs::*, api_versions::*, describe_configs::*, metadata::*};
use kafka_codec::capture::heapless::String;
use kafka_codec::frame::{self, Frame, RequestHeader, RequestIds};
use kafka_codec::{ApiKey, ErrorCode, Request, Result, compose, pinned::from_iter};

/// The size of the buffer for a request, and of that for a response. Each has to hold all settings.
pub(crate) const BUFFER_LEN: usize = 512;

/// The names and defaults of the settings.
const SETTINGS: [(&str, &str); 3] = [("location", ""), ("topic", "readings"), ("unit", "celsius")];

const APIS: &[ApiVersion<'_>] = &[
    ApiVersion::new(ApiKey::API_VERSIONS, 0..=4),
    ApiVersion::new(ApiKey::METADATA, 0..=12),
    ApiVersion::new(ApiKey::DESCRIBE_CONFIGS, 1..=4),
    ApiVersion::new(ApiKey::ALTER_CONFIGS, 0..=2),
];

/// The value of each setting, or `None` for its default.
type Values = [Option<String<32>>; SETTINGS.len()];
/// The result for one resource. A refusal has a code and a message.
type Verdict<T> = core::result::Result<T, (ErrorCode, &'static str)>;
type RequestFrame<'a> = Frame<'a, RequestHeader<'a>>;

#[derive(Default)]
pub(crate) struct Device {
    /// The address at which clients reach the device.
    pub(crate) host: String<64>,
    pub(crate) port: u16,
    pub(crate) values: Values,
}

impl Device {
    /// Returns the response to a frame from `frame::next`. Close the connection after an error.
    pub(crate) fn respond<'b>(&mut self, frame: &[u8], out: &'b mut [u8]) -> Result<&'b [u8]> {
        let ids = RequestIds::of(frame)?;
        if !ids.is_supported(APIS) {
            return ids.refuse_version(APIS, out);
        }
        // Only the schemas that are named here are linked.
        let request = frame::decode_request_with(frame, |api_key| match api_key {
            ApiKey::API_VERSIONS => Some(ApiVersionsRequest::API),
            ApiKey::METADATA => Some(MetadataRequest::API),
            ApiKey::DESCRIBE_CONFIGS => Some(DescribeConfigsRequest::API),
            ApiKey::ALTER_CONFIGS => Some(AlterConfigsRequest::API),
            _ => None,
        })?;
        match ids.api_key {
            ApiKey::METADATA => {
                let (host, port) = (&self.host, i32::from(self.port));
                let brokers = [compose!(MetadataResponseBroker { node_id: 1, host, port })];
                // Some admin clients crash if the cluster has no id.
                let (cluster_id, controller_id) = (Some("device"), 1);
                let response = compose!(MetadataResponse { brokers, cluster_id, controller_id });
                request.respond(&response, out)
            }
            ApiKey::DESCRIBE_CONFIGS => self.describe(&request, out),
            ApiKey::ALTER_CONFIGS => self.alter(&request, out),
            _ => request.respond(&compose!(ApiVersionsResponse { api_keys: APIS }), out),
        }
    }

    fn describe<'b>(&self, request: &RequestFrame<'_>, out: &'b mut [u8]) -> Result<&'b [u8]> {
        let DescribeConfigsRequest { resources, .. } = request.decode()?;
        let results = resources.iter().map(|resource| {
            let refusal = check_resource(resource.resource_type, resource.resource_name).err();
            let keys = resource.configuration_keys.unwrap_or_default();
            let asked = SETTINGS.iter().zip(&self.values).filter(move |((name, _), _)| {
                refusal.is_none() && (keys.is_empty() || keys.iter().any(|key| key == *name))
            });
            let configs = asked.map(|((name, default), value)| {
                let (value, config_source) = match value {
                    Some(value) => (value.as_str(), ConfigSource::DYNAMIC_BROKER_CONFIG),
                    None => (*default, ConfigSource::DEFAULT_CONFIG),
                };
                compose!(DescribeConfigsResourceResult { name, value: Some(value), config_source })
            });
            compose!(DescribeConfigsResult {
                error_code: refusal.map_or(0, |(code, _)| code.code()),
                error_message: refusal.map(|(_, message)| message),
                resource_type: resource.resource_type,
                resource_name: resource.resource_name,
                configs: from_iter(configs),
            })
        });
        request.respond(&compose!(DescribeConfigsResponse { results: from_iter(results) }), out)
    }

    fn alter<'b>(&mut self, request: &RequestFrame<'_>, out: &'b mut [u8]) -> Result<&'b [u8]> {
        let AlterConfigsRequest { resources, validate_only, .. } = request.decode()?;
        // `respond` clones its iterators, so they cannot change the device. Apply the change first, and store it here too.
        if !validate_only && let Some(values) = resources.iter().flat_map(parse).last() {
            self.values = values;
        }
        let responses = resources.iter().map(|resource| {
            let refusal = parse(resource).err();
            compose!(AlterConfigsResourceResponse {
                error_code: refusal.map_or(0, |(code, _)| code.code()),
                error_message: refusal.map(|(_, message)| message),
                resource_type: resource.resource_type,
                resource_name: resource.resource_name,
            })
        });
        request.respond(&compose!(AlterConfigsResponse { responses: from_iter(responses) }), out)
    }
}

fn check_resource(resource_type: i8, name: &str) -> Verdict<()> {
    match (resource_type, name) {
        (ConfigResource::BROKER, "1") => Ok(()),
        _ => Err((ErrorCode::InvalidRequest, "the only resource is broker 1")),
    }
}

/// Returns the new values. As on a broker, the settings that the request leaves out return to their defaults.
fn parse(resource: AlterConfigsResource<'_>) -> Verdict<Values> {
    check_resource(resource.resource_type, resource.resource_name)?;
    let mut values = Values::default();
    for config in resource.configs {
        let setting = SETTINGS.iter().zip(&mut values).find(|((name, _), _)| *name == config.name);
        let (_, value) = setting.ok_or((ErrorCode::InvalidConfig, "a setting is unknown"))?;
        let text = config.value.and_then(|text| text.try_into().ok());
        *value = Some(text.ok_or((ErrorCode::InvalidConfig, "a value is null or too long"))?);
    }
    Ok(values)
}
