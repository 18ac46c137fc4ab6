//! The simulated brokers answer the probes of `tools/conformance/probes` as real brokers do.

use kafka_codec_probes::compare;
use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

/// A running `kafka-sim`.
struct Simulation {
    process: Child,
    port: u16,
}

impl Simulation {
    fn start(release: &str, arguments: &[&str]) -> Self {
        for _ in 0..10 {
            // Below the ports that clients get. The second broker has the port after the first one.
            let port = fastrand::u16(15_000..30_000);
            let mut process = Command::new(env!("CARGO_BIN_EXE_kafka-sim"))
                .args(["--port", &port.to_string(), "--brokers", "2", "--release", release])
                .args(arguments)
                .stdout(Stdio::piped())
                // It complains about most of the probes.
                .stderr(Stdio::null())
                .spawn()
                .expect("is built");
            let output = BufReader::new(process.stdout.take().expect("is piped"));
            if output.lines().map_while(Result::ok).any(|line| line.starts_with("broker 2 ")) {
                return Self { process, port };
            }
            let _ = process.wait();
        }
        panic!("kafka-sim does not start");
    }
}

impl Drop for Simulation {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

fn simulate(release: &str, kafka: &str) {
    let open = Simulation::start(release, &[]);
    let with_login = Simulation::start(release, &["--user", "alice:alice-secret"]);
    let ports = [open.port, open.port + 1, with_login.port];
    let addresses = ports.map(|port| format!("127.0.0.1:{port}"));
    let difference = compare(addresses, Duration::from_secs(5), kafka);
    assert!(difference.is_empty(), "{difference}");
}

#[test]
fn brokers_answer_as_kafka_4_4() {
    simulate("4.4", "4.4.0");
}

#[test]
fn brokers_answer_as_kafka_3_9() {
    simulate("3.9", "3.9.2");
}
