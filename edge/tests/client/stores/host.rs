//! `host::Client` with a `FileStore`, through a full disk, damage and a large backlog.

use super::file::{place, size};
use kafka_edge::host::Client;
use kafka_edge::{FileStore, Options, Promise, Record, Start, Status};
use kafka_sim::{Settings, serve};
use std::io::ErrorKind;
use std::net::{TcpListener, TcpStream};
use std::ops::Range;
use std::path::Path;
use std::sync::mpsc;
use std::time::Duration;
use std::{env, fs, thread};
use test_support::items::{HostItems, Item};

const TOPIC: &str = "readings";
/// Turns a hang into a failure.
const PATIENCE: Duration = Duration::from_secs(120);

/// Runs itself again with a limit for the size of files.
#[cfg(unix)]
#[test]
fn a_disk_that_fills_while_offline_drains_after_a_restart() {
    let Some(path) = env::var_os("FULL_DISK") else {
        let (_directory, path) = place();
        let mut shell = std::process::Command::new("sh");
        shell.args(["-c", "trap '' XFSZ; ulimit -f 600; exec \"$@\"", "sh"]);
        shell.arg(env::current_exe().unwrap()).arg("a_disk_that_fills_while_offline");
        let output = shell.env("FULL_DISK", &path).output().unwrap();
        assert!(output.status.success() && size(&path) > 0, "{output:?}");
        return;
    };
    let (path, address) = (Path::new(&path), start_cluster());
    let stored = store_offline(path, 0..20_000, 20);
    assert!((2_000..20_000).contains(&stored), "{stored}");

    let kafka = Client::builder(Options::new(&address)).store(open(path)).start();
    assert_eq!(kafka.resumed().taken, stored);
    for number in stored..2 * stored {
        kafka.send(TOPIC, Record::new(&value(number, 20))).unwrap();
    }
    let status = flush(kafka);
    assert_eq!((status.delivered, status.refused, status.promise), (2 * stored, 0, Promise::Once));
    assert_topic(&address, 0..2 * stored, 20);
}

#[test]
fn a_flipped_bit_loses_one_record_and_counts_it() {
    for damaged in [3, 10, 15, 19] {
        let ((_directory, path), address) = (place(), start_cluster());
        store_offline(&path, 0..10, 50);
        assert_eq!(deliver(&address, &path).delivered, 10);
        if damaged < 10 {
            flip(&path, &value(damaged, 50));
        }
        store_offline(&path, 10..20, 50);
        if damaged >= 10 {
            flip(&path, &value(damaged, 50));
        }
        let (status, lost) = (deliver(&address, &path), u64::from(damaged >= 10));
        assert_eq!((status.delivered, status.refused), (20 - lost, lost), "{damaged}");
        assert_topic(&address, (0..20).filter(|number| lost == 0 || *number != damaged), 50);
    }
}

/// The variable `BACKLOG_MB` sets another size.
#[test]
fn a_restart_with_30_mb_of_backlog_drains() {
    let megabytes: u64 = env::var("BACKLOG_MB").map_or(30, |text| text.parse().unwrap());
    let ((_directory, path), count) = (place(), megabytes * 500);
    assert_eq!(store_offline(&path, 0..count, 2_000), count);
    let status = deliver(&start_cluster(), &path);
    assert_eq!((status.delivered, status.refused, status.promise), (count, 0, Promise::Once));
}

/// Sends records without a network until the store is full. Returns the number of records that it has ever stored.
fn store_offline(path: &Path, numbers: Range<u64>, len: usize) -> u64 {
    let (mut store, mut memory) = (open(path), kafka_edge::Memory::<65_536>::new());
    let (kafka, runner) = kafka_edge::with_options(&mut memory, Options::new("localhost:9092"));
    let mut steps = runner.into_steps();
    let mut keep = || embassy_futures::block_on(steps.keep(&mut store));
    keep();
    for number in numbers {
        let send = || kafka.try_send(TOPIC, Record::new(&value(number, len))).is_ok();
        if !send() {
            keep();
            if !send() {
                break;
            }
        }
    }
    keep();
    kafka.status().stored
}

/// Flips a bit of a record's value in the file.
fn flip(path: &Path, value: &[u8]) {
    drop(open(path));
    let mut bytes = fs::read(path).unwrap();
    let at = bytes.windows(value.len()).position(|bytes| bytes == value).unwrap();
    bytes[at] ^= 4;
    fs::write(path, bytes).unwrap();
}

fn deliver(address: &str, path: &Path) -> Status {
    flush(Client::builder(Options::new(address)).store(open(path)).start())
}

fn flush(kafka: Client) -> Status {
    let (sender, receiver) = mpsc::channel();
    thread::spawn(move || {
        kafka.resumed();
        kafka.flush();
        sender.send(kafka.status()).ok()
    });
    receiver.recv_timeout(PATIENCE).expect("flush hangs")
}

fn assert_topic(address: &str, numbers: impl Iterator<Item = u64>, len: usize) {
    let kafka = Client::new(address);
    kafka.send(TOPIC, Record::new(b"end")).unwrap();
    let mut consumer = kafka.subscribe(TOPIC, Start::Oldest).unwrap();
    for expected in numbers.map(|number| value(number, len)).chain([b"end".to_vec()]) {
        let next = consumer.item_within(PATIENCE);
        assert!(
            matches!(&next, Some(Item::Record(record)) if record.value == expected),
            "{next:?}"
        );
    }
}

fn value(number: u64, len: usize) -> Vec<u8> {
    format!("#{number:09}").repeat(len / 10).into_bytes()
}

/// Opens a store, which the last client can still have for a moment.
fn open(path: &Path) -> FileStore {
    loop {
        match FileStore::open(path) {
            Err(error) if error.kind() == ErrorKind::ResourceBusy => thread::yield_now(),
            store => return store.unwrap(),
        }
    }
}

fn start_cluster() -> String {
    let address = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
    let settings = Settings { brokers: 1, port: address.port(), ..Settings::default() };
    thread::spawn(|| serve(settings).unwrap());
    while TcpStream::connect(address).is_err() {
        thread::yield_now();
    }
    address.to_string()
}
