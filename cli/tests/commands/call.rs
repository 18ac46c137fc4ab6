//! The commands that talk to brokers, with a simulated one.

use super::run;
use kafka_codec::ApiKey;
use kafka_sim::{Settings, serve};
use serde_json::{Value as Json, json};
use std::io::{self, Write as _};
use std::net::{TcpListener, TcpStream};
use std::thread;
use std::time::{Duration, UNIX_EPOCH};
use test_support::refusals::malformed;

/// Starts a broker, and returns its address.
pub(super) fn broker(users: &[(&str, &str)]) -> String {
    // A child process of another test can hold the port for a moment after its listener is dropped. The broker then fails
    // to bind, although a connection is accepted.
    for _ in 0..10 {
        let free = TcpListener::bind("127.0.0.1:0").expect("a port");
        let port = free.local_addr().expect("an address").port();
        drop(free);
        let users =
            users.iter().map(|(name, password)| ((*name).into(), (*password).into())).collect();
        let broker = thread::spawn(move || {
            serve(Settings { brokers: 1, port, users, ..Settings::default() })
        });
        let address = format!("127.0.0.1:{port}");
        while !broker.is_finished() {
            if ask_for_versions(&address).is_ok() {
                return address;
            }
            thread::sleep(Duration::from_millis(10));
        }
    }
    panic!("the broker does not start");
}

/// Sends an ApiVersions request, and waits for the start of its response.
fn ask_for_versions(address: &str) -> io::Result<()> {
    let mut stream = TcpStream::connect(address)?;
    stream.set_read_timeout(Some(Duration::from_secs(5)))?;
    stream.write_all(b"\0\0\0\x0a\0\x12\0\0\0\0\0\0\xff\xff")?;
    io::Read::read_exact(&mut stream, &mut [0; 4])
}

/// Calls an API, and returns the body of the response.
fn call(address: &str, api: &str, version: &str, body: &Json) -> Json {
    let shown =
        run(&["call", address, api, "--version", version, "-"], body.to_string().as_bytes());
    assert_eq!((shown.code, &*shown.err), (Some(0), ""), "{api}");
    serde_json::from_str(&shown.out).expect("JSON")
}

/// Returns the present time, as the timestamp of a record.
pub(super) fn now() -> u64 {
    UNIX_EPOCH.elapsed().expect("a clock").as_millis() as u64
}

#[test]
fn records_go_to_a_broker_and_come_back() {
    let address = broker(&[]);
    let topics = json!({ "topics": [{ "name": "t", "numPartitions": 1, "replicationFactor": 1 }] });
    call(&address, "create-topics", "5", &topics);
    let shown = run(&["call", &address, "Metadata"], b"");
    assert!(shown.out.contains("\"name\": \"t\""), "{} {}", shown.out, shown.err);

    let records = json!([
        { "timestamp": now(), "key": "k", "value": "one" },
        { "timestamp": now(), "value": "two" },
    ]);
    let partition = json!({ "index": 0, "records": records });
    let topic = json!({ "name": "t", "partitionData": [partition] });
    let produced = call(
        &address,
        "Produce",
        "9",
        &json!({ "acks": -1, "timeoutMs": 1000, "topicData": [topic] }),
    );
    assert_eq!(produced["responses"][0]["partitionResponses"][0]["errorCode"], 0);

    let partition = json!({ "partition": 0, "fetchOffset": 0, "partitionMaxBytes": 10_000 });
    let topic = json!({ "topic": "t", "partitions": [partition] });
    let fetch = json!({ "maxWaitMs": 100, "maxBytes": 10_000, "topics": [topic] });
    let fetched = call(&address, "Fetch", "11", &fetch);
    let records = &fetched["responses"][0]["partitions"][0]["records"];
    assert_eq!(
        (&records[0]["key"], &records[1]["value"]),
        (&json!("k"), &json!("two")),
        "{fetched}"
    );
}

