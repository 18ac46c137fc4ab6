//! `fetch` and `deliver` meet a real quota, lost responses, a recreated topic, batches above the incoming buffer, a
//! topic that is set to Zstandard, and refused records.

use super::topic::{Topic, patiently, wait_until};
use super::{brokers, connect, open};
use kafka_codec::api::alter_client_quotas::request::{
    AlterClientQuotasRequest, EntityData, EntryData, OpData,
};
use kafka_codec::api::delete_topics::DeleteTopicsRequest;
use kafka_codec::record::{
    Page, PartitionReader, PartitionWriter, Record, StreamedRecord, Unpacker,
};
use kafka_codec::session::io::{Error, Result, StdStream};
use kafka_codec::{Connection, ErrorCode, ErrorKind, Remedy, SessionFault, compose};
use std::cell::Cell;
use std::io::{self, Read, Write};
use std::net::TcpStream;
use std::time::{Duration, Instant, UNIX_EPOCH};

type Kafka<'l> = Connection<'static, StdStream<Socket<'l>>>;

/// The state of the link to broker 1, which all of its connections share.
#[derive(Default)]
struct Link {
    /// The number of bytes that have arrived.
    received: Cell<usize>,
    /// `true` if the next read waits for the response, and then fails.
    loses_response: Cell<bool>,
}

impl Link {
    fn connect(&self, client_id: &'static str, incoming: usize) -> Kafka<'_> {
        let stream = open(&brokers()[0]);
        // A batch above the outgoing buffer takes two writes, and Nagle's algorithm would delay the second.
        stream.set_nodelay(true).unwrap();
        let socket = StdStream::new(Socket { stream, link: self });
        Connection::new(socket, client_id, vec![0; incoming].leak(), vec![0; 256].leak())
    }
}

struct Socket<'l> {
    stream: TcpStream,
    link: &'l Link,
}

impl Read for Socket<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let len = self.stream.read(buffer)?;
        if self.link.loses_response.take() {
            return Err(io::ErrorKind::ConnectionReset.into());
        }
        self.link.received.update(|received| received + len);
        Ok(len)
    }
}

impl Write for Socket<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.stream.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

fn reading(value: &[u8]) -> Record<'_> {
    let timestamp = UNIX_EPOCH.elapsed().unwrap().as_millis() as i64;
    Record { timestamp, value: Some(value), ..Record::default() }
}

/// Returns different values of 100 bytes.
fn values(count: usize) -> Vec<Vec<u8>> {
    (0..count).map(|number| format!("{number:0100}").into_bytes()).collect()
}

/// Calls `deliver` until the broker has producer ids, which it lacks just after its start.
fn deliver(kafka: &mut Kafka<'_>, writer: &mut PartitionWriter<'_>) -> Result<i64, io::Error> {
    patiently(|| match kafka.deliver(writer) {
        Err(error) if error.remedy() == Remedy::Wait => Err(ErrorCode::RequestTimedOut.code()),
        result => Ok(result),
    })
}

/// Creates a topic with `values`, in batches of `batch_len` records.
fn fill(name: &str, values: &[Vec<u8>], batch_len: usize) -> Topic {
    let (topic, link, mut buffer) =
        (Topic::create(name, &[1], &[]), Link::default(), vec![0; 1 << 20]);
    let kafka = &mut link.connect("tests", 256);
    let writer = &mut PartitionWriter::new(name, 0, &mut buffer);
    for batch in values.chunks(batch_len) {
        batch.iter().for_each(|value| writer.push(reading(value)).unwrap());
        deliver(kafka, writer).unwrap();
    }
    topic
}

/// Fetches once, and adds the values to `got`. Returns `true` at the partition's end.
fn fetch(
    kafka: &mut Kafka<'_>,
    topic: &str,
    reader: &mut PartitionReader,
    got: &mut Vec<Vec<u8>>,
) -> Result<bool, io::Error> {
    let buffer = &mut [0; 256];
    let mut records = kafka.fetch(topic, 0, reader, buffer);
    while let Some(record) = records.next()? {
        let StreamedRecord::Whole(record) = record else { panic!("{record:?}") };
        got.push(record.value.unwrap().to_vec());
    }
    Ok(records.is_at_end())
}

