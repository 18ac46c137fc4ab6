//! partitionline. It has no cases for Produce, since its request contains records and not an encoded batch, and none for
//! the subscription, whose `user_data` it drops.

use bytes::{Bytes, BytesMut};
use kafka_codec_benches::case::{BUILD, Case, Cases, DECODE, ENCODE, VISIT};
use kafka_codec_benches::shapes::{Sample, record_count};
use kafka_codec_benches::visit::{Sum, Visit};
use kafka_codec_benches::{samples, visit_api_versions, visit_find_coordinator, visit_metadata};
use partitionline::error::Result;
use partitionline::protocol::records::{RecordBatch, decode_record_batch, encode_record_batch};
use partitionline::protocol::{api, fetch, group};
use std::hint::black_box;

const CODEC: &str = "partitionline";

/// The values of a FindCoordinator response, which partitionline returns as a tuple.
struct Coordinators {
    coordinators: Vec<group::CoordinatorResult>,
    throttle_time_ms: i32,
}

pub fn add(all: &mut Vec<Case>, batches: &[Sample]) {
    for message in ["metadata", "metadata-100k"] {
        typed(all, message, api::decode_metadata_response, api::encode_metadata_response, |body| {
            visit_metadata!(body)
        });
    }
    typed(
        all,
        "api-versions",
        api::decode_api_versions_response,
        api::encode_api_versions_response,
        |body| visit_api_versions!(body),
    );
    typed(
        all,
        "find-coordinator",
        |bytes, version| {
            group::decode_find_coordinator_response_coordinators(bytes, version).map(
                |(coordinators, throttle_time_ms)| Coordinators { coordinators, throttle_time_ms },
            )
        },
        |buffer, version, body| {
            group::encode_find_coordinator_response_coordinators_with_throttle(
                buffer,
                version,
                &body.coordinators,
                body.throttle_time_ms,
            )
        },
        |body| visit_find_coordinator!(body),
    );
    for message in samples::WHOLE_FETCHES {
        fetch(all, message);
    }
    batches.iter().for_each(|sample| shape(all, sample));
}

fn typed<B: 'static>(
    all: &mut Vec<Case>,
    message: &'static str,
    decode: impl Fn(&mut &'static [u8], i16) -> Result<B> + Copy + 'static,
    encode: impl Fn(&mut BytesMut, i16, &B) -> Result<()> + 'static,
    visit: fn(&B) -> u64,
) {
    let (version, bytes) = samples::encoded(message);
    let size = bytes.len();
    let decode = move || decode(&mut black_box(bytes), version);
    let body = decode().expect("a body");
    let mut buffer = BytesMut::with_capacity(size);
    let mut cases = Cases { all, codec: CODEC, message, size };
    cases.add(DECODE, move || black_box(&decode()).as_ref().map_or(0, |_| size as u64));
    cases.add(VISIT, move || decode().map_or(0, |body| visit(&body)));
    cases.add(ENCODE, move || {
        buffer.clear();
        let result = encode(black_box(&mut buffer), version, black_box(&body));
        result.map_or(0, |()| buffer.len() as u64)
    });
}

fn fetch(all: &mut Vec<Case>, message: &'static str) {
    let (version, bytes) = samples::encoded(message);
    let bytes = Bytes::from_static(bytes);
    let mut cases = Cases { all, codec: CODEC, message, size: bytes.len() };
    cases.add(VISIT, move || {
        let mut sum = Sum::default();
        let input = &mut black_box(&bytes).clone();
        let Ok((topics, ..)) = fetch::decode_fetch_response(input, version) else { return 0 };
        for partition in topics.iter().flat_map(|topic| &topic.partitions) {
            partition.records.iter().for_each(|batch| visit(batch, &mut sum));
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
        let Ok(batch) = decode_record_batch(&mut black_box(&input).clone()) else { return 0 };
        visit(&batch, &mut sum);
        sum.0
    });
    let batch = decode_record_batch(&mut bytes.clone()).expect("a batch");
    let mut buffer = BytesMut::with_capacity(bytes.len());
    cases.add(BUILD, move || {
        buffer.clear();
        let result = encode_record_batch(black_box(&mut buffer), black_box(&batch));
        result.map_or(0, |()| record_count(&buffer))
    });
}

fn visit(batch: &RecordBatch, sum: &mut Sum) {
    for record in &batch.records {
        sum.number(record.offset);
        sum.number(record.timestamp);
        record.key.as_deref().visit(sum);
        record.value.as_deref().visit(sum);
        sum.number(record.headers.len() as i64);
    }
}
