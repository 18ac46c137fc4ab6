//! Rebuilds a cluster from a snapshot, without `kafka-edge`.

use crate::records::{COMMANDS, GROUP};
use crate::snapshot::{append, connect, empty_cluster, topic_id};
use base64ct::{Base64, Encoding};
use kafka_codec::api::consumer_group_heartbeat::ConsumerGroupHeartbeatRequest;
use kafka_codec::api::join_group::{JoinGroupRequest, JoinGroupRequestProtocol};
use kafka_codec::api::offset_commit::{
    OffsetCommitRequest, OffsetCommitRequestPartition, OffsetCommitRequestTopic,
};
use kafka_codec::api::sync_group::SyncGroupRequest;
use kafka_codec::record::RecordBatch;
use kafka_codec::{Array, Connection};
use kafka_sim::{Cluster, Stream};
use serde_json::Value;
use std::time::Duration;

/// Returns a cluster with the logs, the producer state and the group of a snapshot, `days` later.
pub(crate) fn restore(snapshot: &Value, days: i64) -> Cluster {
    let is_classic = snapshot["classic"].as_bool().unwrap();
    let cluster = empty_cluster(is_classic, days);
    cluster.advance(Duration::from_millis(snapshot["elapsed_ms"].as_u64().unwrap()));
    for (topic, partitions) in snapshot["logs"].as_object().unwrap() {
        for (partition, batches) in (0..).zip(partitions.as_array().unwrap()) {
            for batch in batches.as_array().unwrap() {
                let mut batch = Base64::decode_vec(batch.as_str().unwrap()).unwrap();
                let offset = RecordBatch::decode(&batch).unwrap().header().base_offset;
                // Producers send the base offset 0. The checksum does not cover it.
                batch[..8].fill(0);
                assert_eq!(append(&cluster, topic, partition, &batch), offset);
            }
        }
    }
    if let Some(member) = snapshot["member"].as_str() {
        connect(&cluster, |broker| {
            let epoch =
                if is_classic { join_classic(broker, member) } else { join(broker, member) };
            commit(broker, member, epoch, offsets(snapshot).unwrap());
        });
    }
    cluster
}

/// Returns the next offset to consume from each partition, if the device was a consumer.
pub(crate) fn offsets(snapshot: &Value) -> Option<[i64; 3]> {
    serde_json::from_value(snapshot["offsets"].clone()).unwrap()
}

/// Joins the group, and returns the member epoch.
fn join(broker: &mut Connection<'_, Stream>, member_id: &str) -> i32 {
    let request = ConsumerGroupHeartbeatRequest::join(GROUP, member_id, Array::Items(&[COMMANDS]));
    let response = broker.call(&request).unwrap();
    assert_eq!(response.error_code, 0);
    response.member_epoch
}

/// Joins the group with the classic protocol, and returns the generation.
fn join_classic(broker: &mut Connection<'_, Stream>, member_id: &str) -> i32 {
    // A ConsumerProtocolSubscription of version 0.
    let metadata = b"\0\0\0\0\0\x01\0\x08commands\xff\xff\xff\xff";
    let protocols = [JoinGroupRequestProtocol { name: "range", metadata, ..Default::default() }];
    let request = JoinGroupRequest::new(GROUP, (&protocols).into());
    // The coordinator chooses member ids, and `kafka-sim` numbers them. The unused ones expire.
    let ask = JoinGroupRequest { session_timeout_ms: 6_000, ..request };
    let is_offered = (0..1_000).any(|_| broker.call(&ask).unwrap().member_id == member_id);
    assert!(is_offered, "the coordinator never offers the id {member_id}");
    let join = JoinGroupRequest { member_id, session_timeout_ms: 45_000, ..request };
    let generation_id = broker.call(&join).unwrap().generation_id;
    let sync = SyncGroupRequest {
        group_id: GROUP,
        protocol_type: Some("consumer"),
        protocol_name: Some("range"),
        generation_id,
        member_id,
        ..Default::default()
    };
    assert_eq!(broker.call(&sync).unwrap().error_code, 0);
    generation_id
}

fn commit(broker: &mut Connection<'_, Stream>, member_id: &str, epoch: i32, offsets: [i64; 3]) {
    let partitions = [0, 1, 2].map(|partition_index| OffsetCommitRequestPartition {
        partition_index,
        committed_offset: offsets[partition_index as usize],
        ..Default::default()
    });
    let topics = [OffsetCommitRequestTopic {
        name: COMMANDS,
        topic_id: topic_id(broker, COMMANDS),
        partitions: (&partitions).into(),
        ..Default::default()
    }];
    let request = OffsetCommitRequest {
        group_id: GROUP,
        generation_id_or_member_epoch: epoch,
        member_id,
        topics: (&topics).into(),
        ..Default::default()
    };
    let topics = broker.call(&request).unwrap().topics;
    let errors: Vec<_> = topics
        .iter()
        .flat_map(|topic| topic.partitions)
        .map(|partition| partition.error_code)
        .collect();
    assert_eq!(errors, [0; 3]);
}
