//! Values of 900 KB from kcat arrive in pages of 256 bytes.

use super::clients::{example, limited};
use super::topic::{Topic, Transaction};
use super::upload::Stream;
use super::{brokers, connect, environment, open};
use kafka_codec::api::{constants::IsolationLevel, fetch::*};
use kafka_codec::pinned::Source;
use kafka_codec::record::{PartitionReader, Record, RecordEvent, Unpacker};
use kafka_codec::session::io::{Error, Result, StdStream};
use kafka_codec::{AsyncConnection, Connection, ErrorKind, Event, Pinned, SessionFault, compose};
use std::io::{self, Read, Take, Write};
use std::net::TcpStream;

type Fetch = Pinned<FetchRequest<'static>, 10>;

/// A connection that ends after some bytes.
struct Cut(Take<TcpStream>);

impl Read for Cut {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.0.read(buffer)
    }
}

impl Write for Cut {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.get_mut().write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Returns bytes that repeat at all distances, so that they need the whole window.
fn image(seed: u64) -> Vec<u8> {
    let mut random = fastrand::Rng::with_seed(seed);
    let words: Vec<_> = (0..2_000).map(|_| random.u128(..).to_be_bytes()).collect();
    (0..900_000 / 16).flat_map(|_| words[random.usize(..words.len())]).collect()
}

fn fetch(topic: &str, fetch_offset: i64) -> impl Source<FetchRequest<'_>, Fetch> {
    let partitions = [compose!(FetchPartition { fetch_offset, partition_max_bytes: 1 })];
    let topics = [compose!(FetchTopic { topic, partitions })];
    compose!(FetchRequest { isolation_level: IsolationLevel::READ_COMMITTED, topics })
}

/// Fetches one batch on a connection that ends after `cut` bytes. Returns all bytes of values that were handed out, and
/// whether they are verified.
fn download(
    topic: &str,
    reader: &mut PartitionReader,
    window: usize,
    is_async: bool,
    cut: u64,
) -> (Vec<u8>, Result<bool, io::Error>) {
    let ([incoming, outgoing, page], mut window) = (&mut [[0; 256]; 3], vec![0; window]);
    let (socket, request) =
        (Cut(open(&brokers()[0]).take(cut)), fetch(topic, reader.next_offset()));
    let (mut unpacker, mut flash, mut is_verified) = (Unpacker::new(&mut window), vec![], false);
    let mut chunks = reader.chunks(page).with_unpacker(&mut unpacker);
    let mut on_event = |event: &Event<'_, '_>| -> kafka_codec::Result<()> {
        while let Some(part) = chunks.next(event)? {
            if let RecordEvent::Value(Some(chunk)) = part {
                assert_eq!(flash.len() % 256, 0);
                flash.extend(chunk.bytes);
            }
            is_verified = matches!(part, RecordEvent::BatchEnd(_));
        }
        Ok(())
    };
    let walked = if is_async {
        let mut kafka = AsyncConnection::new(Stream(socket), "camera", incoming, outgoing);
        embassy_futures::block_on(async {
            let sent = kafka.send_pinned(Fetch::NEWEST, request).await.unwrap();
            let mut events = kafka.events(sent);
            while let Some(event) = events.next().await? {
                on_event(&event)?;
            }
            Ok(())
        })
    } else {
        let mut kafka = Connection::new(StdStream::new(socket), "camera", incoming, outgoing);
        let sent = kafka.send_pinned(Fetch::NEWEST, request).unwrap();
        let mut events = kafka.events(sent);
        std::iter::from_fn(|| events.next().transpose().map(|event| Ok(on_event(&event?)?)))
            .collect()
    };
    (flash, walked.map(|()| is_verified))
}

fn kind(result: Result<bool, io::Error>) -> ErrorKind {
    match result {
        Err(Error::Kafka(error)) => error.kind,
        other => panic!("{other:?}"),
    }
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn images_from_kcat_arrive_intact_also_after_a_cut() {
    let (topic, broker) = ("images", &brokers()[0]);
    Topic::create(topic, &[1], &[]);
    let path = format!("{}/image", env!("CARGO_TARGET_TMPDIR"));
    for (offset, (codec, window)) in (0..).zip([("none", 0), ("gzip", 32_768), ("lz4", 65_536)]) {
        let image = image(offset as u64);
        std::fs::write(&path, &image).unwrap();
        let kcat = ["-P", "-b", broker, "-t", topic, "-p", "0", "-z", codec, &path];
        assert!(limited("kcat").args(kcat).status().unwrap().success());
        // This shows that kcat has compressed the batch.
        let (_, result) = download(topic, &mut PartitionReader::new(offset), 0, false, u64::MAX);
        assert!(window == 0 || kind(result) == ErrorKind::BufferTooSmall { need: window as u32 });

        for is_async in [false, true] {
            let reader = &mut PartitionReader::new(offset);
            let (flash, result) = download(topic, reader, window, is_async, 100_000);
            assert_eq!(kind(result), ErrorKind::Session(SessionFault::Closed));
            assert!(!flash.is_empty() && reader.next_offset() == offset, "{codec}");
            let (flash, result) = download(topic, reader, window, is_async, u64::MAX);
            assert!(result.unwrap() && flash == image, "{codec}");
            assert_eq!(reader.next_offset(), offset + 1);
        }

        std::fs::remove_file(&path).unwrap();
        let printed =
            example("upload", broker, &[topic, &path, "--download", &offset.to_string()], "");
        assert_eq!(printed, format!("partition 0 offset {offset}\n"));
        assert!(std::fs::read(&path).unwrap() == image, "{codec}");
    }
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn no_byte_of_an_aborted_image_is_handed_out() {
    let mut topic = Topic::create("withdrawn-images", &[1], &[]);
    for (id, is_committed) in [("bad image", false), ("good image", true)] {
        let record = Record { value: Some(id.as_bytes()), ..Record::default() };
        Transaction::begin(id, &mut topic, &[record]).end(&mut topic, is_committed);
    }
    let reader = &mut PartitionReader::new(0);
    for expected in ["", "", "good image", ""] {
        let (flash, result) = download("withdrawn-images", reader, 0, false, u64::MAX);
        assert_eq!((&flash[..], result.unwrap()), (expected.as_bytes(), !expected.is_empty()));
    }
    assert_eq!(reader.next_offset(), 4);
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn the_error_names_a_pinned_version_that_the_broker_lacks() {
    let mut kafka = connect(&brokers()[0]);
    let sent = if environment("KAFKA_CODEC_VERSION").starts_with('3') {
        kafka.send_pinned(Pinned::<FetchRequest<'_>, 18>::NEWEST, &FetchRequest::default())
    } else {
        kafka.send_pinned(Pinned::<FetchRequest<'_>, 3>::NEWEST, &FetchRequest::default())
    };
    let error = kafka.receive(sent.unwrap()).unwrap_err().to_string();
    assert!(error.contains("may lack the API or the pinned version"), "{error}");
}
