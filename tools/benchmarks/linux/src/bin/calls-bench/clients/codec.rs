//! The codec's calls, on a blocking connection as in the README's program. The buffers last until the process ends.

use super::{FETCH_BYTES, Reader, Writer, timestamp};
use crate::input::Entry;
use kafka_codec::record::{PartitionReader, PartitionWriter, Record, StreamedRecord, Unpacker};
use kafka_codec::session::io::StdStream;
use kafka_codec::{Connection, Remedy};
use linux_bench::Result;
use std::net::TcpStream;
use std::thread;
use std::time::Duration;

/// The size of a buffer that holds no records.
const SMALL: usize = 512;
/// The size of a buffer that holds any batch.
const BATCH: usize = 1 << 20;
/// The size of the window in the README's program. It holds any batch, so `fetch` decompresses each at once.
const WINDOW: usize = 16 << 20;

type Kafka<'a> = Connection<'a, StdStream<TcpStream>>;

pub struct Produce<'a> {
    kafka: Kafka<'a>,
    topic: &'a str,
}

pub struct Deliver<'a> {
    kafka: Kafka<'a>,
    writer: PartitionWriter<'a>,
}

pub struct Fetch<'a> {
    kafka: Kafka<'a>,
    topic: &'a str,
}

impl<'a> Produce<'a> {
    pub fn open(address: &str, topic: &'a str) -> Result<Self> {
        Ok(Self { kafka: connect(address, SMALL, BATCH)?, topic })
    }
}

impl Writer for Produce<'_> {
    fn write(&mut self, batch: &[Entry]) -> Result<()> {
        self.kafka.produce(self.topic, 0, records(batch))?;
        Ok(())
    }
}

impl<'a> Deliver<'a> {
    pub fn open(address: &str, topic: &'a str) -> Result<Self> {
        let writer = PartitionWriter::new(topic, 0, vec![0; BATCH].leak());
        Ok(Self { kafka: connect(address, SMALL, SMALL)?, writer })
    }
}

impl Writer for Deliver<'_> {
    fn write(&mut self, batch: &[Entry]) -> Result<()> {
        records(batch).try_for_each(|record| self.writer.push(record))?;
        while let Err(error) = self.kafka.deliver(&mut self.writer) {
            // A new broker has no producer ids yet.
            if error.remedy() != Remedy::Wait {
                return Err(error.into());
            }
            thread::sleep(Duration::from_millis(100));
        }
        Ok(())
    }
}

impl<'a> Fetch<'a> {
    pub fn open(address: &str, topic: &'a str) -> Result<Self> {
        Ok(Self { kafka: connect(address, FETCH_BYTES, SMALL)?, topic })
    }
}

impl Reader for Fetch<'_> {
    fn read(mut self, _: usize, mut visit: impl FnMut(&[u8], &[u8])) -> Result<()> {
        let (mut reader, mut buffer, mut window) =
            (PartitionReader::new(0), vec![0; BATCH], vec![0; WINDOW]);
        let mut unpacker = Unpacker::new(&mut window);
        loop {
            let mut records = self
                .kafka
                .fetch(self.topic, 0, &mut reader, &mut buffer)
                .with_unpacker(&mut unpacker);
            while let Some(record) = records.next()? {
                let StreamedRecord::Whole(record) = record else {
                    return Err("a record does not fit in the buffer".into());
                };
                visit(record.key.unwrap_or_default(), record.value.unwrap_or_default());
            }
            if records.is_at_end() {
                return Ok(());
            }
        }
    }
}

/// Connects with buffers of these sizes. The only broker is the leader.
fn connect<'a>(address: &str, incoming: usize, outgoing: usize) -> Result<Kafka<'a>> {
    Ok(Connection::connect(
        address,
        "calls-bench",
        vec![0; incoming].leak(),
        vec![0; outgoing].leak(),
    )?)
}

fn records(batch: &[Entry]) -> impl Iterator<Item = Record<'_>> {
    let timestamp = timestamp();
    batch.iter().map(move |(key, value)| Record {
        timestamp,
        key: Some(key),
        value: Some(value),
        ..Default::default()
    })
}