#[test]
fn the_version_is_the_newest_that_has_the_name_of_the_topic() {
    let address = broker(&[]);
    let topics = json!({ "topics": [{ "name": "t", "numPartitions": 1, "replicationFactor": 1 }] });
    call(&address, "CreateTopics", "5", &topics);
    let call = |api, body: Json| run(&["call", &address, api, "-"], body.to_string().as_bytes());

    let record = json!({ "timestamp": now(), "value": "x".repeat(9_000) });
    let topic = json!({ "name": "t", "partitionData": [{ "records": [record] }] });
    let shown = call("Produce", json!({ "acks": -1, "timeoutMs": 1000, "topicData": [topic] }));
    assert_eq!((shown.code, &*shown.err), (Some(0), ""));
    let topic = json!({ "topic": "t", "partitions": [{ "partitionMaxBytes": 10_000 }] });
    let shown = call("Fetch", json!({ "topics": [topic] }));
    assert!(shown.out.contains("xxx") && shown.err.is_empty(), "{}", shown.err);

    let shown =
        call("Fetch", json!({ "topics": [topic, { "topicId": "AAAAAAAAAAAAAAAAAAAAAQ" }] }));
    assert!(
        shown.code != Some(0) && shown.err.contains("both its name and its id"),
        "{}",
        shown.err
    );
    let shown = call("Fetch", json!({ "topic": [] }));
    assert!(shown.err.contains("has no field of this name"), "{}", shown.err);
}

#[test]
fn missing_lists_ask_for_everything() {
    let address = broker(&[]);
    let topics = json!({ "topics": [{ "name": "t", "numPartitions": 1, "replicationFactor": 1 }] });
    call(&address, "CreateTopics", "5", &topics);
    let partition = json!({ "partitionIndex": 0, "committedOffset": 7 });
    let topic = json!({ "name": "t", "partitions": [partition] });
    call(&address, "OffsetCommit", "8", &json!({ "groupId": "g", "topics": [topic] }));
    let old = call(&address, "OffsetFetch", "5", &json!({ "groupId": "g" }));
    assert_eq!(old["topics"][0]["partitions"][0]["committedOffset"], 7, "{old}");
    let new = call(&address, "OffsetFetch", "9", &json!({ "groups": [{ "groupId": "g" }] }));
    assert_eq!(new["groups"][0]["topics"], old["topics"], "{new}");
    let none = json!({ "groups": [{ "groupId": "g", "topics": [] }] });
    assert_eq!(call(&address, "OffsetFetch", "9", &none)["groups"][0]["topics"], json!([]));
}

#[test]
fn the_address_is_a_bootstrap_list() {
    let address = broker(&[]);
    let closed = TcpListener::bind("127.0.0.1:0").and_then(|it| it.local_addr()).expect("a port");
    for list in [format!("{closed}, {address}"), format!("PLAINTEXT://{address}/")] {
        let shown = run(&["apis", &list], b"");
        assert_eq!(shown.code, Some(0), "{list}: {}", shown.err);
    }
    for (list, expected) in [
        (format!("SSL://{address}"), "add --tls"),
        (format!("{address},a:x"), "a:x: expected an address"),
        (",".into(), "is empty"),
    ] {
        let shown = run(&["apis", &list], b"");
        assert!(shown.code != Some(0) && shown.err.contains(expected), "{list}: {}", shown.err);
    }
}

#[test]
fn error_codes_are_explained() {
    let address = broker(&[]);
    let body = r#"{"topics": [{"name": "missing"}], "allowAutoTopicCreation": false}"#;
    let shown = run(&["call", &address, "3", "--as", "tree", body], b"");
    assert_eq!(shown.code, Some(0));
    assert!(shown.out.contains("= 3 (UNKNOWN_TOPIC_OR_PARTITION)"), "{}", shown.out);
    assert!(
        shown.err.contains("   3 UNKNOWN_TOPIC_OR_PARTITION: The broker has no such topic"),
        "{}",
        shown.err
    );
}

#[test]
fn versions_stand_beside_those_of_the_codec() {
    let shown = run(&["apis", &broker(&[])], b"");
    let line = shown.out.lines().find(|line| line.contains(" Metadata "));
    let line = line.expect(&shown.err).split_whitespace().collect::<Vec<_>>();
    assert_eq!((line.len(), line[3]), (4, "0-13"), "{}", shown.out);
}

