//! Commits offsets to the group, and fetches those that it has.

use crate::base::ids::TopicId;
use crate::base::wakers::Interest;
use crate::connection::request::{Api, RequestWriter};
use crate::connection::response::Response;
use crate::consumer::Consumer;
use crate::consumer::lineage::Lineage;
use crate::consumer::request::TopicName;
use crate::context::Context;
use crate::group::Member;
use crate::group::stamp::Stamp;
use kafka_codec::api::offset_commit::{
    OffsetCommitRequest, OffsetCommitRequestPartition, OffsetCommitRequestTopic,
    OffsetCommitResponse, OffsetCommitResponsePartition, OffsetCommitResponseTopic,
};
use kafka_codec::api::offset_fetch::{
    OffsetFetchRequest, OffsetFetchRequestTopic, OffsetFetchResponse, OffsetFetchResponsePartition,
    OffsetFetchResponseTopic,
};
use kafka_codec::pinned::{self, Nullable, StrBytes};
use kafka_codec::{ErrorCode, EventKind, Remedy, compose};

// The largest sizes in either request, besides the names.
const BODY_LEN: usize = 22;
const TOPIC_LEN: usize = 6;
const PARTITION_LEN: usize = 19 + Stamp::LEN;

/// Members of the consumer protocol need version 9.
static OFFSET_COMMIT: Api<OffsetCommitRequest<'_>, 3, 9> =
    Api::new().throttle(OffsetCommitResponse::throttle_time_ms.id());

static OFFSET_FETCH: Api<OffsetFetchRequest<'_>, 3, 5> = Api::new()
    .throttle(OffsetFetchResponse::throttle_time_ms.id())
    .error(OffsetFetchResponse::error_code.id());

/// An OffsetCommit or OffsetFetch request in flight.
pub(crate) struct OffsetsRequest {
    name: TopicName,
    /// The topic and the partition that the response is at.
    topic: TopicId,
    index: i32,
    /// The committed offset that the response has named for it, and its leader epoch.
    offset: i64,
    leader_epoch: i32,
    stamp: Stamp,
    /// The error of a partition that the member as a whole has to act on.
    error: Option<ErrorCode>,
}

/// The bytes that a request has left for partitions.
struct Room {
    left: usize,
    /// The topics of its first and its last partition.
    first: Option<TopicId>,
    last: TopicId,
}

impl Room {
    /// Takes the room for a partition of `topic`. Returns `false` if there is none, except for the first partition.
    fn take(&mut self, cx: &Context<'_>, topic: TopicId) -> bool {
        let topic_len = if topic == self.last { 0 } else { TOPIC_LEN + cx.topic_name(topic).len() };
        let len = topic_len + PARTITION_LEN;
        let fits = len <= self.left || self.first.is_none();
        (self.left, self.first, self.last) =
            (self.left.saturating_sub(len), self.first.or(Some(topic)), topic);
        fits
    }
}

impl Member<'_> {
    /// Commits the offsets that the group has to learn now.
    pub(super) fn poll_offset_commit(
        &self,
        cx: &Context<'_>,
        consumer: &mut Consumer<'_>,
        out: &mut RequestWriter<'_>,
    ) -> Option<OffsetsRequest> {
        let mut room = self.room(cx, out);
        consumer.assignment_mut().begin_group_commit(cx.now(), |topic| room.take(cx, topic));
        let chosen = |topic| {
            consumer
                .assignment()
                .partitions_of(topic)
                .filter_map(|known| Some((known, known.committing()?)))
        };
        let request = OffsetsRequest::new(room.first?);
        let topics = cx.topics.ids().filter(|topic| chosen(*topic).next().is_some()).map(|topic| {
            let partitions = pinned::from_fn(move |partitions| {
                for (known, committed_offset) in chosen(topic) {
                    let stamp = Stamp::new(cx, known.lineage().topic()).map(Stamp::text);
                    partitions.push(compose!(OffsetCommitRequestPartition {
                        partition_index: known.index(),
                        committed_offset,
                        committed_leader_epoch: known.lineage().leader_epoch(),
                        committed_metadata: Nullable(Some(StrBytes(
                            stamp.as_ref().map_or(&[][..], |text| text)
                        ))),
                    }));
                }
            });
            compose!(OffsetCommitRequestTopic { name: StrBytes(cx.topic_name(topic)), partitions })
        });
        let body = compose!(OffsetCommitRequest {
            group_id: StrBytes(cx.strings.get(self.group_id)),
            generation_id_or_member_epoch: self.epoch,
            member_id: StrBytes(self.id.get(cx)),
            topics: pinned::from_iter(topics),
        });
        out.write(cx, &OFFSET_COMMIT, body);
        Some(request)
    }

    /// Asks for the committed offsets of newly assigned partitions.
    pub(super) fn poll_offset_fetch(
        &self,
        cx: &Context<'_>,
        consumer: &Consumer<'_>,
        out: &mut RequestWriter<'_>,
    ) -> Option<OffsetsRequest> {
        let first =
            consumer.assignment().partitions().find(|known| known.awaits_group_offset())?.topic();
        let mut room = self.room(cx, out);
        let topics = pinned::from_fn(|topics| {
            for topic in cx.topics.ids() {
                let waiting = || {
                    consumer
                        .assignment()
                        .partitions_of(topic)
                        .filter(|known| known.awaits_group_offset())
                };
                let count = waiting().take_while(|_| room.take(cx, topic)).count();
                let indexes = waiting().take(count).map(|known| known.index());
                if count > 0 {
                    topics.push(compose!(OffsetFetchRequestTopic {
                        name: StrBytes(cx.topic_name(topic)),
                        partition_indexes: pinned::from_iter(indexes),
                    }));
                }
            }
        });
        let body = compose!(OffsetFetchRequest {
            group_id: StrBytes(cx.strings.get(self.group_id)),
            topics: Nullable(Some(topics)),
        });
        out.write(cx, &OFFSET_FETCH, body);
        Some(OffsetsRequest::new(first))
    }

    fn room(&self, cx: &Context<'_>, out: &RequestWriter<'_>) -> Room {
        let used = BODY_LEN + self.group_id.capacity() + self.id.get(cx).len();
        Room { left: out.capacity().saturating_sub(used), first: None, last: TopicId::NONE }
    }

    pub(super) fn handle_offsets(
        &mut self,
        cx: &mut Context<'_>,
        consumer: &mut Consumer<'_>,
        request: &mut OffsetsRequest,
        response: Response<'_>,
    ) {
        match response {
            Response::Field(field) => request.handle_field(cx, consumer, field),
            Response::Complete(error) => {
                match request.error.unwrap_or(error) {
                    // The topic's partitions report this. As a problem of the group, it would concern all topics.
                    ErrorCode::TopicAuthorizationFailed => self.back_off(cx),
                    error => self.handle_error_code(cx, consumer, error),
                }
                cx.wake(Interest::Network);
                // A task may wait to seek in a partition whose committed offset has arrived.
                cx.wake(Interest::Progress);
            }
            Response::Lost => {}
        }
    }
}

