//! librdkafka, through the crate `rdkafka`.

use crate::Result;
use crate::clients::{Codec, Consumed, Consumer, LINGER, Producer};
use rdkafka::bindings::rd_kafka_flush;
use rdkafka::consumer::{BaseConsumer, Consumer as _};
use rdkafka::error::{KafkaError, RDKafkaErrorCode};
use rdkafka::producer::{BaseProducer, BaseRecord, DeliveryResult, Producer as _, ProducerContext};
use rdkafka::types::RDKafkaRespErr;
use rdkafka::{ClientConfig, ClientContext, Message, Offset, TopicPartitionList};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::thread;
use std::time::Duration;

/// The number of records after which a producer serves delivery reports.
const POLL_INTERVAL: usize = 1_000;

pub struct Writer {
    producer: BaseProducer<Reports>,
    sent: usize,
}

/// The delivery reports so far.
#[derive(Default)]
struct Reports {
    count: AtomicUsize,
    failure: OnceLock<KafkaError>,
}

pub struct Reader(BaseConsumer);

pub fn producer_config(address: &str, codec: Codec) -> ClientConfig {
    let codec = if codec == Codec::Libzstd { Codec::Zstd } else { codec };
    let mut config = ClientConfig::new();
    config
        .set("bootstrap.servers", address)
        .set("enable.idempotence", "true")
        .set("acks", "all")
        .set("linger.ms", LINGER.as_millis().to_string())
        .set("compression.type", codec.to_string())
        .set("partitioner", "murmur2_random")
        // The default of 100,000 records would hold less than the memory of kafka-edge.
        .set("queue.buffering.max.messages", "1000000")
        .set("queue.buffering.max.kbytes", "65536");
    config
}

pub fn consumer_config(address: &str) -> ClientConfig {
    let mut config = ClientConfig::new();
    config
        .set("bootstrap.servers", address)
        // `assign` requires a group id, but does not join the group.
        .set("group.id", "linux-bench")
        .set("enable.auto.commit", "false")
        .set("enable.auto.offset.store", "false")
        // By default, fetching pauses for a second whenever the queue is full.
        .set("fetch.queue.backoff.ms", "10");
    config
}

impl Writer {
    pub fn new(config: &ClientConfig) -> Result<Self> {
        Ok(Self { producer: config.create_with_context(Reports::default())?, sent: 0 })
    }

    /// Sends the queued records at once, and blocks until the broker has acknowledged them, without polling.
    ///
    /// It needs `delivery.report.only.error`, since it also waits for reports that nobody serves. So it notices a refused record
    /// only after `timeout`.
    pub fn flush_at_once(&mut self, timeout: Duration) -> Result<()> {
        let (client, timeout_ms) =
            (self.producer.client().native_ptr(), timeout.as_millis().try_into()?);
        // SAFETY: `self.producer` keeps the client alive, and librdkafka's calls are thread-safe.
        if unsafe { rd_kafka_flush(client, timeout_ms) }
            != RDKafkaRespErr::RD_KAFKA_RESP_ERR_NO_ERROR
        {
            self.flush()?;
        }
        Ok(())
    }

    /// Serves the delivery reports that have arrived. A call of `poll` without a timeout serves those of one batch.
    fn serve_reports(&self) {
        let count = || self.producer.context().count.load(Relaxed);
        loop {
            let before = count();
            self.producer.poll(Duration::ZERO);
            if count() == before {
                return;
            }
        }
    }

    // The crate's `poll` spins for the last millisecond of its timeout, and its `flush` returns up to 100 ms late.
    fn wait(&self) {
        thread::sleep(Duration::from_millis(2));
        self.serve_reports();
    }
}

impl Producer for Writer {
    fn send(&mut self, topic: &str, key: &[u8], value: &[u8]) -> Result<()> {
        let mut record = BaseRecord::to(topic).key(key).payload(value);
        while let Err((error, same)) = self.producer.send(record) {
            if error != KafkaError::MessageProduction(RDKafkaErrorCode::QueueFull) {
                return Err(error.into());
            }
            self.wait();
            record = same;
        }
        self.sent += 1;
        if self.sent.is_multiple_of(POLL_INTERVAL) {
            self.serve_reports();
        }
        Ok(())
    }

    fn flush(&mut self) -> Result<()> {
        while self.producer.in_flight_count() > 0 {
            self.wait();
        }
        self.producer.context().failure.get().map_or(Ok(()), |error| Err(error.clone().into()))
    }
}

impl ClientContext for Reports {}

impl ProducerContext for Reports {
    type DeliveryOpaque = ();

    fn delivery(&self, result: &DeliveryResult<'_>, (): ()) {
        self.count.fetch_add(1, Relaxed);
        if let Err((error, _)) = result {
            self.failure.get_or_init(|| error.clone());
        }
    }
}

impl Reader {
    pub fn new(config: &ClientConfig) -> Result<Self> {
        Ok(Self(config.create()?))
    }

    /// Begins to read topics that have `count` partitions each, from their start.
    pub fn assign(&self, topics: &[String], count: i32) -> Result<()> {
        // With `Offset::Beginning`, the first lookup of offsets waits for 500 ms.
        Ok(self.0.assign(&partitions(topics, count, Offset::Offset(0))?)?)
    }
}

impl Consumer for Reader {
    fn read(&mut self, visit: impl FnOnce(Consumed<'_>) -> Result<()>) -> Result<()> {
        let record = self.0.iter().next().ok_or("the consumer has ended")??;
        visit(Consumed {
            partition: record.partition(),
            offset: record.offset(),
            key: record.key().unwrap_or_default(),
            value: record.payload().unwrap_or_default(),
        })
    }
}

/// Returns all partitions of topics that have `count` partitions each, at one offset.
pub fn partitions(topics: &[String], count: i32, offset: Offset) -> Result<TopicPartitionList> {
    let mut list = TopicPartitionList::new();
    topics.iter().for_each(|topic| list.add_partition_range(topic, 0, count - 1));
    list.set_all_offsets(offset)?;
    Ok(list)
}
