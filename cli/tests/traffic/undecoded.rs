//! Each form of output says what could not be read.

use super::newer::{call, next_api, next_version, open};
use super::wire::{self, BROKER, Format};
use super::{response, session, talk};
use kafka_codec::api::heartbeat::HeartbeatResponse;
use kafka_codec_cli::viewer::Viewer;
use std::io::Write as _;
use std::process::{Command, Stdio};

/// Returns the standard output and the standard error of `pcap`.
pub(super) fn pcap(capture: &[u8], args: &[&str]) -> [String; 2] {
    let mut command = Command::new(env!("CARGO_BIN_EXE_kafka-codec"));
    command.args(["pcap", "-"]).args(args);
    let mut child = command
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    child.stdin.take().unwrap().write_all(capture).unwrap();
    let output = child.wait_with_output().unwrap();
    assert!(output.status.success());
    [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).unwrap())
}

/// Checks that all forms of output contain `text`, with any filter.
pub(super) fn assert_reported(capture: &[u8], args: &[&str], text: &str) {
    let choices: [&[&str]; 5] =
        [&[], &["--errors"], &["--filter=topic=a"], &["--filter=group=a"], &["--filter=api=0"]];
    for form in ["lines", "tree", "summary", "json"] {
        for choice in choices {
            let [out, err] = pcap(capture, &[&["--as", form], choice, args].concat());
            let report = if form == "json" { err } else { out };
            assert!(report.contains(text), "{form} {choice:?}\n{report}");
        }
    }
}

/// Returns a capture without the handshake. It has one known request, and three that are too new.
fn newer() -> Vec<u8> {
    let new = [(next_version(), 1), (next_version(), 2), (next_api(), 3)];
    let mut connection = open();
    talk(&mut connection, &new.map(|(api, id)| call(api, id, Some("me"), 10)), 1_400);
    talk(&mut connection, &session()[..1], 1_400);
    wire::capture(&connection.segments[3..], Format::default())
}

#[test]
fn newer_messages_are_counted() {
    let ([_, version], [key, _]) = (next_version(), next_api());
    let text = format!(
        "Messages that could not be read: 6. Errors in them are unknown, and filters can miss them.\n\
        \x20    4 Produce v{version} (requests: 2, responses: 2): unknown version, newer than this program\n\
        \x20    2 {key} v0 (requests: 1, responses: 1): unknown API, newer than this program\n"
    );
    assert_reported(&newer(), &[], &text);
    let mut viewer = Viewer::new();
    let lines = viewer.capture(&newer()).unwrap();
    assert_eq!(lines.matches("<!\t").count(), 3, "{lines}");
    assert!(lines.lines().last().unwrap().contains(&text.replace('\n', " ")), "{lines}");
}

#[test]
fn a_response_that_cannot_be_read_is_listed_with_the_errors() {
    let [out, _] = pcap(&newer(), &["--errors"]);
    let (lines, _) = out.split_once("\n\n").unwrap();
    assert_eq!(lines.lines().count(), 3, "{out}");
    assert_eq!(lines.matches(" (not read: unknown version)").count(), 2, "{out}");
    let [out, _] = pcap(&newer(), &["--errors", "--as=json"]);
    assert_eq!(out.matches(r#""fault":"not read: unknown "#).count(), 3, "{out}");
}

#[test]
fn a_filter_can_name_an_unknown_key() {
    let [out, _] = pcap(&newer(), &["--as=json", &format!("--filter=api={}", next_api()[0])]);
    assert_eq!(out.lines().count(), 2, "{out}");
}

#[test]
fn incomplete_and_malformed_messages_are_counted() {
    let mut session = session();
    // The number of tagged fields at the end of the response is too high.
    *session[0].1.last_mut().unwrap() = 9;
    let mut connection = open();
    talk(&mut connection, &session[..2], 1_400);
    let capture =
        wire::capture(&connection.segments, Format { snap_len: 200, ..Format::default() });
    let text = "     1 Produce v9 (requests: 1, responses: 0): incomplete\n\
        \x20    1 Heartbeat v4 (requests: 0, responses: 1): malformed\n";
    assert_reported(&capture, &[], text);
}

#[test]
fn responses_without_their_requests_are_counted() {
    let mut connection = open();
    connection.send(BROKER, &response(4, 7, &HeartbeatResponse::default()), 1_400);
    let text = "Responses that could not be read, since the capture lacks a part of them or their requests: 16 B.\n";
    let capture =
        |connection: &wire::Connection| wire::capture(&connection.segments[3..], Format::default());
    assert_reported(&capture(&connection), &["--port=9092"], text);
    talk(&mut connection, &session()[..1], 1_400);
    assert_reported(&capture(&connection), &[], text);
}
