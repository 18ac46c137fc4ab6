//! Many partitions in the `FileStore` of a host.

use super::record_for;
use crate::delivery::{assert_values, numbered, text};
use kafka_edge::host::Client;
use kafka_edge::{FileStore, Options, Start};
use kafka_sim::{Settings, serve};
use std::net::{TcpListener, TcpStream};
use std::sync::mpsc;
use std::thread;
use std::time::Duration;
use test_support::items::{HostItems, Item};

/// Writes and consumes 200 partitions in each of two runs. Only one of the two clients has a store.
fn use_200_partitions(producer_has_store: bool) {
    let address = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
    let settings =
        Settings { brokers: 1, port: address.port(), partitions: 200, ..Settings::default() };
    thread::spawn(|| serve(settings).unwrap());
    while TcpStream::connect(address).is_err() {
        thread::yield_now();
    }
    let (address, directory) = (address.to_string(), tempfile::tempdir().unwrap());
    let start = |address: &str| {
        let store = FileStore::open(directory.path().join("store")).unwrap();
        Client::builder(Options::new(address)).store(store).start()
    };
    let other = Client::new(&address);
    // Without a store, the position lasts only as long as the consumer.
    let mut lasting = producer_has_store.then(|| other.subscribe("t", Start::Oldest).unwrap());
    for values in numbered("a", 0..400).chunks(200) {
        let durable = start(&address);
        let (producer, consumer) =
            if producer_has_store { (&durable, &other) } else { (&other, &durable) };
        for (value, partition) in values.iter().zip(0..) {
            producer.send("t", record_for(partition, value)).unwrap();
        }
        assert_eq!(producer.flush().refused, 0);
        let mut own = (!producer_has_store).then(|| durable.subscribe("t", Start::Oldest).unwrap());
        let mut found = vec![String::new(); 200];
        for _ in values {
            let item = match &mut own {
                Some(own) => own.item_within(Duration::MAX),
                None => lasting.as_mut().unwrap().item_within(Duration::MAX),
            };
            let Some(Item::Record(record)) = item else { panic!("{}", consumer.status()) };
            found[record.partition as usize] = text(&record.value);
        }
        own.iter_mut().for_each(|own| own.commit().unwrap());
        assert_values(&found, values);
    }
}

/// Runs a test with blocking calls, and fails instead of hanging.
fn with_watchdog(test: fn()) {
    let (done, wait) = mpsc::channel();
    thread::spawn(move || {
        test();
        done.send(())
    });
    wait.recv_timeout(Duration::from_secs(120)).expect("the test neither panics nor hangs");
}

#[test]
fn a_host_with_a_store_writes_200_partitions() {
    with_watchdog(|| use_200_partitions(true));
}

#[test]
fn a_host_with_a_store_consumes_200_partitions() {
    with_watchdog(|| use_200_partitions(false));
}
