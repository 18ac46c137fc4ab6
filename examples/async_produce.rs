//! Sends records one by one from a task of embassy's executor, which firmware uses: the same code
//! runs there over `embassy-net`.
//!
//!     cargo run --example async_produce --all-features -- BROKER TOPIC [COUNT]

use embassy_executor::{Executor, Spawner};
use embedded_io_async::{ErrorType, Read, Write};
use kafka_codec::api::metadata::{MetadataRequest, MetadataRequestTopic};
use kafka_codec::api::produce::{PartitionProduceData, ProduceRequest, TopicProduceData};
use kafka_codec::pinned::{Nullable, in_place};
use kafka_codec::record::{BatchOptions, Record, encode_batch};
use kafka_codec::{AsyncConnection, ErrorCode, Uuid, compose};
use std::error::Error;
use std::future::poll_fn;
use std::io::{ErrorKind, Read as _, Write as _};
use std::net::TcpStream;
use std::task::Poll;
use std::time::{Duration, UNIX_EPOCH};

/// An async TCP stream. It is polled in a busy loop, which is enough for an example.
struct Stream(TcpStream);

impl Stream {
    async fn retry<T>(
        &mut self,
        mut call: impl FnMut(&mut TcpStream) -> std::io::Result<T>,
    ) -> std::io::Result<T> {
        poll_fn(|context| match call(&mut self.0) {
            Err(error) if error.kind() == ErrorKind::WouldBlock => {
                context.waker().wake_by_ref();
                std::thread::yield_now();
                Poll::Pending
            }
            result => Poll::Ready(result),
        })
        .await
    }
}

impl ErrorType for Stream {
    type Error = std::io::Error;
}

impl Read for Stream {
    async fn read(&mut self, buffer: &mut [u8]) -> std::io::Result<usize> {
        self.retry(|stream| stream.read(buffer)).await
    }
}

impl Write for Stream {
    async fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        self.retry(|stream| stream.write(bytes)).await
    }

    async fn flush(&mut self) -> std::io::Result<()> {
        self.retry(TcpStream::flush).await
    }
}

type Kafka<'b> = AsyncConnection<'b, Stream>;

/// Connects to a broker. The buffers are free again when the connection is dropped.
async fn connect<'b>(
    broker: &str,
    incoming: &'b mut [u8],
    outgoing: &'b mut [u8],
) -> Result<Kafka<'b>, Box<dyn Error>> {
    let stream = TcpStream::connect(broker)?;
    stream.set_nonblocking(true)?;
    let mut kafka = AsyncConnection::new(Stream(stream), "async_produce", incoming, outgoing);
    kafka.negotiate().await?;
    Ok(kafka)
}

async fn produce(broker: &str, topic: &str, count: usize) -> Result<(), Box<dyn Error>> {
    let (mut incoming, mut outgoing) = ([0; 4_096], [0; 1_024]);
    let mut sent = 0;
    while sent < count {
        let mut kafka = connect(broker, &mut incoming, &mut outgoing).await?;
        let (leader, topic_id) = find_leader(&mut kafka, topic).await?;
        drop(kafka);

        let mut kafka = connect(&leader, &mut incoming, &mut outgoing).await?;
        while sent < count
            && let Some(offset) =
                send(&mut kafka, topic, topic_id, &format!("async {sent}")).await?
        {
            println!("partition 0 offset {offset}");
            sent += 1;
        }
    }
    Ok(())
}

/// Returns the address of the leader of partition 0, and the id of the topic. The cluster creates the
/// topic if it does not exist.
async fn find_leader(kafka: &mut Kafka<'_>, topic: &str) -> Result<(String, Uuid), Box<dyn Error>> {
    let topics = Nullable(Some([compose!(MetadataRequestTopic { name: Some(topic) })]));
    let request = compose!(MetadataRequest { topics });
    loop {
        match kafka.call(&request).await?.leader(topic, 0) {
            Ok(leader) => {
                let address = format!("{}:{}", leader.broker.host, leader.broker.port);
                return Ok((address, leader.topic_id));
            }
            Err(error) => wait(error)?,
        }
    }
}

/// Sends a record, and returns its offset. Returns `None` if the caller has to find the leader again, and
/// send the record to it.
///
/// A record that is sent again can end up in the log twice. The example `write_records` shows how to prevent
/// that.
async fn send(
    kafka: &mut Kafka<'_>,
    topic: &str,
    topic_id: Uuid,
    value: &str,
) -> Result<Option<i64>, Box<dyn Error>> {
    // A device without a clock passes -1, and needs a topic with `message.timestamp.type=LogAppendTime`.
    let timestamp = UNIX_EPOCH.elapsed()?.as_millis() as i64;
    let record = Record { timestamp, value: Some(value.as_bytes()), ..Default::default() };
    let batch = in_place(|room| encode_batch(BatchOptions::default(), [record], room));
    let partition = compose!(PartitionProduceData { index: 0, records: Nullable(Some(batch)) });
    let topic = compose!(TopicProduceData { name: topic, topic_id, partition_data: [partition] });
    let request = compose!(ProduceRequest { acks: -1, timeout_ms: 30_000, topic_data: [topic] });
    match kafka.call(&request).await?.only() {
        Ok(partition) => Ok(Some(partition.base_offset)),
        Err(error) => {
            wait(error)?;
            Ok(None)
        }
    }
}

/// Waits before a retry. If a retry cannot help, returns the error. Firmware awaits a timer instead of
/// blocking.
fn wait(error: ErrorCode) -> Result<(), String> {
    if !error.is_retriable() {
        return Err(error.to_string());
    }
    std::thread::sleep(Duration::from_millis(100));
    Ok(())
}

#[embassy_executor::task]
async fn run(broker: String, topic: String, count: usize) {
    let code = match produce(&broker, &topic, count).await {
        Ok(()) => 0,
        Err(error) => {
            eprintln!("{error}");
            1
        }
    };
    // The executor never returns, so this ends the program.
    std::process::exit(code);
}

fn main() -> Result<(), Box<dyn Error>> {
    let mut arguments = std::env::args().skip(1);
    let (Some(broker), Some(topic)) = (arguments.next(), arguments.next()) else {
        return Err("usage: async_produce BROKER TOPIC [COUNT]".into());
    };
    let count = arguments.next().map_or(Ok(10), |text| text.parse())?;
    let executor = Box::leak(Box::new(Executor::new()));
    executor.run(|spawner: Spawner| match run(broker, topic, count) {
        Ok(task) => spawner.spawn(task),
        Err(error) => panic!("{error}"),
    })
}
