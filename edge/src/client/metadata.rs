//! Refreshes the metadata of a topic, and passes it on to the parts.

use crate::base::fingerprint::Fingerprint;
use crate::base::ids::{Endpoint, NodeId, TopicId};
use crate::base::time::Time;
use crate::base::wakers::Interest;
use crate::client::Client;
use crate::client::route::Route;
use crate::connection::request::{Api, RequestWriter};
use crate::connection::response::Response;
use crate::consumer::FETCH_FROM_FOLLOWER;
use crate::producer::leaders::StickyChoice;
use crate::schedule::Schedule;
use crate::status::cause::Cause;
use crate::status::problems::Scope;
use kafka_codec::api::metadata::{
    self, MetadataRequestTopic, MetadataResponse, MetadataResponseBroker,
    MetadataResponsePartition, MetadataResponseTopic,
};
use kafka_codec::pinned::{Nullable, StrBytes};
use kafka_codec::{ApiKey, ErrorCode, EventKind, compose};

static METADATA: Api<metadata::MetadataRequest<'_>, 4, 7> = api();

/// The versions with topic ids.
static METADATA_WITH_IDS: Api<metadata::MetadataRequest<'_>, 11, 13> = api();

const fn api<const FIRST: u8, const LAST: u8>()
-> Api<metadata::MetadataRequest<'static>, FIRST, LAST> {
    Api::new()
        .throttle(MetadataResponse::throttle_time_ms.id())
        .error(MetadataResponseTopic::error_code.id())
}

/// A Metadata request in flight, and what its response has said so far.
pub(super) struct MetadataRequest {
    /// The topic, or [`TopicId::NONE`].
    topic: TopicId,
    serial: Option<u16>,
    /// The broker whose address the request looks up.
    wanted: Option<NodeId>,
    is_found: bool,
    sent_at: Time,
    cluster: Fingerprint,
    /// `true` if the consumer should fetch from the connected broker wherever that is in sync.
    prefers_local_replica: bool,
    /// The broker that the response is at.
    broker: Option<NodeId>,
    partition_count: i32,
    /// `true` if a partition has no leader.
    has_leaderless: bool,
    /// The partition that the response is at.
    index: i32,
    sticky: StickyChoice,
}

impl MetadataRequest {
    /// Asks for a topic whose metadata is stale and needed, or for the address of the next broker.
    /// A new connection asks in any case, for the cluster id.
    pub(super) fn poll(
        client: &mut Client<'_>,
        route: &Route,
        schedule: &Schedule,
        out: &mut RequestWriter<'_>,
    ) -> Option<Self> {
        let now = client.cx.now();
        let due = client.cx.topics.next_refresh(now, |topic| client.needs_topic(topic));
        let is_verified = route.cluster.is_some();
        let wanted = schedule.unlocated(&client.cx).filter(|_| due.is_none() && is_verified);
        let topic = due.or((wanted.is_some() || !is_verified).then_some(TopicId::NONE))?;
        client.cx.topics.begin_refresh(topic, now);

        let (cx, name) = (&client.cx, client.cx.topic_name(topic));
        let topics = Nullable(Some([compose!(MetadataRequestTopic {
            name: Nullable(Some(StrBytes(name)))
        })]));
        let request =
            compose!(metadata::MetadataRequest { topics, allow_auto_topic_creation: true });
        if topic == TopicId::NONE {
            // The list of topics defaults to empty.
            out.write(cx, &METADATA, compose!(metadata::MetadataRequest {}));
        } else if out.version(&METADATA_WITH_IDS).is_some() {
            out.write(cx, &METADATA_WITH_IDS, request);
        } else {
            out.write(cx, &METADATA, request);
        }
        // A single connection would otherwise go from leader to leader.
        let prefers_local_replica =
            client.has_single_connection && out.supports(ApiKey::FETCH, FETCH_FROM_FOLLOWER);
        Some(Self {
            topic,
            serial: cx.topics.serial(topic),
            wanted,
            is_found: false,
            sent_at: now,
            cluster: Fingerprint::default(),
            prefers_local_replica,
            broker: None,
            partition_count: 0,
            has_leaderless: false,
            index: 0,
            sticky: StickyChoice::default(),
        })
    }

