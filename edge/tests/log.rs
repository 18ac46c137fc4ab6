//! The client's log messages.

use kafka_edge::{Login, Memory, Options, Record, host::Client};
use kafka_sim::{Cluster, Settings};
use std::sync::Mutex;
use std::time::Duration;
use test_support::device::Device;

struct Recorder(Mutex<String>);

impl log::Log for Recorder {
    fn enabled(&self, _: &log::Metadata<'_>) -> bool {
        true
    }

    fn log(&self, record: &log::Record<'_>) {
        *self.0.lock().unwrap() += &format!("{} {}\n", record.level(), record.args());
    }

    fn flush(&self) {}
}

static RECORDER: Recorder = Recorder(Mutex::new(String::new()));

#[test]
fn connects_retries_and_errors_are_logged_without_secrets() {
    log::set_logger(&RECORDER).unwrap();
    log::set_max_level(log::LevelFilter::Trace);
    let users = vec![("sensor".into(), "new secret".into())];
    let cluster = Cluster::new(Settings { brokers: 1, users, ..Settings::default() });
    let mut memory: Memory<4096> = Memory::new();
    let options = Options::new("localhost:9092").sasl(Login::plain("sensor", "old secret"));
    let mut device = Device::new(&cluster, &mut memory, options);
    device.kafka.try_send("readings", Record::new(b"a secret reading")).unwrap();
    for password in ["old secret", "new secret"] {
        device.kafka.set_login(Login::plain("sensor", password));
        (0..60).for_each(|_| device.step(Duration::from_secs(1)));
    }
    assert_eq!(device.kafka.status().delivered, 1);

    (0..100).for_each(|_| _ = device.kafka.try_send("a/b", Record::new(b"20.5")));

    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let silent = listener.local_addr().unwrap().to_string();
    let options = Options::new(&silent).request_timeout(Duration::from_millis(100));
    drop(Client::builder(options).start());
    let kafka = Client::builder(options).start();
    (0..7).for_each(|_| _ = kafka.send("readings", Record::new(b"20.5")).unwrap());
    drop(kafka);

    let text = RECORDER.0.lock().unwrap().clone();
    for expected in [
        "INFO connecting to localhost:9092",
        "WARN connection, address localhost:9092",
        "SASL_AUTHENTICATION_FAILED",
        "INFO next attempt to connect in ",
        "WARN closing: giving up 7 records",
    ] {
        assert!(text.contains(expected), "{expected:?} is not in:\n{text}");
    }
    assert_eq!(text.matches("a topic name is not").count(), 1);
    assert_eq!(text.matches("giving up").count(), 1);
    assert!(!text.contains("secret"), "{text}");
}
