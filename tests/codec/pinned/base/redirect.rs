use kafka_codec::api::metadata::{MetadataResponse, MetadataResponseBroker};
use kafka_codec::{Message, Result, compose, frame, pinned::from_iter};

/// Returns the frame that the client gets. `response` is the broker's, after its four bytes of size.
pub fn redirect<'b>(response: &[u8], version: i16, buffer: &'b mut [u8]) -> Result<&'b [u8]> {
    let response = frame::decode_response(&MetadataResponse::SCHEMA, version, response)?;
    let metadata: MetadataResponse<'_> = response.decode()?;
    let brokers = metadata.brokers.iter().map(|broker| {
        let port = broker.node_id.saturating_add(19_001);
        compose!(MetadataResponseBroker { host: "proxy.example", port, ..broker })
    });
    // From version 12 on, a topic can lack its name, and could then be the hidden one.
    let topics = metadata.topics.iter().filter(|it| !matches!(it.name, Some("salaries") | None));
    let (brokers, topics) = (from_iter(brokers), from_iter(topics));
    let changed = compose!(MetadataResponse { brokers, topics, ..metadata });
    frame::encode_response(version, &response.header, &changed, buffer)
}
