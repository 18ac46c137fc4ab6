//! The parts of a cluster that requests work on, and the operations that span several of them.

use crate::acls::{Acls, Operation};
use crate::apis::Apis;
use crate::brokers::Brokers;
use crate::complaints::Complaints;
use crate::error::Result;
use crate::faults::{Effect, Hit};
use crate::fetch_sessions::Sessions;
use crate::groups::Groups;
use crate::quotas::Quota;
use crate::sasl::Sasl;
use crate::settings::Settings;
use crate::time::{Clock, Time};
use crate::topics::{Key, RECORD_OVERHEAD, Topic, TopicConfig, Topics, place};
use kafka_codec::Uuid;
use kafka_codec::api::create_topics::CreatableTopic;
use kafka_codec::record::{BATCH_HEADER_LEN, BatchOptions, Record, RecordBatch, encode_batch};
use std::collections::BTreeMap;
use std::mem;

const DEFAULT_CLUSTER_ID: &str = "kafka-sim";

/// The interval in which brokers look for expired producers (`producer.id.expiration.check.interval.ms`).
const EXPIRY_INTERVAL_SECS: u64 = 600;

/// The parts of a cluster. Each keeps its own data private, and none refers back to this structure.
#[derive(Debug)]
pub(crate) struct State {
    pub(crate) apis: Apis,
    pub(crate) acls: Acls,
    pub(crate) sasl: Sasl,
    pub(crate) brokers: Brokers,
    pub(crate) topics: Topics,
    pub(crate) groups: Groups,
    pub(crate) sessions: Sessions,
    pub(crate) complaints: Complaints,
    pub(crate) fetch_quota: Quota,
    pub(crate) produce_quota: Quota,
    /// The brokers and the topics as each isolated broker last knew them.
    views: BTreeMap<i32, (Brokers, Topics)>,
    settings: Settings,
    cluster_id: String,
    clock: Clock,
    /// The newest id of a connection, producer, topic or member.
    last_id: u64,
    /// The lowest producer id that brokers accept.
    first_producer_id: i64,
}

impl State {
    pub(crate) fn new(settings: Settings) -> Self {
        Self {
            apis: Apis::new(settings.release),
            acls: Acls::default(),
            sasl: Sasl::new(&settings.users),
            brokers: Brokers::new(&settings),
            topics: Topics::default(),
            groups: Groups::default(),
            sessions: Sessions::default(),
            complaints: Complaints::default(),
            fetch_quota: Quota::default(),
            produce_quota: Quota::default(),
            views: BTreeMap::new(),
            cluster_id: DEFAULT_CLUSTER_ID.into(),
            clock: Clock::new(settings.begins_at),
            last_id: 0,
            first_producer_id: 0,
            settings,
        }
    }

    pub(crate) const fn settings(&self) -> &Settings {
        &self.settings
    }

    pub(crate) fn cluster_id(&self) -> &str {
        &self.cluster_id
    }

    pub(crate) fn set_cluster_id(&mut self, id: &str) {
        if mem::replace(&mut self.cluster_id, id.into()) != id {
            let names: Vec<String> = self.topics.iter().map(|topic| topic.name().into()).collect();
            for name in names {
                let id = self.new_topic_id();
                self.topics.set_id(&name, id);
            }
        }
    }

    /// Returns an id that no topic of a cluster with another id has.
    fn new_topic_id(&mut self) -> Uuid {
        let cluster = match &*self.cluster_id {
            DEFAULT_CLUSTER_ID => 0,
            id => {
                id.bytes()
                    .fold(1, |hash: u64, byte| hash.wrapping_mul(0x100_0000_01b3) ^ u64::from(byte))
                    << 32
            }
        };
        Uuid(fastrand::Rng::with_seed(cluster ^ self.next_id()).u128(1..).to_be_bytes())
    }

    pub(crate) const fn next_id(&mut self) -> u64 {
        self.last_id += 1;
        self.last_id
    }

    pub(crate) const fn invalidate_producer_ids(&mut self) {
        self.first_producer_id = self.last_id as i64 + 1;
    }

    pub(crate) const fn accepts_producer_id(&self, id: i64) -> bool {
        id >= self.first_producer_id
    }

    pub(crate) const fn clock(&self) -> &Clock {
        &self.clock
    }

    pub(crate) const fn now(&self) -> Time {
        self.clock.now()
    }

    /// Sets the clock to a time that is not after the next event.
    pub(crate) fn advance_to(&mut self, time: Time) {
        // Between two events, the last check for expired producers has the effect of all of them.
        if time >= self.next_expiry_check() {
            let check = Time::from_secs(time.as_secs() - time.as_secs() % EXPIRY_INTERVAL_SECS);
            let oldest = self.clock.timestamp_at(check) - self.apis.producer_expiration_ms();
            self.topics.expire_producers(oldest);
        }
        self.clock.advance_to(time);
    }

