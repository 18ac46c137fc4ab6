//! The examples for hosts, as processes.

use crate::broker::{Broker, wait_until};
#[cfg(unix)]
use kafka_edge::{FileStore, Options, host::Client};
use std::fs::{self, File};
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use tempfile::TempDir;

/// Returns the path of an example. `cargo test` without names of tests also builds the examples.
pub(crate) fn path_of(name: &str) -> PathBuf {
    let tests = std::env::current_exe().unwrap();
    let path = tests.ancestors().nth(2).unwrap().join("examples").join(name);
    let path = path.with_extension(std::env::consts::EXE_EXTENSION);
    assert!(path.exists(), "run `cargo build --workspace --all-features --examples`");
    path
}

fn example(name: &str, broker: &Broker) -> Command {
    let mut command = Command::new(path_of(name));
    command.args(["--bootstrap", &broker.address, "--topic", "lines"]);
    command
}

/// A run of an example, usually of `forward`.
struct Forward<'d> {
    process: Child,
    directory: &'d Path,
}

impl<'d> Forward<'d> {
    fn start(broker: &Broker, directory: &'d TempDir, input: &[u8]) -> Self {
        let (directory, mut command) = (directory.path(), example("forward", broker));
        command.arg("--state").arg(directory.join("state"));
        command.stdin(Stdio::piped()).stderr(File::create(directory.join("errors")).unwrap());
        let mut forward = Self { process: command.spawn().unwrap(), directory };
        forward.write(input);
        forward
    }

    fn write(&mut self, input: &[u8]) {
        self.process.stdin.as_mut().unwrap().write_all(input).unwrap();
    }

    fn errors(&self) -> String {
        fs::read_to_string(self.directory.join("errors")).unwrap()
    }

    /// Returns the number of lines that a kill would leave in the store, as a copy of it tells.
    #[cfg(unix)]
    fn stored(&self) -> Option<u64> {
        let copy = self.directory.join("copy");
        FileStore::erase(&copy).ok()?;
        fs::copy(self.directory.join("state"), &copy).ok()?;
        // Without brokers, it connects to none.
        let kafka = Client::builder(Options::new("")).store(FileStore::open(copy).ok()?).start();
        kafka.resumed();
        Some(kafka.close(std::time::Duration::ZERO).stored)
    }

    /// Ends the input, and returns `true` if the run succeeds.
    fn finish(&mut self) -> bool {
        self.process.stdin = None;
        wait_until(|| self.process.try_wait().unwrap().is_some());
        self.process.wait().unwrap().success()
    }
}

/// Kills the process.
impl Drop for Forward<'_> {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

// On Windows, the lock of the store keeps it from being copied.
#[cfg(unix)]
#[test]
fn forward_delivers_each_line_once_through_kills_and_an_outage() {
    let (broker, directory) = (Broker::start(), tempfile::tempdir().unwrap());
    broker.cluster(|it| it.create_topic("lines", 1));
    let lines: Vec<_> = (0..400).map(|number| format!("line {number}\n")).collect();
    let [first, second, third, fourth] =
        [0, 1, 2, 3].map(|part| lines[part * 100..][..100].concat());

    // The first run is killed while the broker has lines that it has not acknowledged.
    let mut run = Forward::start(&broker, &directory, first.as_bytes());
    wait_until(|| broker.cluster(|it| it.end_offset("lines", 0)) == 100);
    broker.hold_responses(true);
    run.write(second.as_bytes());
    wait_until(|| run.stored() == Some(200));
    drop(run);

    broker.set_offline(true);
    broker.hold_responses(false);
    let run = Forward::start(&broker, &directory, third.as_bytes());
    wait_until(|| run.stored() == Some(300));
    drop(run);

    let mut run = Forward::start(&broker, &directory, fourth.as_bytes());
    wait_until(|| run.errors().contains("problem: "));
    broker.set_offline(false);
    assert!(run.finish() && run.errors().contains("over: "), "{}", run.errors());
    assert!(
        broker
            .cluster(|it| it.values("lines", 0))
            .iter()
            .eq(lines.iter().map(|line| line.trim_end().as_bytes()))
    );
}

