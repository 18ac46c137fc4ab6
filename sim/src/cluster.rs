//! The cluster, as its users see it.

use crate::partition::Partition;
use crate::state::State;
use crate::{Complaint, Effect, Fault, Settings, Stream};
use kafka_codec::api::create_topics::CreatableTopic;
use kafka_codec::{ApiKey, Uuid};
use std::cell::RefCell;
use std::io::Result;
use std::rc::Rc;
use std::time::Duration;

/// A Kafka cluster in memory.
///
/// Clients [`connect`](Self::connect) to its brokers. Time passes only while a client waits for a response, or
/// with [`advance`](Self::advance), so the same calls always have the same results. A clone is the same cluster.
#[derive(Clone, Debug)]
pub struct Cluster(pub(crate) Rc<RefCell<State>>);

impl Default for Cluster {
    fn default() -> Self {
        Self::new(Settings::default())
    }
}

impl Cluster {
    /// Starts a cluster.
    pub fn new(settings: Settings) -> Self {
        Self(Rc::new(RefCell::new(State::new(settings))))
    }

    /// Sets the cluster id, which defaults to `kafka-sim`. Two clusters with the same addresses and different ids simulate
    /// a cluster that was rebuilt.
    pub fn set_cluster_id(&self, id: &str) {
        self.0.borrow_mut().cluster_id = id.into();
    }

    /// Removes an API, to simulate a service that lacks it. ApiVersions no longer lists it, and a request for it closes the
    /// connection, with a [complaint](crate::Reason::Version).
    pub fn disable_api(&self, api: ApiKey) {
        self.0.borrow_mut().disabled_apis.push(api);
    }

    /// Connects to the broker at `address`, such as `localhost:9092`.
    ///
    /// # Errors
    /// [`ConnectionRefused`](std::io::ErrorKind::ConnectionRefused) if no running broker has the address.
    pub fn connect(&self, address: &str) -> Result<Stream> {
        let id = self.0.borrow_mut().connect(address)?;
        Ok(Stream { cluster: self.clone(), id, timeout: Duration::from_secs(60) })
    }

    /// Returns the time since the start of the cluster.
    pub fn now(&self) -> Duration {
        self.0.borrow().now
    }

    /// Returns the time in milliseconds since 1970. Clients need it for the timestamps of their records.
    ///
    /// Kafka 4.4 refuses records with the real time (`InvalidTimestamp`), because the cluster begins in the past. If
    /// records have no timestamps, brokers forget their producer within 10 minutes, and may store them twice.
    pub fn timestamp(&self) -> i64 {
        self.0.borrow().timestamp()
    }

    /// Lets time pass, and processes all events of this time in their order.
    pub fn advance(&self, time: Duration) {
        self.0.borrow_mut().advance(time);
    }

    /// Creates a topic.
    ///
    /// # Panics
    /// If the topic exists, or Kafka does not allow the name or the number of partitions.
    pub fn create_topic(&self, name: &str, partitions: i32) {
        let topic = CreatableTopic { num_partitions: partitions, ..CreatableTopic::new(name) };
        self.0.borrow_mut().create_topic(&topic, false).expect("Kafka allows the topic");
    }

    /// Adds partitions to a topic.
    ///
    /// # Panics
    /// If there is no such topic, or `count` is not positive.
    pub fn add_partitions(&self, topic: &str, count: i32) {
        let mut cluster = self.0.borrow_mut();
        let new = CreatableTopic { num_partitions: count, ..CreatableTopic::new(topic) };
        let replicas = cluster.replicas(&new).expect("Kafka allows the number of partitions");
        let topic = cluster.topics.0.get_mut(topic).expect("the cluster has the topic");
        topic.partitions.extend(replicas.iter().map(|nodes| Partition::new(nodes)));
    }

