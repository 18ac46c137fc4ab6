//! The cluster, as its users see it.

use crate::acls::{CLUSTER, Operation};
use crate::complaints::Complaint;
use crate::faults::{Effect, Fault, Hit};
use crate::network::Link;
use crate::sasl::Mechanism;
use crate::service::Service;
use crate::settings::Settings;
use crate::simulation::Simulation;
use crate::state::State;
use crate::stream::Stream;
use crate::topics::{Partition, Record, Topics, place};
use crate::traffic::Traffic;
use kafka_codec::ApiKey;
use kafka_codec::api::create_topics::CreatableTopic;
use kafka_codec::record::{BatchOptions, RecordBatch};
use std::cell::{Ref, RefCell, RefMut};
use std::io::Result;
use std::ops::RangeInclusive;
use std::rc::Rc;
use std::time::Duration;

/// A Kafka cluster in memory.
///
/// Clients [`connect`](Self::connect) to its brokers. Time passes only while a client waits for a response, when a connect
/// fails, or with [`advance`](Self::advance), so the same calls always have the same results. A clone is the same cluster.
///
/// A client that must not block uses [`try_connect`](Self::try_connect) and [`Stream::is_readable`], and advances the time to
/// [`next_event`](Self::next_event) when it has nothing to do.
#[derive(Clone, Debug)]
pub struct Cluster(Rc<RefCell<Simulation>>);

/// The topics of a cluster at one moment, for [`Cluster::restore`].
#[derive(Clone, Debug)]
pub struct Backup(Topics);

impl Default for Cluster {
    fn default() -> Self {
        Self::new(Settings::default())
    }
}

impl Cluster {
    /// Starts a cluster.
    pub fn new(settings: Settings) -> Self {
        Self(Rc::new(RefCell::new(Simulation::new(settings))))
    }

    fn state(&self) -> Ref<'_, State> {
        Ref::map(self.0.borrow(), Simulation::state)
    }

    fn state_mut(&self) -> RefMut<'_, State> {
        RefMut::map(self.0.borrow_mut(), Simulation::state_mut)
    }

    /// Makes a change that requests that wait see at once.
    fn change(&self, change: impl FnOnce(&mut State)) {
        change(&mut self.state_mut());
        self.0.borrow_mut().settle();
    }
}

/// # Time
impl Cluster {
    /// Returns the time since the start of the cluster.
    pub fn now(&self) -> Duration {
        self.0.borrow().now()
    }

    /// Returns the time in milliseconds since 1970. Clients need it for the timestamps of their records.
    ///
    /// Kafka 4.4 refuses records with the real time (`InvalidTimestamp`), because the cluster begins in the past. If
    /// records have no timestamps, brokers forget their producer within 10 minutes, and may store them twice.
    pub fn timestamp(&self) -> i64 {
        self.state().clock().timestamp()
    }

    /// Lets time pass, and processes all events of this time in their order.
    pub fn advance(&self, time: Duration) {
        let end = self.now() + time;
        self.0.borrow_mut().advance_to(end);
    }

    /// Returns the next time, since the start of the cluster, at which something can happen.
    ///
    /// It is after [`now`](Self::now), by at most 10 minutes. No stream becomes readable before it unless a client or the
    /// test acts, so an executor whose tasks all wait can advance to it.
    pub fn next_event(&self) -> Duration {
        let check = self.state().next_expiry_check();
        self.0.borrow().next_event().map_or(check, |event| event.min(check))
    }
}

/// # Network
impl Cluster {
    /// Connects to the broker at `address`, such as `localhost:9092`.
    ///
    /// # Errors
    /// [`ConnectionRefused`](std::io::ErrorKind::ConnectionRefused) if no running broker has the address, and
    /// [`NetworkUnreachable`](std::io::ErrorKind::NetworkUnreachable) while offline. A failure takes one round trip;
    /// otherwise no time passes.
    pub fn connect(&self, address: &str) -> Result<Stream> {
        let id = self.0.borrow_mut().connect(address)?;
        Ok(Stream::new(Rc::clone(&self.0), id))
    }

