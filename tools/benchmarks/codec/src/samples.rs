//! The messages to measure, as values of this codec and as bytes. Setup is not measured, so it may
//! allocate and leak memory.

use crate::shapes::Shape;
use crate::{contents, traffic};
use kafka_codec::api::api_versions::{ApiVersion, ApiVersionsResponse};
use kafka_codec::api::data::consumer_protocol_subscription::{
    ConsumerProtocolSubscription, TopicPartition,
};
use kafka_codec::api::fetch::{FetchResponse, FetchableTopicResponse, PartitionData};
use kafka_codec::api::find_coordinator::{Coordinator, FindCoordinatorResponse};
use kafka_codec::api::metadata::{
    MetadataResponse, MetadataResponseBroker, MetadataResponsePartition, MetadataResponseTopic,
};
use kafka_codec::api::produce::{PartitionProduceData, ProduceRequest, TopicProduceData};
use kafka_codec::record::{Compress, GzipEncoder, Lz4, Snappy, ZstdEncoder};
use kafka_codec::{Message, Records, Uuid};

/// The version of the Metadata response.
pub const METADATA: i16 = 12;
/// The version of the ApiVersions response.
pub const API_VERSIONS: i16 = 3;
/// The version of the Produce request.
pub const PRODUCE: i16 = 9;
/// The version of the Fetch response.
pub const FETCH: i16 = 13;
/// The version of the FindCoordinator response.
pub const FIND_COORDINATOR: i16 = 4;
/// The version of the ConsumerProtocolSubscription.
pub const SUBSCRIPTION: i16 = 3;

/// The names of the Fetch responses of 1 MB, whose cases also read the records.
pub const WHOLE_FETCHES: [&str; 2] = ["fetch-100", "fetch-1000"];

/// The host that a proxy writes in place of those of the brokers.
pub const PROXY: &str = "proxy.kafka.internal";

/// Returns the version and the bytes of a message. `message` is its name in the cases, such as
/// `metadata`.
///
/// # Panics
/// If there is no message with this name.
pub fn encoded(message: &str) -> (i16, &'static [u8]) {
    let (version, bytes) = match message {
        "metadata" => (METADATA, bytes(&metadata(10), METADATA)),
        // The last version without compact lengths.
        "metadata-v8" => (8, bytes(&metadata(10), 8)),
        "metadata-100k" => (METADATA, bytes(&metadata(408), METADATA)),
        "api-versions" => (API_VERSIONS, bytes(&api_versions(60), API_VERSIONS)),
        "produce" => (PRODUCE, bytes(&produce(batch(0, 1, 100)), PRODUCE)),
        "produce-1000" => (PRODUCE, bytes(&produce(batch(0, 1_000, 100)), PRODUCE)),
        "find-coordinator" => (FIND_COORDINATOR, bytes(&find_coordinator(), FIND_COORDINATOR)),
        "subscription" => (SUBSCRIPTION, bytes(&subscription(), SUBSCRIPTION)),
        "fetch-100" => (FETCH, bytes(&fetch(100), FETCH)),
        "fetch-1000" => (FETCH, bytes(&fetch(1_000), FETCH)),
        _ => traffic::encoded(message).unwrap_or_else(|| panic!("no message is called {message}")),
    };
    (version, bytes.leak())
}

/// The names of the contents to compress.
pub const CONTENTS: [&str; 4] = ["json", "log", "binary", "noise"];

/// The size of the content in the cases that only compress or decompress.
pub const LARGE_BATCH: usize = 128 << 10;

/// Returns [`LARGE_BATCH`] bytes of content to compress.
///
/// # Panics
/// If there is no content with this name.
pub fn content(name: &str) -> &'static [u8] {
    let mut state = 7_u64;
    let mut random = move || {
        state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        state >> 33
    };
    let mut bytes = Vec::new();
    while bytes.len() < LARGE_BATCH {
        match name {
            "json" => {
                let (sensor, value, time) = (random() % 50, random() % 1_000, random() % 1_000_000);
                let start = format!(r#"{{"sensor":"cellar-{sensor}","celsius":{value}e-1,"#);
                bytes.extend(format!(r#"{start}"time":1700000{time:06}}}"#).into_bytes());
            }
            "log" => bytes = contents::entries(contents::log, LARGE_BATCH),
            "binary" => bytes = contents::entries(contents::reading, LARGE_BATCH),
            "noise" => bytes.push(random() as u8),
            _ => panic!("no content is called {name}"),
        }
    }
    bytes.truncate(LARGE_BATCH);
    bytes.leak()
}

/// Returns `input` as this codec compresses it.
///
/// # Panics
/// If there is no such format.
pub fn compressed(input: &[u8], format: &str) -> &'static [u8] {
    let mut packed = vec![0; 2 * input.len()];
    let len = match format {
        "gzip" => GzipEncoder::small().compress(input, &mut packed),
        "snappy" => { Snappy::BARE }.compress(input, &mut packed),
        "lz4" => { Lz4::STANDARD }.compress(input, &mut packed),
        "zstd" => ZstdEncoder::small().compress(input, &mut packed),
        _ => panic!("no format is called {format}"),
    };
    packed.truncate(len.expect("room"));
    packed.leak()
}

/// Encodes a body.
pub fn bytes<'a>(body: &impl Message<'a>, version: i16) -> Vec<u8> {
    let mut buffer = vec![0xa5; body.encoded_len(version).expect("a size")];
    let len = body.encode(version, &mut buffer).expect("an encoding");
    buffer.truncate(len);
    buffer
}

