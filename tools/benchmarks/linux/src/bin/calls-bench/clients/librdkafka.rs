//! librdkafka, with settings that make it send one given batch at a time.

use super::{Reader, TIMEOUT, Writer};
use crate::cases::{Call, Case};
use crate::input::Entry;
use linux_bench::Result;
use linux_bench::clients::librdkafka::{self, consumer_config, producer_config};
use linux_bench::clients::{Consumer as _, Producer as _};

pub struct Producer<'a> {
    writer: librdkafka::Writer,
    topic: &'a str,
}

pub struct Consumer<'a> {
    reader: librdkafka::Reader,
    topic: &'a str,
}

impl<'a> Producer<'a> {
    pub fn open(address: &str, topic: &'a str, case: Case) -> Result<Self> {
        let mut config = producer_config(address, case.codec);
        config
            .set("enable.idempotence", (case.call == Call::Deliver).to_string())
            // Only the number of records ends a batch.
            .set("batch.num.messages", case.shape.records.to_string())
            .set("linger.ms", "10000")
            .set("batch.size", "2000000")
            .set("message.max.bytes", "2000000")
            .set("delivery.report.only.error", "true");
        Ok(Self { writer: librdkafka::Writer::new(&config)?, topic })
    }

    /// Queues one batch, without waiting for the broker.
    pub fn send(&mut self, batch: &[Entry]) -> Result<()> {
        batch.iter().try_for_each(|(key, value)| self.writer.send(self.topic, key, value))
    }

    pub fn flush(&mut self) -> Result<()> {
        self.writer.flush_at_once(TIMEOUT / 2)
    }
}

impl Writer for Producer<'_> {
    fn write(&mut self, batch: &[Entry]) -> Result<()> {
        self.send(batch)?;
        self.flush()
    }
}

impl<'a> Consumer<'a> {
    pub fn open(address: &str, topic: &'a str) -> Result<Self> {
        let reader = librdkafka::Reader::new(&consumer_config(address))?;
        Ok(Self { reader, topic })
    }
}

impl Reader for Consumer<'_> {
    fn read(mut self, count: usize, mut visit: impl FnMut(&[u8], &[u8])) -> Result<()> {
        self.reader.assign(&[self.topic.into()], 1)?;
        for _ in 0..count {
            self.reader.read(|record| {
                visit(record.key, record.value);
                Ok(())
            })?;
        }
        Ok(())
    }
}