    /// Connects like [`connect`](Self::connect), but never lets time pass.
    ///
    /// # Errors
    /// Those of `connect`.
    pub fn try_connect(&self, address: &str) -> Result<Stream> {
        let id = self.0.borrow_mut().try_connect(address)?;
        Ok(Stream::new(Rc::clone(&self.0), id))
    }

    /// Sets the link of all clients, also for open connections. Bytes that are on their way keep their arrival time.
    pub fn set_link(&self, link: Link) {
        self.0.borrow_mut().set_link(link);
    }

    /// Takes the link down, or brings it back.
    ///
    /// While it is down, connecting fails. Connections that were open lose all bytes from then on, even after the link
    /// is back. Neither side is told.
    pub fn set_online(&self, is_online: bool) {
        self.0.borrow_mut().set_online(is_online);
    }

    /// Returns the traffic of all clients so far.
    pub fn traffic(&self) -> Traffic {
        self.0.borrow().traffic()
    }

    /// Returns the number of requests of an API that brokers have read.
    pub fn requests(&self, api: ApiKey) -> u64 {
        self.0.borrow().requests(api)
    }
}

/// # Brokers
impl Cluster {
    /// Returns the node id and the address of each broker, running or not, in the order of the ids.
    pub fn brokers(&self) -> Vec<(i32, String)> {
        let brokers = &self.state().brokers;
        brokers.nodes().map(|node| (node, brokers.endpoint(node).address.clone())).collect()
    }

    /// Adds a broker. It gets replicas of existing partitions with [`rebalance`](Self::rebalance).
    ///
    /// Metadata lists an IPv6 host as `::1`, and clients dial it as `[::1]:9092`.
    ///
    /// # Panics
    /// If `node` is negative, the id or the address is in use, or `host` does not have 1 to 253 bytes.
    pub fn add_broker(&self, node: i32, host: &str, port: u16) {
        self.change(|state| state.brokers.add(node, host, port));
    }

    /// Retires a broker. Its replicas and groups move to others without loss, its connections are closed, and its
    /// address refuses new ones.
    ///
    /// # Panics
    /// If there is no such broker, or it is the last one.
    pub fn remove_broker(&self, node: i32) {
        self.0.borrow_mut().cut_broker(node);
        self.change(|state| {
            state.brokers.remove(node);
            state.topics.evacuate(node, &state.brokers);
        });
    }

    /// Gives a broker another address, and closes its connections.
    ///
    /// # Panics
    /// If there is no such broker, another one has the address, or `host` does not have 1 to 253 bytes.
    pub fn move_broker(&self, node: i32, host: &str, port: u16) {
        self.state_mut().brokers.relocate(node, host, port);
        self.0.borrow_mut().cut_broker(node);
    }

    /// Spreads the replicas and leaders of all partitions over all brokers, at once and without loss.
    pub fn rebalance(&self) {
        self.change(|state| state.topics.rebalance(&state.brokers));
    }

    /// Adds an address, such as that of a load balancer, whose connections go to the running brokers in turn.
    /// Metadata does not list it.
    pub fn add_alias(&self, address: &str) {
        self.state_mut().brokers.add_alias(address);
    }

    /// Sets the cluster id, which defaults to `kafka-sim`. Two clusters with the same addresses and different ids simulate
    /// a cluster that was rebuilt. Like real ones, they share no topic id, so existing topics get new ids.
    pub fn set_cluster_id(&self, id: &str) {
        self.state_mut().set_cluster_id(id);
    }

    /// Removes an API, to simulate a service that lacks it. ApiVersions no longer lists it, and a request for it closes the
    /// connection, with a [complaint](crate::Reason::Version).
    pub fn disable_api(&self, api: ApiKey) {
        self.state_mut().apis.disable(api);
    }

