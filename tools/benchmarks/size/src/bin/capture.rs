//! Bounded capture of a Metadata response in pieces, four structures deep. Includes the event
//! decoder and the schema of the response.
#![no_std]
#![no_main]

use core::hint::black_box;
use kafka_codec::api::metadata::*;
use kafka_codec::capture::heapless::{String, Vec};
use kafka_codec::capture::{Capture, CaptureDecoder, TruncatedVec};
use size as _;

kafka_codec::capture! {
    struct Cluster: MetadataResponse {
        brokers: TruncatedVec<Node, 4>,
        controller_id: i32,
        topics: Vec<Topic, 2>,
    }
    struct Node: MetadataResponseBroker {
        node_id: i32,
        host: String<32>,
        port: i32,
    }
    struct Topic: MetadataResponseTopic {
        error_code: i16,
        name: Option<String<32>>,
        partitions: TruncatedVec<Partition, 8>,
    }
    struct Partition: MetadataResponsePartition {
        partition_index: i32,
        leader_id: i32,
        isr_nodes: TruncatedVec<i32, 3>,
    }
}

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    if let Ok(mut capturing) = Cluster::decoder(size::version(), black_box(64)) {
        while capturing.push(size::input()).is_ok() && !capturing.is_done() {}
        use_it(&capturing);
    }
}

fn use_it(capturing: &CaptureDecoder<Cluster>) {
    let Some(cluster) = capturing.captured() else { return };
    black_box(cluster.controller_id);
    for Node { node_id, host, port } in &cluster.brokers.kept {
        black_box((node_id, host.as_str(), port));
    }
    for Topic { error_code, name, partitions } in &cluster.topics {
        black_box((error_code, name.as_deref()));
        for Partition { partition_index, leader_id, isr_nodes } in &partitions.kept {
            black_box((partition_index, leader_id, isr_nodes.kept.as_slice()));
        }
    }
}