    /// Changes a setting of a topic, such as `max.message.bytes`.
    ///
    /// # Panics
    /// If there is no such topic or setting, or Kafka does not allow the value.
    pub fn configure_topic(&self, topic: &str, setting: &str, value: &str) {
        let mut cluster = self.0.borrow_mut();
        let topic = cluster.topics.0.get_mut(topic).expect("the cluster has the topic");
        topic.config.set(setting, Some(value)).expect("Kafka allows the setting");
    }

    /// Returns the values of the records that consumers can read from a partition, if it exists.
    pub fn values(&self, topic: &str, partition: i32) -> Vec<Vec<u8>> {
        let cluster = self.0.borrow();
        let partition = cluster.topics.partition(false, (topic, Uuid::default()), partition);
        let Ok(partition) = partition else { return Vec::new() };
        let records = partition.log.records().into_iter();
        let records = records.filter(|(offset, ..)| *offset < partition.high_watermark);
        records.map(|(.., value)| value).collect()
    }

    /// Deletes the records of a partition before an offset, like a broker when they are old.
    ///
    /// # Panics
    /// If there is no such partition.
    pub fn delete_records(&self, topic: &str, partition: i32, before: i64) {
        let mut cluster = self.0.borrow_mut();
        let topic = cluster.topics.0.get_mut(topic).expect("the cluster has the topic");
        let partition = topic.partitions.get_mut(partition as usize);
        let partition = partition.expect("the topic has the partition");
        partition.log.start = before.clamp(partition.log.start, partition.high_watermark);
    }

    /// Compacts a topic up to its high watermarks, like Kafka's log cleaner after the active segments have rolled.
    ///
    /// Only the newest record of each key remains, with its offset, even if it is a tombstone. A batch that loses all its
    /// records disappears. Only its header remains if it is the last batch of a producer that has not expired, or the last
    /// one before the high watermark.
    ///
    /// # Panics
    /// If there is no such topic, or its `cleanup.policy` does not include `compact`.
    pub fn compact(&self, topic: &str) {
        let mut cluster = self.0.borrow_mut();
        let topic = cluster.topics.0.get_mut(topic).expect("the cluster has the topic");
        assert!(topic.config.is_compact, "the topic needs cleanup.policy=compact");
        topic.partitions.iter_mut().for_each(Partition::compact);
    }

    /// Allows or denies READ on a topic for all clients, like an ACL. It is allowed by default.
    ///
    /// Without it, Fetch, DescribeProducers and OffsetCommit fail with `TopicAuthorizationFailed`. Produce, Metadata and
    /// ListOffsets still work, as they do with only the WRITE permission, and so does [`values`](Self::values).
    ///
    /// # Panics
    /// If there is no such topic.
    pub fn set_readable(&self, topic: &str, is_readable: bool) {
        let mut cluster = self.0.borrow_mut();
        let topic = cluster.topics.0.get_mut(topic).expect("the cluster has the topic");
        topic.is_readable = is_readable;
    }

    /// Plans faults. If several meet the same request, only the one that was planned first happens.
    pub fn plan(&self, faults: impl IntoIterator<Item = Fault>) {
        self.0.borrow_mut().faults.extend(faults);
    }

    /// Applies an effect to a broker now: [`Crash`](Effect::Crash), [`Restart`](Effect::Restart),
    /// [`Lag`](Effect::Lag) or [`MoveLeaders`](Effect::MoveLeaders).
    ///
    /// # Panics
    /// If there is no broker `node`, or with other effects, which need a request.
    pub fn strike(&self, node: i32, effect: Effect, lasts: Duration) {
        let end = self.now() + lasts;
        self.0.borrow_mut().strike(node, effect, end);
    }

    /// Returns the planned faults. The [`count`](Fault::count) of each tells how often it will still happen.
    pub fn faults(&self) -> Vec<Fault> {
        self.0.borrow().faults.clone()
    }

    /// Returns what clients have done wrong so far. This does not include new records with an old sequence number:
    /// as in Kafka, they are acknowledged but not stored, which only [`values`](Self::values) shows.
    pub fn complaints(&self) -> Vec<Complaint> {
        self.0.borrow().complaints.clone()
    }
}