    /// Offers only those versions of an API that are also in `versions`. This replaces an earlier limit.
    ///
    /// If Produce ends below version 7, a compacted topic answers a record without a key with `CORRUPT_MESSAGE`, as old Kafka does.
    pub fn limit_api(&self, api: ApiKey, versions: RangeInclusive<i16>) {
        self.state_mut().apis.limit(api, versions);
    }

    /// Adopts the API versions and limits of another service.
    ///
    /// Once a client has asked for metadata, the cluster id stays as it is, since another one would stand for another cluster.
    pub fn imitate(&self, service: Service) {
        let is_known = self.requests(ApiKey::METADATA) > 0;
        self.state_mut().apis.imitate(service, is_known);
    }
}

/// # Topics
impl Cluster {
    /// Creates a topic.
    ///
    /// # Panics
    /// If the topic exists, or Kafka does not allow the name or the number of partitions.
    pub fn create_topic(&self, name: &str, partitions: i32) {
        let topic = CreatableTopic { num_partitions: partitions, ..CreatableTopic::new(name) };
        self.state_mut().create_topic(&topic).expect("Kafka allows the topic");
    }

    /// Deletes a topic with its committed offsets. Its ACLs remain.
    ///
    /// If it is created again, it has a new id and begins at leader epoch 0. Any client can cause that unless
    /// [`Settings::creates_topics`] is `false`.
    ///
    /// # Panics
    /// If there is no such topic.
    pub fn delete_topic(&self, name: &str) {
        self.change(|state| {
            state.topics.remove(name);
            state.groups.forget_topic(name);
        });
    }

    /// Adds partitions to a topic.
    ///
    /// # Panics
    /// If there is no such topic, or `count` is not positive.
    pub fn add_partitions(&self, topic: &str, count: i32) {
        let state = &mut *self.state_mut();
        let new = CreatableTopic { num_partitions: count, ..CreatableTopic::new(topic) };
        let replicas = place(&new, state.settings(), &state.brokers)
            .expect("Kafka allows the number of partitions");
        state.topics.add_partitions(topic, &replicas);
    }

    /// Changes a setting of a topic, such as `max.message.bytes` or `message.timestamp.before.max.ms`.
    ///
    /// # Panics
    /// If there is no such topic or setting, or Kafka does not allow the value.
    pub fn configure_topic(&self, topic: &str, setting: &str, value: &str) {
        self.state_mut().topics.configure(topic, setting, value).expect("Kafka allows the setting");
    }

    /// Returns the number of partitions of a topic, or 0 if it does not exist.
    pub fn partitions(&self, topic: &str) -> i32 {
        self.state().topics.get(topic).map_or(0, |topic| topic.partitions().len() as i32)
    }

    /// Returns the node id of the leader of a partition, if it exists and has one.
    pub fn leader(&self, topic: &str, partition: i32) -> Option<i32> {
        self.state().topics.partition(topic, partition).ok()?.leader()
    }

    /// Elects a leader that lacks the records from the offset `keep` on, even if they were acknowledged.
    ///
    /// A batch that spans `keep` is lost whole. The leader is another running replica if there is one. It has a new
    /// epoch, and knows producers only from the batches that remain.
    ///
    /// # Panics
    /// If there is no such partition.
    pub fn elect_unclean(&self, topic: &str, partition: i32, keep: i64) {
        self.change(|state| state.topics.elect_unclean(topic, partition, keep, &state.brokers));
    }

    /// Returns a copy of all topics, with their records, leaders and producers.
    pub fn back_up(&self) -> Backup {
        Backup(self.state().topics.clone())
    }

    /// Restores the topics of a backup, and closes all connections.
    ///
    /// The topics keep their ids, but their logs and their leader epochs go back. Groups keep their offsets. The cluster has to have
    /// the brokers that it had at the backup.
    pub fn restore(&self, backup: &Backup) {
        self.brokers().into_iter().for_each(|(node, _)| self.0.borrow_mut().cut_broker(node));
        self.change(|state| {
            state.topics = backup.0.clone();
            state.topics.update(&state.brokers);
        });
    }
}

