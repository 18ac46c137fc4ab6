//! The commands as a user runs them, on bytes of Java's classes and of real clients and brokers.

mod call;
mod decode;
mod defaults;
mod encode;
mod field;
mod long;
mod metadata;
mod pcap;
mod records;
mod saved;
mod serial;
mod show;
#[cfg(target_os = "linux")]
mod terminal;
#[cfg(all(feature = "tls", target_os = "linux"))]
mod tls;

use serde_json::Value as Json;
use std::io::Write as _;
use std::path::PathBuf;
use std::process::{Command, Stdio};

/// The output and the exit code of a command.
struct Run {
    out: String,
    err: String,
    code: Option<i32>,
}

/// Runs the binary, and passes `input` as its standard input. The environment has no password.
fn run(args: &[&str], input: &[u8]) -> Run {
    let mut child = Command::new(env!("CARGO_BIN_EXE_kafka-codec"))
        .args(args)
        .env_remove("KAFKA_PASSWORD")
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("the binary");
    // Writing fails if the command ends without reading its input.
    let _ = child.stdin.take().expect("a pipe").write_all(input);
    let output = child.wait_with_output().expect("an end");
    Run {
        out: String::from_utf8(output.stdout).expect("UTF-8"),
        err: String::from_utf8(output.stderr).expect("UTF-8"),
        code: output.status.code(),
    }
}

/// Returns the path of a file in `tests/data`.
fn data(name: &str) -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../tests/data").join(name)
}

/// Returns the JSON lines of a file in `tests/data`.
fn lines(name: &str) -> Vec<Json> {
    let text = std::fs::read_to_string(data(name)).expect("a file");
    text.lines().map(|line| serde_json::from_str(line).expect("JSON")).collect()
}

fn text<'j>(line: &'j Json, name: &str) -> &'j str {
    line[name].as_str().expect("a string")
}

/// Returns the first captured request or response of an API, as hex without its size, and its version.
fn frame(api_key: i64, dir: &str) -> (String, String) {
    let lines = lines("captures.jsonl");
    let is_it = |line: &&Json| line["api_key"] == api_key && line["dir"] == dir;
    let line = lines.iter().find(is_it).expect("a frame");
    (text(line, "hex").into(), line["api_version"].to_string())
}

/// Returns the frame with its size before it.
fn sized(hex: &str) -> String {
    format!("{:08x}{hex}", hex.len() / 2)
}

fn unhex(hex: &str) -> Vec<u8> {
    let digits = |at: usize| u8::from_str_radix(&hex[at..at + 2], 16).expect("hex");
    (0..hex.len()).step_by(2).map(digits).collect()
}
