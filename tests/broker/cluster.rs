//! A cluster that a test starts for itself.

use super::environment;
use super::topic::wait_until;
use std::fs::{self, File};
use std::net::TcpStream;
use std::process::Command;
use std::time::Duration;

/// A cluster of one broker that has not received a request.
pub(super) struct NewCluster {
    directory: String,
    pub(super) address: String,
}

impl NewCluster {
    pub(super) fn start() -> Self {
        let directory = environment("KAFKA_CODEC_DIR");
        let addresses = script(&["start", &environment("KAFKA_CODEC_VERSION"), &directory]);
        let address = addresses.split_whitespace().next().expect("prints addresses").into();
        Self { directory, address }
    }

    /// Returns the path of the first segment of a topic's partition 0.
    fn segment(&self, topic: &str) -> String {
        format!("{}/1/data/{topic}-0/{:020}.log", self.directory, 0)
    }

    /// Returns the number of bytes in the log of a topic's partition 0.
    pub(super) fn log_len(&self, topic: &str) -> u64 {
        fs::metadata(self.segment(topic)).expect("the topic has records").len()
    }

    /// Kills the broker, and starts it again with only the first `len` bytes of that log, as after a power cut.
    pub(super) fn lose_power(&self, topic: &str, len: u64) {
        script(&["stop", &self.directory]);
        wait_until(|| TcpStream::connect(&self.address).is_err());
        File::options().write(true).open(self.segment(topic)).unwrap().set_len(len).unwrap();
        let log = format!("{}/1/log", self.directory);
        fs::remove_file(&log).unwrap();
        script(&["restart", &self.directory, "1"]);
        let is_back = (0..1_200).any(|_| {
            std::thread::sleep(Duration::from_millis(100));
            fs::read_to_string(&log).is_ok_and(|log| log.contains("Kafka Server started"))
        });
        assert!(is_back, "the broker did not start");
    }
}

impl Drop for NewCluster {
    fn drop(&mut self) {
        // If this fails, `tools/conformance/broker` stops the broker.
        let _ = Command::new("tools/scripts/cluster").args(["stop", &self.directory]).status();
    }
}

fn script(arguments: &[&str]) -> String {
    let output = Command::new("tools/scripts/cluster").args(arguments).output().expect("is there");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).expect("prints text")
}