/// # Records
impl Cluster {
    /// Returns the values of the records that consumers can read from a partition, if it exists.
    pub fn values(&self, topic: &str, partition: i32) -> Vec<Vec<u8>> {
        self.records(topic, partition, 0).into_iter().map(|record| record.value).collect()
    }

    /// Returns the records of a partition, if it exists, from the offset `from` up to the high watermark.
    /// Earlier batches are not decoded.
    pub fn records(&self, topic: &str, partition: i32, from: i64) -> Vec<Record> {
        let read = |own: &Partition| own.log().records(from, own.high_watermark());
        self.state().topics.partition(topic, partition).map(read).unwrap_or_default()
    }

    /// Returns the high watermark of a partition, or 0 if it does not exist.
    pub fn end_offset(&self, topic: &str, partition: i32) -> i64 {
        self.state().topics.partition(topic, partition).map_or(0, Partition::high_watermark)
    }

    /// Returns the offset that a group has committed for a partition.
    pub fn committed_offset(&self, group: &str, topic: &str, partition: i32) -> Option<i64> {
        self.state().groups.committed(group, topic, partition).map(|committed| committed.offset)
    }

    /// Appends a record of another producer, regardless of ACLs and size limits.
    ///
    /// As with `acks=1`, consumers see it once it is replicated, and it can be lost if the leader is down or fails first.
    ///
    /// # Panics
    /// If there is no such partition.
    pub fn append(&self, topic: &str, partition: i32, key: Option<&[u8]>, value: &[u8]) {
        self.change(|state| state.append(topic, partition, BatchOptions::default(), key, value));
    }

    /// Appends a whole batch as [`append`](Self::append) does a record, and returns its first offset.
    ///
    /// The batch can be compressed, and have tombstones. The cluster does not check it.
    ///
    /// # Panics
    /// If there is no such partition. Later calls can panic if the records are malformed.
    pub fn append_batch(&self, topic: &str, partition: i32, batch: &RecordBatch<'_>) -> i64 {
        let (now, mut offset) = (self.timestamp(), 0);
        self.change(|state| {
            offset = state.topics.append(topic, partition, batch, now, &state.brokers).base_offset;
        });
        offset
    }

    /// Lets `count` new idempotent producers [`append`](Self::append) one record each, with the value `other`.
    ///
    /// # Panics
    /// If there is no such partition.
    pub fn add_producers(&self, topic: &str, partition: i32, count: usize) {
        self.change(|state| {
            for _ in 0..count {
                let producer = BatchOptions::idempotent(state.next_id() as i64, 0);
                state.append(topic, partition, producer, None, b"other");
            }
        });
    }

    /// Deletes the records of a partition before an offset, like a broker when they are old.
    ///
    /// # Panics
    /// If there is no such partition.
    pub fn delete_records(&self, topic: &str, partition: i32, before: i64) {
        self.state_mut().topics.delete_records(topic, partition, before);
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
        self.state_mut().topics.compact(topic);
    }
}

/// # Access control
impl Cluster {
    /// Lets the [users](Settings::users) log in with another mechanism besides PLAIN.
    pub fn enable_sasl_mechanism(&self, mechanism: Mechanism) {
        self.state_mut().sasl.enable(mechanism);
    }

    /// Allows or denies READ on a topic for all clients, like an ACL. It is allowed by default.
    ///
    /// Without it, Fetch, DescribeProducers and OffsetCommit fail with `TopicAuthorizationFailed`. Produce, Metadata and
    /// ListOffsets still work, as they do with only the WRITE permission, and so does [`values`](Self::values).
    ///
    /// # Panics
    /// If there is no such topic.
    pub fn set_readable(&self, topic: &str, is_readable: bool) {
        self.state().topics.get(topic).expect("the cluster has the topic");
        self.state_mut().acls.set(Operation::ReadTopic, topic, is_readable);
    }

