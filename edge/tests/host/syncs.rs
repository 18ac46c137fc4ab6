//! The interval at which the store takes new records.

use crate::broker::{Broker, wait_until};
use kafka_edge::host::Client;
use kafka_edge::{FileStore, Options, Outcome, Record, Ticket};
use std::path::Path;
use std::time::Duration;

const HOUR: Duration = Duration::from_secs(3_600);

fn start(broker: &Broker, directory: &Path, interval: Duration) -> Client {
    let store = FileStore::open(directory.join("store")).unwrap();
    Client::builder(Options::new(&broker.address)).store(store).sync_interval(interval).start()
}

fn send(kafka: &Client, len: usize) -> Ticket {
    kafka.send("readings", Record::new(&vec![0; len])).unwrap()
}

#[test]
fn records_wait_for_the_interval_unless_the_program_waits_for_them() {
    let (broker, directory) = (Broker::start(), tempfile::tempdir().unwrap());
    let kafka = start(&broker, directory.path(), HOUR);
    broker.set_offline(true);
    let first = send(&kafka, 4);
    wait_until(|| kafka.is_stored(first));

    // The store has several rounds until the first record is delivered.
    let second = send(&kafka, 4);
    broker.set_offline(false);
    assert_eq!(kafka.outcome(first), Outcome::Delivered);
    assert!(!kafka.is_stored(second));

    kafka.stored(second);
    assert_eq!(kafka.outcome(send(&kafka, 4)), Outcome::Delivered);
    send(&kafka, 4);
    assert_eq!(kafka.flush().delivered, 4);
}

#[test]
fn records_are_stored_when_many_have_collected_and_when_the_client_closes() {
    let (broker, directory) = (Broker::start(), tempfile::tempdir().unwrap());
    broker.set_offline(true);
    let kafka = start(&broker, directory.path(), HOUR);
    kafka.stored(send(&kafka, 4));
    let large = [100_000; 40].map(|len| send(&kafka, len));
    wait_until(|| kafka.is_stored(large[20]));
    send(&kafka, 4);
    assert_eq!(kafka.close(Duration::ZERO).stored, 42);
}

#[test]
fn each_record_is_stored_after_the_interval() {
    let (broker, directory) = (Broker::start(), tempfile::tempdir().unwrap());
    for interval in [Duration::ZERO, Duration::from_millis(20)] {
        let kafka = start(&broker, directory.path(), interval);
        for _ in 0..5 {
            let ticket = send(&kafka, 4);
            wait_until(|| kafka.is_stored(ticket));
        }
    }
}
