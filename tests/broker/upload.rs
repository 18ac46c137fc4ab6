//! Records of 1 MB reach a broker through 256 bytes of buffers.

use super::clients::{example, java};
use super::topic::{Topic, wait_until};
use super::{brokers, open};
use kafka_codec::api::produce::{PartitionProduceData, ProduceRequest, TopicProduceData};
use kafka_codec::pinned::{Nullable, Source, WithGaps};
use kafka_codec::record::{BatchOptions, Record, ValueSum, large_batch};
use kafka_codec::session::io::{Result, StdStream};
use kafka_codec::{AsyncConnection, Connection, ErrorCode, Pinned, compose};
use std::io::{self, Read, Write};
use std::net::TcpStream;

type Produce = Pinned<ProduceRequest<'static>, 8, 9>;

/// The longest value that a broker accepts by default, as `large_batch` documents it.
const LONGEST: usize = 1_048_516;
const CHUNK: usize = 32;
const INCOMING: usize = 96;
const OUTGOING: usize = 256 - CHUNK - INCOMING;

fn text(len: usize) -> String {
    let mut random = fastrand::Rng::with_seed(len as u64);
    (0..len).map(|_| random.alphanumeric()).collect()
}

fn produce<'a>(
    acks: i16,
    value: &str,
) -> impl Source<ProduceRequest<'a>, WithGaps<Produce>> + use<'a> {
    let mut sum = ValueSum::default();
    value.as_bytes().chunks(CHUNK).for_each(|chunk| sum.update(chunk));
    let batch = large_batch(BatchOptions::default(), Record::default(), sum);
    let partition = compose!(PartitionProduceData { records: Nullable(Some(batch)) });
    let topic = compose!(TopicProduceData { name: "pictures", partition_data: [partition] });
    compose!(ProduceRequest { acks, timeout_ms: 10_000, topic_data: [topic] })
}

/// An async transport that blocks.
pub(super) struct Stream<S = TcpStream>(pub(super) S);

impl<S> embedded_io_async::ErrorType for Stream<S> {
    type Error = io::Error;
}

impl<S: Read> embedded_io_async::Read for Stream<S> {
    async fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.0.read(buffer)
    }
}

impl<S: Write> embedded_io_async::Write for Stream<S> {
    async fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.write(bytes)
    }

    async fn flush(&mut self) -> io::Result<()> {
        self.0.flush()
    }
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn java_reads_what_is_uploaded() -> Result<(), io::Error> {
    let (mut topic, broker) = (Topic::create("pictures", &[1], &[]), &brokers()[0]);
    let values = [LONGEST, 1_000_000, 1_000_001, 1_000_002].map(text);
    let (mut incoming, mut outgoing) = ([0; INCOMING], [0; OUTGOING]);

    let mut kafka =
        Connection::new(StdStream::new(open(broker)), "camera", &mut incoming, &mut outgoing);
    let too_long = text(LONGEST + 1);
    for (announced, value, expected) in [
        (&values[0], &values[0], Ok(0)),
        (&values[1], &values[1].to_lowercase(), Err(ErrorCode::CorruptMessage)),
        (&too_long, &too_long, Err(ErrorCode::MessageTooLarge)),
    ] {
        let mut upload = kafka.upload(Produce::new(8)?, produce(-1, announced))?;
        value.as_bytes().chunks(CHUNK).try_for_each(|chunk| upload.write_all(chunk))?;
        let sent = upload.finish()?;
        assert_eq!(kafka.receive(sent)?.only().map(|partition| partition.base_offset), expected);
    }
    let mut upload = kafka.upload(Produce::NEWEST, produce(0, &values[1]))?;
    upload.write_all(values[1].as_bytes())?;
    assert!(!upload.finish()?.is_answered);
    wait_until(|| topic.end() == 2);

    // The broker stores nothing of an upload that is given up.
    kafka.upload(Produce::NEWEST, produce(-1, &values[1]))?.write_all(values[1].as_bytes())?;
    assert!(!kafka.is_open());
    drop(kafka);

    let mut kafka =
        AsyncConnection::new(Stream(open(broker)), "camera", &mut incoming, &mut outgoing);
    let offset = embassy_futures::block_on(async {
        let mut upload = kafka.upload(Produce::NEWEST, produce(-1, &values[2])).await?;
        for chunk in values[2].as_bytes().chunks(CHUNK) {
            upload.write_all(chunk).await?;
        }
        let sent = upload.finish().await?;
        Result::<_, io::Error>::Ok(kafka.receive(sent).await?.only()?.base_offset)
    })?;
    assert_eq!(offset, 2);

    let path = format!("{}/picture", env!("CARGO_TARGET_TMPDIR"));
    std::fs::write(&path, &values[3]).unwrap();
    assert_eq!(example("upload", broker, &["pictures", &path], ""), "partition 0 offset 3\n");

    let expected: String =
        (0..).zip(&values).map(|(offset, value)| format!("{offset} {value}\n")).collect();
    assert!(java(&["pictures", "consume"]) == expected);
    Ok(())
}
