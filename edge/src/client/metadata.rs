//! Refreshes the metadata of a topic, and passes it on to the parts.

use crate::base::fingerprint::Fingerprint;
use crate::base::ids::{NodeId, TopicId};
use crate::base::wakers::Interest;
use crate::client::Client;
use crate::client::route::Route;
use crate::cluster::address::Address;
use crate::connection::request::{Api, RequestWriter};
use crate::connection::response::Response;
use crate::consumer::fetch::FETCH_FROM_FOLLOWER;
use crate::producer::leaders::StickyChoice;
use crate::status::cause::Cause;
use crate::status::problems::Scope;
use kafka_codec::api::metadata::{
    self, MetadataRequestTopic, MetadataResponse, MetadataResponseBroker,
    MetadataResponsePartition, MetadataResponseTopic,
};
use kafka_codec::pinned::{Nullable, StrBytes};
use kafka_codec::{ApiKey, ErrorCode, EventKind, compose};

static METADATA: Api<metadata::MetadataRequest<'_>, 4, 7> = api();

/// The versions with topic ids, which groups need.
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
    cluster: Fingerprint,
    /// `true` if the consumer should fetch from the connected broker wherever that is in sync.
    prefers_local_replica: bool,
    /// The broker that the response is at.
    broker: Option<NodeId>,
    partition_count: i32,
    /// The partition that the response is at.
    index: i32,
    sticky: StickyChoice,
}

impl MetadataRequest {
    /// Asks for a topic whose metadata is stale and needed. A new connection asks in any case, for the cluster id.
    pub(super) fn poll(
        client: &mut Client<'_>,
        route: &Route,
        out: &mut RequestWriter<'_>,
    ) -> Option<Self> {
        let now = client.cx.now();
        let due = client
            .cx
            .topics
            .stale()
            .find(|(topic, time)| *time <= now && client.needs_topic(*topic));
        let topic =
            due.map(|(topic, _)| topic).or(route.cluster.is_none().then_some(TopicId::NONE))?;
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
        } else if client.optional.group.is_some() && out.version(&METADATA_WITH_IDS).is_some() {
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
            cluster: Fingerprint::default(),
            prefers_local_replica,
            broker: None,
            partition_count: 0,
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
            Response::Complete(_) if self.topic == TopicId::NONE => {}
            Response::Complete(error) => self.complete(client, error),
            Response::Lost => {}
        }
    }

    fn handle_field(&mut self, client: &mut Client<'_>, route: &mut Route, field: &EventKind<'_>) {
        let Self { topic, index, .. } = *self;
        match *field {
            EventKind::I32(MetadataResponseBroker::node_id, id) => {
                (self.broker, route.advertised) = (NodeId::new(id), Address::default())
            }
            EventKind::Str(MetadataResponseBroker::host, chunk) => {
                _ = route.advertised.push_host(chunk.bytes)
            }
            EventKind::I32(MetadataResponseBroker::port, port) => {
                route.advertised.set_port(port as u16);
                if let Some(node) = self.broker {
                    client.learn_broker(route, node);
                }
            }
            EventKind::Str(MetadataResponse::cluster_id, chunk) => {
                self.cluster = self.cluster.extend(chunk.bytes)
            }
            // This follows the cluster id, even if that is null.
            EventKind::I32(MetadataResponse::controller_id, _) => {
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
                client.consumer.set_leader(topic, index, leader);
                let is_candidate = client.producer.set_leader(topic, index, leader);
                if is_candidate && let Some(node) = leader {
                    self.sticky.offer(&mut client.cx, index, node, leader == route.node());
                }
            }
            EventKind::I32(MetadataResponsePartition::leader_epoch, epoch) => {
                client.producer.set_leader_epoch(topic, index, epoch)
            }
            EventKind::I32(MetadataResponsePartition::isr_nodes, id)
                if self.prefers_local_replica =>
            {
                if let Some(node) = route.node().filter(|node| node.get() == id) {
                    client.consumer.set_read_replica(topic, index, node);
                }
            }
            _ => {}
        }
    }

    fn complete(&self, client: &mut Client<'_>, error: ErrorCode) {
        let Self { topic, partition_count: count, .. } = *self;
        client.producer.handle_metadata(&mut client.cx, topic, count, &self.sticky);
        if error == ErrorCode::None && count > 0 {
            if client.cx.topics.partition_count(topic) != count {
                client.cx.topics.set_partition_count(topic, count);
                client.member.handle_topic_resized(topic);
            }
            client.producer.assign_unpartitioned(&mut client.cx);
            if let Some(hooks) = client.optional.consumer {
                (hooks.review_topics)(client);
            }
        }
        let Client { cx, producer, consumer, .. } = client;
        let missing = producer.missing_partition(topic, count);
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
        let is_complete = error == ErrorCode::None
            && missing.is_none()
            && !producer.lacks_leader(cx, topic)
            && !consumer.lacks_leader(cx, topic);
        cx.topics.end_refresh(topic, is_complete, cx.clock.now(), &mut cx.random);
        // Other connections can serve the leaders, and the store can have records for them.
        cx.wake(Interest::Network);
        cx.wake(Interest::Store);
    }
}
