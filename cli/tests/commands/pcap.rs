//! `pcap` on a capture of a real client.

use super::{data, run, text};
use serde_json::Value as Json;

fn capture() -> String {
    data("librdkafka.pcap").to_string_lossy().into_owned()
}

#[test]
fn each_message_has_a_line() {
    let run = run(&["pcap", &capture()], b"");
    assert_eq!((run.code, run.err.as_str()), (Some(0), ""));
    let (lines, summary) = run.out.split_once("\n\n").expect("a summary");
    let messages = lines.lines().filter(|line| !line.contains(" ! closed by the client"));
    assert_eq!(messages.count(), 106);
    assert_eq!(lines.lines().filter(|line| line.contains(" < ")).count(), 53);
    assert!(lines.contains("< Produce v10 NOT_LEADER_OR_FOLLOWER pcap-0\n"), "{lines}");
    assert!(lines.contains("< Fetch v16 pcap-0@0 50 records, 1.6 kB, zstd\n"), "{lines}");
    assert!(summary.starts_with("Requests: 53, responses: 53, connections: 15"), "{summary}");
    assert!(summary.contains("\nOffsetCommit           2 "), "{summary}");
    assert!(summary.contains("\nGroup pcap-g\n"), "{summary}");
    assert!(!summary.contains("Signs of trouble"), "{summary}");
    for line in [
        "      22 ck-producer 127.0.0.1 127.0.0.1:29092 writes pcap\n",
        "     1 18:42:34.446 Produce NOT_LEADER_OR_FOLLOWER pcap\n",
        "no errors, with their number\n     1 JoinGroup MEMBER_ID_REQUIRED\n",
    ] {
        assert!(summary.contains(line), "{summary}");
    }
}

#[test]
fn standard_input_gives_the_same() {
    let bytes = std::fs::read(data("librdkafka.pcap")).expect("a file");
    assert_eq!(run(&["pcap", "-"], &bytes).out, run(&["pcap", &capture()], b"").out);
    let cut = run(&["pcap", "-"], &bytes[..bytes.len() - 100]);
    assert_eq!(cut.err, "The capture ends within a packet.\n");
    let damaged = run(&["pcap", "-"], &[&bytes[..10_000], &[0xff; 100]].concat());
    assert!(damaged.out.contains("ApiVersions") && damaged.code == Some(1), "{}", damaged.err);
}

#[test]
fn json_has_all_fields() {
    let run = run(&["pcap", "--as", "json", &capture()], b"");
    let messages: Vec<Json> =
        run.out.lines().map(|line| serde_json::from_str(line).expect("an object")).collect();
    assert_eq!(messages.len(), 106);
    for message in &messages {
        let is_request = text(message, "direction") == "request";
        assert_eq!(message["latencyMs"].is_null(), is_request, "{message}");
        assert!(message["body"].is_object() && message["fault"].is_null(), "{message}");
    }
    let join = messages.iter().find(|message| message["api"] == "JoinGroup").expect("a message");
    assert_eq!(join["time"], "2026-11-30T18:42:34.734767Z");
    assert_eq!(
        (&join["apiKey"], &join["version"], &join["correlationId"]),
        (&11.into(), &5.into(), &3.into())
    );
    assert_eq!((&join["size"], &join["client"]), (&134.into(), &"ck-consumer".into()));
    assert_eq!(
        (&join["address"], &join["broker"]),
        (&"127.0.0.1:53868".into(), &"127.0.0.1:29092".into())
    );
    assert_eq!(join["body"]["groupId"], "pcap-g");
}