    /// Allows or denies WRITE on a topic for all clients. It is allowed by default.
    ///
    /// Without it, Produce fails with `TopicAuthorizationFailed`. If READ is denied too, so do Metadata, ListOffsets,
    /// OffsetFetch and OffsetForLeaderEpoch.
    ///
    /// # Panics
    /// If there is no such topic.
    pub fn set_writable(&self, topic: &str, is_writable: bool) {
        self.state().topics.get(topic).expect("the cluster has the topic");
        self.state_mut().acls.set(Operation::WriteTopic, topic, is_writable);
    }

    /// Allows or denies the use of a group, which need not exist. If it is denied, FindCoordinator and all requests
    /// about the group fail with `GroupAuthorizationFailed`.
    pub fn set_group_allowed(&self, group: &str, is_allowed: bool) {
        self.state_mut().acls.set(Operation::UseGroup, group, is_allowed);
    }

    /// Allows or denies new producer ids. If they are denied, InitProducerId fails with `ClusterAuthorizationFailed`.
    pub fn set_idempotence_allowed(&self, is_allowed: bool) {
        self.state_mut().acls.set(Operation::IdempotentWrite, CLUSTER, is_allowed);
    }
}

/// # Quotas
impl Cluster {
    /// Limits the bytes per second that each client id may fetch from each broker (`consumer_byte_rate`), or removes the limit.
    ///
    /// Brokers average over 10 to 11 seconds, and put at most 10 seconds' worth of records into a response, except for its
    /// first batch. If the whole response exceeds the quota, the client gets a throttle time and no partition instead, and the
    /// broker processes no request on that connection for that time. Such a response does not count towards the quota, so one that
    /// is larger than the window allows is throttled every time.
    ///
    /// # Panics
    /// If the limit is 0.
    pub fn set_fetch_quota(&self, bytes_per_second: Option<u32>) {
        self.state_mut().fetch_quota.set(bytes_per_second);
    }

    /// Limits the bytes per second that each client id may produce to each broker (`producer_byte_rate`), or removes the limit.
    ///
    /// Brokers average over 10 to 11 seconds. A request that exceeds the quota is processed and counted. Its response has a
    /// throttle time, and the broker processes no request on that connection for that time.
    ///
    /// # Panics
    /// If the limit is 0.
    pub fn set_produce_quota(&self, bytes_per_second: Option<u32>) {
        self.state_mut().produce_quota.set(bytes_per_second);
    }
}

/// # Faults and complaints
impl Cluster {
    /// Plans faults. If several meet the same request, only the one that was planned first happens.
    pub fn plan(&self, faults: impl IntoIterator<Item = Fault>) {
        self.0.borrow_mut().plan(faults);
    }

    /// Drops all planned faults. Effects that have begun last until their end.
    pub fn clear_faults(&self) {
        self.0.borrow_mut().clear_faults();
    }

    /// Applies an effect to a broker now: [`Crash`](Effect::Crash), [`Restart`](Effect::Restart),
    /// [`Lag`](Effect::Lag), [`Isolate`](Effect::Isolate) or [`MoveLeaders`](Effect::MoveLeaders).
    ///
    /// # Panics
    /// If there is no broker `node`, or with other effects, which need a request.
    pub fn strike(&self, node: i32, effect: Effect, lasts: Duration) {
        let until = self.now() + lasts;
        self.0.borrow_mut().strike(node, Hit { effect, until });
    }

    /// Makes Produce fail with `InvalidProducerIdMapping` for all producer ids that were issued so far, for good.
    ///
    /// Users of Azure Event Hubs report this after timeouts. Later ids work. An id that a client made up is refused if it is
    /// lower than those.
    pub fn invalidate_producer_ids(&self) {
        self.state_mut().invalidate_producer_ids();
    }

    /// Returns the planned faults. The [`count`](Fault::count) of each tells how often it will still happen.
    pub fn faults(&self) -> Vec<Fault> {
        self.0.borrow().faults().to_vec()
    }

    /// Returns what clients have done wrong so far. This does not include new records with an old sequence number:
    /// as in Kafka, they are acknowledged but not stored, which only [`values`](Self::values) shows.
    pub fn complaints(&self) -> Vec<Complaint> {
        self.state().complaints.all().to_vec()
    }
}
