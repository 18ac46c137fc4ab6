//! Refreshes the metadata of topics, and passes it on to the parts.

mod staleness;

use crate::base::fingerprint::Fingerprint;
use crate::base::ids::{Endpoint, NodeId, TopicId};
use crate::base::time::Time;
use crate::base::wakers::Interest;
use crate::client::Client;
use crate::client::route::Route;
use crate::cluster::topics::Refusal;
use crate::connection::request::{Api, RequestWriter};
use crate::connection::response::Response;
use crate::consumer::FETCH_FROM_FOLLOWER;
use crate::context::Context;
use crate::producer::sticky::StickyChoice;
use crate::schedule::Schedule;
use crate::status::cause::Cause;
use crate::status::problems::Scope;
use kafka_codec::api::metadata::{
    self, MetadataRequestTopic, MetadataResponse, MetadataResponseBroker,
    MetadataResponsePartition, MetadataResponseTopic,
};
use kafka_codec::pinned::{self, Nullable, StrBytes};
use kafka_codec::session::client_rules::ClusterKind;
use kafka_codec::{ApiKey, ErrorCode, EventKind, Uuid, compose};

static METADATA: Api<metadata::MetadataRequest<'_>, 4, 7> = api();

/// The versions with topic ids.
static METADATA_WITH_IDS: Api<metadata::MetadataRequest<'_>, 11, 13> = api();

const fn api<const FIRST: u8, const LAST: u8>()
-> Api<metadata::MetadataRequest<'static>, FIRST, LAST> {
    Api::new().throttle(MetadataResponse::throttle_time_ms.id())
}

/// The size of a request without topics, and that of a topic without its name.
const REQUEST_OVERHEAD: usize = 8;
const TOPIC_OVERHEAD: usize = 19;

/// A Metadata request in flight, and what its response has said so far.
#[derive(Default)]
pub(super) struct MetadataRequest {
    /// The topic that has waited longest, until the response has named any.
    unanswered: Option<TopicId>,
    /// The broker whose address the request looks up.
    wanted: Option<NodeId>,
    is_found: bool,
    sent_at: Time,
    cluster: Fingerprint,
    kind: ClusterKind,
    /// `true` if the consumer should fetch from the connected broker wherever that is in sync.
    prefers_local_replica: bool,
    /// `true` if the consumer has had a response on the connection.
    has_fetched: bool,
    /// The broker that responds, if it is known, and the number of brokers that it lists.
    source: Option<NodeId>,
    broker_count: u32,
    /// The broker that the response is at.
    broker: Option<NodeId>,
    /// `true` if the response has refreshed a topic.
    has_topics: bool,
    /// `true` if it has named one that the consumer reads.
    has_subscribed: bool,
    /// The number of failures of the last topic, and the time of its next refresh.
    backoff: Option<(u8, Time)>,
    current: ListedTopic,
    /// The version of the table of topics in which that was looked up.
    version: u16,
}

/// The topic that a response is at.
#[derive(Default)]
struct ListedTopic {
    name: Fingerprint,
    error: i16,
    /// `true` if the response has the topic id that the client knows.
    has_known_uuid: bool,
    /// `None` until its partitions begin, or if the client no longer has it.
    id: Option<TopicId>,
    partition_count: i32,
    /// `true` if a partition has no leader.
    has_leaderless: bool,
    /// `true` if a partition has a leader.
    has_leader: bool,
    /// `true` if the response describes an earlier state of the topic than the client knows.
    seems_outdated: bool,
    /// The partition that the response is at.
    index: i32,
    leader: Option<NodeId>,
    epoch: Option<i32>,
    is_outdated: bool,
    sticky: StickyChoice,
}

impl MetadataRequest {
    /// Asks for the topics whose metadata is stale and needed, as far as they fit, or for the address of the next broker.
    /// A new connection asks in any case, for the cluster id. So does one with a batch in doubt, if that id is only from the store.
    pub(super) fn poll(
        client: &mut Client<'_>,
        route: &Route,
        schedule: &Schedule,
        out: &mut RequestWriter<'_>,
    ) -> Option<Self> {
        let now = client.cx.now();
        let may_ask = |client: &Client<'_>, topic| {
            client.cx.topics.may_ask(topic, route.broker()) && client.needs_topic(topic)
        };
        let first = client.cx.topics.next_refresh(now, |topic| may_ask(client, topic));
        let is_verified = route.cluster.is_some()
            && (client.cx.cluster.kind().is_some() || !client.producer.recovers_at(route.node()));
        let wanted = schedule.unlocated(&client.cx).filter(|_| first.is_none() && is_verified);
        if first.is_none() && wanted.is_none() && is_verified {
            return None;
        }

