//! The example server is a broker for the other examples.
#![cfg(all(feature = "std", feature = "registry", feature = "names", feature = "gzip"))]

mod batches;
mod groups;
mod limits;

use kafka_codec::api::api_versions::{ApiVersionsRequest, ApiVersionsResponse};
use kafka_codec::api::fetch::{FetchPartition, FetchRequest, FetchResponse, FetchTopic};
use kafka_codec::api::find_coordinator::{FindCoordinatorRequest, FindCoordinatorResponse};
use kafka_codec::frame::{self, RequestHeader};
use kafka_codec::record::{Compression, RecordBatch};
use kafka_codec::{ApiKey, Array, ErrorCode, Message, encode_to_vec};
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{Shutdown, TcpStream};
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};

/// Returns the path of an example. `cargo test` without names of tests also builds the examples.
fn example(name: &str) -> PathBuf {
    let tests = std::env::current_exe().expect("is somewhere");
    let path = tests.ancestors().nth(2).expect("is in deps").join("examples").join(name);
    assert!(path.exists(), "run `cargo build --examples --all-features`");
    path
}

/// Runs a program, and returns what it prints. Fails if the program takes longer than 30 seconds.
fn output_of(program: PathBuf, arguments: &[&str], input: &str) -> String {
    let mut command = Command::new("timeout");
    command.arg("30").arg(program).args(arguments);
    let mut process = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
    process.stdin.take().expect("is piped").write_all(input.as_bytes()).expect("is read");
    let output = process.wait_with_output().expect("ends");
    assert!(output.status.success(), "{command:?}: {}", output.status);
    String::from_utf8(output.stdout).expect("prints text")
}

/// Returns the frame of a request.
fn frame_of<'a, M: Message<'a>>(version: i16, request: &M) -> Vec<u8> {
    let header = RequestHeader::of(&M::SCHEMA, version, 7, None);
    encode_to_vec(|buffer| Ok(frame::encode_request(&header, request, buffer)?.len())).unwrap()
}

struct Server {
    process: Child,
    address: String,
}

impl Server {
    fn start() -> Self {
        let mut command = Command::new(example("server"));
        let mut process = command.arg("0").stdout(Stdio::piped()).spawn().expect("starts");
        let mut line = String::new();
        let output = process.stdout.as_mut().expect("is piped");
        BufReader::new(output).read_line(&mut line).expect("is text");
        let port = line.trim().strip_prefix("listening on port ").expect("prints its port");
        Self { process, address: format!("127.0.0.1:{port}") }
    }

    /// Runs an example with this server as its broker, and returns what it prints.
    fn run(&self, name: &str, arguments: &[&str], input: &str) -> String {
        output_of(example(name), &[&[&self.address, "readings"], arguments].concat(), input)
    }

    /// Sends a request in a version that is not flexible, and returns the body of the response.
    fn call<'a, M: Message<'a>>(&self, version: i16, request: &M) -> Vec<u8> {
        // The size and the correlation id come first.
        self.exchange(&frame_of(version, request)).split_off(8)
    }

    /// Fetches the records at the start of a topic. Returns `None` if they are null.
    fn first_batch(&self, topic: &str) -> Option<Vec<u8>> {
        let partitions = [FetchPartition::default()];
        let topics =
            [FetchTopic { topic, partitions: Array::Items(&partitions), ..Default::default() }];
        let body =
            self.call(11, &FetchRequest { topics: Array::Items(&topics), ..Default::default() });
        let topics = FetchResponse::decode(11, &body).expect("decodes").responses;
        let partition =
            topics.iter().flat_map(|topic| topic.partitions).next().expect("a partition");
        partition.records.map(|records| records.0.to_vec())
    }

    /// Sends these bytes, and returns the whole answer.
    fn exchange(&self, bytes: &[u8]) -> Vec<u8> {
        let mut stream = TcpStream::connect(&self.address).expect("listens");
        stream.write_all(bytes).expect("is read");
        stream.shutdown(Shutdown::Write).expect("is open");
        let mut answer = vec![];
        stream.read_to_end(&mut answer).expect("is closed in order");
        answer
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.process.kill().expect("is running");
        self.process.wait().expect("ends");
    }
}

#[test]
fn records_are_produced_and_consumed() {
    let server = Server::start();
    assert_eq!(server.run("write_records", &[], "one\ntwo\n"), "partition 0 offset 0\n");
    assert_eq!(server.run("write_records", &["1", "gzip"], "three\n"), "partition 0 offset 2\n");
    // This one is not answered.
    assert_eq!(server.run("write_records", &["0"], "four\n"), "sent\n");
    assert_eq!(server.run("read_records", &["0", "4"], ""), "0 one\n1 two\n2 three\n3 four\n");
    assert_eq!(server.run("read_records", &["3"], ""), "3 four\n");
}

