//! The records of `__cluster_metadata`: their definitions, and when the inspector takes bytes for them.

use super::tree::assert_tiles;
use super::unhex;
use kafka_codec::api::cluster_metadata::{MetadataRecord, RECORD_TYPES};
use kafka_codec::api::fetch::{FetchResponse, FetchableTopicResponse, PartitionData};
use kafka_codec::api::fetch_snapshot::FetchSnapshotResponse;
use kafka_codec::api::fetch_snapshot::response::{PartitionSnapshot, TopicSnapshot};
use kafka_codec::inspect::{self, Framing, Json, Layout, Log, Part, Subject, Tree};
use kafka_codec::record::{BatchOptions, Record, encode_batch};
use kafka_codec::schema::StructSchema;
use kafka_codec::{ErrorKind, Message, Records, Uuid};
use serde_json::{Value, json};
use std::collections::{BTreeSet, HashSet};

const LOG: &[u8] = include_bytes!("../../data/metadata.log");
const NO_OP: &[u8] = b"\x01\x14\x00\x00";
const FEATURE: &[u8] = b"\x01\x0c\x00\x0egroup.version\x00\x01\x00";

/// Returns the values that Kafka's classes have read, each with its line.
fn values_of_java() -> impl Iterator<Item = (Vec<u8>, Value)> {
    include_str!("../../data/metadata.jsonl").lines().map(|line| {
        let line: Value = serde_json::from_str(line).expect("JSON");
        (unhex(line["hex"].as_str().expect("hex")), line)
    })
}

fn batch_of(options: BatchOptions, key: Option<&[u8]>, values: &[&[u8]]) -> Vec<u8> {
    let records =
        values.iter().map(|value| Record { key, value: Some(value), ..Default::default() });
    let mut batch = vec![0xa5; 1 << 12];
    let len = encode_batch(options, records, &mut batch).expect("a batch");
    batch[..len].to_vec()
}

fn batch(values: &[&[u8]]) -> Vec<u8> {
    batch_of(BatchOptions::default(), None, values)
}

fn log(bytes: &[u8]) -> Log<'_> {
    Log::new(bytes).with_metadata(RECORD_TYPES)
}

fn parsed(json: Json<'_>) -> Value {
    serde_json::from_str(&json.unpacked(|_, _| Ok(())).to_string()).expect("JSON")
}

/// Returns the name of the message in each value, or `-` if the value stays raw.
fn names(log: Log<'_>) -> Vec<String> {
    let json = parsed(Json::of_log(log));
    let name = |record: &Value| record["value"]["message"].as_str().unwrap_or("-").to_owned();
    json.as_array().expect("records").iter().map(name).collect()
}

#[test]
fn every_type_and_version_is_read_as_java_reads_it() {
    let mut seen = BTreeSet::new();
    for (value, line) in values_of_java() {
        let bytes = batch(&[&value, FEATURE]);
        let log = log(&bytes).with_secrets();
        let expected =
            json!({"message": line["message"], "version": line["version"], "body": line["body"]});
        assert_eq!(parsed(Json::of_log(log))[0]["value"], expected);
        assert_tiles(&Tree::of_log(log).to_string(), bytes.len());

        let typed = format!("{:?}", MetadataRecord::decode(&value).expect("a record"));
        let name = line["message"].as_str().expect("a name");
        assert!(
            typed.starts_with(&format!("{}({name} {{", name.trim_end_matches("Record"))),
            "{typed}"
        );
        for len in 0..value.len() {
            assert!(MetadataRecord::decode(&value[..len]).is_err(), "{line} {len}");
        }
        seen.insert((value[1], i16::from(value[2])));
    }
    let all = RECORD_TYPES.iter().flat_map(|(id, record)| record.versions.iter().map(|v| (*id, v)));
    assert_eq!(seen, all.collect());
}

#[test]
fn typed_records_tell_what_is_unknown_from_what_is_malformed() {
    let unknown =
        |record_type, version| MetadataRecord::Unknown { record_type, version, body: b"\0" };
    assert_eq!(MetadataRecord::decode(b"\x01\xf4\x03\x00\0"), Ok(unknown(500, 0)));
    assert_eq!(MetadataRecord::decode(b"\x01\x14\x01\0"), Ok(unknown(20, 1)));
    let error = MetadataRecord::decode(b"\x00\x14\x00\0").expect_err("frame version 0");
    assert_eq!((error.kind, error.offset), (ErrorKind::UnsupportedVersion { version: 0 }, 0));
    assert_eq!(MetadataRecord::decode(&FEATURE[..18]).expect_err("half a level").offset, 17);
}

#[test]
fn ids_of_structures_are_unique() {
    fn add(of: &'static StructSchema, all: &mut Vec<&'static StructSchema>) {
        all.push(of);
        of.fields().iter().filter_map(|field| of.child(field)).for_each(|child| add(child, all));
    }
    let (mut others, mut own) = (Vec::new(), Vec::new());
    inspect::messages().for_each(|message| add(message.body, &mut others));
    RECORD_TYPES.iter().for_each(|(_, record)| add(record.body, &mut own));
    let mut ids: HashSet<_> = others.iter().map(|of| of.field_id(0)).collect();
    for of in own {
        assert!(ids.insert(of.field_id(0)), "{}", of.name());
    }
}

#[test]
fn metadata_records_are_decoded_only_on_request() {
    let bytes = batch(&[FEATURE]);
    assert_eq!(names(log(&bytes)), ["FeatureLevelRecord"]);
    assert_eq!(names(Log::new(&bytes)), ["-"]);
}

