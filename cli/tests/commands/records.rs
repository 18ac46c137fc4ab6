use super::{data, lines, run, text, unhex};
use serde_json::Value as Json;
use std::collections::BTreeSet;

const FORMS: [&str; 4] = ["tree", "json", "layout", "events"];

fn decode(form: &str, bytes: &[u8]) -> super::Run {
    run(&["decode", "--records", "--as", form], bytes)
}

#[test]
fn batches_decode_in_each_form() {
    for line in lines("batches.jsonl") {
        let bytes = unhex(text(&line, "hex"));
        for form in FORMS {
            let shown = decode(form, &bytes);
            assert_eq!((shown.code, &*shown.err), (Some(0), ""), "{line} {form}");
            assert!(!shown.out.contains("not understood"), "{}", shown.out);
        }
        let tree = decode("tree", &bytes).out;
        assert!(!tree.contains("(wrong"), "{tree}");
        let json: Json = serde_json::from_str(&decode("json", &bytes).out).expect("JSON");
        // A batch without records is an element too.
        let is_start = |json: &&Json| json["batch"].is_object() || json["base64"].is_string();
        let batches: Vec<_> = json.as_array().expect("all").iter().filter(is_start).collect();
        let kinds = line["kinds"].as_array().expect("kinds");
        assert_eq!(batches.len(), kinds.len(), "{json}");
        for (batch, kind) in batches.iter().zip(kinds).filter(|(json, _)| json["batch"].is_object())
        {
            let properties = &batch["batch"];
            let magic = properties["magic"].as_i64().unwrap_or(2);
            let codec = properties["compression"].as_str().unwrap_or("none");
            let said = format!("m{magic}/{codec}");
            assert!(kind.as_str().expect("a kind").starts_with(&said), "{kind} {said}");
        }
    }
}

#[test]
fn a_segment_of_a_broker_is_read() {
    let path = data("segment.log");
    let args = |form| ["decode", "--records", "--as", form, path.to_str().expect("UTF-8")];
    let json = run(&args("json"), b"");
    assert_eq!((json.code, &*json.err), (Some(0), ""));
    let json: Json = serde_json::from_str(&json.out).expect("JSON");
    let mut next = 0;
    for record in json.as_array().expect("records") {
        assert_eq!(record["offset"], next);
        next += 1;
    }
    assert!(next > 5);
    let tree = run(&args("tree"), b"").out;
    assert_eq!(tree.matches("+-- Record[").count(), next, "{tree}");
    let events = run(&args("events"), b"").out;
    assert_eq!(events.matches("end of record").count(), next, "{events}");
    let layout = run(&args("layout"), b"").out;
    let compressed = tree.matches("The records, compressed together").count();
    assert_eq!(layout.matches("decompressed from the batch at").count(), compressed);
    assert!(compressed > 0);
}

#[test]
fn a_segment_is_recognised_and_survives_json() {
    let path = data("segment.log");
    let path = path.to_str().expect("UTF-8");
    let with_option = run(&["decode", "--records", "--as", "json", path], b"");
    let json = run(&["decode", "--as", "json", path], b"").out;
    assert_eq!(json, with_option.out);
    let made = run(&["encode", "--records"], json.as_bytes());
    assert_eq!((made.code, &*made.err), (Some(0), ""));
    assert_eq!(run(&["decode", "--as", "json"], made.out.as_bytes()).out, json);
    // The first batch is not compressed, so its bytes are the same too.
    let len = 2_090;
    let bytes = std::fs::read(path).expect("a file");
    assert!(unhex(made.out.trim()).starts_with(&bytes[..len]));
    assert_eq!(run(&["encode", "--records"], b"{}").code, Some(1));
    assert_eq!(run(&["encode"], b"{}").code, Some(2));
}

