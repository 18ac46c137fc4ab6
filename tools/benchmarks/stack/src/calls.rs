//! Makes each call of a connection. The connection itself is on the stack, and its buffers are not.

use crate::process::File;
use crate::{Memory, Result};
use kafka_codec::api::metadata::{MetadataRequest, MetadataRequestTopic, MetadataResponse};
use kafka_codec::api::produce::{PartitionProduceData, ProduceRequest, TopicProduceData};
use kafka_codec::capture::heapless::String;
use kafka_codec::pinned::Nullable;
use kafka_codec::record::{
    Page, PartitionReader, PartitionWriter, Record, StreamedRecord, Unpacker, ValueSum,
};
use kafka_codec::session::sasl::{Plain, Scram, Sha256, Sha512};
use kafka_codec::{Connection, Pinned, Records, capture, compose};

/// The connection for all calls but the logins. Each of those has its own, with one of the next three descriptors.
const BROKER: File = File(3);
const TOPIC: &str = "stack";
const USER: &str = "alice";
const PASSWORD: &str = "alice-secret";
const METADATA: Pinned<MetadataRequest<'_>, 5> = Pinned::NEWEST;

type Kafka<'m> = Connection<'m, File>;
type Call = fn(&mut Memory, &[u8]) -> Result;
/// Reads the record at an offset, with a buffer and an unpacker, and compares its value.
type ReadCall = fn(Kafka<'_>, i64, &mut [u8], &mut Unpacker<'_>, &[u8]) -> Result;

/// The calls that involve no codec.
pub const PLAIN_CALLS: [(&str, Call); 11] = [
    ("login, PLAIN", plain),
    ("login_pinned, SCRAM-SHA-256", scram_256),
    ("login, SCRAM-SHA-512", scram_512),
    ("call", call),
    ("capture", capture),
    ("events", events),
    ("find_leader", |memory, _| connect(BROKER, memory).find_leader(TOPIC, 0).map(drop)),
    ("produce", |memory, value| {
        connect(BROKER, memory).produce(TOPIC, 0, [record(value)]).map(drop)
    }),
    ("find_leader_for and deliver", deliver),
    ("produce_large", produce_large),
    ("find_offset", |memory, _| connect(BROKER, memory).find_offset(TOPIC, 0, 0).map(drop)),
];

pub const READS: [(&str, ReadCall); 2] = [("fetch", fetch), ("download", download)];

fn connect(socket: File, memory: &mut Memory) -> Kafka<'_> {
    Connection::new(socket, USER, &mut memory.incoming, &mut memory.outgoing)
}

/// Returns a connection, a buffer and a window.
pub fn split(memory: &mut Memory) -> (Kafka<'_>, &mut [u8], &mut [u8]) {
    let Memory { incoming, outgoing, plain, window, .. } = memory;
    (Connection::new(BROKER, USER, incoming, outgoing), plain, window)
}

pub fn record(value: &[u8]) -> Record<'_> {
    Record { timestamp: 1_700_000_000_000, value: Some(value), ..Record::default() }
}

fn plain(memory: &mut Memory, _: &[u8]) -> Result {
    connect(File(4), memory).login(&mut Plain { username: USER, password: PASSWORD }).map(drop)
}

fn scram_256(memory: &mut Memory, _: &[u8]) -> Result {
    let mut mechanism = Scram::<Sha256>::new(USER, PASSWORD, [1; 15]);
    connect(File(5), memory).login_pinned(&mut mechanism).map(drop)
}

fn scram_512(memory: &mut Memory, _: &[u8]) -> Result {
    connect(File(6), memory).login(&mut Scram::<Sha512>::new(USER, PASSWORD, [2; 15])).map(drop)
}

/// Also negotiates the versions.
fn call(memory: &mut Memory, _: &[u8]) -> Result {
    let topics = Nullable(Some([compose!(MetadataRequestTopic { name: Some(TOPIC) })]));
    let request = compose!(MetadataRequest { topics });
    assert_eq!(connect(BROKER, memory).call(&request)?.topics.len(), 1);
    Ok(())
}

capture! {
    struct Cluster: MetadataResponse {
        cluster_id: Option<String<64>>,
    }
}

fn capture(memory: &mut Memory, _: &[u8]) -> Result {
    let mut kafka = connect(BROKER, memory);
    let sent = kafka.send_pinned(METADATA, compose!(MetadataRequest {}))?;
    assert!(kafka.capture::<Cluster>(sent)?.cluster_id.is_some());
    Ok(())
}

fn events(memory: &mut Memory, _: &[u8]) -> Result {
    let mut kafka = connect(BROKER, memory);
    let sent = kafka.send(&MetadataRequest::default())?;
    let mut events = kafka.events(sent);
    while events.next()?.is_some() {}
    Ok(())
}

fn deliver(memory: &mut Memory, value: &[u8]) -> Result {
    let (mut kafka, buffer, _) = split(memory);
    let mut writer = PartitionWriter::for_key(TOPIC, b"key", buffer);
    writer.push(Record { key: Some(b"key"), ..record(value) })?;
    kafka.find_leader_for(&mut writer)?;
    kafka.deliver(&mut writer).map(drop)
}

fn produce_large(memory: &mut Memory, value: &[u8]) -> Result {
    let (mut kafka, mut sum) = (connect(BROKER, memory), ValueSum::default());
    sum.update(value);
    let mut large = kafka.produce_large(TOPIC, 0, Record { value: None, ..record(value) }, sum)?;
    large.write_all(value)?;
    large.finish().map(drop)
}

/// Sends the batch of `len` bytes in `packed`, and returns its offset.
pub fn send_batch(len: usize, memory: &mut Memory) -> Result<i64> {
    let Memory { incoming, outgoing, packed, .. } = memory;
    let partition_data =
        [compose!(PartitionProduceData { index: 0, records: Some(Records(&packed[..len])) })];
    let topic_data = [compose!(TopicProduceData { name: TOPIC, partition_data })];
    let request = compose!(ProduceRequest { acks: -1, timeout_ms: 30_000, topic_data });
    Ok(Connection::new(BROKER, USER, incoming, outgoing).call(&request)?.only()?.base_offset)
}

pub fn fetch(
    mut kafka: Kafka<'_>,
    offset: i64,
    buffer: &mut [u8],
    unpacker: &mut Unpacker<'_>,
    value: &[u8],
) -> Result {
    let mut reader = PartitionReader::new(offset);
    let mut records = kafka.fetch(TOPIC, 0, &mut reader, buffer).with_unpacker(unpacker);
    let first = records.next()?;
    assert!(matches!(first, Some(StreamedRecord::Whole(record)) if record.value == Some(value)));
    assert!(records.next()?.is_none());
    Ok(())
}

fn download(
    mut kafka: Kafka<'_>,
    offset: i64,
    buffer: &mut [u8],
    unpacker: &mut Unpacker<'_>,
    value: &[u8],
) -> Result {
    let (mut reader, mut verified) = (PartitionReader::new(offset), None);
    let mut pages = kafka.download(TOPIC, 0, &mut reader, buffer).with_unpacker(unpacker);
    while let Some(page) = pages.next()? {
        if let Page::Verified { len, .. } = page {
            verified = Some(len);
        }
    }
    assert_eq!(verified, Some(value.len()));
    Ok(())
}
