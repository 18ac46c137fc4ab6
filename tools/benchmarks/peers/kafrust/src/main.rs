//! Measures kafka-codec and kafrust-protocol on the same bytes in one process:
//!
//!     cargo peers-kafrust
//!
//! kafrust-protocol is a client's codec, so it only decodes responses. It encodes batches only within a Produce request, whose
//! records it takes as values. It does not verify checksums, so it does less work for records than the other codecs.

use kafka_codec_benches::case::{Case, Cases, DECODE, VISIT};
use kafka_codec_benches::shapes::Sample;
use kafka_codec_benches::visit::{Sum, Visit};
use kafka_codec_benches::{samples, visit_api_versions, visit_metadata};
use kafrust_protocol::Result;
use kafrust_protocol::api::api_versions::ApiVersionsResponseV3;
use kafrust_protocol::api::fetch::{FetchResponseV13, MessageSetRecord, decode_message_set};
use kafrust_protocol::api::find_coordinator::FindCoordinatorResponseV6;
use kafrust_protocol::api::metadata::MetadataResponseV12;
use kafrust_protocol::codec::{DecodeLimits, Decoder};
use std::hint::black_box;
use std::process::ExitCode;

const CODEC: &str = "kafrust-protocol";

fn main() -> ExitCode {
    kafka_codec_benches::main(cases, Vec::new)
}

fn cases(batches: &[Sample]) -> Vec<Case> {
    let mut cases = Vec::new();
    let all = &mut cases;
    for message in ["metadata", "metadata-100k"] {
        typed(all, message, MetadataResponseV12::decode_body, |body| visit_metadata!(body));
    }
    typed(all, "api-versions", ApiVersionsResponseV3::decode_body, |body| {
        visit_api_versions!(body)
    });
    // Versions 4 and 6 have the same bytes.
    typed(all, "find-coordinator", FindCoordinatorResponseV6::decode_body, visit_coordinators);
    for message in samples::WHOLE_FETCHES {
        fetch(all, message);
    }
    batches.iter().for_each(|sample| shape(all, sample));
    cases
}

fn typed<B: 'static>(
    all: &mut Vec<Case>,
    message: &'static str,
    decode: impl Fn(&mut Decoder<'_>) -> Result<B> + Copy + 'static,
    visit: fn(&B) -> u64,
) {
    let (_, bytes) = samples::encoded(message);
    let size = bytes.len();
    let decode = move || decode(&mut Decoder::new(black_box(bytes)));
    let mut cases = Cases { all, codec: CODEC, message, size };
    cases.add(DECODE, move || black_box(&decode()).as_ref().map_or(0, |_| size as u64));
    cases.add(VISIT, move || decode().map_or(0, |body| visit(&body)));
}

/// Returns the sum of `visit_find_coordinator!`, which expects Kafka's name for the key.
fn visit_coordinators(body: &FindCoordinatorResponseV6) -> u64 {
    let mut sum = Sum::default();
    body.throttle_time_ms.visit(&mut sum);
    for coordinator in &body.coordinators {
        coordinator.coordinator_key.visit(&mut sum);
        coordinator.node_id.visit(&mut sum);
        coordinator.host.visit(&mut sum);
        coordinator.port.visit(&mut sum);
        coordinator.error_code.visit(&mut sum);
        coordinator.error_message.visit(&mut sum);
    }
    sum.0
}

fn fetch(all: &mut Vec<Case>, message: &'static str) {
    let (_, bytes) = samples::encoded(message);
    Cases { all, codec: CODEC, message, size: bytes.len() }.add(VISIT, move || {
        let decoder = &mut Decoder::new(black_box(bytes));
        let Ok(body) = FetchResponseV13::decode_body(decoder) else { return 0 };
        let partitions = body.responses.iter().flat_map(|topic| &topic.partitions);
        visit(partitions.flat_map(|partition| &partition.records))
    });
}

fn shape(all: &mut Vec<Case>, sample: &Sample) {
    let Sample { name: message, bytes } = *sample;
    Cases { all, codec: CODEC, message, size: bytes.len() }.add(VISIT, move || {
        let records = decode_message_set(black_box(bytes), DecodeLimits::default());
        records.map_or(0, |records| visit(records.iter()))
    });
}

fn visit<'a>(records: impl Iterator<Item = &'a MessageSetRecord>) -> u64 {
    let mut sum = Sum::default();
    for record in records {
        sum.number(record.offset);
        sum.number(record.timestamp_ms);
        record.key.as_deref().visit(&mut sum);
        record.value.as_deref().visit(&mut sum);
        sum.number(record.headers.len() as i64);
    }
    sum.0
}
