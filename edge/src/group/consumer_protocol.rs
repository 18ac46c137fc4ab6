//! The group protocol of Kafka 4.0 and later, which rebalances with heartbeats (KIP-848).

use crate::base::ids::TopicId;
use crate::base::time::Time;
use crate::connection::request::{Api, RequestWriter};
use crate::connection::response::Response;
use crate::consumer::Consumer;
use crate::context::Context;
use crate::group::{HEARTBEAT_INTERVAL, Member, Protocol, REBALANCE_TIMEOUT, Stage};
use crate::status::problems::Scope;
use kafka_codec::api::consumer_group_heartbeat::response::{
    Assignment, ConsumerGroupHeartbeatResponse as HeartbeatResponse, TopicPartitions,
};
use kafka_codec::{ErrorCode, EventKind, Message};

/// The time after which an assignment is requested again while the metadata of a topic is refused.
const UNKNOWN_TOPIC_BACKOFF: Time = 1_000;

const JOIN_EPOCH: i32 = 0;
const LEAVE_EPOCH: i32 = -1;

/// In version 0, the coordinator chooses the member id.
static HEARTBEAT: Api = Api::new(&HeartbeatResponse::SCHEMA, 0, 0)
    .throttle(HeartbeatResponse::throttle_time_ms.id())
    .error(HeartbeatResponse::error_code.id());

/// A ConsumerGroupHeartbeat request in flight, and what its response has said so far.
#[derive(Default)]
pub(crate) struct HeartbeatRequest {
    /// `true` if the request lists the member's topics and partitions.
    is_full: bool,
    epoch: i32,
    interval: i32,
    has_assignment: bool,
    /// `true` if the assignment has partitions that the member did not have.
    has_new_partitions: bool,
    /// `true` if it has a topic whose id the client does not know.
    has_unknown_topic: bool,
    /// The topic that the assignment is at.
    topic: Option<TopicId>,
}

impl Member<'_> {
    /// Writes a heartbeat, with which a member also joins and leaves.
    pub(super) fn poll_heartbeat(
        &mut self,
        cx: &mut Context<'_>,
        consumer: &mut Consumer<'_>,
        out: &mut RequestWriter<'_>,
    ) -> Option<HeartbeatRequest> {
        if out.version(&HEARTBEAT).is_none() {
            self.handle_error_code(cx, consumer, ErrorCode::UnsupportedVersion);
            return None;
        }
        let (id, epoch) = match self.stage {
            Stage::Leaving => (self.id.get(cx), LEAVE_EPOCH),
            Stage::Unjoined | Stage::Joining => (&[][..], JOIN_EPOCH),
            Stage::Stable | Stage::Syncing { .. } => (self.id.get(cx), self.epoch),
        };
        out.begin(cx, &HEARTBEAT).string(cx.strings.get(self.group_id)).string(id).i32(epoch);
        // The member has no instance id, and no rack.
        out.null().null();
        // The coordinator expects the list of partitions only after the member has released the revoked ones.
        let is_full =
            epoch == JOIN_EPOCH || epoch > 0 && !self.is_reconciled && !consumer.has_revoked();
        if is_full {
            write_member_state(cx, consumer, out);
        } else {
            let unchanged = -1;
            out.i32(unchanged).null().null().null();
        }
        out.end();
        if epoch == JOIN_EPOCH {
            self.stage = Stage::Joining;
        }
        Some(HeartbeatRequest { is_full, ..HeartbeatRequest::default() })
    }

    pub(super) fn handle_heartbeat(
        &mut self,
        cx: &mut Context<'_>,
        consumer: &mut Consumer<'_>,
        request: &mut HeartbeatRequest,
        response: Response<'_>,
    ) {
        match response {
            Response::Field(&EventKind::Str(HeartbeatResponse::member_id, chunk)) => {
                self.id.handle_chunk(cx, chunk)
            }
            Response::Field(field) => request.handle_field(cx, consumer, field),
            Response::Complete(error) => self.complete_heartbeat(cx, consumer, request, error),
            Response::Lost => {
                // The response may have had a new assignment, which the coordinator repeats only for a full heartbeat.
                self.is_reconciled = false;
                self.abort_join();
            }
        }
    }

    fn complete_heartbeat(
        &mut self,
        cx: &mut Context<'_>,
        consumer: &mut Consumer<'_>,
        request: &HeartbeatRequest,
        error: ErrorCode,
    ) {
        self.handle_error_code(cx, consumer, error);
        if self.protocol == Protocol::Classic {
            return;
        }
        if self.stage == Stage::Leaving {
            // Whatever the coordinator has responded, it no longer knows the member.
            return self.handle_left(cx);
        }
        if error != ErrorCode::None {
            return self.abort_join();
        }
        self.is_reconciled |= request.is_full;
        if request.has_assignment {
            consumer.end_assignment(cx.now());
            self.is_reconciled &= !request.has_new_partitions && !consumer.has_revoked();
        }
        self.epoch = request.epoch;
        self.heartbeat_interval = match Time::try_from(request.interval) {
            Ok(interval @ 1..) => interval,
            _ => HEARTBEAT_INTERVAL,
        };
        self.renew(cx, consumer);
        if request.has_unknown_topic
            && consumer.topics().any(|topic| cx.problems.contains(Scope::Metadata(topic)))
        {
            // Until the metadata arrives, each heartbeat would bring the same assignment, and so the next heartbeat.
            self.paused_until = cx.now() + UNKNOWN_TOPIC_BACKOFF;
        }
    }
}

/// Writes the fields of a full heartbeat: the subscribed topics, and the partitions that the member owns.
fn write_member_state(cx: &Context<'_>, consumer: &Consumer<'_>, out: &mut RequestWriter<'_>) {
    out.i32(REBALANCE_TIMEOUT).array(consumer.topics().count());
    for topic in consumer.topics() {
        out.string(cx.topic_name(topic));
    }
    let owned = |topic| consumer.partitions().filter(move |known| known.topic() == topic);
    let topics = || cx.topics.ids().filter(|topic| owned(*topic).next().is_some());
    // The coordinator chooses the assignor.
    out.null().array(topics().count());
    for topic in topics() {
        out.put(&cx.topics.uuid(topic).0).array(owned(topic).count());
        for partition in owned(topic) {
            out.i32(partition.index());
        }
        out.end();
    }
}

impl HeartbeatRequest {
    fn handle_field(
        &mut self,
        cx: &mut Context<'_>,
        consumer: &mut Consumer<'_>,
        field: &EventKind<'_>,
    ) {
        match *field {
            EventKind::I32(HeartbeatResponse::member_epoch, epoch) => self.epoch = epoch,
            EventKind::I32(HeartbeatResponse::heartbeat_interval_ms, interval) => {
                self.interval = interval
            }
            EventKind::Array(field, _) if field == Assignment::topic_partitions => {
                consumer.begin_assignment(cx);
                self.has_assignment = true;
            }
            EventKind::Uuid(TopicPartitions::topic_id, uuid) => {
                self.topic = consumer.topics().find(|topic| cx.topics.uuid(*topic) == uuid);
                if self.topic.is_none() {
                    // The topic was recreated, or its metadata has not arrived yet.
                    consumer.topics().for_each(|topic| cx.topics.invalidate(topic));
                    (self.has_new_partitions, self.has_unknown_topic) = (true, true);
                }
            }
            EventKind::I32(TopicPartitions::partitions, index) => {
                if let Some(topic) = self.topic {
                    self.has_new_partitions |= consumer.assign(cx, topic, index);
                }
            }
            _ => {}
        }
    }
}
