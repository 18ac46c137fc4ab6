//! What the bytes in messages contain: text, records, and other messages.

use super::tree::{assert_tiles, row};
use super::{message, unhex};
use kafka_codec::api::data::consumer_protocol_assignment::{
    ConsumerProtocolAssignment, TopicPartition,
};
use kafka_codec::api::data::consumer_protocol_subscription::ConsumerProtocolSubscription;
use kafka_codec::api::data::group_metadata::GroupMetadataKey;
use kafka_codec::api::data::offset_commit::{OffsetCommitKey, OffsetCommitValue};
use kafka_codec::api::join_group::{JoinGroupRequest, JoinGroupRequestProtocol};
use kafka_codec::api::produce::{PartitionProduceData, ProduceRequest, TopicProduceData};
use kafka_codec::api::sync_group::SyncGroupResponse;
use kafka_codec::inspect::{Framing, Json, Subject, Tree};
use kafka_codec::record::{Batch, BatchOptions, Record, encode_batch};
use kafka_codec::{Message, Records};
use serde_json::{Value, json};
use std::fmt;

/// Returns a message after its version, as consumers write it.
fn versioned<'a, M: Message<'a>>(version: i16, message: &M) -> Vec<u8> {
    let mut buffer = [0; 200];
    let len = message.encode(version, &mut buffer).expect("a body");
    [&version.to_be_bytes()[..], &buffer[..len]].concat()
}

fn unpack(
    batch: &Batch<'_>,
    then: &mut dyn FnMut(kafka_codec::Result<&[u8]>) -> fmt::Result,
) -> fmt::Result {
    let mut buffer = vec![0xa5; 1 << 16];
    let len = batch.decompress(&mut buffer);
    then(len.map(|len| &buffer[..len]))
}

/// Returns the tree and the JSON of a body.
fn shown<'a, M: Message<'a>>(version: i16, message: &M) -> (String, Value) {
    let (mut buffer, schema) = ([0; 1_000], M::SCHEMA);
    let len = message.encode(version, &mut buffer).expect("a body");
    let subject = Subject::new(&schema, version, Framing::Body, &buffer[..len]).expect("a subject");
    let tree = Tree::new(subject).to_string();
    assert_tiles(&tree, len);
    let json = Json::new(subject).unpacked(unpack).to_string();
    (tree, serde_json::from_str(&json).expect(&json))
}

#[test]
fn subscriptions_are_shown_in_join_group() {
    for version in 0..=3 {
        let topics = ["orders", "payments"];
        let subscription =
            ConsumerProtocolSubscription { topics: (&topics).into(), ..Default::default() };
        let metadata = versioned(version, &subscription);
        let protocols =
            [JoinGroupRequestProtocol { name: "range", metadata: &metadata, ..Default::default() }];
        let request = JoinGroupRequest { protocols: (&protocols).into(), ..Default::default() };
        for outer in [1, 9] {
            let (tree, json) = shown(outer, &request);
            assert!(row(&tree, "string[1]").contains("= \"payments\""), "{tree}");
            let inner = &json["protocols"][0]["metadata"];
            assert_eq!(inner["message"], "ConsumerProtocolSubscription");
            assert_eq!(
                (&inner["version"], &inner["body"]["topics"]),
                (&json!(version), &json!(topics))
            );
        }
    }
}

#[test]
fn assignments_are_shown_in_sync_group() {
    let partitions =
        [TopicPartition { topic: "t", partitions: (&[4, 5]).into(), ..Default::default() }];
    let assignment = ConsumerProtocolAssignment {
        assigned_partitions: (&partitions).into(),
        ..Default::default()
    };
    let assignment = versioned(0, &assignment);
    let (tree, json) =
        shown(5, &SyncGroupResponse { assignment: &assignment, ..Default::default() });
    assert!(tree.contains("+-- ConsumerProtocolAssignment"), "{tree}");
    let partitions = &json["assignment"]["body"]["assignedPartitions"][0]["partitions"];
    assert_eq!(*partitions, json!([4, 5]));

    // What is not exactly an assignment stays as it is.
    for other in [&assignment[..assignment.len() - 1], b"connect", b"\0\x09", b""] {
        let response = SyncGroupResponse { assignment: other, ..Default::default() };
        let (tree, json) = shown(5, &response);
        assert!(!tree.contains("+-- ConsumerProtocolAssignment"), "{tree}");
        assert!(json["assignment"].is_string(), "{json}");
    }
}