#[cfg(unix)]
#[test]
fn forward_stores_its_lines_at_sigterm() {
    let (broker, directory) = (Broker::start(), tempfile::tempdir().unwrap());
    broker.set_offline(true);
    let mut run = Forward::start(&broker, &directory, b"before\n");
    wait_until(|| run.errors().contains("problem: "));
    let kill = format!("kill -TERM {}", run.process.id());
    assert!(Command::new("sh").args(["-c", &kill]).status().unwrap().success());
    run.write(b"after\n");
    assert!(run.finish() && run.errors().contains("2 lines wait"), "{}", run.errors());

    broker.set_offline(false);
    assert!(Forward::start(&broker, &directory, b"").finish());
    assert_eq!(broker.cluster(|it| it.values("lines", 0)), [&b"before"[..], b"after"]);
}

#[test]
fn forward_sends_any_bytes_and_reports_a_line_that_is_too_long() {
    let (broker, directory) = (Broker::start(), tempfile::tempdir().unwrap());
    let input = [&b"dos\r\n\n\xff\r\0\n"[..], &vec![b'x'; 2_000_000], b"\nlast"].concat();
    let mut run = Forward::start(&broker, &directory, &input);
    assert!(!run.finish() && run.errors().contains("line 4 is left out"), "{}", run.errors());
    assert_eq!(
        broker.cluster(|it| it.values("lines", 0)),
        [&b"dos"[..], b"", b"\xff\r\0", b"last"]
    );
}

#[test]
fn programs_fail_if_lines_are_refused() {
    let (broker, directory) = (Broker::start(), tempfile::tempdir().unwrap());
    broker.cluster(|it| it.create_topic("lines", 1));
    broker.cluster(|it| it.configure_topic("lines", "cleanup.policy", "compact"));
    let input = directory.path().join("input");
    fs::write(&input, "no\nkeys\n").unwrap();
    let output = example("produce", &broker).arg("--input").arg(input).output().unwrap();
    let errors = String::from_utf8(output.stderr).unwrap();
    assert!(!output.status.success() && errors.contains("2 refused"), "{errors}");
    assert!(errors.contains("INVALID_RECORD"), "{errors}");

    let mut run = Forward::start(&broker, &directory, b"no key\n");
    assert!(!run.finish() && run.errors().contains("INVALID_RECORD"), "{}", run.errors());
}

#[test]
fn produce_says_why_it_waits() {
    let (broker, directory) = (without_topics(), tempfile::tempdir().unwrap());
    let [input, errors] = ["input", "errors"].map(|name| directory.path().join(name));
    fs::write(&input, "line\n").unwrap();
    let mut command = example("produce", &broker);
    command.arg("--input").arg(input).stdout(Stdio::null()).stderr(File::create(errors).unwrap());
    let mut run = Forward { process: command.spawn().unwrap(), directory: directory.path() };
    wait_until(|| run.errors().contains("UNKNOWN_TOPIC_OR_PARTITION"));
    broker.cluster(|it| it.create_topic("lines", 1));
    assert!(run.finish());
}

#[test]
fn the_codecs_example_names_a_missing_topic() {
    let broker = without_topics();
    let mut command = Command::new(path_of("read_records"));
    let errors = command.args([&broker.address, "lines"]).output().unwrap().stderr;
    let errors = String::from_utf8(errors).unwrap();
    assert!(errors.contains("UNKNOWN_TOPIC_OR_PARTITION"), "{errors}");
}

#[test]
fn the_codecs_consumers_report_a_quota_and_keep_their_connection() {
    for name in ["read_records", "consume_in_pieces"] {
        let (broker, directory) = (Broker::start(), tempfile::tempdir().unwrap());
        // The batch is above ten seconds of the quota, so each response is empty.
        broker.cluster(|cluster| {
            cluster.create_topic("lines", 1);
            cluster.append("lines", 0, None, &[b'x'; 350]);
            cluster.set_fetch_quota(Some(40));
        });
        let [output, errors] = ["output", "errors"].map(|name| directory.path().join(name));
        let mut command = Command::new(path_of(name));
        command.args([&broker.address, "lines"]);
        command.stdout(File::create(&output).unwrap()).stderr(File::create(errors).unwrap());
        let mut run = Forward { process: command.spawn().unwrap(), directory: directory.path() };
        // The first connection finds the leader.
        wait_until(|| run.errors().contains("a quota is exceeded") || broker.connections() > 2);
        broker.cluster(|cluster| cluster.set_fetch_quota(None));
        assert!(run.finish(), "{name}: {}", run.errors());
        assert_eq!(broker.connections(), 2, "{name}");
        assert_eq!(fs::read_to_string(output).unwrap(), format!("0 {}\n", "x".repeat(350)));
    }
}

fn without_topics() -> Broker {
    Broker::with(kafka_sim::Settings { creates_topics: false, ..Default::default() })
}
