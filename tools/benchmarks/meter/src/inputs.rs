//! The data that the images read.

use fastrand::Rng;
use kafka_codec::api::metadata::{
    MetadataResponse, MetadataResponsePartition, MetadataResponseTopic,
};
use kafka_codec::record::{BatchOptions, Compress, Compression, Record, RecordBatch, encode_batch};
use lz4_flex::frame::{BlockSize, FrameEncoder, FrameInfo};
use minicbor::bytes::ByteVec;
use std::io::Write;

/// Returns `len` bytes that imitate machine code: common instructions, rare ones, and short repeated runs. The images
/// themselves would not do, since they change with the code that is measured.
pub(crate) fn machine_code(len: usize) -> Vec<u8> {
    let mut random = Rng::with_seed(7);
    let common: Vec<u16> = (0..256).map(|_| random.u16(..)).collect();
    let mut words = common.clone();
    while words.len() < len / 2 {
        match random.u8(..10) {
            0..3 => {
                let start = words.len() - random.usize(8..words.len().min(1_024));
                words.extend_from_within(start..start + random.usize(2..5));
            }
            3..8 => words.push(common[random.usize(..16) * random.usize(..16)]),
            _ => words.push(random.u16(..)),
        }
    }
    words.iter().flat_map(|word| word.to_le_bytes()).take(len).collect()
}

/// Returns a batch of these records.
pub(crate) fn batch(records: &[Record<'_>], compression: Compression) -> Vec<u8> {
    let mut bytes = vec![0; 1 << 20];
    let mut len = encode_batch(BatchOptions::default(), records.to_vec(), &mut bytes).unwrap();
    if compression != Compression::None {
        let plain = bytes[..len].to_vec();
        let plain = RecordBatch::decode(&plain).unwrap();
        len = plain.compress_into(Stock(compression), &mut bytes).unwrap();
    }
    bytes.truncate(len);
    bytes
}

/// Compresses with the usual crate for gzip or LZ4.
struct Stock(Compression);

impl Compress for Stock {
    fn compression(&self) -> Compression {
        self.0
    }

    fn compress(&mut self, input: &[u8], output: &mut [u8]) -> kafka_codec::Result<usize> {
        let room = output.len();
        let rest = if self.0 == Compression::Gzip {
            let mut gzip = flate2::write::GzEncoder::new(output, flate2::Compression::default());
            gzip.write_all(input).unwrap();
            gzip.finish().unwrap()
        } else {
            let frame = FrameInfo::new().block_size(BlockSize::Max64KB);
            let mut lz4 = FrameEncoder::with_frame_info(frame, output);
            lz4.write_all(input).unwrap();
            lz4.finish().unwrap()
        };
        Ok(room - rest.len())
    }
}

type Metadata<'a, Id> = (i32, Vec<Broker<'a>>, &'a str, i32, Vec<Topic<'a, Id>>);
type Broker<'a> = (i32, &'a str, i32, &'a str);
type Topic<'a, Id> = (i16, &'a str, Id, bool, Vec<Partition>, i32);
type Partition = (i16, i32, i32, i32, Vec<i32>, Vec<i32>, Vec<i32>);

/// Returns the values of a response in postcard's format.
pub(crate) fn postcard(response: &MetadataResponse<'_>) -> Vec<u8> {
    postcard::to_allocvec(&metadata::<Vec<u8>>(response)).unwrap()
}

/// Returns the values of a response as CBOR.
pub(crate) fn cbor(response: &MetadataResponse<'_>) -> Vec<u8> {
    minicbor::to_vec(metadata::<ByteVec>(response)).unwrap()
}

fn metadata<'a, Id: From<Vec<u8>>>(from: &MetadataResponse<'a>) -> Metadata<'a, Id> {
    let brokers = from
        .brokers
        .iter()
        .map(|broker| (broker.node_id, broker.host, broker.port, broker.rack.unwrap()));
    let topics = from.topics.iter().map(topic).collect();
    (from.throttle_time_ms, brokers.collect(), from.cluster_id.unwrap(), from.controller_id, topics)
}

fn topic<Id: From<Vec<u8>>>(from: MetadataResponseTopic<'_>) -> Topic<'_, Id> {
    let id = from.topic_id.0.to_vec().into();
    let partitions = from.partitions.iter().map(partition).collect();
    let operations = from.topic_authorized_operations;
    (from.error_code, from.name.unwrap(), id, from.is_internal, partitions, operations)
}

fn partition(from: MetadataResponsePartition<'_>) -> Partition {
    let lists = [from.replica_nodes, from.isr_nodes, from.offline_replicas];
    let [all, isr, offline] = lists.map(|list| list.iter().collect());
    (from.error_code, from.partition_index, from.leader_id, from.leader_epoch, all, isr, offline)
}
