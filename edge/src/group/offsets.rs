//! Commits offsets to the group, and fetches those that it has.

use crate::base::ids::TopicId;
use crate::base::wakers::Interest;
use crate::connection::request::{Api, RequestWriter};
use crate::connection::response::Response;
use crate::consumer::Consumer;
use crate::context::Context;
use crate::group::Member;
use kafka_codec::api::offset_commit::{OffsetCommitResponse, OffsetCommitResponsePartition};
use kafka_codec::api::offset_fetch::{OffsetFetchResponse, OffsetFetchResponsePartition};
use kafka_codec::{ErrorCode, EventKind, Message, Remedy};

/// The number of partitions in a request.
const MAX_PARTITIONS: usize = 16;

/// Members of the consumer protocol need version 9.
static OFFSET_COMMIT: Api = Api::new(&OffsetCommitResponse::SCHEMA, 7, 9)
    .throttle(OffsetCommitResponse::throttle_time_ms.id());

static OFFSET_FETCH: Api = Api::new(&OffsetFetchResponse::SCHEMA, 3, 5)
    .throttle(OffsetFetchResponse::throttle_time_ms.id())
    .error(OffsetFetchResponse::error_code.id());

/// An OffsetCommit or OffsetFetch request in flight. It is about one topic.
pub(crate) struct OffsetsRequest {
    topic: TopicId,
    /// The partition that the response is at.
    index: i32,
    /// The committed offset that the response has named for it.
    offset: i64,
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
        let topic = consumer.begin_group_commit(cx.now(), MAX_PARTITIONS)?;
        let offsets =
            || consumer.partitions().filter_map(|known| Some((known.index(), known.committing()?)));
        out.begin(cx, &OFFSET_COMMIT).string(cx.strings.get(self.group_id));
        // The member has no instance id.
        out.i32(self.epoch).string(self.id.get(cx)).null();
        out.array(1).string(cx.topic_name(topic)).array(offsets().count());
        for (index, offset) in offsets() {
            let (leader_epoch, metadata) = (-1, &[]);
            out.i32(index).i64(offset).i32(leader_epoch).string(metadata).end();
        }
        out.end().end();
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
        let partitions = || waiting().filter(|known| known.topic() == topic).take(MAX_PARTITIONS);
        out.begin(cx, &OFFSET_FETCH).string(cx.strings.get(self.group_id));
        out.array(1).string(cx.topic_name(topic)).array(partitions().count());
        for partition in partitions() {
            out.i32(partition.index());
        }
        Some(OffsetsRequest::new(topic))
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
        Self { topic, index: -1, offset: -1, error: None }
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
                self.index = index
            }
            EventKind::I64(OffsetFetchResponsePartition::committed_offset, offset) => {
                self.offset = offset
            }
            EventKind::I16(OffsetFetchResponsePartition::error_code, code) => {
                match ErrorCode::from_code(code) {
                    ErrorCode::None => consumer.set_committed(self.topic, self.index, self.offset),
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
