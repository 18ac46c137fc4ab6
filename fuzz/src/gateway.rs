//! Checks the responses that a gateway passes.

use kafka_codec::api::fetch::FetchableTopicResponse;
use kafka_codec::api::metadata::MetadataResponseTopic;
use kafka_codec::exchange::{AddressPart, Addresses};
use kafka_codec::frame::{RequestIds, ResponseHeader, answered_version};
use kafka_codec::{ApiKey, Decoder, EventKind, Message, api};
use std::ops::RangeInclusive;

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
                _ => {}
            }
        }
        decoder.finish().unwrap();
    }
}

/// Returns `true` for the topics that pass a filtered gateway.
pub fn allows(topic: &str) -> bool {
    !topic.starts_with('s')
}
