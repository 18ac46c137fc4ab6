//! Creates the topics of a case, and reads what clients have written to them.

use crate::Result;
use crate::clients::librdkafka::{consumer_config, partitions};
use crate::records;
use rdkafka::admin::{AdminClient, AdminOptions, NewTopic, TopicReplication};
use rdkafka::client::DefaultClientContext;
use rdkafka::consumer::{BaseConsumer, Consumer};
use rdkafka::message::BorrowedMessage;
use rdkafka::{ClientConfig, Message, Offset, TopicPartitionList};
use std::net::SocketAddr;
use std::path::Path;
use std::time::{Duration, Instant};
use std::{process, thread};

const TIMEOUT: Duration = Duration::from_secs(120);

/// Topics are named `bench.PID.CASE.NUMBER`, so that several benchmarks can share a broker.
const PREFIX: &str = "bench.";

pub struct Broker {
    pub address: SocketAddr,
    admin: AdminClient<DefaultClientContext>,
}

/// The topics of a case. They are deleted when dropped.
pub struct Topics<'b> {
    broker: &'b Broker,
    pub names: Vec<String>,
    partitions: i32,
    consumer: BaseConsumer,
}

/// A record in the log.
pub struct Appended {
    pub partition: i32,
    /// Its position among the records that were sent.
    pub number: usize,
    /// The time at which the broker appended it, in seconds since 1970.
    pub time: f64,
}

impl Broker {
    /// Connects, and deletes the topics that killed benchmarks have left.
    pub fn connect(address: &str) -> Result<Self> {
        let admin = ClientConfig::new().set("bootstrap.servers", address).create()?;
        let address = address.parse().map_err(|error| format!("{address}: {error}"))?;
        let broker = Self { address, admin };
        let metadata = broker.admin.inner().fetch_metadata(None, Duration::from_secs(20));
        let metadata = metadata.map_err(|error| format!("{address}: {error}"))?;
        // Otherwise, clients would bypass the link.
        let advertised =
            metadata.brokers().iter().map(|node| format!("{}:{}", node.host(), node.port()));
        if !advertised.eq([address.to_string()]) {
            return Err(
                format!("{address} is not the advertised address of a single broker").into()
            );
        }
        let is_abandoned = |name: &&str| {
            let owner = name.strip_prefix(PREFIX).and_then(|rest| rest.split_once('.'));
            let owner = owner.and_then(|(pid, _)| pid.parse::<u32>().ok());
            owner.is_some_and(|pid| !Path::new(&format!("/proc/{pid}")).exists())
        };
        broker.delete(metadata.topics().iter().map(|topic| topic.name()).filter(is_abandoned))?;
        Ok(broker)
    }

    /// Creates topics, and waits until all of their partitions can be used.
    pub fn create(&self, case: &str, count: usize, partitions: i32) -> Result<Topics<'_>> {
        let names = (0..count).map(|number| format!("{PREFIX}{}.{case}.{number}", process::id()));
        let consumer = consumer_config(&self.address.to_string()).create()?;
        let topics = Topics { broker: self, names: names.collect(), partitions, consumer };
        let new = topics.names.iter().map(|name| {
            NewTopic::new(name, partitions, TopicReplication::Fixed(1))
                .set("message.timestamp.type", "LogAppendTime")
                .set("file.delete.delay.ms", "0")
        });
        let new: Vec<_> = new.collect();
        for result in pollster::block_on(self.admin.create_topics(&new, &admin_options()))? {
            result.map_err(|(name, error)| format!("cannot create {name}: {error}"))?;
        }
        let start = Instant::now();
        while let Err(error) = topics.ends() {
            if start.elapsed() > TIMEOUT {
                return Err(error);
            }
            thread::sleep(Duration::from_millis(200));
        }
        Ok(topics)
    }

    fn delete<'n>(&self, names: impl Iterator<Item = &'n str>) -> Result<()> {
        let names: Vec<_> = names.collect();
        if !names.is_empty() {
            // A topic that another benchmark has just deleted is no error.
            pollster::block_on(self.admin.delete_topics(&names, &admin_options()))?;
        }
        Ok(())
    }
}

fn admin_options() -> AdminOptions {
    AdminOptions::new().request_timeout(Some(TIMEOUT)).operation_timeout(Some(TIMEOUT))
}

impl Topics<'_> {
    /// Returns the end offsets of all partitions.
    pub fn ends(&self) -> Result<TopicPartitionList> {
        let all = partitions(&self.names, self.partitions, Offset::End)?;
        let ends = self.consumer.offsets_for_times(all, TIMEOUT)?;
        for end in ends.elements() {
            end.error()?;
            if !matches!(end.offset(), Offset::Offset(_)) {
                return Err(format!("{} has a partition without an end", end.topic()).into());
            }
        }
        Ok(ends)
    }

    /// Returns the number of records after earlier end offsets.
    pub fn count_since(&self, ends: &TopicPartitionList) -> Result<usize> {
        let sum = |ends: &TopicPartitionList| -> i64 {
            ends.elements().iter().filter_map(|end| end.offset().to_raw()).sum()
        };
        Ok(usize::try_from(sum(&self.ends()?) - sum(ends))?)
    }

    /// Returns the records after earlier end offsets.
    pub fn read_since(&self, ends: &TopicPartitionList) -> Result<Vec<Appended>> {
        self.map_since(ends, |record| {
            let number = record.payload().and_then(records::number).ok_or("a record is corrupt")?;
            let millis = record.timestamp().to_millis().ok_or("a record has no timestamp")?;
            Ok(Appended { partition: record.partition(), number, time: millis as f64 / 1e3 })
        })
    }

    /// Returns the result of `read` for each record after earlier end offsets.
    pub fn map_since<T>(
        &self,
        ends: &TopicPartitionList,
        mut read: impl FnMut(BorrowedMessage<'_>) -> Result<T>,
    ) -> Result<Vec<T>> {
        let count = self.count_since(ends)?;
        let consumer: BaseConsumer = consumer_config(&self.broker.address.to_string()).create()?;
        consumer.assign(ends)?;
        (0..count).map(|_| read(consumer.poll(TIMEOUT).ok_or("the log cannot be read")??)).collect()
    }
}

impl Drop for Topics<'_> {
    fn drop(&mut self) {
        if let Err(error) = self.broker.delete(self.names.iter().map(String::as_str)) {
            eprintln!("cannot delete topics: {error}");
        }
    }
}
