//! The command `pcap` on messages that have only the id of their topic, before the capture tells its name.

use super::wire::{self, Connection, Format};
use super::{request, response, talk};
use kafka_codec::api::fetch::{FetchRequest, FetchResponse, FetchTopic};
use kafka_codec::api::metadata::{MetadataRequest, MetadataResponse, MetadataResponseTopic};
use kafka_codec::api::produce::ProduceResponse;
use kafka_codec::record::{Compress as _, Compression};
use kafka_codec::{Array, Uuid};
use std::fs::{self, File};
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

const ORDERS: Uuid = Uuid([0xfb; 16]);
const ORDERS_IN_BASE64: &str = "-_v7-_v7-_v7-_v7-_v7-w";

/// Returns a capture with: Produce for `orders` by name, Fetch for its id, Fetch for an id that stays unknown, Metadata with
/// the name and the id of `orders`, and Fetch for its id again.
fn capture(format: Format) -> Vec<u8> {
    let fetch = |id, topic_id| {
        let topics = [FetchTopic { topic_id, ..Default::default() }];
        let fetch = FetchRequest { topics: Array::Items(&topics), ..Default::default() };
        (request(16, id, &fetch), response(16, id, &FetchResponse::default()))
    };
    let topics =
        [MetadataResponseTopic { name: Some("orders"), topic_id: ORDERS, ..Default::default() }];
    let metadata = MetadataResponse { topics: Array::Items(&topics), ..Default::default() };
    let batch = kafka_codec_cli::records::parse(&[serde_json::json!({})]).unwrap();
    let session = [
        (super::produce(0, -1, &batch), response(9, 0, &ProduceResponse::default())),
        fetch(1, ORDERS),
        fetch(2, Uuid([7; 16])),
        (request(12, 3, &MetadataRequest::default()), response(12, 3, &metadata)),
        fetch(4, ORDERS),
    ];
    let mut connection = Connection::open("10.0.0.1:50000", "10.0.0.2:9092", [0; 2]);
    talk(&mut connection, &session, 1_000);
    wire::capture(&connection.segments, format)
}

fn save(name: &str, bytes: &[u8]) -> PathBuf {
    let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    fs::write(&path, bytes).unwrap();
    path
}

/// Runs `pcap`, and returns the correlation ids of the messages that fit `filter`, and standard error. A pipe gets `bytes`.
fn found(filter: &str, file: &Path, input: Stdio, bytes: &[u8]) -> (String, String) {
    let mut command = Command::new(env!("CARGO_BIN_EXE_kafka-codec"));
    command.args(["pcap", "--as", "json", "--filter", filter]).arg(file).stdin(input);
    let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    if let Some(mut pipe) = child.stdin.take() {
        pipe.write_all(bytes).unwrap();
    }
    let end = child.wait_with_output().unwrap();
    assert!(end.status.success());
    let messages =
        serde_json::Deserializer::from_slice(&end.stdout).into_iter::<serde_json::Value>();
    let ids = messages.map(|message| message.unwrap()["correlationId"].to_string());
    (ids.collect(), String::from_utf8(end.stderr).unwrap())
}

#[test]
fn a_file_tells_names_to_earlier_messages() {
    let plain = capture(Format::default());
    let mut packed = vec![0; plain.len()];
    let len = Compression::Gzip.compress(&plain, &mut packed).unwrap();
    let next = capture(Format { is_next_generation: true, ..Format::default() });
    for bytes in [&plain, &next, &packed[..len]] {
        let file = save("late", bytes);
        let redirected =
            found("topic=orders", Path::new("-"), File::open(&file).unwrap().into(), &[]);
        assert_eq!(redirected, found("topic=orders", &file, Stdio::null(), &[]));
        assert_eq!(redirected.0, "0011344");
        assert!(redirected.1.contains("left out 1 message "), "{}", redirected.1);
        assert!(redirected.1.contains("topic=BwcHBwcHBwcHBwcHBwcHBw"), "{}", redirected.1);
    }
}

#[test]
fn a_pipe_counts_the_messages_whose_topic_is_unknown() {
    let bytes = capture(Format::default());
    let (ids, warning) = found("topic=orders", Path::new("-"), Stdio::piped(), &bytes);
    assert_eq!(ids, "00344");
    assert!(
        warning.contains("left out 2 messages") && warning.contains(ORDERS_IN_BASE64),
        "{warning}"
    );
    for filter in ["topic=orders,api=Produce", "api=Produce"] {
        assert_eq!(
            found(filter, Path::new("-"), Stdio::piped(), &bytes),
            ("00".into(), String::new())
        );
    }
}

#[test]
fn a_filter_takes_an_id_in_both_forms() {
    let bytes = capture(Format::default());
    let file = save("by-id", &bytes);
    for filter in [format!("topic={ORDERS_IN_BASE64}"), format!("topic={ORDERS}")] {
        assert_eq!(found(&filter, &file, Stdio::null(), &[]), ("0011344".into(), String::new()));
        let piped = found(&filter, Path::new("-"), Stdio::piped(), &bytes);
        assert_eq!(piped, ("11344".into(), String::new()));
    }
}
