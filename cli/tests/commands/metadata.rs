//! The log `__cluster_metadata` and its snapshots.

use super::{data, lines, run, text, unhex};
use serde_json::{Value as Json, json};

const FILES: [&str; 3] = ["metadata.log", "metadata.checkpoint", "bootstrap.checkpoint"];
const FORMS: [&str; 5] = ["tree", "json", "kafka-json", "layout", "events"];

fn read(name: &str) -> Vec<u8> {
    std::fs::read(data(name)).expect("a file")
}

/// Returns the output of a command that succeeds.
fn output(args: &[&str], input: &[u8]) -> String {
    let shown = run(args, input);
    assert_eq!((shown.code, &*shown.err), (Some(0), ""), "{args:?}");
    shown.out
}

fn json_of(bytes: &[u8]) -> Json {
    let json = output(&["decode", "--as", "json", "--show-secrets"], bytes);
    serde_json::from_str(&json).expect("JSON")
}

fn encode(json: &Json) -> Vec<u8> {
    unhex(output(&["encode", "--records"], json.to_string().as_bytes()).trim())
}

/// Returns the values as Kafka's classes read them, in the form of `decode`.
fn values_of_java() -> Vec<Json> {
    let value = |line: &Json| json!({"message": line["message"], "version": line["version"], "body": line["body"]});
    lines("metadata.jsonl").iter().map(value).collect()
}

#[test]
fn records_are_read_as_java_reads_them() {
    let (of_java, mut control) = (values_of_java(), Vec::new());
    for name in FILES {
        let bytes = read(name);
        let json = json_of(&bytes);
        let [tree, events] =
            ["tree", "events"].map(|form| output(&["decode", "--as", form], &bytes));
        for record in json.as_array().expect("records") {
            let message = text(&record["value"], "message");
            assert!(tree.contains(&format!("+-- {message} ")), "{message}\n{tree}");
            assert!(events.contains(&format!(" value {message} v")), "{message}\n{events}");
            match record["key"] {
                Json::Null => assert!(of_java.contains(&record["value"]), "{record}"),
                _ => control.push(message.to_owned()),
            }
        }
    }
    control.sort();
    control.dedup();
    let expected = [
        "KRaftVersionRecord",
        "LeaderChangeMessage",
        "SnapshotFooterRecord",
        "SnapshotHeaderRecord",
        "VotersRecord",
    ];
    assert_eq!(control, expected);
}

#[test]
fn logs_survive_json() {
    for name in FILES {
        let bytes = read(name);
        assert_eq!(encode(&json_of(&bytes)), bytes, "{name}");
    }
}

#[test]
fn every_type_is_encoded_as_java_encodes_it() {
    let lines = lines("metadata.jsonl");
    let bytes = encode(&values_of_java().iter().map(|value| json!({"value": value})).collect());
    let mut rest = &bytes[..];
    for line in &lines {
        let value = unhex(text(line, "hex"));
        let at = rest.windows(value.len()).position(|bytes| bytes == value);
        rest = &rest[at.unwrap_or_else(|| panic!("{line}")) + value.len()..];
    }
}

#[test]
fn unknown_tagged_fields_survive_json() {
    let tags = json!([{"tag": 9, "hex": "0a"}, {"tag": 10_000, "hex": ""}]);
    let entity = json!([{"entityType": "user", "entityName": null, "unknownTags": tags}]);
    let body =
        json!({"entity": entity, "key": "k", "value": 0.5, "remove": false, "unknownTags": tags});
    let value = json!({"message": "ClientQuotaRecord", "version": 0, "body": body});
    assert_eq!(json_of(&encode(&json!([{"value": value}])))[0]["value"], value);
}

#[test]
fn a_control_record_has_one_version() {
    let value = json!({"message": "SnapshotFooterRecord", "version": 0, "body": {"version": 1}});
    let refused = run(&["encode", "--records"], json!([{"value": value}]).to_string().as_bytes());
    assert_eq!(refused.code, Some(1));
    assert!(refused.err.contains("has to be 0 too"), "{}", refused.err);
}

#[test]
fn secrets_are_masked_in_logs_and_responses() {
    let log = read("metadata.log");
    let partitions = json!([{"records": json_of(&log)}]);
    let fetch =
        json!({"responses": [{"topicId": "AAAAAAAAAAAAAAAAAAAAAQ", "partitions": partitions}]});
    let response = ["--response", "--version", "17"];
    let frame =
        output(&[&["encode", "Fetch"], &response[..]].concat(), fetch.to_string().as_bytes());
    let response = [&["--api", "Fetch"], &response[..]].concat();
    for (options, input) in [(&[][..], &log[..]), (&response, frame.as_bytes())] {
        for form in FORMS {
            let args = [&["decode", "--as", form], options].concat();
            let masked = output(&args, input);
            assert!(masked.contains("**") && !masked.contains("key-secret"), "{masked}");
            let shown = output(&[&args[..], &["--show-secrets"]].concat(), input);
            assert!(!shown.contains("**"), "{shown}");
            if !matches!(form, "layout" | "kafka-json") {
                assert!(shown.contains("key-secret") && masked.contains("86400000"), "{form}");
            }
        }
    }
}

#[test]
fn masked_json_is_not_encoded() {
    let mut damaged = read("metadata.log");
    let at = damaged.windows(10).position(|bytes| bytes == b"key-secret").expect("a password");
    damaged[at] ^= 1;
    let json: Json =
        serde_json::from_str(&run(&["decode", "--as", "json"], &damaged).out).expect("JSON");
    let records = json.as_array().expect("records").iter();
    let masked: Vec<_> = records.filter(|record| record.to_string().contains("***")).collect();
    // Two credentials, and the damaged batch.
    assert_eq!((masked.len(), masked[2]), (3, &json!({"base64": "***"})));
    for record in masked {
        let refused = run(&["encode", "--records"], json!([record]).to_string().as_bytes());
        assert_eq!((refused.code, &*refused.out), (Some(1), ""));
        assert!(refused.err.contains("--show-secrets"), "{}", refused.err);
    }
}

#[test]
fn records_are_found_by_name() {
    let page = output(&["show", "topic-record"], b"");
    assert!(
        page.starts_with("TopicRecord\n") && page.contains("2, in __cluster_metadata"),
        "{page}"
    );
    assert!(run(&["show", "TopicRecrd"], b"").err.contains("did you mean TopicRecord"));
    let args = ["decode", "--body", "UnregisterControllerRecord", "--version", "0", "--as", "json"];
    assert!(output(&args, b"0000000700").contains("\"controllerId\": 7"));
}
