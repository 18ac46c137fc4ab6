//! Consumers on a host.

use kafka_codec::ErrorKind;
use kafka_edge::host::{Client, Consumer};
use kafka_edge::{Cause, Compression, Options, Record, Start, StartAt};
use kafka_sim::{Settings, serve};
use std::net::{TcpListener, TcpStream};
use std::thread;
use std::time::Duration;
use test_support::items::{HostItems, Item};

const PATIENCE: Duration = Duration::from_secs(60);

/// Starts a broker whose topics have one partition, and returns its address.
fn start_broker() -> String {
    loop {
        let port = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().port();
        let settings = Settings { brokers: 1, port, partitions: 1, ..Settings::default() };
        // Another process can take the port meanwhile.
        let server = thread::spawn(|| serve(settings));
        while !server.is_finished() {
            if TcpStream::connect(("127.0.0.1", port)).is_ok() {
                return format!("127.0.0.1:{port}");
            }
            thread::yield_now();
        }
    }
}

/// Sends each value in a batch of its own.
fn send(options: Options<'_>, values: &[&[u8]]) {
    let kafka = Client::builder(options).start();
    for value in values {
        kafka.send("readings", Record::new(value)).unwrap();
        kafka.flush();
    }
}

/// Returns the next value, or the number of missed records.
fn read(consumer: &mut Consumer<'_>) -> Result<Vec<u8>, u64> {
    match consumer.item_within(PATIENCE).unwrap() {
        Item::Record(record) => Ok(record.value),
        Item::Missed { records } => Err(records),
        Item::Long { length, .. } => panic!("{length} bytes are long"),
        Item::Error(cause) => panic!("{cause}"),
    }
}

#[test]
fn a_batch_beyond_the_fetch_buffer_is_read_up_to_the_limit() {
    // The second batch is too large for the buffer even while it is compressed.
    let noise: Vec<_> = std::iter::repeat_with(|| fastrand::u8(..)).take(3_000).collect();
    let values =
        [vec![7; 20_000], noise.repeat(5), b"20.5".to_vec(), vec![8; 31_000], b"20.6".to_vec()];
    for codec in [Compression::GZIP, Compression::SNAPPY, Compression::LZ4, Compression::ZSTD] {
        let address = start_broker();
        let options = Options::new(&address).compression(codec);
        send(options, &values.each_ref().map(Vec::as_slice));
        for (buffer, limit) in [(2_000, None), (2_000, Some(30_000)), (u32::MAX, Some(30_000))] {
            let options = options.fetch_max_bytes(buffer);
            let options = limit.map_or(options, |limit| options.max_decompressed_size(limit));
            let kafka = Client::builder(options).start();
            let mut readings = kafka.subscribe("readings", Start::Oldest).unwrap();
            let found: Vec<_> = values.iter().map(|_| read(&mut readings)).collect();
            let mut expected: Vec<_> = values.iter().cloned().map(Ok).collect();
            if limit.is_some() {
                expected[3] = Err(1);
                let cause = kafka.problems().next().unwrap().cause();
                let is_named = matches!(
                    cause,
                    Cause::Unreadable(ErrorKind::BufferTooSmall { need: 31_000.. })
                );
                assert!(is_named, "{cause}");
            }
            assert!(found == expected, "{codec:?}, {buffer}, {limit:?}");
        }
    }
}

#[test]
fn a_consumer_seeks_and_tells_its_lag() {
    let address = start_broker();
    send(Options::new(&address), &[b"a", b"b", b"c"]);
    let kafka = Client::new(&address);
    let mut readings = kafka.subscribe("readings", Start::Newest).unwrap();
    readings.seek(0, StartAt::Offset(1)).unwrap();
    assert_eq!(read(&mut readings).unwrap(), b"b");
    assert_eq!(
        (readings.position(0), readings.partition_lag(0), readings.lag()),
        (Some(2), Some(1), Some(1))
    );
    assert!(readings.seek_timeout(1, StartAt::Oldest, PATIENCE).unwrap().is_err());
    assert_eq!(read(&mut readings).unwrap(), b"c");
    assert!(readings.try_poll().is_none());
    assert_eq!(readings.commit_timeout(PATIENCE), Err(Cause::NoOffsetStore));
    readings.assign(&[0, 1]).unwrap();
    assert!(readings.partitions().eq([0, 1]));
}

#[test]
fn the_rest_of_a_long_record_follows() {
    let (address, value) = (start_broker(), vec![7; 5_000]);
    send(Options::new(&address), &[&value]);
    let kafka = Client::builder(Options::new(&address).fetch_max_bytes(1_000)).start();
    let mut readings = kafka.subscribe("readings", Start::Oldest).unwrap();
    let Some(Item::Long { begin, length: 5_000 }) = readings.item_within(PATIENCE) else {
        panic!("it is not long")
    };
    let (mut found, mut chunk) = (begin.value, [0; 500]);
    while let len @ 1.. = readings.rest_timeout(&mut chunk, PATIENCE).unwrap().unwrap() {
        found.extend(&chunk[..len]);
    }
    assert_eq!(found, value);
}
