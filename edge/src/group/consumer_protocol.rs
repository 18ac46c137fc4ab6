//! The group protocol of Kafka 4.0 and later, which rebalances with heartbeats (KIP-848).

use crate::base::ids::TopicId;
use crate::base::time::Time;
use crate::connection::request::{Api, RequestWriter};
use crate::connection::response::Response;
use crate::consumer::Consumer;
use crate::context::Context;
use crate::group::{HEARTBEAT_INTERVAL, Member, Protocol, Stage};
use kafka_codec::api::consumer_group_heartbeat::request::{
    ConsumerGroupHeartbeatRequest, TopicPartitions as OwnedPartitions,
};
use kafka_codec::api::consumer_group_heartbeat::response::{
    Assignment, ConsumerGroupHeartbeatResponse as HeartbeatResponse, TopicPartitions,
};
use kafka_codec::pinned::{self, Nullable, StrBytes};
use kafka_codec::{ErrorCode, EventKind, compose};

/// The time after which an assignment is requested again if it has a topic id that the client does not know.
const UNKNOWN_TOPIC_BACKOFF: Time = 1_000;

const JOIN_EPOCH: i32 = 0;
const LEAVE_EPOCH: i32 = -1;

/// In version 0, the coordinator chooses the member id.
static HEARTBEAT: Api<ConsumerGroupHeartbeatRequest<'_>, 0> = Api::new()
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
        let epoch = match self.stage {
            Stage::Leaving => LEAVE_EPOCH,
            Stage::Unjoined | Stage::Joining => JOIN_EPOCH,
            Stage::Stable | Stage::Syncing { .. } => self.epoch,
        };
        // The coordinator expects the list of partitions only after the member has released the revoked ones.
        let is_full = epoch == JOIN_EPOCH
            || epoch > 0 && !self.is_reconciled && !consumer.assignment().has_revoked();
        let names = consumer.assignment().topics().map(|topic| StrBytes(cx.topic_name(topic)));
        let owned = |topic| consumer.assignment().partitions_of(topic);
        let topics = cx.topics.ids().filter(|topic| owned(*topic).next().is_some()).map(|topic| {
            let partitions = pinned::from_iter(owned(topic).map(|known| known.index()));
            compose!(OwnedPartitions { topic_id: cx.topics.uuid(topic), partitions })
        });
        // Null and -1 stand for values that have not changed.
        let request = compose!(ConsumerGroupHeartbeatRequest {
            group_id: StrBytes(cx.strings.get(self.group_id)),
            member_id: StrBytes(self.id.get(cx)),
            member_epoch: epoch,
            rebalance_timeout_ms: if is_full {
                consumer.assignment().max_poll_interval() as i32
            } else {
                -1
            },
            subscribed_topic_names: Nullable(is_full.then_some(pinned::from_iter(names))),
            topic_partitions: Nullable(is_full.then_some(pinned::from_iter(topics))),
        });
        out.write(cx, &HEARTBEAT, request);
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
            return self.handle_left(cx, consumer);
        }
        if error != ErrorCode::None {
            return self.abort_join();
        }
        if request.has_assignment {
            consumer.assignment_mut().end_assignment(cx);
        }
        self.is_reconciled |= request.is_full;
        self.is_reconciled &= !request.has_new_partitions && !consumer.assignment().has_revoked();
        self.epoch = request.epoch;
        self.heartbeat_interval = match Time::try_from(request.interval) {
            Ok(interval @ 1..) => interval,
            _ => HEARTBEAT_INTERVAL,
        };
        self.renew(cx, consumer);
        if request.has_unknown_topic {
            // Until the metadata arrives, each heartbeat would bring the same assignment, and so the next heartbeat.
            self.paused_until = cx.now() + UNKNOWN_TOPIC_BACKOFF;
        }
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
                consumer.assignment_mut().begin_assignment(cx);
                self.has_assignment = true;
            }
            EventKind::Uuid(TopicPartitions::topic_id, uuid) => {
                self.topic = consumer.assignment().topic_with_id(
                    cx,
                    uuid,
                    self.topic.unwrap_or(TopicId::NONE),
                );
                if self.topic.is_none() && !self.has_unknown_topic {
                    // The topic was recreated, or its metadata has not arrived yet.
                    consumer.assignment().topics().for_each(|topic| cx.topics.invalidate(topic));
                    (self.has_new_partitions, self.has_unknown_topic) = (true, true);
                }
            }
            EventKind::I32(TopicPartitions::partitions, index) => {
                if let Some(topic) = self.topic {
                    self.has_new_partitions |= consumer.assignment_mut().assign(cx, topic, index);
                }
            }
            _ => {}
        }
    }
}
