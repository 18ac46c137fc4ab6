//! kacrab-protocol. It only decodes from `Bytes`, and only encodes to `BytesMut`.

use bytes::{Bytes, BytesMut};
// `traffic!` needs Kafka's names.
use kacrab_protocol::generated::{
    AlterConfigsRequestData as AlterConfigsRequest,
    AlterPartitionRequestData as AlterPartitionRequest,
    ApiVersionsResponseData as ApiVersionsResponse,
    ConsumerGroupDescribeResponseData as ConsumerGroupDescribeResponse,
    ConsumerGroupHeartbeatResponseData as ConsumerGroupHeartbeatResponse,
    ConsumerProtocolSubscriptionData, CreateTopicsRequestData as CreateTopicsRequest,
    DescribeConfigsResponseData as DescribeConfigsResponse, FetchRequestData as FetchRequest,
    FetchResponseData as FetchResponse, FindCoordinatorResponseData,
    HeartbeatRequestData as HeartbeatRequest, JoinGroupRequestData as JoinGroupRequest,
    ListOffsetsResponseData as ListOffsetsResponse, MetadataResponseData,
    OffsetCommitRequestData as OffsetCommitRequest, OffsetFetchResponseData as OffsetFetchResponse,
    ProduceRequestData as ProduceRequest, ProduceResponseData as ProduceResponse,
};
use kacrab_protocol::record::{RecordBatch, decode_next_batch};
use kacrab_protocol::{KafkaString, KafkaUuid};
use kafka_codec_benches::case::{BUILD, Case, Cases, DECODE, ENCODE, VISIT};
use kafka_codec_benches::shapes::{Sample, record_count};
use kafka_codec_benches::visit::{Sum, Visit};
use kafka_codec_benches::{
    samples, traffic, visit_api_versions, visit_find_coordinator, visit_metadata, visit_produce,
    visit_subscription,
};
use std::hint::black_box;

const CODEC: &str = "kacrab-protocol";

/// A macro instead of a generic function, since the messages have no common trait for reading.
macro_rules! typed {
    ($all:ident, $message:expr, $body:ty, $visit:expr) => {{
        let message = $message;
        let visit: fn(&$body) -> u64 = $visit;
        let (version, bytes) = samples::encoded(message);
        let size = bytes.len();
        let input = Bytes::from_static(bytes);
        let decode = move |input: &Bytes| <$body>::read(&mut black_box(input).clone(), version);
        let body = decode(&input).expect("a body");
        let mut buffer = BytesMut::with_capacity(size);
        let mut cases = Cases { all: $all, codec: CODEC, message, size };
        let again = input.clone();
        cases.add(DECODE, move || black_box(&decode(&again)).as_ref().map_or(0, |_| size as u64));
        cases.add(VISIT, move || decode(&input).map_or(0, |body| visit(&body)));
        cases.add(ENCODE, move || {
            buffer.clear();
            let result = black_box(&body).write(black_box(&mut buffer), version);
            result.map_or(0, |()| buffer.len() as u64)
        });
    }};
}

pub fn add(all: &mut Vec<Case>, batches: &[Sample]) {
    for message in ["metadata", "metadata-100k"] {
        typed!(all, message, MetadataResponseData, |body| visit_metadata!(body));
    }
    typed!(all, "api-versions", ApiVersionsResponse, |body| visit_api_versions!(body));
    for message in ["produce", "produce-1000"] {
        typed!(all, message, ProduceRequest, |body| visit_produce!(body, length));
    }
    typed!(all, "find-coordinator", FindCoordinatorResponseData, |body| {
        visit_find_coordinator!(body)
    });
    typed!(all, "subscription", ConsumerProtocolSubscriptionData, |body| visit_subscription!(body));
    for message in samples::WHOLE_FETCHES {
        fetch(all, message);
    }
    batches.iter().for_each(|sample| shape(all, sample));
    macro_rules! add {
        ($body:ident, $sample:ident, $visit:expr) => {
            typed!(all, $sample.name, $body, $visit)
        };
    }
    traffic!(add);
}

fn length(records: &Option<Bytes>) -> usize {
    records.as_ref().map_or(0, Bytes::len)
}

fn fetch(all: &mut Vec<Case>, message: &'static str) {
    let (version, bytes) = samples::encoded(message);
    let bytes = Bytes::from_static(bytes);
    let mut cases = Cases { all, codec: CODEC, message, size: bytes.len() };
    cases.add(VISIT, move || {
        let mut sum = Sum::default();
        let Ok(body) = FetchResponse::read(&mut black_box(&bytes).clone(), version) else {
            return 0;
        };
        for topic in body.responses {
            for partition in topic.partitions {
                let Some(mut records) = partition.records else {
                    return 0;
                };
                // One batch at a time, so that the next one can reuse its memory.
                while let Ok(Some(batch)) = decode_next_batch(&mut records) {
                    visit(&batch, &mut sum);
                }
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
        let Ok(batch) = RecordBatch::decode(&mut black_box(&input).clone()) else { return 0 };
        visit(&batch, &mut sum);
        sum.0
    });
    let batch = RecordBatch::decode(&mut bytes.clone()).expect("a batch");
    let mut buffer = BytesMut::with_capacity(bytes.len());
    cases.add(BUILD, move || {
        buffer.clear();
        let result = black_box(&batch).encode(black_box(&mut buffer));
        result.map_or(0, |()| record_count(&buffer))
    });
}

fn visit(batch: &RecordBatch, sum: &mut Sum) {
    for record in &batch.records {
        sum.number(batch.base_offset + i64::from(record.offset_delta));
        sum.number(batch.first_timestamp + record.timestamp_delta);
        record.key.visit(sum);
        record.value.visit(sum);
        sum.number(record.headers.len() as i64);
    }
}

// Strings are summed as bytes, since `as_str` would check their UTF-8 again.
visit_own! {
    KafkaString: |sum, value| sum.bytes(value.as_bytes());
    KafkaUuid: |sum, value| sum.uuid(value.to_bytes());
    Bytes: |sum, value| sum.bytes(value);
    Option<Bytes>: |sum, value| value.as_deref().visit(sum);
    Option<KafkaString>: |sum, value| value.as_ref().map(KafkaString::as_bytes).visit(sum);
}