    pub(super) fn handle_response(
        &mut self,
        client: &mut Client<'_>,
        route: &mut Route,
        response: Response<'_>,
    ) {
        if client.cx.topics.serial(self.topic) != self.serial {
            // Another topic has its slot now.
            self.topic = TopicId::NONE;
        }
        match response {
            Response::Field(field) => self.handle_field(client, route, field),
            Response::Complete(_) if self.topic == TopicId::NONE => self.end_lookup(client, route),
            Response::Complete(error) => {
                self.complete(client, error);
                // Partitions may have moved to this broker. They must be fetched before the next response moves them on.
                if self.prefers_local_replica
                    && client.consumer.is_subscribed(self.topic)
                    && route.is_overtime(&client.cx, &client.schedule(route.node()))
                {
                    route.fetched_at = None;
                }
            }
            Response::Lost => {}
        }
    }

    fn handle_field(&mut self, client: &mut Client<'_>, route: &mut Route, field: &EventKind<'_>) {
        let Self { topic, index, .. } = *self;
        match *field {
            // The route keeps this address until the end, since other connections can displace it from the directory.
            _ if self.is_found => {}
            EventKind::Array(field, 1..) if field == MetadataResponse::brokers => {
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
                self.cluster = self.cluster.extend(chunk.bytes)
            }
            // This follows the cluster id, even if that is null.
            EventKind::I32(MetadataResponse::controller_id, _) => {
                client.cx.brokers.end_list();
                client.learn_cluster(route, self.cluster)
            }
            _ if topic == TopicId::NONE => {}
            EventKind::Uuid(MetadataResponseTopic::topic_id, uuid) => {
                client.cx.topics.set_uuid(topic, uuid)
            }
            EventKind::Array(field, count) if field == MetadataResponseTopic::partitions => {
                self.partition_count = count as i32;
                // New partitions get their slots now, so that this response already gives them their leaders.
                if let Some(hooks) = client.optional.consumer {
                    (hooks.assign_topic)(client, topic, self.partition_count);
                }
            }
            EventKind::I32(MetadataResponsePartition::partition_index, index) => self.index = index,
            EventKind::I32(MetadataResponsePartition::leader_id, id) => {
                let leader = NodeId::new(id);
                self.has_leaderless |= leader.is_none();
                client.consumer.set_leader(topic, index, leader);
                let is_candidate = client.producer.set_leader(topic, index, leader);
                if is_candidate && let Some(node) = leader {
                    let is_shared = client.producer.shares_broker(topic, node);
                    self.sticky.offer(&mut client.cx, index, node, is_shared);
                }
            }
            EventKind::I32(MetadataResponsePartition::leader_epoch, epoch) => {
                client.producer.set_leader_epoch(topic, index, epoch);
                client.consumer.set_leader_epoch(topic, index, epoch);
            }
            EventKind::I32(MetadataResponsePartition::isr_nodes, id)
                if self.prefers_local_replica =>
            {
                if let Some(node) = NodeId::new(id) {
                    client.consumer.add_replica(topic, index, node, route.node() == Some(node));
                }
            }
            _ => {}
        }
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

    fn complete(&self, client: &mut Client<'_>, error: ErrorCode) {
        let Self { topic, partition_count: count, .. } = *self;
        client.producer.handle_metadata(&mut client.cx, topic, count, &self.sticky);
        if error == ErrorCode::None && count > 0 {
            if client.cx.topics.partition_count(topic) != count {
                client.member.handle_topic_resized(topic);
            }
            let expires_at = client.cx.now() + client.cx.timing.metadata_max_age();
            client.cx.topics.set_partition_count(topic, count, expires_at);
            client.producer.assign_unpartitioned(&mut client.cx);
            if let Some(hooks) = client.optional.consumer {
                client.consumer.handle_metadata(&mut client.cx, topic, count);
                (hooks.review_topics)(client);
            }
        }
        let Client { cx, producer, consumer, .. } = client;
        let missing = producer.missing_partition(topic, count);
        // The metadata is refreshed again once there is a producer id.
        let awaits_id = !cx.random.is_distinct() && count > 1 && !self.has_leaderless;
        let lacks_leader =
            !awaits_id && producer.lacks_leader(topic) || consumer.lacks_leader(topic, count);
        let error = match error {
            ErrorCode::None if count <= 0 || lacks_leader && self.has_leaderless => {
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
        let is_refused = matches!(
            error,
            ErrorCode::UnknownTopicOrPartition
                | ErrorCode::TopicAuthorizationFailed
                | ErrorCode::InvalidTopicException
        );
        let next_at = cx.retry_at(failures);
        cx.topics.end_refresh(topic, failures, is_refused, next_at);
        // A task that waits for room may get an error now.
        cx.wake(Interest::Room);
        // Other connections can serve the leaders, and the store can have records for them.
        cx.wake(Interest::Network);
        cx.wake(Interest::Store);
    }
}
