//! Commits offsets to the group, and fetches those that it has.

use crate::base::ids::TopicId;
use crate::base::wakers::Interest;
use crate::connection::request::{Api, RequestWriter};
use crate::connection::response::Response;
use crate::consumer::Consumer;
use crate::consumer::lineage::Lineage;
use crate::context::Context;
use crate::group::Member;
use crate::group::stamp::Stamp;
use kafka_codec::api::offset_commit::{
    OffsetCommitRequest, OffsetCommitRequestPartition, OffsetCommitRequestTopic,
    OffsetCommitResponse, OffsetCommitResponsePartition,
};
use kafka_codec::api::offset_fetch::{
    OffsetFetchRequest, OffsetFetchRequestTopic, OffsetFetchResponse, OffsetFetchResponsePartition,
};
use kafka_codec::pinned::{self, Nullable, StrBytes};
use kafka_codec::{ErrorCode, EventKind, Remedy, compose};

// The largest sizes in either request, besides the names.
const BODY_LEN: usize = 28;
const PARTITION_LEN: usize = 19 + Stamp::LEN;

/// Members of the consumer protocol need version 9.
static OFFSET_COMMIT: Api<OffsetCommitRequest<'_>, 3, 9> =
    Api::new().throttle(OffsetCommitResponse::throttle_time_ms.id());

static OFFSET_FETCH: Api<OffsetFetchRequest<'_>, 3, 5> = Api::new()
    .throttle(OffsetFetchResponse::throttle_time_ms.id())
    .error(OffsetFetchResponse::error_code.id());

/// An OffsetCommit or OffsetFetch request in flight. It is about one topic.
pub(crate) struct OffsetsRequest {
    topic: TopicId,
    /// The partition that the response is at.
    index: i32,
    /// The committed offset that the response has named for it, and its leader epoch.
    offset: i64,
    leader_epoch: i32,
    stamp: Stamp,
    /// The error of a partition that the member as a whole has to act on.
    error: Option<ErrorCode>,
}

impl Member<'_> {
    /// Commits the offsets that the group has to learn now.
    pub(super) fn poll_offset_commit(
        &self,
        cx: &Context<'_>,
        consumer: &mut Consumer<'_>,
        out: &mut RequestWriter<'_>,
    ) -> Option<OffsetsRequest> {
        let topic =
            consumer.begin_group_commit(cx.now(), |topic| self.max_partitions(cx, topic, out))?;
        let name = StrBytes(cx.topic_name(topic));
        let partitions = pinned::from_fn(|partitions| {
            for (known, committed_offset) in
                consumer.partitions().filter_map(|known| Some((known, known.committing()?)))
            {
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
        let request = compose!(OffsetCommitRequest {
            group_id: StrBytes(cx.strings.get(self.group_id)),
            generation_id_or_member_epoch: self.epoch,
            member_id: StrBytes(self.id.get(cx)),
            topics: [compose!(OffsetCommitRequestTopic { name, partitions })],
        });
        out.write(cx, &OFFSET_COMMIT, request);
        Some(OffsetsRequest::new(topic))
    }

    /// Asks for the committed offsets of newly assigned partitions.
    pub(super) fn poll_offset_fetch(
        &self,
        cx: &Context<'_>,
        consumer: &Consumer<'_>,
        out: &mut RequestWriter<'_>,
    ) -> Option<OffsetsRequest> {
        let waiting = || consumer.partitions().filter(|known| known.awaits_committed());
        let topic = waiting().next()?.topic();
        let partitions = waiting()
            .filter(|known| known.topic() == topic)
            .take(self.max_partitions(cx, topic, out));
        let topics = [compose!(OffsetFetchRequestTopic {
            name: StrBytes(cx.topic_name(topic)),
            partition_indexes: pinned::from_iter(partitions.map(|known| known.index())),
        })];
        let request = compose!(OffsetFetchRequest {
            group_id: StrBytes(cx.strings.get(self.group_id)),
            topics: Nullable(Some(topics)),
        });
        out.write(cx, &OFFSET_FETCH, request);
        Some(OffsetsRequest::new(topic))
    }

    /// Returns the number of partitions of a topic that fit into a request, and at least 1.
    fn max_partitions(&self, cx: &Context<'_>, topic: TopicId, out: &RequestWriter<'_>) -> usize {
        let names = self.group_id.capacity() + self.id.get(cx).len() + cx.topic_name(topic).len();
        (out.capacity().saturating_sub(BODY_LEN + names) / PARTITION_LEN).max(1)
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
                self.handle_error_code(cx, consumer, request.error.unwrap_or(error));
                cx.wake(Interest::Network);
            }
            Response::Lost => {}
        }
    }
}

impl OffsetsRequest {
    fn new(topic: TopicId) -> Self {
        Self {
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
            EventKind::I32(OffsetCommitResponsePartition::partition_index, index) => {
                self.index = index
            }
            EventKind::I16(OffsetCommitResponsePartition::error_code, code) => {
                match ErrorCode::from_code(code) {
                    // The member rejoins without a backoff, and commits before that. So these attempts have to count.
                    error @ ErrorCode::RebalanceInProgress => {
                        self.error = Some(error);
                        consumer.end_group_commit(cx, self.topic, self.index, error);
                    }
                    error if is_about_group(error) => self.error = Some(error),
                    error => consumer.end_group_commit(cx, self.topic, self.index, error),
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
                        consumer.set_committed(
                            self.topic,
                            self.index,
                            self.offset,
                            Lineage::new(topic, self.leader_epoch),
                        )
                    }
                    error => self.error = Some(error),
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
