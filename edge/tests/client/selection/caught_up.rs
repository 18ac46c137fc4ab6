//! When a consumer is caught up, and when it no longer is.

use super::*;
use embassy_time::with_timeout;
use embedded_io_async::{ErrorKind, ErrorType};
use kafka_edge::{Connect, Ram};
use kafka_sim::{Effect, Fault, Stream};
use std::io::{Read, Write};
use test_support::items::Item;

#[test]
fn a_consumer_is_caught_up_only_after_the_last_record_of_all_partitions() {
    for options in [OPTIONS, OPTIONS.group_id("heaters")] {
        let cluster = cluster(6, 6);
        // They fill the fetch buffer many times.
        (0..300).for_each(|number| append(&cluster, number % 6, &format!("{number:050}")));
        let mut rig = Rig::without_store::<6>(&cluster, options);
        let (mut consumer, mut count) = (rig.subscribe(Selection::new()), 0);
        assert!(rig.within(10 * MINUTE, || {
            count += usize::from(consumer.try_record().is_some());
            consumer.is_caught_up()
        }));
        assert_eq!(count, 300);
    }
}

#[test]
fn a_newer_record_ends_it_until_the_program_takes_that() {
    let cluster = cluster(1, 1);
    let mut rig = Rig::without_store::<1>(&cluster, OPTIONS);
    let mut consumer = rig.subscribe(Selection::new().start(Start::Newest));
    assert!(!consumer.is_caught_up());
    rig.catch_up(&mut consumer);
    assert!(!rig.within(4 * MINUTE, || !consumer.is_caught_up()));
    append(&cluster, 0, "a");
    assert!(rig.within(SECOND, || !consumer.is_caught_up()));
    assert!(!rig.within(MINUTE / 2, || consumer.is_caught_up()));
    assert_eq!(rig.catch_up(&mut consumer), ["a"]);
}

#[test]
fn a_log_whose_last_records_are_compacted_or_deleted_is_caught_up() {
    let cluster = cluster(1, 2);
    cluster.configure_topic(TOPIC, "cleanup.policy", "compact");
    (0..6).for_each(|number| cluster.append(TOPIC, number % 2, Some(b"key"), b"a"));
    cluster.compact(TOPIC);
    cluster.delete_records(TOPIC, 1, 3);
    assert_eq!(wake::<2>(&cluster, &mut Disk::default(), Selection::new()), ["a"]);
}

#[test]
fn partitions_that_fail_or_have_no_slot_are_not_caught_up() {
    let failures: [fn(&Cluster); 3] = [
        |cluster| cluster.set_readable(TOPIC, false),
        |cluster| cluster.add_partitions(TOPIC, 1),
        |cluster| {
            cluster.plan([Fault { count: u32::MAX, ..Fault::at(ApiKey::FETCH, Effect::Silence) }])
        },
    ];
    for fail in failures {
        let cluster = cluster(1, 1);
        let mut rig = Rig::without_store::<1>(&cluster, OPTIONS);
        let mut consumer = rig.subscribe(Selection::new());
        rig.catch_up(&mut consumer);
        fail(&cluster);
        rig.read_for(&mut consumer, 6 * MINUTE);
        assert!(!rig.within(10 * MINUTE, || consumer.is_caught_up()));
        assert_ne!(rig.causes(), []);
    }
}

#[test]
fn an_end_from_an_hour_ago_does_not_count() {
    let cluster = cluster(3, 3);
    let mut rig = Rig::without_store::<3>(&cluster, OPTIONS);
    let mut consumer = rig.subscribe(Selection::new());
    rig.catch_up(&mut consumer);
    for partition in 0..3 {
        // The response to the Fetch request in flight waits in the modem.
        rig.read_for(&mut consumer, SECOND / 4);
        cluster.advance(HOUR);
        append(&cluster, partition, "a");
        rig.device.step(SECOND);
        assert_eq!(rig.catch_up(&mut consumer), ["a"]);
    }
}

/// Connects a `Runner` to a cluster, whose time passes while a read waits.
struct Radio(Cluster);

struct Socket(Stream);

impl Connect for Radio {
    type Error = ErrorKind;
    type Connection<'a> = Socket;

    async fn connect<'a>(&'a mut self, host: &'a str, port: u16) -> Result<Socket, ErrorKind> {
        self.0.connect(&format!("{host}:{port}")).map(Socket).map_err(|_| ErrorKind::Other)
    }
}

impl ErrorType for Socket {
    type Error = ErrorKind;
}

impl embedded_io_async::Read for Socket {
    async fn read(&mut self, buffer: &mut [u8]) -> Result<usize, ErrorKind> {
        embassy_futures::yield_now().await;
        self.0.read(buffer).map_err(|_| ErrorKind::Other)
    }
}

impl embedded_io_async::Write for Socket {
    async fn write(&mut self, bytes: &[u8]) -> Result<usize, ErrorKind> {
        self.0.write(bytes).map_err(|_| ErrorKind::Other)
    }

    async fn flush(&mut self) -> Result<(), ErrorKind> {
        Ok(())
    }
}

#[test]
fn an_end_from_before_the_radio_was_off_does_not_count() {
    let (cluster, mut memory) = (cluster(1, 100), Memory::<4096, 2, 1>::new());
    let (kafka, mut runner) = kafka_edge::with_options(&mut memory, OPTIONS);
    let mut commands = kafka.subscribe(TOPIC, Selection::new().key(keys::KEY)).unwrap();
    for sent in [1, 0, 2] {
        (0..sent).for_each(|_| keys::command(&cluster, "open"));
        let read = with_timeout(embassy_time::Duration::from_secs(60), async {
            let mut count = 0;
            while let Some(event) = commands.poll_until_caught_up(&mut [0; 100]).await {
                count += Item::of(event).map(Item::record).iter().count();
            }
            count
        });
        assert_eq!(block_on(runner.run_until(Radio(cluster.clone()), Ram, read)), Ok(sent));
        assert!(!commands.is_caught_up());
    }
}

#[test]
#[cfg(feature = "std")]
fn a_host_reads_the_partition_of_a_key_until_it_is_caught_up() {
    use kafka_edge::{Record, host};
    use std::net::{TcpListener, TcpStream};
    use std::thread;

    let address = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
    let settings =
        Settings { brokers: 1, port: address.port(), partitions: 100, ..Settings::default() };
    thread::spawn(|| kafka_sim::serve(settings).unwrap());
    while TcpStream::connect(address).is_err() {
        thread::yield_now();
    }
    let kafka = host::Client::new(&address.to_string());
    for (key, value) in [(keys::KEY, b"a"), (b"sensor-8", b"b"), (keys::KEY, b"c")] {
        kafka.send(TOPIC, Record { key: Some(key), ..Record::new(value) }).unwrap();
    }
    kafka.flush();
    let mut commands =
        kafka.subscribe(TOPIC, Selection::new().key(keys::KEY).start_offset(1)).unwrap();
    let items = std::iter::from_fn(|| commands.poll_until_caught_up().map(Item::of)).flatten();
    assert_eq!(Vec::from_iter(items.map(|item| item.text())), ["c"]);
    assert!(commands.is_caught_up());
}
