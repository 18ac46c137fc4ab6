//! nisshi-sans-io. It reads and writes only whole frames, so its cases include a header of at most 15 bytes. Encoding
//! consumes the values, so it includes a clone of them.

use bytes::Bytes;
use kafka_codec_benches::case::{BUILD, Case, Cases, DECODE, ENCODE, VISIT};
use kafka_codec_benches::shapes::{Sample, record_count};
use kafka_codec_benches::visit::{Sum, Visit};
use kafka_codec_benches::{
    samples, visit_api_versions, visit_find_coordinator, visit_metadata, visit_produce,
    visit_subscription,
};
use nisshi_sans_io::consumer::MemberMetadata;
use nisshi_sans_io::record::{Record, deflated, inflated};
use nisshi_sans_io::{
    ApiKey, ApiVersionsResponse, Body, FetchResponse, FindCoordinatorResponse, Frame,
    MetadataResponse, ProduceRequest, Result,
};
use std::hint::black_box;

const CODEC: &str = "nisshi-sans-io";

/// Lets the `visit` macros iterate over an array that only some versions have, which is an `Option`.
struct Present;

impl Present {
    fn iter<T>(&self, array: impl Into<Option<Vec<T>>>) -> Option<std::vec::IntoIter<T>> {
        array.into().map(Vec::into_iter)
    }
}

pub fn add(all: &mut Vec<Case>, batches: &[Sample]) {
    for message in ["metadata", "metadata-100k"] {
        response::<MetadataResponse>(all, message, |body| visit_metadata!(body; Present));
    }
    response::<ApiVersionsResponse>(all, "api-versions", |body| visit_api_versions!(body; Present));
    response::<FindCoordinatorResponse>(
        all,
        "find-coordinator",
        |body| visit_find_coordinator!(body; Present),
    );
    for message in ["produce", "produce-1000"] {
        produce(all, message);
    }
    subscription(all);
    for message in samples::WHOLE_FETCHES {
        fetch(all, message);
    }
    batches.iter().for_each(|sample| shape(all, sample));
}

/// Adds the cases of a message. `input` is the body of `size` bytes with what nisshi-sans-io needs before it.
fn typed<T: 'static>(
    mut cases: Cases<'_>,
    input: Bytes,
    decode: impl Fn(Bytes) -> Result<T> + Copy + 'static,
    encode: impl Fn(&T) -> Result<Bytes> + 'static,
    visit: impl Fn(T) -> u64 + 'static,
) {
    let size = cases.size as u64;
    let header_len = input.len() as u64 - size;
    let value = decode(input.clone()).expect("a body");
    let again = input.clone();
    cases.add(DECODE, move || {
        black_box(&decode(black_box(&again).clone())).as_ref().map_or(0, |_| size)
    });
    cases.add(VISIT, move || decode(black_box(&input).clone()).map_or(0, &visit));
    cases.add(ENCODE, move || {
        encode(black_box(&value)).map_or(0, |bytes| bytes.len() as u64 - header_len)
    });
}

fn frame(header: &[u8], body: &[u8]) -> Bytes {
    let size = (header.len() + body.len()) as u32;
    [&size.to_be_bytes(), header, body].concat().into()
}

fn response_frame(api_key: i16, body: &[u8]) -> Bytes {
    // The header is a correlation id and, except in ApiVersions, a count of tagged fields.
    frame(if api_key == ApiVersionsResponse::KEY { &[0; 4] } else { &[0; 5] }, body)
}

fn response<B: ApiKey + TryFrom<Body> + 'static>(
    all: &mut Vec<Case>,
    message: &'static str,
    visit: fn(B) -> u64,
) {
    let (version, body) = samples::encoded(message);
    typed(
        Cases { all, codec: CODEC, message, size: body.len() },
        response_frame(B::KEY, body),
        move |bytes| Frame::response_from_bytes(bytes, B::KEY, version),
        move |frame| Frame::response(frame.header.clone(), frame.body.clone(), B::KEY, version),
        move |frame| B::try_from(frame.body).map_or(0, visit),
    );
}

fn produce(all: &mut Vec<Case>, message: &'static str) {
    let (version, body) = samples::encoded(message);
    // The API key, the version, a correlation id, an empty client id and no tagged fields.
    let header = [&ProduceRequest::KEY.to_be_bytes()[..], &version.to_be_bytes(), &[0; 7]].concat();
    typed(
        Cases { all, codec: CODEC, message, size: body.len() },
        frame(&header, body),
        Frame::request_from_bytes,
        |frame| Frame::request(frame.header.clone(), frame.body.clone()),
        |frame| {
            ProduceRequest::try_from(frame.body)
                .map_or(0, |body| visit_produce!(body, length; Present))
        },
    );
}

fn length(records: &Option<deflated::Frame>) -> usize {
    // A batch's length does not count its base offset and itself.
    let batches = records.iter().flat_map(|records| &records.batches);
    batches.map(|batch| 12 + batch.batch_length as usize).sum()
}

fn subscription(all: &mut Vec<Case>) {
    let message = "subscription";
    let (version, body) = samples::encoded(message);
    typed(
        Cases { all, codec: CODEC, message, size: body.len() },
        [&version.to_be_bytes(), body].concat().into(),
        MemberMetadata::try_from,
        |metadata| Bytes::try_from(metadata),
        |metadata| visit_subscription!(metadata.subscription; Present),
    );
}

fn fetch(all: &mut Vec<Case>, message: &'static str) {
    let (version, body) = samples::encoded(message);
    let input = response_frame(FetchResponse::KEY, body);
    let read = move || {
        let frame =
            Frame::response_from_bytes(black_box(&input).clone(), FetchResponse::KEY, version)?;
        let mut sum = Sum::default();
        for topic in FetchResponse::try_from(frame.body)?.responses.into_iter().flatten() {
            let partitions = topic.partitions.into_iter().flatten();
            for batch in partitions
                .flat_map(|partition| partition.records)
                .flat_map(|records| records.batches)
            {
                visit(batch, &mut sum)?;
            }
        }
        Result::<u64>::Ok(sum.0)
    };
    Cases { all, codec: CODEC, message, size: body.len() }.add(VISIT, move || read().unwrap_or(0));
}

fn shape(all: &mut Vec<Case>, sample: &Sample) {
    let Sample { name: message, bytes } = *sample;
    let bytes = Bytes::from_static(bytes);
    let mut cases = Cases { all, codec: CODEC, message, size: bytes.len() };
    let batch = deflated::Batch::try_from(bytes.clone()).and_then(inflated::Batch::try_from);
    let batch = batch.expect("a batch");
    cases.add(VISIT, move || {
        let mut sum = Sum::default();
        let batch = deflated::Batch::try_from(black_box(&bytes).clone());
        batch.and_then(|batch| visit(batch, &mut sum)).map_or(0, |()| sum.0)
    });
    cases.add(BUILD, move || {
        let built = deflated::Batch::try_from(black_box(&batch).clone());
        built.map_or(0, |built| record_count(&Bytes::from(built)))
    });
}

fn visit(batch: deflated::Batch, sum: &mut Sum) -> Result<()> {
    let deflated::Batch { base_offset, base_timestamp, .. } = batch;
    for record in &Vec::<Record>::try_from(batch)? {
        sum.number(base_offset + i64::from(record.offset_delta));
        sum.number(base_timestamp + record.timestamp_delta);
        record.key.visit(sum);
        record.value.visit(sum);
        sum.number(record.headers.len() as i64);
    }
    Ok(())
}

visit_own! {
    Option<Bytes>: |sum, value| value.as_deref().visit(sum);
}