fn read_all(kafka: &mut Kafka<'_>, topic: &str, mut reader: PartitionReader) -> Vec<Vec<u8>> {
    let mut got = vec![];
    while !fetch(kafka, topic, &mut reader, &mut got).unwrap() {}
    got
}

fn limit_consumer(client_id: &str, bytes_per_second: f64) {
    let entity = [compose!(EntityData { entity_type: "client-id", entity_name: Some(client_id) })];
    let ops = [compose!(OpData { key: "consumer_byte_rate", value: bytes_per_second })];
    let entries = [compose!(EntryData { entity, ops })];
    let mut kafka = connect(&brokers()[0]);
    let response = kafka.call(&compose!(AlterClientQuotasRequest { entries })).unwrap();
    assert_eq!(response.entries.get(0).unwrap().error_code, 0);
}

/// A broker sends ten seconds of a quota at once, and the rest in real time. So the backlog is only just above that, unless
/// `THOROUGH` is set, with which this takes two minutes and shows the rate.
#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn fetch_gets_through_a_backlog_above_ten_seconds_of_its_quota() {
    const QUOTA: usize = 20_000;
    let count = if std::env::var_os("THOROUGH").is_some() { 18_000 } else { 1_800 };
    let (name, values) = ("backlog-under-quota", values(count));
    limit_consumer(name, QUOTA as f64);
    // The broker applies the quota before it hears of the topic, since one log has both changes.
    fill(name, &values, 20);

    let (link, start) = (Link::default(), Instant::now());
    let kafka = &mut link.connect(name, 1 << 20);
    let (reader, mut got, mut waits) = (&mut PartitionReader::new(0), vec![], 0);
    while got.len() < count {
        if let Err(error) = fetch(kafka, name, reader, &mut got) {
            assert!(error.throttle_time_ms() > 0, "{error}");
            waits += 1;
            assert!(waits < count / 30, "stuck at offset {}", reader.next_offset());
            std::thread::sleep(Duration::from_millis(error.throttle_time_ms().into()));
        }
    }
    let (received, time) = (link.received.get(), start.elapsed());
    println!("{received} bytes take {time:.1?} and {waits} waits at {QUOTA} bytes a second.");
    assert!(got == values);
    assert!(waits > 0 && received > 10 * QUOTA, "the quota has had no effect");
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn deliver_stores_a_batch_once_although_its_response_is_lost() {
    let (name, link, values, buffer) =
        ("lost-responses", Link::default(), values(4), &mut [0; 512]);
    let mut topic = Topic::create(name, &[1], &[]);
    let writer = &mut PartitionWriter::new(name, 0, buffer);
    let mut kafka = link.connect("tests", 256);
    writer.push(reading(&values[0])).unwrap();
    assert_eq!(deliver(&mut kafka, writer).unwrap(), 0);

    values[1..3].iter().for_each(|value| writer.push(reading(value)).unwrap());
    link.loses_response.set(true);
    assert!(matches!(kafka.deliver(writer), Err(Error::Io(_))));
    assert_eq!(topic.end(), 3, "the broker has stored the batch");
    kafka = link.connect("tests", 256);
    assert_eq!(kafka.deliver(writer).unwrap(), 1);

    writer.push(reading(&values[3])).unwrap();
    assert_eq!(kafka.deliver(writer).unwrap(), 3);
    assert_eq!(read_all(&mut kafka, name, PartitionReader::new(0)), values);
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn deliver_goes_on_in_a_recreated_topic() {
    let (name, link, values, buffer) =
        ("recreated-readings", Link::default(), values(3), &mut [0; 512]);
    let mut topic = Topic::create(name, &[1], &[]);
    let writer = &mut PartitionWriter::new(name, 0, buffer);
    let kafka = &mut link.connect("tests", 256);
    writer.push(reading(&values[0])).unwrap();
    assert_eq!(deliver(kafka, writer).unwrap(), 0);

    let request = compose!(DeleteTopicsRequest { topic_names: [name], timeout_ms: 30_000 });
    assert_eq!(topic.leader.call(&request).unwrap().responses.get(0).unwrap().error_code, 0);
    wait_until(|| topic.find_offset(-1, -1, 0) == Err(ErrorCode::UnknownTopicOrPartition.code()));
    writer.push(reading(&values[1])).unwrap();
    let unknown = ErrorKind::Session(SessionFault::Refused(ErrorCode::UnknownTopicOrPartition));
    assert!(matches!(kafka.deliver(writer), Err(Error::Kafka(error)) if error.kind == unknown));

    Topic::create(name, &[1], &[]);
    assert_eq!(kafka.deliver(writer).unwrap(), 0);
    writer.push(reading(&values[2])).unwrap();
    assert_eq!(kafka.deliver(writer).unwrap(), 1);
    assert_eq!(read_all(kafka, name, PartitionReader::new(0)), values[1..]);
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn a_batch_above_the_incoming_buffer_takes_the_documented_traffic() {
    for (name, count, incoming, expected) in [
        ("batch-16k", 145, 512, 1.9..2.2),
        ("batch-128k", 1_160, 4_096, 1.9..2.1),
        ("batch-1m", 9_000, 512, 60.0..66.0),
    ] {
        let values = values(count);
        fill(name, &values, count);
        let traffic = |incoming, reader| {
            let link = Link::default();
            assert!(read_all(&mut link.connect("tests", incoming), name, reader) == values);
            link.received.get()
        };
        let once = traffic(1 << 20, PartitionReader::new(0));
        assert_eq!(traffic(512, PartitionReader::new(0).without_crc_checks()), once);
        let multiple = traffic(incoming, PartitionReader::new(0)) as f64 / once as f64;
        println!("A response of {once} bytes takes {multiple:.2} times its size in traffic.");
        assert!(expected.contains(&multiple));
    }
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn a_topic_that_is_set_to_zstandard_is_fetched_and_downloaded() {
    let (name, link, values) = ("set-to-zstd", Link::default(), values(30));
    Topic::create(name, &[1], &[("compression.type", "zstd")]);
    let (buffer, window) = (&mut [0; 256], &mut [0; 8_192]);
    let records = values.iter().map(|value| reading(value));
    connect(&brokers()[0]).produce(name, 0, records).unwrap();
    let (unpacker, kafka) = (&mut Unpacker::new(window), &mut link.connect("tests", 4_096));

    let (reader, mut got) = (&mut PartitionReader::new(0), vec![]);
    let mut records = kafka.fetch(name, 0, reader, buffer).with_unpacker(unpacker);
    while let Some(StreamedRecord::Whole(record)) = records.next().unwrap() {
        got.push(record.value.unwrap().to_vec());
    }
    assert_eq!((got, records.end_offset()), (values.clone(), Some(30)));

    drop(records);
    let (kafka, mut got) = (&mut link.connect("tests", 256), Vec::<u8>::new());
    reader.seek(0);
    let mut pages = kafka.download(name, 0, reader, buffer).with_unpacker(unpacker);
    while let Some(page) = pages.next().unwrap() {
        if let Page::Bytes { bytes, .. } = page {
            got.extend(bytes);
        }
    }
    assert_eq!(got, values.concat());
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn a_writer_goes_on_after_it_has_dropped_refused_records() {
    let (name, link, buffer) = ("refused-records", Link::default(), &mut [0; 2_048]);
    let settings = [
        ("cleanup.policy", "compact"),
        ("max.message.bytes", "1000"),
        ("message.timestamp.after.max.ms", "3600000"),
    ];
    Topic::create(name, &[1], &settings);
    let (kafka, writer) =
        (&mut link.connect("tests", 256), &mut PartitionWriter::new(name, 0, buffer));
    let good = Record { key: Some(b"boiler-7"), ..reading(b"21.5") };
    let without_key = Record { key: None, ..good };
    let too_large = Record { value: Some(&[0; 1_500]), ..good };
    let tomorrow = Record { timestamp: good.timestamp + 86_400_000, ..good };
    for (offset, bad) in (0..).zip([without_key, too_large, tomorrow]) {
        writer.push(bad).unwrap();
        let error = deliver(kafka, writer).unwrap_err();
        assert!(error.refuses_records(), "{error}");
        writer.clear();
        writer.push(good).unwrap();
        assert_eq!(deliver(kafka, writer).unwrap(), offset);
    }
}
