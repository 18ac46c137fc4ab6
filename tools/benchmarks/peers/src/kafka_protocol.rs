//! kafka-protocol. It decodes strings from `Bytes` without a copy, and numbers faster from a slice. Which
//! is faster depends on the message, so messages have cases for both.

use bytes::Bytes;
use kafka_codec_benches::case::{BUILD, Case, Cases, DECODE, ENCODE, REWRITE, VISIT};
use kafka_codec_benches::shapes::{Sample, record_count};
use kafka_codec_benches::visit::{Sum, Visit};
use kafka_codec_benches::{
    samples, traffic, visit_api_versions, visit_find_coordinator, visit_metadata, visit_produce,
    visit_subscription,
};
use kafka_protocol::messages::{
    AlterConfigsRequest, AlterPartitionRequest, ApiVersionsResponse, BrokerId,
    ConsumerGroupDescribeResponse, ConsumerGroupHeartbeatResponse, ConsumerProtocolSubscription,
    CreateTopicsRequest, DescribeConfigsResponse, FetchRequest, FetchResponse,
    FindCoordinatorResponse, GroupId, HeartbeatRequest, JoinGroupRequest, ListOffsetsResponse,
    MetadataResponse, OffsetCommitRequest, OffsetFetchResponse, ProduceRequest, ProduceResponse,
    ProducerId, TopicName, TransactionalId,
};
use kafka_protocol::protocol::buf::ByteBuf;
use kafka_protocol::protocol::{Decodable, Encodable, StrBytes};
use kafka_protocol::records::{
    Compression, Record, RecordBatchDecoder, RecordBatchEncoder, RecordEncodeOptions,
};
use std::hint::black_box;

const CODEC: &str = "kafka-protocol";
const FROM_SLICE: &str = "kafka-protocol slice";

pub fn add(all: &mut Vec<Case>, batches: &[Sample]) {
    for message in ["metadata", "metadata-100k"] {
        typed::<MetadataResponse>(all, message, |body| visit_metadata!(body));
    }
    rewrite(all, "metadata");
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

fn typed<B: Decodable + Encodable + 'static>(
    all: &mut Vec<Case>,
    message: &'static str,
    visit: fn(&B) -> u64,
) {
    let (version, bytes) = samples::encoded(message);
    let size = bytes.len();
    let input = Bytes::from_static(bytes);
    let body = B::decode(&mut input.clone(), version).expect("a body");
    let mut buffer = Vec::with_capacity(size);
    let mut cases = Cases { all, codec: CODEC, message, size };
    read(&mut cases, input, version, visit);
    cases.add(ENCODE, move || {
        buffer.clear();
        let result = black_box(&body).encode(black_box(&mut buffer), version);
        result.map_or(0, |()| buffer.len() as u64)
    });
    read(&mut Cases { codec: FROM_SLICE, ..cases }, bytes, version, visit);
}

fn read<B, I>(cases: &mut Cases<'_>, input: I, version: i16, visit: fn(&B) -> u64)
where
    B: Decodable + 'static,
    I: ByteBuf + Clone + 'static,
{
    let size = cases.size;
    let decode = move |input: &I| B::decode(&mut black_box(input).clone(), version);
    let again = input.clone();
    cases.add(DECODE, move || black_box(&decode(&again)).as_ref().map_or(0, |_| size as u64));
    cases.add(VISIT, move || decode(&input).map_or(0, |body| visit(&body)));
}

fn rewrite(all: &mut Vec<Case>, message: &'static str) {
    let (version, bytes) = samples::encoded(message);
    let (input, mut buffer) = (Bytes::from_static(bytes), Vec::with_capacity(bytes.len()));
    Cases { all, codec: CODEC, message, size: bytes.len() }.add(REWRITE, move || {
        let Ok(mut body) = MetadataResponse::decode(&mut black_box(&input).clone(), version) else {
            return 0;
        };
        for broker in &mut body.brokers {
            broker.host = StrBytes::from_static_str(samples::PROXY);
        }
        buffer.clear();
        body.encode(black_box(&mut buffer), version).map_or(0, |()| buffer.len() as u64)
    });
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
        let Ok(body) = FetchResponse::decode(&mut black_box(&bytes).clone(), version) else {
            return 0;
        };
        for topic in body.responses {
            for partition in topic.partitions {
                let Some(mut records) = partition.records else {
                    return 0;
                };
                let Ok(sets) = RecordBatchDecoder::decode_all(&mut records) else {
                    return 0;
                };
                sets.iter().for_each(|set| visit(&set.records, &mut sum));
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
        let Ok(set) = RecordBatchDecoder::decode(&mut black_box(&input).clone()) else { return 0 };
        visit(&set.records, &mut sum);
        sum.0
    });
    let records: Vec<Record> =
        RecordBatchDecoder::decode(&mut bytes.clone()).expect("a batch").records;
    let options = RecordEncodeOptions { version: 2, compression: Compression::None };
    let mut buffer = Vec::with_capacity(bytes.len() * 2);
    cases.add(BUILD, move || {
        buffer.clear();
        let records = black_box(&records);
        let result = RecordBatchEncoder::encode(black_box(&mut buffer), records, &options);
        result.map_or(0, |()| record_count(&buffer))
    });
}

pub fn visit(records: &[Record], sum: &mut Sum) {
    for record in records {
        record.offset.visit(sum);
        record.timestamp.visit(sum);
        record.key.visit(sum);
        record.value.visit(sum);
        sum.number(record.headers.len() as i64);
    }
}

visit_own! {
    BrokerId: |sum, value| sum.number(i64::from(value.0));
    GroupId: |sum, value| sum.bytes(value.0.as_bytes());
    ProducerId: |sum, value| sum.number(value.0);
    StrBytes: |sum, value| sum.bytes(value.as_bytes());
    TopicName: |sum, value| sum.bytes(value.0.as_bytes());
    Bytes: |sum, value| sum.bytes(value);
    Option<Bytes>: |sum, value| value.as_deref().visit(sum);
    Option<StrBytes>: |sum, value| value.as_ref().map(|text| text.as_bytes()).visit(sum);
    Option<TopicName>: |sum, value| value.as_ref().map(|text| text.0.as_bytes()).visit(sum);
    Option<TransactionalId>: |sum, value| value.as_ref().map(|text| text.0.as_bytes()).visit(sum);
    uuid::Uuid: |sum, value| sum.uuid(*value.as_bytes());
}