#[test]
fn records_of_applications_stay_raw() {
    let idempotent = BatchOptions { producer_id: 7, ..BatchOptions::default() };
    for bytes in [
        batch(&[NO_OP]),
        batch(&[NO_OP, NO_OP]),
        // A counter, of which some values are valid records.
        batch(&[NO_OP, b"\x01\x15\0\0", b"\x01\x17\0\0", b"\x01\x18\0\0", b"\x01\x19\0\0"]),
        batch(&[FEATURE, b"one", b"two"]),
        batch(&[&[FEATURE, b"\0"].concat()]),
        batch_of(BatchOptions::default(), Some(b"key"), &[FEATURE]),
        batch_of(idempotent, None, &[FEATURE]),
    ] {
        let names = names(log(&bytes));
        assert!(!names.is_empty() && names.iter().all(|name| name == "-"), "{names:?}");
    }
    // The segments of an idle cluster have nothing else.
    assert_eq!(names(log(&batch(&[NO_OP]).repeat(3))), ["NoOpRecord"; 3]);
}

#[test]
fn unknown_types_and_versions_stay_raw() {
    let bytes =
        batch(&[b"\x01\x63\x00\0", b"\x01\x14\x01\0", b"\x01\xf4\x03\x00\0", FEATURE, NO_OP]);
    assert_eq!(names(log(&bytes)), ["-", "-", "-", "FeatureLevelRecord", "NoOpRecord"]);
}

#[test]
fn the_topic_decides_in_responses() {
    fn is_named<'a, M: Message<'a>>(version: i16, response: &M) -> bool {
        let (mut body, schema) = ([0xa5; 300], M::SCHEMA);
        let len = response.encode(version, &mut body).expect("a body");
        let subject =
            Subject::new(&schema, version, Framing::Body, &body[..len]).expect("a subject");
        assert!(!Tree::new(subject).to_string().contains("NoOpRecord"));
        let subject = subject.with_metadata(RECORD_TYPES);
        let (tree, json) = (Tree::new(subject).to_string(), parsed(Json::new(subject)).to_string());
        assert_tiles(&tree, len);
        assert_eq!(tree.contains("NoOpRecord"), json.contains("NoOpRecord"));
        tree.contains("NoOpRecord")
    }
    let bytes = batch(&[NO_OP]);
    for (name, id, expected) in [("__cluster_metadata", 1_u128, true), ("orders", 2, false)] {
        let partitions = [PartitionData { records: Some(Records(&bytes)), ..Default::default() }];
        let topics = [FetchableTopicResponse {
            topic: name,
            topic_id: Uuid(id.to_be_bytes()),
            partitions: (&partitions).into(),
            ..Default::default()
        }];
        let fetch = FetchResponse { responses: (&topics).into(), ..Default::default() };
        assert_eq!([is_named(12, &fetch), is_named(17, &fetch)], [expected; 2]);

        let partitions =
            [PartitionSnapshot { unaligned_records: Records(&bytes), ..Default::default() }];
        let topics =
            [TopicSnapshot { name, partitions: (&partitions).into(), ..Default::default() }];
        let snapshot = FetchSnapshotResponse { topics: (&topics).into(), ..Default::default() };
        assert_eq!(is_named(1, &snapshot), expected);
    }
}

#[test]
fn the_layout_masks_exactly_the_secrets() {
    let secrets = |log| {
        let (mut found, mut end) = (Vec::new(), 0);
        Layout::of_log(log).for_each(|range, part| {
            assert_eq!(std::mem::replace(&mut end, range.end), range.start);
            if part == Part::Secret {
                found.push(&LOG[range.start as usize..range.end as usize]);
            }
        });
        assert_eq!(end as usize, LOG.len());
        found
    };
    let mut expected: Vec<&[u8]> = Vec::new();
    let values: Vec<_> = values_of_java().map(|(value, _)| value).collect();
    for value in values.iter().filter(|value| LOG.windows(value.len()).any(|bytes| bytes == *value))
    {
        if let Ok(MetadataRecord::UserScramCredential(user)) = MetadataRecord::decode(value) {
            expected.extend([user.salt, user.stored_key, user.server_key]);
        }
    }
    expected.push(b"key-secret");
    assert_eq!(secrets(log(LOG)), expected);
    assert_eq!(expected.len(), 7);
    assert!(secrets(log(LOG).with_secrets()).is_empty());
}

#[test]
fn damaged_records_are_covered_by_the_layout_and_the_json() {
    let password = b"\x01\x04\x00\x04\x021\x09password\x04pwd\x00";
    let bytes = batch(&[FEATURE, password, NO_OP]);
    for (at, flip) in (0..bytes.len()).flat_map(|at| [(at, 1), (at, 0x80)]) {
        let mut damaged = bytes.clone();
        damaged[at] ^= flip;
        let (log, mut end) = (log(&damaged), 0);
        Layout::of_log(log)
            .for_each(|range, _| assert_eq!(std::mem::replace(&mut end, range.end), range.start));
        assert_eq!(end as usize, bytes.len());
        // The JSON has a batch with a wrong checksum in base64, which would reveal what the tree masks.
        let is_masked = Tree::of_log(log).to_string().contains("***");
        assert_eq!(parsed(Json::of_log(log)).to_string().contains("***"), is_masked, "{at}");
    }
}
