//! The cases of this codec.
//!
//! Some have no counterpart in the peers, and show the lower limit of the others: only the CRC, or
//! only reading the events.

mod capture;
mod codecs;
mod events;
mod gateway;
mod hostile;
mod pinned;
mod records;
pub mod stock;
mod streams;
mod tokens;
mod traffic;
mod transcode;

use crate::case::{Case, Cases, DECODE, ENCODE, VISIT};
use crate::samples;
use crate::shapes::Sample;
use crate::visit::Visit;
use kafka_codec::api::{metadata::MetadataResponse, produce::ProduceRequest};
use kafka_codec::{Message, Records};
use std::hint::black_box;

/// The name of this codec in cases.
pub const CODEC: &str = "kafka-codec";

/// Returns the cases that peers have in a similar form, and those of events.
pub fn cases(batches: &[Sample]) -> Vec<Case> {
    let mut cases = Vec::new();
    let all = &mut cases;
    for (message, topics) in [("metadata", 10), ("metadata-100k", 408)] {
        let body = samples::metadata(topics);
        typed(all, message, samples::METADATA, body, |body| visit_metadata!(body));
    }
    let body = samples::api_versions(60);
    typed(all, "api-versions", samples::API_VERSIONS, body, |body| visit_api_versions!(body));
    for (message, records) in [("produce", 1), ("produce-1000", 1_000)] {
        let body = samples::produce(samples::batch(0, records, 100));
        typed(all, message, samples::PRODUCE, body, |body| visit_produce!(body, length));
    }
    let body = samples::find_coordinator();
    let version = samples::FIND_COORDINATOR;
    typed(all, "find-coordinator", version, body, |body| visit_find_coordinator!(body));
    let body = samples::subscription();
    typed(all, "subscription", samples::SUBSCRIPTION, body, |body| visit_subscription!(body));
    traffic::add(all);
    pinned::add(all);
    let (version, bytes) = samples::encoded("metadata-v8");
    let mut old = Cases { all, codec: CODEC, message: "metadata-v8", size: bytes.len() };
    events::add::<MetadataResponse<'_>>(&mut old, version, bytes);
    for message in ["metadata", "metadata-v8"] {
        capture::add(all, message);
        tokens::add(all, message, &MetadataResponse::SCHEMA);
    }
    tokens::add(all, "produce", &ProduceRequest::SCHEMA);
    transcode::add(all);
    gateway::add(all);
    records::add(all, batches);
    streams::add(all);
    codecs::add(all);
    cases
}

/// Returns cases with Metadata responses of about 1 KB to 10 MB, and with hostile records, to show that the
/// work is linear in the size.
pub fn growth() -> Vec<Case> {
    let mut cases = Vec::new();
    let sizes = [("1 KB", 3), ("10 KB", 40), ("100 KB", 408), ("1 MB", 4_083), ("10 MB", 40_840)];
    for (message, topics) in sizes {
        let body = samples::metadata(topics);
        typed(&mut cases, message, samples::METADATA, body, |body| visit_metadata!(body));
    }
    hostile::add(&mut cases);
    cases
}

/// Adds the cases of a message as structs and as events.
fn typed<B: Message<'static> + 'static>(
    all: &mut Vec<Case>,
    message: &'static str,
    version: i16,
    body: B,
    visit: fn(&B) -> u64,
) {
    let bytes = structs(all, message, version, body, visit);
    events::add::<B>(&mut Cases { all, codec: CODEC, message, size: bytes.len() }, version, bytes);
}

/// Adds the cases that every message has: decoding, visiting and encoding. Returns the bytes of the message.
fn structs<B: Message<'static> + 'static>(
    all: &mut Vec<Case>,
    message: &'static str,
    version: i16,
    body: B,
    visit: fn(&B) -> u64,
) -> &'static [u8] {
    let bytes: &'static [u8] = samples::bytes(&body, version).leak();
    let mut buffer = vec![0_u8; bytes.len()];
    let mut cases = Cases { all, codec: CODEC, message, size: bytes.len() };
    cases.add(DECODE, move || match B::decode(version, black_box(bytes)) {
        Ok(body) => {
            black_box(&body);
            bytes.len() as u64
        }
        Err(_) => 0,
    });
    cases.add(VISIT, move || B::decode(version, black_box(bytes)).map_or(0, |body| visit(&body)));
    cases.add(ENCODE, move || {
        let len = black_box(&body).encode(version, black_box(&mut buffer));
        len.map_or(0, |len| len as u64)
    });
    bytes
}

fn length(records: &Option<Records<'_>>) -> usize {
    records.map_or(0, |records| records.0.len())
}
