//! Neither a gateway nor a refusal announces a version above a request's `max_negotiated`.

use super::*;
use kafka_codec::api::api_versions::{ApiVersion, ApiVersionsRequest, ApiVersionsResponse};
use kafka_codec::{ApiKey, ErrorCode, Request};

kafka_codec::message! {
    #[api(1_000, Request, response = SiteResponse, versions = 0..=2, max_negotiated = 1)]
    pub struct SiteRequest<'a> {}
}
kafka_codec::message! {
    #[api(1_000, Response, versions = 0..=2)]
    pub struct SiteResponse<'a> {}
}

const KEY: ApiKey = SiteRequest::SCHEMA.api_key;

fn site_gateway(buffer: &mut [u8]) -> Gateway<'_> {
    let find = |key| if key == KEY { Some(SiteRequest::API) } else { api::find_api(key) };
    Gateway::new(find, HOST, buffer)
}

#[test]
fn a_gateway_announces_the_limit() {
    let response = |last| {
        let apis = [ApiVersion::new(KEY, 0..=last)];
        encode(0, 0, &ApiVersionsResponse { api_keys: (&apis).into(), ..Default::default() })
    };
    let request = encode(0, 0, &ApiVersionsRequest::default());
    let outcome = pass(site_gateway(&mut [0; 1_024]), &request, &[response(2)], usize::MAX);
    assert_eq!(outcome.client, response(1));
}

#[test]
fn a_gateway_refuses_a_version_above_the_limit() {
    let request = |version| encode(version, 0, &SiteRequest::default());
    let requests = [request(1), request(2)].concat();
    let response = encode(1, 0, &SiteResponse::default());
    let outcome = pass(site_gateway(&mut [0; 1_024]), &requests, &[response], 1);
    assert_eq!(reason(&outcome), Some(StopReason::UnsupportedVersion));
    assert_eq!(outcome.broker, request(1));
}

#[test]
fn a_refusal_of_api_versions_announces_the_limit() {
    let mut api = ApiVersionsRequest::API;
    api.request = const { &MessageSchema { max_negotiated: 2, ..ApiVersionsRequest::SCHEMA } };
    let request = encode(3, 0, &ApiVersionsRequest::default());
    let request = frame::decode_request_with(&request[4..], |_| Some(api)).unwrap();
    let mut buffer = [0xa5; 64];
    let refusal = request.refuse(ErrorCode::UnsupportedVersion, &mut buffer).unwrap();
    let response = ApiVersionsResponse::decode(0, &refusal[8..]).unwrap();
    assert!(response.api_keys.iter().eq([ApiVersion::new(ApiKey::API_VERSIONS, 0..=2)]));
}