#[test]
fn logins_are_accepted_or_refused() {
    let address = broker(&[("me", "qqzz")]);
    let log_in = |mechanism, password| {
        let login = ["--sasl", mechanism, "--user", "me", "--password", password];
        run(&[&["call", &address, "Metadata"], &login[..]].concat(), b"")
    };
    let shown = log_in("plain", "qqzz");
    assert_eq!((shown.code, &*shown.err), (Some(0), ""));
    for (mechanism, password) in [("PLAIN", "wrong"), ("SCRAM-SHA-256", "qqzz")] {
        let refused = log_in(mechanism, password);
        assert_eq!(refused.code, Some(1));
        assert!(refused.err.starts_with("error: login: "), "{}", refused.err);
    }
    let shown = run(&["call", &address, "Metadata", "--sasl", "PLAIN", "--user", "me"], b"");
    assert!(shown.err.contains("KAFKA_PASSWORD"), "{}", shown.err);
}

/// Starts a server that lists version 1 of both APIs of SASL, and responds to SaslAuthenticate with `body`. Returns its address.
fn authenticate_with(body: Vec<u8>) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let address = listener.local_addr().expect("an address").to_string();
    thread::spawn(move || -> io::Result<()> {
        let (mut socket, _) = listener.accept()?;
        let versions = b"\0\0\x03\0\x11\0\x01\0\x01\0\0\x24\0\x01\0\x01\0\0\0\0\0\0";
        for body in [&versions[..], &[0; 6], &body] {
            let mut size = [0; 4];
            io::Read::read_exact(&mut socket, &mut size)?;
            let mut request = vec![0; u32::from_be_bytes(size) as usize];
            io::Read::read_exact(&mut socket, &mut request)?;
            socket.write_all(
                &[&(body.len() as u32 + 4).to_be_bytes(), &request[4..8], body].concat(),
            )?;
        }
        Ok(())
    });
    address
}

#[test]
fn a_later_fault_hides_no_refusal() {
    for (body, text) in malformed(ApiKey::SASL_AUTHENTICATE, 1, 58) {
        let address = authenticate_with(body);
        let shown =
            run(&["apis", &address, "--sasl", "PLAIN", "--user", "me", "--password", "x"], b"");
        let reason = text.unwrap_or("the broker refused with SASL_AUTHENTICATION_FAILED");
        assert!(
            shown.err.starts_with("error: login: ") && shown.err.contains(reason),
            "{}",
            shown.err
        );
        assert_eq!(shown.code, Some(1));
    }
}

#[test]
fn no_broker_is_an_error() {
    let shown = run(&["call", "127.0.0.1:1", "Metadata"], b"");
    assert_eq!(shown.code, Some(1));
    assert!(shown.err.starts_with("error: 127.0.0.1:1: "), "{}", shown.err);
}

#[test]
fn messages_that_no_broker_serves_are_explained() {
    let address = broker(&[]);
    for (name, reason) in [
        ("AlterTopics", "no broker serves AlterTopics: KIP-179"),
        ("AlterTopicsResponse", "AlterPartitionReassignments"),
        ("ReplicaStatus", "no broker serves ReplicaStatus: KIP-179"),
        ("ReplicaStatusRequest", "DescribeLogDirs"),
        ("VotersRecord", "VotersRecord is not a request"),
        ("MetadataResponse", "MetadataResponse is not a request"),
    ] {
        let shown = run(&["call", &address, name], b"");
        assert_eq!(shown.code, Some(1), "{name}");
        assert!(shown.err.contains(reason), "{}", shown.err);
    }
}

#[test]
fn a_tls_alert_means_that_the_port_expects_tls() {
    let address = reply_with(b"\x15\x03\x03\0\x02\x02\x50");
    let shown = run(&["call", &address, "Metadata"], b"");
    assert_eq!(shown.err, format!("error: {address}: the port expects TLS\nhelp: add --tls\n"));
}

#[test]
#[cfg(not(feature = "tls"))]
fn a_build_without_tls_says_so() {
    let shown = run(&["call", &broker(&[]), "Metadata", "--tls", "--cert", "client.pem"], b"");
    assert!(shown.err.contains("--features tls"), "{}", shown.err);
}

/// Starts a server that sends `reply` on one connection, and returns its address.
pub(super) fn reply_with(reply: &'static [u8]) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let address = listener.local_addr().expect("an address").to_string();
    thread::spawn(move || {
        let (mut socket, _) = listener.accept()?;
        socket.write_all(reply)?;
        io::copy(&mut socket, &mut io::sink())
    });
    address
}