pub(crate) fn leak<T>(items: impl IntoIterator<Item = T>) -> &'static [T] {
    Vec::leak(items.into_iter().collect())
}

pub(crate) fn text(text: String) -> &'static str {
    text.leak()
}

/// Returns a response for 3 brokers. Each topic has 5 partitions with 3 replicas. With 10 topics it
/// takes 2,654 bytes.
pub fn metadata(topics: usize) -> MetadataResponse<'static> {
    let brokers = leak((1..=3).map(|id| MetadataResponseBroker {
        node_id: id,
        host: text(format!("broker-{id}.kafka.internal")),
        port: 9092,
        rack: Some(text(format!("rack-{id}"))),
        ..Default::default()
    }));
    let topics = leak((0..topics).map(|topic| {
        MetadataResponseTopic {
            name: Some(text(format!("telemetry-{topic:04}"))),
            topic_id: Uuid((0x6a09_e667_f3bc_c908_u128 * (topic as u128 + 1)).to_be_bytes()),
            partitions: leak((0..5).map(|index| {
                let replicas = leak((0..3).map(|n| (index + n) % 3 + 1));
                MetadataResponsePartition {
                    partition_index: index,
                    leader_id: index % 3 + 1,
                    leader_epoch: 7 + index,
                    replica_nodes: replicas.into(),
                    isr_nodes: replicas.into(),
                    ..Default::default()
                }
            }))
            .into(),
            ..Default::default()
        }
    }));
    MetadataResponse {
        brokers: brokers.into(),
        cluster_id: Some("q1Sh-9_ISia_zwGINzRvyQ"),
        controller_id: 1,
        topics: topics.into(),
        ..Default::default()
    }
}

/// Returns a response that lists `keys` APIs.
pub fn api_versions(keys: i16) -> ApiVersionsResponse<'static> {
    let keys = leak((0..keys).map(|key| ApiVersion {
        api_key: key,
        min_version: key % 3,
        max_version: key % 3 + 9,
        ..Default::default()
    }));
    ApiVersionsResponse { api_keys: keys.into(), ..Default::default() }
}

/// Returns a request with these records for one partition.
pub fn produce(records: &'static [u8]) -> ProduceRequest<'static> {
    let partitions = leak([PartitionProduceData {
        index: 3,
        records: Some(Records(records)),
        ..Default::default()
    }]);
    let topics = leak([TopicProduceData {
        name: "telemetry-0001",
        partition_data: partitions.into(),
        ..Default::default()
    }]);
    ProduceRequest { acks: -1, timeout_ms: 5_000, topic_data: topics.into(), ..Default::default() }
}

/// Returns a response with the coordinators of three groups.
pub fn find_coordinator() -> FindCoordinatorResponse<'static> {
    let coordinators = leak((1..=3).map(|id| Coordinator {
        key: text(format!("consumer-group-{id}")),
        node_id: id,
        host: text(format!("broker-{id}.kafka.internal")),
        port: 9092,
        error_message: None,
        ..Default::default()
    }));
    FindCoordinatorResponse { coordinators: coordinators.into(), ..Default::default() }
}

/// Returns a subscription to ten topics, in each of which six partitions are owned.
pub fn subscription() -> ConsumerProtocolSubscription<'static> {
    let topics = leak((0..10).map(|topic| text(format!("telemetry-{topic:04}"))));
    let owned = leak(topics.iter().map(|topic| TopicPartition {
        topic,
        partitions: leak(0..6).into(),
        ..Default::default()
    }));
    ConsumerProtocolSubscription {
        topics: topics.into(),
        owned_partitions: owned.into(),
        generation_id: 17,
        rack_id: Some("rack-1"),
        ..Default::default()
    }
}

/// Returns a response for one partition with at least 1 MiB of records. Each value has `value`
/// bytes. The batches have about 16 KiB, which is a producer's default.
pub fn fetch(value: usize) -> FetchResponse<'static> {
    let count = 16 * 1024 / value;
    let mut records = Vec::new();
    let mut offset = 0;
    while records.len() < 1024 * 1024 {
        records.extend(batch(offset, count, value));
        offset += count as i64;
    }
    let partitions = leak([PartitionData {
        high_watermark: offset,
        last_stable_offset: offset,
        log_start_offset: 0,
        aborted_transactions: None,
        records: Some(Records(records.leak())),
        ..Default::default()
    }]);
    let responses = leak([FetchableTopicResponse {
        topic_id: Uuid([7; 16]),
        partitions: partitions.into(),
        ..Default::default()
    }]);
    FetchResponse { responses: responses.into(), ..Default::default() }
}

/// Returns a batch of `count` records with values of `value` bytes, without keys or headers. The
/// CRC is valid.
pub fn batch(base_offset: i64, count: usize, value: usize) -> &'static [u8] {
    Shape::plain(count, value).batch(base_offset)
}

/// Returns a batch with one record of about 1 MiB, to measure the CRC.
pub fn large_batch() -> &'static [u8] {
    batch(0, 1, 1024 * 1024)
}

/// Returns the bytes of a batch that the CRC covers.
pub fn crc_covered(batch: &'static [u8]) -> &'static [u8] {
    &batch[21..]
}