        client.cx.topics.begin_request();
        let mut room = out.capacity().saturating_sub(REQUEST_OVERHEAD);
        // Only a producer creates a topic, but a request allows that for all of its topics or for none.
        let is_creating = first.is_some_and(|topic| client.awaits_creation(topic));
        // The first one is added whatever its size is.
        let (mut next, mut others) = (first, client.cx.topics.ids());
        while let Some(topic) = next {
            client.cx.topics.begin_refresh(topic, now);
            let size = |topic| TOPIC_OVERHEAD + client.cx.topic_name(topic).len();
            room = room.saturating_sub(size(topic));
            next = others.find(|other| {
                client.cx.topics.is_due(*other, now)
                    && size(*other) <= room
                    && may_ask(client, *other)
                    && client.awaits_creation(*other) == is_creating
            });
        }
        let cx = &client.cx;
        let topics = cx.topics.asked().map(|topic| {
            compose!(MetadataRequestTopic { name: Nullable(Some(StrBytes(cx.topic_name(topic)))) })
        });
        let request = compose!(metadata::MetadataRequest {
            topics: Nullable(Some(pinned::from_iter(topics))),
            allow_auto_topic_creation: cx
                .topics
                .asked()
                .all(|topic| client.producer.needs_topic(topic))
        });
        if first.is_some() && out.version(&METADATA_WITH_IDS).is_some() {
            out.write(cx, &METADATA_WITH_IDS, request);
        } else {
            out.write(cx, &METADATA, request);
        }

