//! Checks the responses that a gateway passes.

use kafka_codec::api::fetch::FetchableTopicResponse;
use kafka_codec::api::find_coordinator::Coordinator;
use kafka_codec::api::metadata::MetadataResponseTopic;
use kafka_codec::api::offset_fetch::{OffsetFetchResponseTopic, OffsetFetchResponseTopics};
use kafka_codec::exchange::{AddressPart, Addresses};
use kafka_codec::frame::{RequestIds, ResponseHeader, answered_version};
use kafka_codec::{ApiKey, Decoder, ErrorCode, EventKind, Message, api};
use std::ops::RangeInclusive;

const AUTHORIZATION_FAILED: [i16; 2] = [
    ErrorCode::GroupAuthorizationFailed.code(),
    ErrorCode::TransactionalIdAuthorizationFailed.code(),
];

/// The addresses and topics that a client may see.
pub struct View {
    pub host: &'static str,
    pub ports: RangeInclusive<u16>,
    /// `true` if the gateway has the filter [`allows`].
    pub is_filtered: bool,
}

impl View {
    /// Reads a response as the client does, and panics if it reveals anything else.
    pub fn check_response(&self, request: RequestIds, names_no_topic: bool, mut response: &[u8]) {
        // From version 10 on, a request can have ids in place of names.
        let lists_all = names_no_topic && request.api_version < 10;
        assert_eq!(response[..4], request.correlation_id.to_be_bytes());
        let schema = api::find_api(request.api_key).unwrap().response;
        let version = answered_version(request.api_key, request.api_version, &response[4..]);
        let mut header = Decoder::new(
            &ResponseHeader::SCHEMA,
            schema.header_version(version).unwrap(),
            response.len(),
        )
        .unwrap();
        while !matches!(header.next(&mut response).unwrap().unwrap().kind, EventKind::StructEnd(_))
        {
        }

        // The error code of a SASL response comes first. After a refusal, any bytes may follow.
        if matches!(request.api_key, ApiKey::SASL_HANDSHAKE | ApiKey::SASL_AUTHENTICATE)
            && response[..2] != [0, 0]
        {
            return;
        }

        let (mut decoder, mut addresses) =
            (Decoder::new(schema, version, response.len()).unwrap(), Addresses::new());
        // This is `true` after the name of a forbidden topic or of a placeholder, and after a forbidden key.
        let mut is_forbidden = false;
        while let Some(event) = decoder.next(&mut response).unwrap() {
            match (addresses.find(&event), event.kind) {
                (Some((_, AddressPart::Host)), EventKind::Str(_, host)) => {
                    assert_eq!(host.as_str(), Some(self.host))
                }
                (Some((_, AddressPart::Port)), EventKind::I32(_, port)) => {
                    assert!(u16::try_from(port).is_ok_and(|port| self.ports.contains(&port)))
                }
                (_, EventKind::Str(FetchableTopicResponse::topic, name)) if self.is_filtered => {
                    assert!(name.as_str().is_some_and(allows))
                }
                (_, EventKind::Str(MetadataResponseTopic::name, name))
                    if self.is_filtered && lists_all =>
                {
                    assert!(name.as_str().is_some_and(allows))
                }
                (
                    _,
                    EventKind::Str(
                        OffsetFetchResponseTopic::name | OffsetFetchResponseTopics::name,
                        name,
                    ),
                ) if self.is_filtered => {
                    let name = name.as_str().filter(|name| allows(name)).unwrap();
                    is_forbidden = !name.is_empty() && name.bytes().all(|byte| byte == b'-');
                }
                (_, EventKind::I64(..)) if request.api_key == ApiKey::OFFSET_FETCH => {
                    assert!(!is_forbidden, "a placeholder has an offset")
                }
                (_, EventKind::Str(Coordinator::key, key)) if self.is_filtered => {
                    is_forbidden = !key.as_str().is_some_and(allows)
                }
                (_, EventKind::I16(Coordinator::error_code, code)) if is_forbidden => {
                    assert!(AUTHORIZATION_FAILED.contains(&code))
                }
                _ => {}
            }
        }
        decoder.finish().unwrap();
    }
}

/// Returns `true` for the topics and ids that pass a filtered gateway.
pub fn allows(topic: &str) -> bool {
    !topic.starts_with('s')
}
