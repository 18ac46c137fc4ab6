//! The work of a proxy: copies a Metadata response by its events, unchanged and with other hosts, and rewrites it as a struct.

use super::CODEC;
use crate::case::{Case, Cases, REWRITE};
use crate::samples;
use kafka_codec::api::metadata::{MetadataResponse, MetadataResponseBroker};
use kafka_codec::pinned::from_iter;
use kafka_codec::{Edit, Event, Message, Pinned, Result, Value, compose, transcode};
use std::hint::black_box;

pub(super) fn add(all: &mut Vec<Case>) {
    let message = "metadata";
    let (version, bytes) = samples::encoded(message);
    let mut cases = Cases { all, codec: CODEC, message, size: bytes.len() };
    let mut buffer = vec![0_u8; bytes.len()];
    cases.add("transcode", move || copy(version, bytes, &mut buffer, |_| Edit::Keep));
    let mut buffer = vec![0_u8; bytes.len()];
    cases.add("transcode-hosts", move || {
        copy(version, bytes, &mut buffer, |event| match event.get(MetadataResponseBroker::host) {
            Some(_) => Edit::Replace(Value::Str(samples::PROXY)),
            None => Edit::Keep,
        })
    });
    let mut buffer = vec![0_u8; bytes.len()];
    cases.add(REWRITE, move || {
        rewrite(version, black_box(bytes), black_box(&mut buffer)).map_or(0, |len| len as u64)
    });
}

fn rewrite(version: i16, bytes: &[u8], buffer: &mut [u8]) -> Result<usize> {
    let response = MetadataResponse::decode(version, bytes)?;
    let brokers = response.brokers.iter();
    let brokers =
        brokers.map(|broker| compose!(MetadataResponseBroker { host: samples::PROXY, ..broker }));
    let changed = compose!(MetadataResponse { brokers: from_iter(brokers), ..response });
    Pinned::<MetadataResponse<'_>, 0, 13>::new(version)?.encode(changed, buffer)
}

#[inline(always)]
fn copy(
    version: i16,
    bytes: &[u8],
    buffer: &mut [u8],
    edit: impl FnMut(&Event<'_, '_>) -> Edit<'static>,
) -> u64 {
    let message = &MetadataResponse::SCHEMA;
    let len = transcode(message, version, black_box(bytes), black_box(buffer), edit);
    len.map_or(0, |len| len as u64)
}