#[test]
fn what_is_wrong_is_said_with_its_place() {
    let bytes = std::fs::read(data("segment.log")).expect("a file");
    for form in FORMS {
        let cut = decode(form, &bytes[..bytes.len() - 1]);
        assert_eq!(cut.code, Some(1));
        assert!(cut.err.starts_with("records, byte 0x"), "{}", cut.err);
    }
    let mut flipped = bytes.clone();
    flipped[70] ^= 1;
    let shown = decode("tree", &flipped);
    assert_eq!(
        (shown.code, &*shown.err),
        (Some(1), "records, byte 0x0011: record batch: checksum does not match\n")
    );
    assert!(shown.out.contains("(wrong: it is 0x"), "{}", shown.out);
    let mut magic = bytes;
    magic[16] = 3;
    let shown = decode("events", &magic);
    assert_eq!(shown.code, Some(1));
    assert!(shown.err.starts_with("records, byte 0x0010: "), "{}", shown.err);
    assert_eq!(run(&["decode", "--records", "--api", "3", "--version", "1"], b"").code, Some(2));
    assert_eq!(decode("json", b"").out, "[]\n");
}

#[test]
fn frames_show_their_batches() {
    let all = lines("captures.jsonl");
    let compressed = |line: &&Json| {
        line["api_key"] == 0 && line["batches"].as_array().is_some_and(|b| b[0] == "m2/gzip/idem")
    };
    let line = all.iter().find(compressed).expect("a request");
    for (form, has) in [
        ("tree", "+-- Record[0]"),
        ("layout", "decompressed from the batch at 0x"),
        ("events", "end of record"),
    ] {
        let shown = run(&["decode", "--as", form], text(line, "hex").as_bytes());
        assert_eq!((shown.code, &*shown.err), (Some(0), ""));
        assert!(shown.out.contains(has), "{}", shown.out);
    }
}

#[test]
fn records_of_coordinators_are_read() {
    let path = data("coordinators.log");
    let args = ["decode", "--records", "--as", "json", path.to_str().expect("UTF-8")];
    let json: Json = serde_json::from_str(&run(&args, b"").out).expect("JSON");
    let mut seen = BTreeSet::new();
    for record in json.as_array().expect("records") {
        assert!(record["key"]["message"].is_string(), "{record}");
        assert!(record["value"].is_null() || record["value"]["message"].is_string(), "{record}");
        seen.extend(record["value"]["message"].as_str().map(str::to_owned));
    }
    let expected = [
        "ConsumerGroupCurrentMemberAssignmentValue",
        "ConsumerGroupMemberMetadataValue",
        "ConsumerGroupMetadataValue",
        "ConsumerGroupTargetAssignmentMemberValue",
        "ConsumerGroupTargetAssignmentMetadataValue",
        "GroupMetadataValue",
        "OffsetCommitValue",
        "TransactionLogValue",
    ];
    assert_eq!(seen.iter().collect::<Vec<_>>(), expected);
}

#[test]
fn the_last_offset_of_a_compacted_batch_survives_json() {
    let encode = |json: &str| run(&["encode", "--records"], json.as_bytes());
    for codec in ["none", "lz4"] {
        let batch = format!(r#"{{"baseOffset": 3, "lastOffset": 9, "compression": "{codec}"}}"#);
        let made = encode(&format!(r#"[{{"offset": 5, "batch": {batch}}}, {{"offset": 7}}]"#));
        assert_eq!((made.code, &*made.err), (Some(0), ""));
        let bytes = unhex(made.out.trim());
        assert_eq!(
            kafka_codec::record::RecordBatch::decode(&bytes).expect("a batch").last_offset(),
            9
        );
        let json = decode("json", &bytes).out;
        assert!(json.contains("\"lastOffset\": 9"), "{json}");
        assert_eq!(encode(&json).out, made.out);
    }
    let whole = encode(r#"[{"offset": 5}]"#).out;
    assert!(!decode("json", whole.as_bytes()).out.contains("lastOffset"));
    for batch in [
        r#"{"lastOffset": 4}"#,
        r#"{"lastOffset": 3000000000}"#,
        r#"{"lastOffset": 9, "magic": 1}"#,
    ] {
        let refused = encode(&format!(r#"[{{"offset": 5, "batch": {batch}}}]"#));
        assert!(refused.code == Some(1) && refused.err.contains("lastOffset"), "{}", refused.err);
    }
}
