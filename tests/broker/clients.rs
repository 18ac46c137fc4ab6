//! The examples and Kafka's own client read each other's records.

use super::topic::Topic;
use super::{brokers, environment};
use std::ffi::OsStr;
use std::io::Write;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};

const CODECS: [&str; 5] = ["none", "gzip", "snappy", "lz4", "zstd"];

/// Runs a program for a limited time, so that a test fails if the program hangs.
pub(super) fn limited(program: impl AsRef<OsStr>) -> Command {
    let mut command = Command::new("timeout");
    command.arg("30").arg(program);
    command
}

/// Returns the path of a program or directory that Cargo has built with these tests.
pub(super) fn built(name: &str) -> PathBuf {
    let tests = std::env::current_exe().expect("is somewhere");
    tests.ancestors().nth(2).expect("is in deps").join(name)
}

/// An example program that is running.
pub(super) struct Example {
    command: Command,
    child: Child,
}

impl Example {
    pub(super) fn start(name: &str, broker: &str, arguments: &[&str]) -> Self {
        let mut command = limited(built("examples").join(name));
        command.arg(broker).args(arguments).stdin(Stdio::piped()).stdout(Stdio::piped());
        let child = command.spawn().expect("the example has been built");
        Self { command, child }
    }

    /// Writes `input` to the standard input of the example, and returns all that it has printed when
    /// it ends.
    pub(super) fn finish(mut self, input: &str) -> String {
        let mut stdin = self.child.stdin.take().expect("is piped");
        stdin.write_all(input.as_bytes()).expect("is read");
        drop(stdin);
        let output = self.child.wait_with_output().expect("ends");
        assert!(output.status.success(), "{}: {:?}", output.status, self.command);
        String::from_utf8(output.stdout).expect("prints text")
    }
}

pub(super) fn example(name: &str, broker: &str, arguments: &[&str], input: &str) -> String {
    Example::start(name, broker, arguments).finish(input)
}

/// Runs Kafka's own client: see `Interop.java`.
pub(super) fn java(arguments: &[&str]) -> String {
    let output = limited("java")
        // These options make short runs faster.
        .args(["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"])
        .args(["-cp", &environment("KAFKA_CODEC_CLASSPATH"), "tests/broker/Interop.java"])
        .arg(&brokers()[0])
        .args(arguments)
        .output()
        .expect("java is there");
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{arguments:?}: {errors}");
    String::from_utf8(output.stdout).expect("prints text")
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn java_reads_what_the_examples_write() {
    let broker = &brokers()[0];
    Topic::create("from-rust", &[1], &[]);
    let mut expected = vec![];
    for codec in CODECS {
        for acks in ["-1", "1"] {
            let values = [format!("{codec} {acks}"), "x".repeat(2_000), "last".into()];
            let arguments = ["from-rust", acks, codec];
            let printed = example("write_records", broker, &arguments, &values.join("\n"));
            assert_eq!(printed, format!("partition 0 offset {}\n", expected.len()));
            expected.extend(values);
        }
    }
    for (acks, printed) in [("0", "sent\n".to_string()), ("1", "partition 0 offset 31\n".into())] {
        let value = format!("acks {acks}");
        assert_eq!(example("write_records", broker, &["from-rust", acks], &value), printed);
        expected.push(value);
    }
    let printed = example("async_produce", broker, &["from-rust", "7"], "");
    assert_eq!(printed.lines().last(), Some("partition 0 offset 38"));
    expected.extend((0..7).map(|n| format!("async {n}")));

    let lines = |text: String| text.lines().map(str::to_string).collect::<Vec<_>>();
    let expected: Vec<_> = (0..).zip(&expected).map(|(n, value)| format!("{n} {value}")).collect();
    let count = expected.len().to_string();
    assert_eq!(lines(java(&["from-rust", "consume"])), expected);
    assert_eq!(lines(example("read_records", broker, &["from-rust", "0", &count], "")), expected);
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn the_examples_read_what_java_writes() {
    let broker = &brokers()[0];
    Topic::create("from-java", &[1], &[]);
    let values = ["short", &"long".repeat(500), "ä"];
    java(&[&["from-java", "produce", &CODECS.join(",")], &values[..]].concat());
    let written = CODECS.iter().flat_map(|_| values);
    let expected: String =
        (0..).zip(written).map(|(offset, value)| format!("{offset} {value}\n")).collect();
    assert_eq!(example("read_records", broker, &["from-java", "0", "15"], ""), expected);
    let printed = example("metadata", broker, &[], "");
    assert!(printed.contains("topic from-java\n"), "{printed}");
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn small_buffers_read_large_batches() {
    let broker = &brokers()[0];
    Topic::create("in-pieces", &[1], &[]);
    let values: Vec<_> = (0..200).map(|n| format!("value {n}")).collect();
    for _ in 0..2 {
        example("write_records", broker, &["in-pieces", "-1", "none"], &values.join("\n"));
    }
    let printed = example("consume_in_pieces", broker, &["in-pieces", "150", "250"], "");
    let written = values.iter().cycle().enumerate().skip(150).take(250);
    let expected: String = written.map(|(offset, value)| format!("{offset} {value}\n")).collect();
    assert_eq!(printed, expected);
}