        // A single connection would otherwise go from leader to leader.
        let prefers_local_replica =
            client.has_single_connection && out.supports(ApiKey::FETCH, FETCH_FROM_FOLLOWER);
        Some(Self {
            unanswered: first,
            wanted,
            sent_at: now,
            prefers_local_replica,
            has_fetched: route.fetched_at.is_some(),
            version: cx.topics.version(),
            ..Self::default()
        })
    }

    pub(super) fn handle_response(
        &mut self,
        client: &mut Client<'_>,
        route: &mut Route,
        response: Response<'_>,
    ) {
        match response {
            Response::Field(field) => return self.handle_field(client, route, field),
            Response::Complete(_) => {
                if let Some(topic) = self.unanswered {
                    self.complete(client, topic);
                }
                self.end_lookup(client, route);
                // Partitions may have moved to this broker. They must be fetched before the next response moves them on.
                if self.prefers_local_replica
                    && self.has_subscribed
                    && route.is_overtime(&client.cx, &client.schedule(route.node()))
                {
                    route.fetched_at = None;
                }
            }
            Response::Lost => {}
        }
        if self.has_topics {
            client.producer.assign_unpartitioned(&mut client.cx);
            if let Some(hooks) = client.optional.consumer {
                (hooks.review_topics)(client);
            }
        }
    }

    fn handle_field(&mut self, client: &mut Client<'_>, route: &mut Route, field: &EventKind<'_>) {
        let Context { topics, strings, .. } = &client.cx;
        if self.current.id.is_some() && self.version != topics.version() {
            // Another topic may have its slot now.
            (self.current.id, self.version) =
                (topics.named(strings, self.current.name), topics.version());
        }
        match *field {
            // The route keeps this address until the end, since other connections can displace it from the directory.
            _ if self.is_found => {}
            EventKind::Array(field, count @ 1..) if field == MetadataResponse::brokers => {
                self.broker_count = count;
                client.cx.brokers.begin_list()
            }
            EventKind::I32(MetadataResponseBroker::node_id, id) => {
                self.broker = NodeId::new(id);
                route.advertised.clear();
            }
            EventKind::Str(MetadataResponseBroker::host, chunk) => {
                route.advertised.push_host(chunk.bytes)
            }
            EventKind::I32(MetadataResponseBroker::port, port) => {
                route.advertised.set_port(port);
                if let Some(node) = self.broker {
                    client.learn_broker(route, node);
                    self.is_found = self.broker == self.wanted;
                }
            }
            EventKind::Str(MetadataResponse::cluster_id, chunk) => {
                self.cluster = self.cluster.extend(chunk.bytes);
                self.kind.read_cluster_id(chunk.bytes);
            }
            // This follows the cluster id, even if that is null.
            EventKind::I32(MetadataResponse::controller_id, _) => {
                client.cx.brokers.end_list();
                self.source = route.broker();
                let is_refused = self.broker.is_none() && self.cluster.is_empty();
                if !is_refused || client.cx.cluster.kind().is_none() {
                    client.cx.cluster.set_kind(self.kind);
                }
                if is_refused && route.cluster.is_none() && !client.cx.cluster.id().is_empty() {
                    // This may be another cluster than the known one, so the connection closes.
                    route.cluster = Some(self.cluster);
                } else {
                    client.learn_cluster(route, self.cluster)
                }
            }
            EventKind::I16(MetadataResponseTopic::error_code, error) => {
                self.current = ListedTopic { error, ..ListedTopic::default() }
            }
            EventKind::Str(MetadataResponseTopic::name, chunk) => {
                self.current.name = self.current.name.extend(chunk.bytes)
            }
            EventKind::Uuid(MetadataResponseTopic::topic_id, uuid) => {
                let Context { topics, strings, .. } = &mut client.cx;
                let Some(topic) = topics.named(strings, self.current.name) else { return };
                if topics.set_uuid(topic, uuid) {
                    client.forget_leader_epochs(topic);
                } else {
                    self.current.has_known_uuid = uuid != Uuid::ZERO;
                }
            }
            EventKind::Array(field, count) if field == MetadataResponseTopic::partitions => {
                self.begin_partitions(client, count)
            }
            _ => {
                if let Some(topic) = self.current.id {
                    self.handle_partition_field(client, route, topic, field)
                }
            }
        }
    }

    fn begin_partitions(&mut self, client: &mut Client<'_>, count: u32) {
        let (current, cx) = (&mut self.current, &mut client.cx);
        (current.id, current.partition_count) =
            (cx.topics.named(&cx.strings, current.name), count as i32);
        self.unanswered = None;
        let Some(topic) = current.id else { return };

        // Kafka never removes partitions, so a lower number is like a lower leader epoch.
        current.seems_outdated = current.has_known_uuid
            && (1..cx.topics.partition_count(topic)).contains(&current.partition_count);
        cx.topics.begin_leaders(topic, count);
        // New partitions get their slots now, so that this response already gives them their leaders.
        if let Some(hooks) = client.optional.consumer {
            (hooks.assign_topic)(client, topic, current.partition_count);
        }
    }

    fn handle_partition_field(
        &mut self,
        client: &mut Client<'_>,
        route: &Route,
        topic: TopicId,
        field: &EventKind<'_>,
    ) {
        match *field {
            EventKind::I32(MetadataResponsePartition::partition_index, index) => {
                self.current.index = index
            }
            EventKind::I32(MetadataResponsePartition::leader_id, id) => {
                self.current.leader = NodeId::new(id)
            }
            EventKind::I32(MetadataResponsePartition::leader_epoch, epoch) => {
                self.current.epoch = Some(epoch)
            }
            // This follows the epoch in the versions that have one.
            EventKind::Array(field, _) if field == MetadataResponsePartition::replica_nodes => {
                self.take_leader(client, topic)
            }
            EventKind::I32(MetadataResponsePartition::isr_nodes, id) => {
                if let (Some(hooks), Some(node)) = (client.optional.consumer, NodeId::new(id))
                    && self.prefers_local_replica
                    && !self.current.is_outdated
                {
                    (hooks.add_replica)(
                        client,
                        topic,
                        self.current.index,
                        node,
                        route.node() == Some(node),
                    );
                }
            }
            EventKind::ArrayEnd(field) if field == MetadataResponseTopic::partitions => {
                self.complete(client, topic)
            }
            _ => {}
        }
    }

    /// Passes the leader of the partition that the response is at on to the parts, unless it has been replaced.
    fn take_leader(&mut self, client: &mut Client<'_>, topic: TopicId) {
        let ListedTopic { index, leader, epoch, .. } = self.current;
        let has_lower_epoch = self.has_lower_epoch(client, topic);
        self.current.has_leader |= leader.is_some();
        self.current.seems_outdated |= has_lower_epoch;
        // Without a leader, the partition may be led by a broker that an outdated list lacks, and that nobody has asked.
        self.current.is_outdated =
            has_lower_epoch && !(leader.is_some() && self.have_others_agreed(client, topic));
        if self.current.is_outdated {
            return;
        }
        let epoch = epoch.unwrap_or(-1);
        if let Some(hooks) = client.optional.consumer {
            (hooks.set_leader)(client, topic, index, leader, epoch);
        }
        self.current.has_leaderless |= leader.is_none();
        client.cx.topics.set_leader(topic, index, leader);
        client.producer.set_leader(&mut client.cx, topic, index, leader, &mut self.current.sticky);
        client.producer.sender_mut().set_leader_epoch(topic, index, epoch);
    }

    fn end_lookup(&self, client: &mut Client<'_>, route: &Route) {
        let Some(wanted) = self.wanted else { return };
        client.cx.wake(Interest::Network);
        if self.is_found && route.advertised.is_valid() {
            return client.cx.brokers.insert(wanted, &route.advertised, &|node| node == wanted);
        }
        let cause = if self.is_found {
            Cause::InvalidAddress
        } else {
            Cause::Refused(ErrorCode::BrokerNotAvailable)
        };
        client.cx.raise(Scope::Connection(Endpoint::Broker(wanted), None), cause);
        client.forget_broker(self.wanted);
    }

    /// Ends the refresh of the topic that the response is at.
    fn complete(&mut self, client: &mut Client<'_>, topic: TopicId) {
        let ListedTopic {
            error,
            partition_count: count,
            has_leaderless,
            has_leader,
            seems_outdated,
            sticky,
            ..
        } = core::mem::take(&mut self.current);
        let has_outdated =
            seems_outdated && !(has_leader && self.have_others_agreed(client, topic));
        let error =
            if has_outdated { ErrorCode::FencedLeaderEpoch } else { ErrorCode::from_code(error) };
        let needs_confirmation =
            error == ErrorCode::None && count > 0 && self.needs_confirmation(client, topic);
        self.has_subscribed |= client.consumer.assignment().is_subscribed(topic);
        // A response with an error does not update the number of partitions by which keys are routed, so they have to wait.
        let count = if error == ErrorCode::None { count } else { 0 };
        client.producer.handle_metadata(&mut client.cx, topic, count, &sticky);
        if count > 0 {
            if client.cx.topics.partition_count(topic) != count {
                client.member.handle_topic_resized(topic);
            }
            let expires_at = client.cx.now() + client.cx.timing.metadata_max_age();
            client.cx.topics.set_partition_count(topic, count, expires_at);
            self.has_topics = true;
            if let Some(hooks) = client.optional.consumer {
                (hooks.handle_metadata)(client, topic, count);
            }
        }
        let consumer_lacks_leader = client
            .optional
            .consumer
            .is_some_and(|hooks| (hooks.lacks_leader)(client, topic, count));
        let Client { cx, producer, .. } = client;
        let missing = producer.sender().missing_partition(topic, count);
        // The metadata is refreshed again once there is a producer id.
        let awaits_id = !cx.random.is_distinct() && count > 1 && !has_leaderless;
        let lacks_leader = !awaits_id && producer.lacks_leader(topic) || consumer_lacks_leader;
        let error = match error {
            ErrorCode::None if count <= 0 || lacks_leader && has_leaderless => {
                ErrorCode::LeaderNotAvailable
            }
            error => error,
        };
        if error != ErrorCode::None {
            cx.raise(Scope::Metadata(topic), Cause::Refused(error));
        } else {
            cx.resolve(Scope::Metadata(topic));
            if let Some(index) = missing {
                cx.raise(
                    Scope::Produce(topic, index),
                    Cause::Refused(ErrorCode::UnknownTopicOrPartition),
                );
            }
        }
        let has_failed = error != ErrorCode::None || missing.is_some() || lacks_leader;
        let failures = if has_failed { cx.topics.failures(topic).saturating_add(1) } else { 0 };
        if failures > 1 {
            cx.topics.pause_retries(cx.now() + 2 * (cx.now() - self.sent_at));
        }
        let refusal = match error {
            ErrorCode::UnknownTopicOrPartition | ErrorCode::InvalidTopicException => {
                Some(Refusal::Missing)
            }
            ErrorCode::TopicAuthorizationFailed => Some(Refusal::Forbidden),
            _ => None,
        };
        // Topics that fail alike share their jitter, and so their next request.
        let next_at = match self.backoff {
            Some((known, time)) if known == failures => time,
            _ => self.backoff.insert((failures, cx.retry_at(failures))).1,
        };
        cx.topics.end_refresh(topic, failures, refusal, next_at);
        if has_outdated {
            // All brokers get their turn. One that knows no leader may list only itself, and would then count with each retry.
            let agrees = self.source.is_some() && has_leader;
            cx.topics.set_informant(topic, cx.brokers.after(self.source), agrees);
        } else {
            let witness = cx.brokers.witness(self.source).filter(|_| needs_confirmation);
            cx.topics.set_witness(topic, witness);
        }
        // A task that waits for room may get an error now.
        cx.wake(Interest::Room);
        // Other connections can serve the leaders, and the store can have records for them.
        cx.wake(Interest::Network);
        cx.wake(Interest::Store);
    }
}
