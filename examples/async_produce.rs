//! Sends records one by one from a task of embassy's executor, which firmware uses: the same code
//! runs there over `embassy-net`.
//!
//!     cargo run --example async_produce --all-features -- BROKER TOPIC [COUNT]

use embassy_executor::{Executor, Spawner};
use embedded_io_async::{ErrorType, Read, Write};
use kafka_codec::api::metadata::{MetadataRequest, MetadataRequestTopic};
use kafka_codec::session::{Leader, io};
use kafka_codec::{AsyncConnection, Pinned, Remedy, compose, pinned::Nullable, record::Record};
use std::error::Error;
use std::future::poll_fn;
use std::io::{ErrorKind, Read as _, Write as _};
use std::net::{TcpStream, ToSocketAddrs};
use std::task::Poll;
use std::time::{Duration, UNIX_EPOCH};

const METADATA: Pinned<MetadataRequest<'_>, 5> = Pinned::NEWEST;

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
fn connect(broker: impl ToSocketAddrs, buffers: &mut [[u8; 512]; 2]) -> std::io::Result<Kafka<'_>> {
    let (stream, [incoming, outgoing]) = (TcpStream::connect(broker)?, buffers);
    stream.set_nonblocking(true)?;
    Ok(AsyncConnection::new(Stream(stream), "async_produce", incoming, outgoing))
}

async fn produce(broker: &str, topic: &str, count: usize) -> Result<(), Box<dyn Error>> {
    let (mut buffers, mut sent) = ([[0; 512]; 2], 0);
    while sent < count {
        let leader = find_leader(&mut connect(broker, &mut buffers)?, topic).await?;
        let mut kafka = connect((leader.host.as_str(), leader.port), &mut buffers)?;
        while sent < count {
            // A device without a clock passes -1, and needs a topic with `message.timestamp.type=LogAppendTime`.
            let timestamp = UNIX_EPOCH.elapsed()?.as_millis() as i64;
            let value = format!("async {sent}");
            let record = Record { timestamp, value: Some(value.as_bytes()), ..Default::default() };
            match kafka.produce(topic, 0, [record]).await {
                Ok(offset) => {
                    println!("partition 0 offset {offset}");
                    sent += 1;
                }
                // A record that is sent again can be stored twice. The example `write_records` shows how to prevent that.
                Err(error) => {
                    if wait(error)? == Remedy::Locate {
                        break;
                    }
                }
            }
        }
    }
    Ok(())
}

/// Returns the leader of partition 0. The cluster creates the topic if it does not exist.
async fn find_leader(kafka: &mut Kafka<'_>, topic: &str) -> io::Result<Leader, std::io::Error> {
    // The call never creates a topic. It skips the response to this request.
    let topics = Nullable(Some([compose!(MetadataRequestTopic { name: Some(topic) })]));
    let request = compose!(MetadataRequest { topics, allow_auto_topic_creation: true });
    kafka.send_pinned(METADATA, request).await?;
    loop {
        match kafka.find_leader(topic, 0).await {
            // A connection is not used again after an error of its transport.
            Err(error @ io::Error::Kafka(_)) if kafka.is_open() => wait(error)?,
            result => return result,
        };
    }
}

/// Waits before a retry, and returns the remedy. If a retry cannot help, returns the error. Firmware awaits a timer instead of
/// blocking.
fn wait<E>(error: io::Error<E>) -> io::Result<Remedy, E> {
    let remedy @ (Remedy::Repeat | Remedy::Wait | Remedy::Locate) = error.remedy() else {
        return Err(error);
    };
    std::thread::sleep(Duration::from_millis(error.throttle_time_ms().max(100).into()));
    Ok(remedy)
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