#[test]
fn the_records_of_a_batch_are_checked() {
    batches::assert_records_are_checked(
        &Server::start().address,
        "readings",
        1_700_000_000_000,
        Err(ErrorCode::InvalidRecord),
    );
}

#[test]
fn what_kafka_refuses_is_refused() {
    let (server, now) = (Server::start(), 1_700_000_000_000);
    batches::assert_refusals_are_those_of_kafka(
        &server.address,
        "t",
        now,
        ErrorCode::InvalidRecord,
    );
}

#[test]
fn offsets_are_found_by_time() {
    batches::assert_offsets_are_found_by_time(&Server::start().address, "t", 1_700_000_000_000);
}

#[test]
fn a_file_is_uploaded_and_served() {
    let (server, text) = (Server::start(), "picture ".repeat(125_000));
    let path = format!("{}/served", env!("CARGO_TARGET_TMPDIR"));
    std::fs::write(&path, &text).unwrap();
    assert_eq!(server.run("upload", &[&path], ""), "partition 0 offset 0\n");
    assert!(server.run("read_records", &[], "") == format!("0 {text}\n"));
}

#[test]
#[ignore = "needs kcat: ./check.sh sim"]
fn kcat_sends_compressed_batches() {
    let (server, line) = (Server::start(), "reading ".repeat(100) + "\n");
    let codecs = [
        ("gzip", Compression::Gzip),
        ("snappy", Compression::Snappy),
        ("lz4", Compression::Lz4),
        ("zstd", Compression::Zstd),
    ];
    let stored = codecs.map(|(codec, _)| {
        let kcat = |mode: &[&str], input| {
            output_of("kcat".into(), &[&["-b", &server.address, "-t", codec], mode].concat(), input)
        };
        kcat(&["-P", "-z", codec], &line);
        assert_eq!(kcat(&["-C", "-e", "-q"], ""), line);
        let batch = server.first_batch(codec).expect("has records");
        (codec, RecordBatch::decode(&batch).expect("is a batch").compression())
    });
    assert_eq!(stored, codecs);
}

#[test]
fn the_versions_that_let_librdkafka_compress_are_announced() {
    let server = Server::start();
    let body = server.call(0, &ApiVersionsRequest::default());
    let apis = ApiVersionsResponse::decode(0, &body).expect("decodes").api_keys;
    for (key, version) in [
        (ApiKey::PRODUCE, 0),
        (ApiKey::FIND_COORDINATOR, 0),
        (ApiKey::PRODUCE, 7),
        (ApiKey::FETCH, 10),
    ] {
        let api = apis.iter().find(|api| api.api_key == key.0).expect("is announced");
        assert!((api.min_version..=api.max_version).contains(&version), "{api:?}");
    }
    // The request names no group.
    let body = server.call(0, &FindCoordinatorRequest::default());
    let response = FindCoordinatorResponse::decode(0, &body).expect("decodes");
    assert_eq!(response.error_code, ErrorCode::CoordinatorNotAvailable.code());
}

#[test]
fn another_partition_is_unknown() {
    let server = Server::start();
    server.run("write_records", &[], "one\n");
    let partitions = [FetchPartition::new(1, 0)];
    let partitions = Array::Items(&partitions);
    let topics = [FetchTopic { topic: "readings", partitions, ..Default::default() }];
    let request = FetchRequest { topics: Array::Items(&topics), ..Default::default() };
    let body = server.call(11, &request);
    let partition = FetchResponse::decode(11, &body).unwrap().only();
    assert_eq!(partition.err(), Some(ErrorCode::UnknownTopicOrPartition));
}

#[test]
fn an_empty_topic_has_empty_records_instead_of_null() {
    assert_eq!(Server::start().first_batch("readings"), Some(vec![]));
}

#[test]
fn a_client_that_is_too_new_learns_which_versions_there_are() {
    // ApiVersions in version 99.
    let answer = Server::start().exchange(b"\0\0\0\x0a\0\x12\0\x63\0\0\0\x07\xff\xff");
    assert_eq!(answer, b"\0\0\0\x10\0\0\0\x07\0\x23\0\0\0\x01\0\x12\0\0\0\x04");
}

#[test]
fn wrong_requests_only_close_their_connection() {
    let server = Server::start();
    for wrong in [
        &b"\xff\xff\xff\xff"[..],
        b"\0\0\0\0",
        // Metadata in version 99, and CreateTopics.
        b"\0\0\0\x0a\0\x03\0\x63\0\0\0\x07\xff\xff",
        b"\0\0\0\x0a\0\x13\0\x05\0\0\0\x07\xff\xff",
    ] {
        assert!(server.exchange(wrong).is_empty());
    }
    assert_eq!(server.run("write_records", &["1"], "still there\n"), "partition 0 offset 0\n");
}