#[test]
fn every_batch_has_its_records_in_json() {
    for line in include_str!("../../data/batches.jsonl").lines() {
        let line: Value = serde_json::from_str(line).expect("JSON");
        let bytes = unhex(line["hex"].as_str().expect("hex"));
        // The records of a Produce request in version 2 take the rest of the message, after a classic length.
        let mut body =
            unhex("0001000000010000000100016100000001 00000000".replace(' ', "").as_str());
        body.extend((bytes.len() as u32).to_be_bytes());
        body.extend(&bytes);
        let subject = Subject::new(message("ProduceRequest"), 2, Framing::Body, &body);
        let json = Json::new(subject.expect("a subject")).unpacked(unpack).to_string();
        let json: Value = serde_json::from_str(&json).expect(&json);
        let records = json["topicData"][0]["partitionData"][0]["records"].as_array().expect("all");
        assert!(!records.is_empty());
        let tree = Tree::of_batches(&bytes).unpacked(unpack).to_string();
        let keys = records.iter().filter(|record| record.get("offset").is_some()).count();
        let in_tree = tree.matches("+-- Record[").count();
        assert!(keys >= in_tree, "{json}\n{tree}");
        let begun = records
            .iter()
            .filter(|record| record.get("offset").is_none_or(|_| record.get("batch").is_some()));
        assert!(begun.count() >= line["kinds"].as_array().expect("kinds").len(), "{json}");
    }
}

#[test]
fn records_of_coordinators_are_shown() {
    let key = versioned(
        1,
        &OffsetCommitKey { group: "g", topic: "t", partition: 3, ..Default::default() },
    );
    let value = versioned(4, &OffsetCommitValue { offset: 42, ..Default::default() });
    let tombstone = versioned(2, &GroupMetadataKey { group: "gone", ..Default::default() });
    let record = |key, value| Record { key: Some(key), value, ..Default::default() };
    let records = [
        record(&key[..], Some(&value[..])),
        record(&tombstone, None),
        // These are like the keys of coordinators, but their values are not.
        record(&key, Some(b"42")),
        record(b"\0\x02\0\0", None),
    ];
    let mut batch = [0; 500];
    let len = encode_batch(BatchOptions::default(), records, &mut batch).expect("a batch");
    let tree = Tree::of_batches(&batch[..len]).to_string();
    assert_tiles(&tree, len);
    assert_eq!(tree.matches("+-- OffsetCommitValue ").count(), 1, "{tree}");
    assert_eq!(tree.matches("+-- GroupMetadataKey ").count(), 1, "{tree}");
    assert!(row(&tree, "Partition").contains("= 3 "), "{tree}");

    let partitions =
        [PartitionProduceData { records: Some(Records(&batch[..len])), ..Default::default() }];
    let topics = [TopicProduceData { partition_data: (&partitions).into(), ..Default::default() }];
    let request = ProduceRequest { topic_data: (&topics).into(), ..Default::default() };
    let (_, json) = shown(9, &request);
    let records = &json["topicData"][0]["partitionData"][0]["records"];
    assert_eq!(records[0]["key"]["message"], "OffsetCommitKey");
    assert_eq!(records[0]["value"]["body"]["offset"], 42);
    assert_eq!(records[1]["key"]["body"]["group"], "gone");
    assert_eq!((&records[1]["value"], &records[2]["value"]), (&Value::Null, &json!("42")));
    assert!(records[3]["key"]["base64"].is_string(), "{json}");
}