impl OffsetsRequest {
    fn new(topic: TopicId) -> Self {
        Self {
            name: TopicName::default(),
            topic,
            index: -1,
            offset: -1,
            leader_epoch: -1,
            stamp: Stamp::default(),
            error: None,
        }
    }

    fn handle_field(
        &mut self,
        cx: &mut Context<'_>,
        consumer: &mut Consumer<'_>,
        field: &EventKind<'_>,
    ) {
        match *field {
            EventKind::Str(OffsetCommitResponseTopic::name, chunk)
            | EventKind::Str(OffsetFetchResponseTopic::name, chunk) => {
                self.topic = self.name.read(cx, chunk, self.topic)
            }
            EventKind::I32(OffsetCommitResponsePartition::partition_index, index) => {
                self.index = index
            }
            EventKind::I16(OffsetCommitResponsePartition::error_code, code) => {
                match ErrorCode::from_code(code) {
                    // The member rejoins without a backoff, and commits before that. So these attempts have to count.
                    error @ ErrorCode::RebalanceInProgress => {
                        self.error = Some(error);
                        consumer
                            .assignment_mut()
                            .end_group_commit(cx, self.topic, self.index, error);
                    }
                    error if is_about_group(error) => self.error = Some(error),
                    error => consumer
                        .assignment_mut()
                        .end_group_commit(cx, self.topic, self.index, error),
                }
            }
            EventKind::I32(OffsetFetchResponsePartition::partition_index, index) => {
                (self.index, self.stamp) = (index, Stamp::default())
            }
            EventKind::Str(OffsetFetchResponsePartition::metadata, chunk) => {
                self.stamp.handle_chunk(chunk)
            }
            EventKind::I64(OffsetFetchResponsePartition::committed_offset, offset) => {
                self.offset = offset
            }
            EventKind::I32(OffsetFetchResponsePartition::committed_leader_epoch, epoch) => {
                self.leader_epoch = epoch
            }
            EventKind::I16(OffsetFetchResponsePartition::error_code, code) => {
                match ErrorCode::from_code(code) {
                    ErrorCode::None => {
                        let topic = self.stamp.topic(cx).unwrap_or(cx.topics.tag(self.topic));
                        cx.wake(Interest::Progress);
                        consumer.assignment_mut().begin_at_group_offset(
                            cx,
                            self.topic,
                            self.index,
                            self.offset,
                            Lineage::new(topic, self.leader_epoch),
                        )
                    }
                    error => {
                        self.error = Some(error);
                        if error == ErrorCode::TopicAuthorizationFailed
                            && let Some(partition) =
                                consumer.assignment_mut().partition_mut(self.topic, self.index)
                        {
                            partition.refuse(cx, error);
                        }
                    }
                }
            }
            _ => {}
        }
    }
}

/// Returns `true` if an error is not about a partition.
fn is_about_group(error: ErrorCode) -> bool {
    matches!(
        error,
        ErrorCode::CoordinatorLoadInProgress
            | ErrorCode::CoordinatorNotAvailable
            | ErrorCode::NotCoordinator
            | ErrorCode::RequestTimedOut
    ) || error.remedy() == Remedy::Rejoin
}
