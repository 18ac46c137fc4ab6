//! The borrowed types of krabka-protocol. Decoding a Produce request or a Fetch response also checks its batches,
//! including the CRC.

use kafka_codec_benches::case::{Case, Cases, DECODE, ENCODE, VISIT};
use kafka_codec_benches::shapes::Sample;
use kafka_codec_benches::visit::{Sum, Visit};
use kafka_codec_benches::{
    samples, traffic, visit_api_versions, visit_find_coordinator, visit_metadata, visit_produce,
    visit_subscription,
};
use krabka_protocol::borrowed::alter_configs_request::AlterConfigsRequest;
use krabka_protocol::borrowed::alter_partition_request::AlterPartitionRequest;
use krabka_protocol::borrowed::api_versions_response::ApiVersionsResponse;
use krabka_protocol::borrowed::consumer_group_describe_response::ConsumerGroupDescribeResponse;
use krabka_protocol::borrowed::consumer_group_heartbeat_response::ConsumerGroupHeartbeatResponse;
use krabka_protocol::borrowed::consumer_protocol_subscription::ConsumerProtocolSubscription;
use krabka_protocol::borrowed::create_topics_request::CreateTopicsRequest;
use krabka_protocol::borrowed::describe_configs_response::DescribeConfigsResponse;
use krabka_protocol::borrowed::fetch_request::FetchRequest;
use krabka_protocol::borrowed::fetch_response::FetchResponse;
use krabka_protocol::borrowed::find_coordinator_response::FindCoordinatorResponse;
use krabka_protocol::borrowed::heartbeat_request::HeartbeatRequest;
use krabka_protocol::borrowed::join_group_request::JoinGroupRequest;
use krabka_protocol::borrowed::list_offsets_response::ListOffsetsResponse;
use krabka_protocol::borrowed::metadata_response::MetadataResponse;
use krabka_protocol::borrowed::offset_commit_request::OffsetCommitRequest;
use krabka_protocol::borrowed::offset_fetch_response::OffsetFetchResponse;
use krabka_protocol::borrowed::produce_request::ProduceRequest;
use krabka_protocol::borrowed::produce_response::ProduceResponse;
use krabka_protocol::primitives::uuid::Uuid;
use krabka_protocol::records::{RecordsPayloadBorrowed as Payload, validate_one_v2_batch};
use krabka_protocol::{DecodeBorrow, Encode};
use std::hint::black_box;

const CODEC: &str = "krabka-protocol borrowed";

pub fn add(all: &mut Vec<Case>, batches: &[Sample]) {
    for message in ["metadata", "metadata-100k"] {
        typed::<MetadataResponse<'static>>(all, message, |body| visit_metadata!(body));
    }
    typed::<ApiVersionsResponse>(all, "api-versions", |body| visit_api_versions!(body));
    for message in ["produce", "produce-1000"] {
        typed::<ProduceRequest<'static>>(all, message, |body| visit_produce!(body, length));
    }
    typed::<FindCoordinatorResponse<'static>>(all, "find-coordinator", |body| {
        visit_find_coordinator!(body)
    });
    typed::<ConsumerProtocolSubscription<'static>>(all, "subscription", |body| {
        visit_subscription!(body)
    });
    for message in samples::WHOLE_FETCHES {
        fetch(all, message);
    }
    batches.iter().for_each(|sample| shape(all, sample));
    macro_rules! add {
        ($body:ident, $sample:ident, $visit:expr) => {
            typed::<$body>(all, $sample.name, $visit)
        };
    }
    traffic!(add);
}

fn length(records: &Option<Payload<'_>>) -> usize {
    records.as_ref().map_or(0, Payload::payload_len)
}

fn typed<B: DecodeBorrow<'static> + Encode>(
    all: &mut Vec<Case>,
    message: &'static str,
    visit: fn(&B) -> u64,
) {
    let (version, bytes) = samples::encoded(message);
    let decode = move || B::decode_borrow(&mut black_box(bytes), version);
    let body = decode().expect("a body");
    let mut buffer = vec![0_u8; bytes.len()];
    let mut cases = Cases { all, codec: CODEC, message, size: bytes.len() };
    cases.add(DECODE, move || black_box(&decode()).as_ref().map_or(0, |_| bytes.len() as u64));
    cases.add(VISIT, move || decode().map_or(0, |body| visit(&body)));
    cases.add(ENCODE, move || {
        let mut out = black_box(&mut buffer[..]);
        let size = out.len();
        let result = black_box(&body).encode(&mut out, version);
        result.map_or(0, |()| (size - out.len()) as u64)
    });
}

fn fetch(all: &mut Vec<Case>, message: &'static str) {
    let (version, bytes) = samples::encoded(message);
    let mut cases = Cases { all, codec: CODEC, message, size: bytes.len() };
    cases.add(VISIT, move || {
        let mut sum = Sum::default();
        let Ok(body) = FetchResponse::decode_borrow(&mut black_box(bytes), version) else {
            return 0;
        };
        for topic in &body.responses {
            for partition in &topic.partitions {
                let Some(Payload::V2(batches)) = &partition.records else {
                    return 0;
                };
                for batch in batches {
                    let base_offset = batch.header().base_offset.get();
                    let base_timestamp = batch.header().base_timestamp.get();
                    for record in batch {
                        let Ok(record) = record else { return 0 };
                        sum.number(base_offset + i64::from(record.offset_delta));
                        sum.number(base_timestamp + record.timestamp_delta);
                        record.key.visit(&mut sum);
                        record.value.visit(&mut sum);
                        sum.number(record.headers.len() as i64);
                    }
                }
            }
        }
        sum.0
    });
}

/// Checks the CRC and visits the records without their headers, which needs no allocation.
fn shape(all: &mut Vec<Case>, sample: &Sample) {
    let Sample { name: message, bytes } = *sample;
    let mut cases = Cases { all, codec: CODEC, message, size: bytes.len() };
    cases.add(VISIT, move || {
        let mut sum = Sum::default();
        let Ok(batch) = validate_one_v2_batch(black_box(bytes)) else { return 0 };
        let base_offset = batch.header.base_offset.get();
        let base_timestamp = batch.header.base_timestamp.get();
        let visited = batch.validate_record_summaries_with(Default::default(), |record| {
            sum.number(base_offset + i64::from(record.offset_delta));
            sum.number(base_timestamp + record.timestamp_delta);
            record.key.visit(&mut sum);
            record.value.visit(&mut sum);
            sum.number(record.header_count as i64);
        });
        visited.map_or(0, |()| sum.0)
    });
}

visit_own! {
    Uuid: |sum, value| sum.uuid(value.0);
}
