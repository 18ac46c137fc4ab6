//! `call` refuses a request that lacks a required field, and fills in the fields whose default in Kafka does harm.

use super::call::{broker, now};
use super::{Run, run};
use base64ct::{Base64, Encoding as _};
use serde_json::{Value as Json, json};

fn call(address: &str, api: &str, version: u8, body: &Json) -> Run {
    run(&["call", address, api, "--version", &version.to_string(), &body.to_string()], b"")
}

/// Returns the paths of the fields for which a command has asked.
fn missing(shown: &Run) -> Vec<&str> {
    let advice = shown.err.lines().filter_map(|line| line.strip_prefix("help: set `"));
    advice.map(|advice| advice.split_once('`').expect("a field").0).collect()
}

#[test]
fn each_missing_field_has_one_line_with_its_advice() {
    let partitions = json!([{ "offset": 1 }, { "partitionIndex": 1 }, { "partitionIndex": 2 }]);
    let body = json!({ "topics": [{ "name": "a" }, { "name": "b", "partitions": partitions }] });
    let shown = call(&broker(&[]), "DeleteRecords", 2, &body);
    assert_eq!(
        shown.err.lines().skip(1).collect::<Vec<_>>(),
        [
            "help: set `topics[].partitions[].offset` to the first offset to keep: the default of 0 succeeds, but deletes nothing"
        ]
    );
}

#[test]
fn a_request_that_lacks_a_required_field_is_not_sent() {
    let address = broker(&[]);
    let shown = call(&address, "ApiVersions", 3, &json!({}));
    assert_eq!(missing(&shown), ["clientSoftwareName", "clientSoftwareVersion"]);
    assert_eq!((shown.code, &*shown.out), (Some(1), ""));
}

#[test]
fn fields_that_are_named_have_a_preset_or_are_not_in_the_version_are_not_missing() {
    let address = broker(&[]);
    for (api, version, body, expected) in [
        ("EndTxn", 3, json!({}), &["committed"][..]),
        ("EndTxn", 3, json!({ "committed": false }), &[]),
        ("SyncGroup", 5, json!({}), &["protocolType", "protocolName"]),
        ("SyncGroup", 5, json!({ "protocolType": null }), &["protocolName"]),
        ("SyncGroup", 4, json!({}), &[]),
        ("ApiVersions", 2, json!({}), &[]),
        ("DeleteTopics", 4, json!({}), &[]),
        ("OffsetFetch", 9, json!({ "groups": [{ "groupId": "g" }] }), &[]),
    ] {
        let shown = call(&address, api, version, &body);
        assert_eq!(missing(&shown), expected, "{api} {version}");
    }
    assert_eq!(run(&["call", &address, "ApiVersions"], b"").err, "");
}

#[test]
fn produce_without_acks_is_answered() {
    let shown = call(
        &broker(&[]),
        "Produce",
        9,
        &json!({ "topicData": [{ "name": "t", "partitionData": [{}] }] }),
    );
    assert!(shown.out.contains("errorCode"), "{}", shown.err);
}

/// Returns `true` if the broker has a topic.
fn exists(address: &str, topic: &str) -> bool {
    call(address, "Metadata", 12, &json!({})).out.contains(&format!("\"{topic}\""))
}

#[test]
fn metadata_creates_a_topic_only_on_request() {
    let address = broker(&[]);
    let typo = json!({ "topics": [{ "name": "typo" }] });
    let refusing = json!({ "topics": [{ "name": "typo" }], "allowAutoTopicCreation": false });
    for body in [&typo, &refusing] {
        let negotiated = run(&["call", &address, "Metadata", &body.to_string()], b"");
        for shown in [negotiated, call(&address, "Metadata", 4, body)] {
            assert!(shown.err.contains("UNKNOWN_TOPIC_OR_PARTITION"), "{}", shown.err);
            assert!(!shown.err.contains("warning"), "{}", shown.err);
        }
        for version in [0, 3] {
            let shown = call(&address, "Metadata", version, body);
            assert_eq!((shown.code, &*shown.out), (Some(1), ""));
            assert!(shown.err.contains("version 4 or newer"), "{}", shown.err);
        }
    }
    assert!(!exists(&address, "typo"));
    for version in [0, 3, 4, 12] {
        let name = format!("wanted-{version}");
        let body = json!({ "topics": [{ "name": name }], "allowAutoTopicCreation": true });
        assert_eq!(call(&address, "Metadata", version, &body).code, Some(0));
        assert!(exists(&address, &name), "{name}");
    }
}