#[test]
fn filters_choose_messages() {
    let capture = capture();
    let count = |filters: &[&str]| {
        let args = [&["pcap", "--as", "json", &capture], filters].concat();
        run(&args, b"").out.lines().count()
    };
    assert_eq!(count(&["--filter", "api=Produce,1"]), 18);
    assert_eq!(count(&["--filter", "api=produce", "--errors"]), 1);
    assert_eq!(count(&["--filter", "client=#15", "--filter", "api=Heartbeat"]), 2);
    assert_eq!(count(&["--filter", "client=#15,api=Heartbeat,LeaveGroup"]), 4);
    assert_eq!(count(&["--filter", "client=#14,api=Heartbeat"]), 0);
    assert_eq!(count(&["--filter", "client=127.0.0.1:53718"]), 4);
    assert_eq!(count(&["--filter", "topic=pcap-b"]), 2);
    let args = ["pcap", "--as", "summary", "--filter", "api=LeaveGroup", &capture];
    let summary = run(&args, b"").out;
    assert!(summary.starts_with("Requests: 1, responses: 1, connections: 1,\n"), "{summary}");
    // The history of a group needs all messages, since heartbeats end silence.
    let rebalance = data("rebalance.pcap").to_string_lossy().into_owned();
    let history = |filters: &[&str]| {
        let out = run(&[&["pcap", "--as", "summary", &rebalance], filters].concat(), b"").out;
        out.split_once("Group payments\n").map(|(_, history)| history.to_owned())
    };
    let whole = history(&[]);
    assert!(whole.is_some());
    assert_eq!(history(&["--filter", "group=payments"]), whole);
    assert_eq!(history(&["--filter", "client=web-3,api=JoinGroup"]), whole);
    assert_eq!(history(&["--filter", "api=ApiVersions"]), None);
    // Responses belong to the group of their request.
    assert_eq!(count(&["--filter", "group=pcap-g", "--filter", "api=Heartbeat"]), 2);
    let none = run(&["pcap", "--filter", "client=nosuch", &capture], b"").out;
    assert_eq!(none, "No message fits the filter.\n");
    for filter in ["api=Prodduce", "api", "size=3", "client=a,size=3", "group=", "a,api=1"] {
        assert_eq!(run(&["pcap", &capture, "--filter", filter], b"").code, Some(2));
    }
}

#[test]
fn filters_keep_requests_and_responses_together() {
    let summary = |name: &str, filter: &str| {
        let capture = data(name).to_string_lossy().into_owned();
        run(&["pcap", "--filter", filter, &capture], b"").out
    };
    // A response without records does not name the topic.
    let of_topic = summary("librdkafka.pcap", "topic=pcap");
    assert!(of_topic.contains("< Fetch v16\n"), "{of_topic}");
    assert!(!of_topic.contains("Requests whose"), "{of_topic}");
    let of_api = summary("trouble.pcap", "api=ListOffsets");
    let closed = "! closed by the broker, 1 request has no response: ListOffsets v0\n";
    assert_eq!(of_api.matches(" ! ").count(), 1, "{of_api}");
    assert!(of_api.contains(closed), "{of_api}");
    assert!(of_api.contains("was closed before the response: 1\n"), "{of_api}");
}

#[test]
fn trouble_without_errors_is_explained() {
    let capture = data("trouble.pcap").to_string_lossy().into_owned();
    let shown = run(&["pcap", &capture], b"").out;
    assert_eq!(shown.matches(" > Produce v9 payments-1 1 record, 74 B, sent again\n").count(), 5);
    assert!(shown.contains(" ! the broker answers with TLS, "), "{shown}");
    let signs = "time of the last one\n\
        legacy-reader at 127.0.0.1\n\
        \x20    1 20:18:02.360 sends ListOffsets v0, which Kafka 4.4 does not accept\n\
        pay-producer at 127.0.0.1\n\
        \x20    5 20:16:37.406 sends records again: payments can have them twice\n\
        plain-to-tls at 127.0.0.1\n\
        \x20    1 20:32:10.592 uses no TLS, but 127.0.0.1:31921 does\n\
        tx-reader at 127.0.0.1\n\
        \x20    4 20:16:38.955 waits since 20:16:28.204 for an open transaction: tx-0@0\n\
        worker-a at 127.0.0.1\n\
        \x20    1 20:16:43.679 cannot commit (UNKNOWN_MEMBER_ID): orders can be read twice\n\n";
    assert!(shown.contains(signs), "{shown}");
}

#[test]
fn a_capture_without_messages_says_what_it_has() {
    let shown = run(&["pcap", "--port", "1", &capture()], b"").out;
    assert!(shown.starts_with("No messages of Kafka.\nPackets of TCP on other ports: "), "{shown}");
}
