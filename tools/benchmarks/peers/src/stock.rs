//! Whole jobs on batches that the stock compressors have written, for this codec and for kafka-protocol.

mod flex;
mod java;

use crate::kafka_protocol::visit;
use bytes::{Bytes, BytesMut};
use kafka_codec_benches::case::{Case, Cases, FETCH, READ, WRITE};
use kafka_codec_benches::ours;
use kafka_codec_benches::replay::{Replay, TOPIC, VERSION};
use kafka_codec_benches::stock::{self, PEER, PEER_WITH_FLEX};
use kafka_codec_benches::visit::Sum;
use kafka_protocol::messages::fetch_request::{FetchPartition, FetchTopic};
use kafka_protocol::messages::{
    ApiKey, FetchRequest, FetchResponse, RequestHeader, ResponseHeader, TopicName,
};
use kafka_protocol::protocol::{Decodable, Encodable, HeaderVersion, StrBytes};
use kafka_protocol::records::{
    Compression, RecordBatchDecoder, RecordBatchEncoder, RecordEncodeOptions,
};
use std::hint::black_box;
use std::io::{Read, Write};

/// Returns the cases of both sides.
///
/// # Panics
/// If kafka-protocol does not find the input's records in a batch that either side writes.
pub fn cases() -> Vec<Case> {
    let mut all = Vec::new();
    for input in stock::inputs() {
        let plain = Bytes::from_static(input.plain);
        let records = RecordBatchDecoder::decode(&mut plain.clone()).expect("a batch").records;
        let options = RecordEncodeOptions { version: 2, compression: codec(input.compression) };
        let batch = java::batch(&records, &options);
        let written = ours::stock::add(&mut all, input, batch);
        for bytes in [batch, &written] {
            let set = RecordBatchDecoder::decode(&mut Bytes::copy_from_slice(bytes));
            let set = set.expect("a batch");
            let is_same = set.compression == options.compression && set.records == records;
            assert!(is_same, "{}: a batch differs from its input", input.name);
        }

        let size = plain.len();
        let mut cases = Cases { all: &mut all, codec: PEER, message: input.name, size };
        let bytes = Bytes::from_static(batch);
        cases.add(READ, move || read(black_box(&bytes).clone()).unwrap_or(0));
        let mut consumer = Consumer::new(batch);
        cases.add(FETCH, move || consumer.fetch().unwrap_or(0));
        let (given, mut buffer) = (records.clone(), Vec::with_capacity(2 * size));
        cases.add(WRITE, move || {
            buffer.clear();
            let result =
                RecordBatchEncoder::encode(black_box(&mut buffer), black_box(&given), &options);
            result.map_or(0, |()| buffer.len() as u64)
        });
        if input.compression == stock::Compression::Lz4 {
            flex::add(&mut Cases { codec: PEER_WITH_FLEX, ..cases }, batch, records);
        }
    }
    all
}

fn codec(compression: stock::Compression) -> Compression {
    match compression {
        stock::Compression::Gzip => Compression::Gzip,
        stock::Compression::Snappy => Compression::Snappy,
        stock::Compression::Lz4 => Compression::Lz4,
        stock::Compression::Zstd => Compression::Zstd,
        _ => Compression::None,
    }
}

/// Returns the sum of the records in all batches.
fn read(mut batches: Bytes) -> Option<u64> {
    let mut sum = Sum::default();
    while !batches.is_empty() {
        visit(&RecordBatchDecoder::decode(&mut batches).ok()?.records, &mut sum);
    }
    Some(sum.0)
}

/// The least that a consumer on top of kafka-protocol needs. It keeps its request and its buffers between calls.
struct Consumer {
    transport: Replay,
    header: RequestHeader,
    request: FetchRequest,
    outgoing: Vec<u8>,
    incoming: BytesMut,
}

impl Consumer {
    fn new(batch: &[u8]) -> Self {
        let header = RequestHeader::default()
            .with_request_api_key(ApiKey::Fetch as i16)
            .with_request_api_version(VERSION)
            .with_client_id(Some(StrBytes::from_static_str("bench")));
        let topic = FetchTopic::default()
            .with_topic(TopicName(StrBytes::from_static_str(TOPIC)))
            .with_partitions(vec![FetchPartition::default()]);
        Self {
            transport: Replay::new(batch),
            header,
            request: FetchRequest::default().with_topics(vec![topic]),
            outgoing: Vec::new(),
            incoming: BytesMut::new(),
        }
    }

    /// Fetches the partition, and returns the sum of its records.
    fn fetch(&mut self) -> Option<u64> {
        self.send()?;
        let mut len = [0; 4];
        self.transport.read_exact(&mut len).ok()?;
        // The buffer keeps its length, so only the first call fills it with zeros.
        self.incoming.resize(u32::from_be_bytes(len) as usize, 0);
        self.transport.read_exact(&mut self.incoming).ok()?;
        let frame = std::mem::take(&mut self.incoming).freeze();
        let sum = read_response(frame.clone());
        self.incoming = frame.try_into_mut().ok()?;
        sum
    }

    fn send(&mut self) -> Option<()> {
        self.outgoing.clear();
        self.outgoing.extend([0; 4]);
        self.header.encode(&mut self.outgoing, FetchRequest::header_version(VERSION)).ok()?;
        self.request.encode(&mut self.outgoing, VERSION).ok()?;
        let (len, request) = self.outgoing.split_first_chunk_mut()?;
        *len = (request.len() as u32).to_be_bytes();
        self.transport.write_all(&self.outgoing).ok()
    }
}

fn read_response(mut frame: Bytes) -> Option<u64> {
    ResponseHeader::decode(&mut frame, FetchResponse::header_version(VERSION)).ok()?;
    let mut response = FetchResponse::decode(&mut frame, VERSION).ok()?;
    read(response.responses.pop()?.partitions.pop()?.records?)
}
