//! `kafka-edge`, with its defaults.

use crate::job::Job;
use kafka_edge::{Compression, Event, FileStore, Options, Record, Start, Ticket, host};
use linux_bench::Result;
use linux_bench::clients::{Codec, Consumed, Consumer, LINGER, Producer};

pub struct Edge {
    client: host::Client,
    last: Option<Ticket>,
}

pub struct Subscription<'c>(host::Consumer<'c>);

impl Edge {
    pub fn open(job: &Job) -> Result<Self> {
        let options = Options::new(&job.address).linger(LINGER);
        let options = match job.codec {
            Codec::None => options,
            Codec::Gzip => options.compression(Compression::GZIP),
            Codec::Snappy => options.compression(Compression::SNAPPY),
            Codec::Lz4 => options.compression(Compression::LZ4),
            Codec::Zstd => options.compression(Compression::ZSTD),
            Codec::Libzstd => options.compression(Compression::LIBZSTD).decompress_with_libzstd(),
        };
        let builder = host::Client::builder(options);
        let client = match &job.store {
            Some(path) => builder.store(FileStore::open(path)?).start(),
            None => builder.start(),
        };
        Ok(Self { client, last: None })
    }

    pub fn wait_until_stored(&self) {
        self.last.into_iter().for_each(|ticket| self.client.stored(ticket));
    }

    pub fn wait_until_resumed(&self) {
        self.client.resumed();
    }

    pub fn subscribe(&self, job: &Job) -> Result<Subscription<'_>> {
        Ok(Subscription(self.client.subscribe(&job.topics[0], Start::Oldest)?))
    }
}

impl Producer for Edge {
    fn send(&mut self, topic: &str, key: &[u8], value: &[u8]) -> Result<()> {
        self.last = Some(self.client.send(topic, Record::keyed(key, value))?);
        Ok(())
    }

    fn flush(&mut self) -> Result<()> {
        self.client.flush();
        let status = self.client.status();
        if status.delivered != status.taken {
            return Err(format!("{status:?}").into());
        }
        Ok(())
    }
}

impl Consumer for Subscription<'_> {
    fn read(&mut self, visit: impl FnOnce(Consumed<'_>) -> Result<()>) -> Result<()> {
        loop {
            match self.0.poll() {
                Event::Record(record) => {
                    return visit(Consumed {
                        partition: record.partition,
                        offset: record.offset,
                        key: record.key.unwrap_or_default(),
                        value: record.value,
                    });
                }
                Event::Assigned { .. } => {}
                other => return Err(format!("{other:?} instead of a record").into()),
            }
        }
    }
}