#[test]
fn metadata_that_names_no_topic_is_sent_in_each_version() {
    let address = broker(&[]);
    let by_id = json!({ "topics": [{ "topicId": "AAAAAAAAAAAAAAAAAAAAAQ" }] });
    assert_eq!(call(&address, "Metadata", 12, &by_id).code, Some(0));
    for body in [json!({}), json!({ "topics": [] }), json!({ "allowAutoTopicCreation": false })] {
        for version in [0, 3, 4] {
            let shown = call(&address, "Metadata", version, &body);
            assert_eq!((shown.code, &*shown.err), (Some(0), ""), "{version} {body}");
        }
    }
}

/// Writes records to a new topic, and returns the timestamps that the broker has stored.
fn stored_timestamps(address: &str, name: &str, records: &Json) -> Vec<i64> {
    let topic = json!({ "name": name, "numPartitions": 1, "replicationFactor": 1 });
    call(address, "CreateTopics", 5, &json!({ "topics": [topic] }));
    let topic = json!({ "name": name, "partitionData": [{ "records": records }] });
    let produced = call(address, "Produce", 9, &json!({ "topicData": [topic] }));
    assert_eq!((produced.code, &*produced.err), (Some(0), ""), "{records}");
    let partition = json!({ "fetchOffset": 0, "partitionMaxBytes": 10_000 });
    let topic = json!({ "topic": name, "partitions": [partition] });
    let fetch = json!({ "maxWaitMs": 100, "maxBytes": 10_000, "topics": [topic] });
    let fetched: Json = serde_json::from_str(&call(address, "Fetch", 11, &fetch).out).unwrap();
    let records = fetched["responses"][0]["partitions"][0]["records"].as_array().unwrap();
    records.iter().map(|record| record["timestamp"].as_i64().unwrap()).collect()
}

#[test]
fn a_record_without_a_timestamp_gets_the_present_time() {
    let (address, start) = (broker(&[]), now() as i64);
    let encoded = kafka_codec_cli::records::parse(&[json!({}), json!({ "timestamp": 7 })]).unwrap();
    let encoded = Base64::encode_string(&encoded);
    let named = [-1, 0, 5].map(|timestamp| json!({ "timestamp": timestamp }));
    // `None` stands for the present time.
    let cases = [
        (json!([{ "value": "a" }, { "timestamp": null }]), &[None, None][..]),
        (json!([named[0], named[1], {}, named[2]]), &[Some(-1), Some(0), None, Some(5)]),
        (json!([{ "batch": { "compression": "gzip" } }, named[2]]), &[None, Some(5)]),
        (json!([{ "base64": encoded }]), &[Some(-1), Some(7)]),
        (json!(encoded), &[Some(-1), Some(7)]),
    ];
    for (index, (records, expected)) in cases.into_iter().enumerate() {
        let stored = stored_timestamps(&address, &format!("t{index}"), &records);
        let present = start..=now() as i64;
        let stored = stored.into_iter().map(|time| Some(time).filter(|it| !present.contains(it)));
        assert_eq!(stored.collect::<Vec<_>>(), expected, "{records}");
    }
}

#[test]
fn records_in_old_formats_and_other_bytes_are_left_to_the_broker() {
    let address = broker(&[]);
    let old = [0, 1].map(|magic| json!([{ "batch": { "magic": magic } }]));
    for records in old.into_iter().chain([json!("AAAA")]) {
        let topic = json!({ "name": "t", "partitionData": [{ "records": records }] });
        let shown = call(&address, "Produce", 9, &json!({ "topicData": [topic] }));
        assert!(shown.out.contains("errorCode") && !shown.err.contains("warning"), "{}", shown.err);
    }
}

#[test]
fn encode_fills_in_no_time() {
    let body = json!({ "topicData": [{ "partitionData": [{ "records": [{ "value": "a" }] }] }] });
    let encoded = run(&["encode", "Produce", "--version", "9"], body.to_string().as_bytes());
    let decoded = run(&["decode", "--as", "json"], encoded.out.as_bytes());
    assert!(decoded.out.contains("\"timestamp\": -1"), "{}{}", encoded.err, decoded.out);
}
