//! The owned types of krabka-protocol. Decoding a Produce request or a Fetch response also decodes every record.

use bytes::{Bytes, BytesMut};
use kafka_codec_benches::case::{BUILD, Case, Cases, DECODE, ENCODE, VISIT};
use kafka_codec_benches::shapes::{Sample, record_count};
use kafka_codec_benches::visit::{Sum, Visit};
use kafka_codec_benches::{
    samples, traffic, visit_api_versions, visit_find_coordinator, visit_metadata, visit_produce,
    visit_subscription,
};
use krabka_protocol::owned::alter_configs_request::AlterConfigsRequest;
use krabka_protocol::owned::alter_partition_request::AlterPartitionRequest;
use krabka_protocol::owned::api_versions_response::ApiVersionsResponse;
use krabka_protocol::owned::consumer_group_describe_response::ConsumerGroupDescribeResponse;
use krabka_protocol::owned::consumer_group_heartbeat_response::ConsumerGroupHeartbeatResponse;
use krabka_protocol::owned::consumer_protocol_subscription::ConsumerProtocolSubscription;
use krabka_protocol::owned::create_topics_request::CreateTopicsRequest;
use krabka_protocol::owned::describe_configs_response::DescribeConfigsResponse;
use krabka_protocol::owned::fetch_request::FetchRequest;
use krabka_protocol::owned::fetch_response::FetchResponse;
use krabka_protocol::owned::find_coordinator_response::FindCoordinatorResponse;
use krabka_protocol::owned::heartbeat_request::HeartbeatRequest;
use krabka_protocol::owned::join_group_request::JoinGroupRequest;
use krabka_protocol::owned::list_offsets_response::ListOffsetsResponse;
use krabka_protocol::owned::metadata_response::MetadataResponse;
use krabka_protocol::owned::offset_commit_request::OffsetCommitRequest;
use krabka_protocol::owned::offset_fetch_response::OffsetFetchResponse;
use krabka_protocol::owned::produce_request::ProduceRequest;
use krabka_protocol::owned::produce_response::ProduceResponse;
use krabka_protocol::primitives::uuid::Uuid;
use krabka_protocol::records::{RecordBatch, RecordsPayload as Payload};
use krabka_protocol::{Decode, Encode};
use std::hint::black_box;

const CODEC: &str = "krabka-protocol owned";

pub fn add(all: &mut Vec<Case>, batches: &[Sample]) {
    for message in ["metadata", "metadata-100k"] {
        typed::<MetadataResponse>(all, message, |body| visit_metadata!(body));
    }
    typed::<ApiVersionsResponse>(all, "api-versions", |body| visit_api_versions!(body));
    for message in ["produce", "produce-1000"] {
        typed::<ProduceRequest>(all, message, |body| visit_produce!(body, length));
    }
    typed::<FindCoordinatorResponse>(all, "find-coordinator", |body| visit_find_coordinator!(body));
    typed::<ConsumerProtocolSubscription>(all, "subscription", |body| visit_subscription!(body));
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

fn length(records: &Option<Payload>) -> usize {
    records.as_ref().map_or(0, Payload::payload_len)
}

fn typed<B: for<'a> Decode<'a> + Encode + 'static>(
    all: &mut Vec<Case>,
    message: &'static str,
    visit: fn(&B) -> u64,
) {
    let (version, bytes) = samples::encoded(message);
    let decode = move || B::decode(&mut black_box(bytes), version);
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
    let bytes = Bytes::from_static(bytes);
    cases.add(VISIT, move || {
        let mut sum = Sum::default();
        let Ok(body) = FetchResponse::decode(&mut black_box(&bytes).clone(), version) else {
            return 0;
        };
        for topic in &body.responses {
            for partition in &topic.partitions {
                let Some(Payload::V2(batches)) = &partition.records else {
                    return 0;
                };
                batches.iter().for_each(|batch| visit(batch, &mut sum));
            }
        }
        sum.0
    });
}

fn shape(all: &mut Vec<Case>, sample: &Sample) {
    let Sample { name: message, bytes } = *sample;
    let bytes = Bytes::from_static(bytes);
    let mut cases = Cases { all, codec: CODEC, message, size: bytes.len() };
    let input = bytes.clone();
    cases.add(VISIT, move || {
        let mut sum = Sum::default();
        let Ok(batch) = RecordBatch::decode_batch(&mut black_box(&input).clone()) else {
            return 0;
        };
        visit(&batch, &mut sum);
        sum.0
    });
    let batch = RecordBatch::decode_batch(&mut bytes.clone()).expect("a batch");
    let mut buffer = BytesMut::with_capacity(bytes.len());
    cases.add(BUILD, move || {
        buffer.clear();
        let result = black_box(&batch).encode_batch(black_box(&mut buffer));
        result.map_or(0, |()| record_count(&buffer))
    });
}

fn visit(batch: &RecordBatch, sum: &mut Sum) {
    for record in &batch.records {
        sum.number(batch.base_offset + i64::from(record.offset_delta));
        sum.number(batch.base_timestamp + record.timestamp_delta);
        record.key.visit(sum);
        record.value.visit(sum);
        sum.number(record.headers.len() as i64);
    }
}

visit_own! {
    Bytes: |sum, value| sum.bytes(value);
    Option<Bytes>: |sum, value| value.as_deref().visit(sum);
    Uuid: |sum, value| sum.uuid(value.0);
}