    pub(crate) const fn next_expiry_check(&self) -> Time {
        Time::from_secs((self.now().as_secs() + 1).next_multiple_of(EXPIRY_INTERVAL_SECS))
    }

    /// Returns the next time at which [`tick`](Self::tick) has work.
    pub(crate) fn next_event(&self) -> Option<Time> {
        let deadline =
            if self.topics.needs_update() { Some(self.now()) } else { self.groups.deadline() };
        let check = deadline.map(|time| self.clock.next_check(time));
        check.into_iter().chain(self.brokers.next_event()).min()
    }

    /// Processes the events that are due. Returns `true` if there were any.
    pub(crate) fn tick(&mut self) -> bool {
        let now = self.now();
        let is_due = |time: Option<Time>| time.is_some_and(|time| time <= now);
        let partitions_change = is_due(self.brokers.next_event()) || self.topics.needs_update();
        if partitions_change {
            self.brokers.expire(now);
            self.topics.update(&self.brokers);
            if self.brokers.start_due(now) {
                self.topics.recover(&self.brokers);
            }
        }
        let groups_change = is_due(self.groups.deadline());
        if groups_change {
            self.groups.tick(now);
        }
        partitions_change || groups_change
    }

    /// Applies a fault to a broker and its partitions.
    pub(crate) fn strike(&mut self, node: i32, fault: Hit) {
        self.brokers.assert_contains(node);
        let now = self.now();
        // The end has to be an event in the future.
        let until = fault.until.max(now + Time::from_nanos(1));
        match fault.effect {
            Effect::Crash => self.brokers.crash(node, now, until),
            Effect::Restart => self.brokers.shut_down(node, until),
            Effect::Lag => self.brokers.lag(node, until),
            Effect::Isolate if self.brokers.is_running(node) => {
                self.views.insert(node, (self.brokers.isolate(node, until), self.topics.clone()));
            }
            Effect::Isolate => {}
            Effect::MoveLeaders => self.topics.move_leaders(node, &self.brokers),
            effect => panic!("{effect:?} needs a request"),
        }
        self.topics.update(&self.brokers);
    }

    /// Runs `handle` on the cluster as the broker `node` knows it.
    pub(crate) fn as_seen_by<T>(&mut self, node: i32, handle: impl FnOnce(&mut Self) -> T) -> T {
        let view = self.views.remove(&node).filter(|_| !self.brokers.is_running(node));
        let Some(view) = view else { return handle(self) };
        let truth = self.replace_view(view);
        let result = handle(self);
        let view = self.replace_view(truth);
        self.views.insert(node, view);
        result
    }

    fn replace_view(&mut self, (brokers, topics): (Brokers, Topics)) -> (Brokers, Topics) {
        (mem::replace(&mut self.brokers, brokers), mem::replace(&mut self.topics, topics))
    }

    /// Returns the topic that a request describes, without adding it to the cluster.
    pub(crate) fn prepare_topic(&mut self, request: &CreatableTopic) -> Result<Topic> {
        self.topics.check_new_name(request.name)?;
        let mut config = TopicConfig::new(self.settings.min_in_sync);
        request.configs.iter().try_for_each(|setting| config.set(setting.name, setting.value))?;
        let replicas = place(request, &self.settings, &self.brokers)?;
        // Like Kafka's ids, it looks random, but the same run always gives the same one.
        let id = self.new_topic_id();
        Ok(Topic::new(request.name, id, config, &replicas))
    }

    pub(crate) fn create_topic(&mut self, request: &CreatableTopic) -> Result {
        self.prepare_topic(request).map(|topic| self.topics.insert(topic))
    }

    /// Appends a batch of one record that no client has sent.
    pub(crate) fn append(
        &mut self,
        topic: &str,
        index: i32,
        options: BatchOptions,
        key: Option<&[u8]>,
        value: &[u8],
    ) {
        let timestamp = self.clock.timestamp();
        let record = new!(Record { timestamp, key, value: Some(value) });
        let mut bytes = vec![0; BATCH_HEADER_LEN + RECORD_OVERHEAD + record.packed_len()];
        let len = encode_batch(options, [record], &mut bytes).expect("has room");
        let batch = RecordBatch::decode(&bytes[..len]).expect("was just encoded");
        self.topics.append(topic, index, &batch, timestamp, &self.brokers);
    }

    /// Returns a topic if the ACLs allow `operation` on it. A denial does not reveal whether the name exists.
    pub(crate) fn authorized(&self, operation: Operation, by_id: bool, key: Key) -> Result<&Topic> {
        let topic = self.topics.find(by_id, key);
        self.acls.check(operation, topic.map_or(key.name, Topic::name))?;
        topic
    }
}
