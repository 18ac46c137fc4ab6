//! Reads the response to a Produce request, and tells the keeper the result of each batch.

use crate::base::fingerprint::Fingerprint;
use crate::base::ids::TopicId;
use crate::base::time::Time;
use crate::base::wakers::Interest;
use crate::connection::response::Response;
use crate::context::Context;
use crate::producer::flights::RequestId;
use crate::producer::keeper::{BatchResult, Keeper, Notice, needs_new_id};
use crate::producer::record::{PartitionId, Property, Target};
use crate::producer::record_errors::RecordErrors;
use crate::producer::sender::Sender;
use crate::status::report::RefusalCause;
use kafka_codec::api::produce::{
    BatchIndexAndErrorMessage, PartitionProduceResponse, TopicProduceResponse,
};
use kafka_codec::session::client_rules::is_plausible_time;
use kafka_codec::{ErrorCode, EventKind};

/// A Produce request in flight. The partitions know which of their batches it has.
pub(crate) struct ProduceRequest {
    id: RequestId,
    /// The number of batches that have no result yet.
    unsettled: u16,
    /// The size of its records.
    size: u32,
    written_at: Time,
    is_by_id: bool,
    /// `true` if the broker has closed the connection without reading the request.
    is_unread: bool,
    /// `true` if a partition has no more use for its slot.
    may_yield_slot: bool,
    has_acknowledged: bool,
    /// The Unix time at which the request was sent, or -1.
    sent_at: i64,
    /// The name of the topic that the response is at, until it is complete.
    name: Fingerprint,
    topic: Option<TopicId>,
    /// The newest result. It is settled when the next one begins, or once the response is complete.
    answer: Option<Answer>,
}

/// The result of a batch, as the response has it.
struct Answer {
    partition: PartitionId,
    error: ErrorCode,
    base_offset: i64,
    /// The broker's timestamp of the batch, or -1.
    log_append_time: i64,
    record_errors: RecordErrors,
    /// `true` until the response shows that it has the field `record_errors`, which came with Produce v8.
    is_old: bool,
}

impl ProduceRequest {
    pub(super) fn new(
        cx: &Context<'_>,
        id: RequestId,
        batches: u16,
        size: u32,
        is_by_id: bool,
    ) -> Self {
        Self {
            id,
            unsettled: batches,
            size,
            written_at: cx.now(),
            is_by_id,
            is_unread: false,
            may_yield_slot: false,
            has_acknowledged: false,
            sent_at: cx.clock.unix_time().unwrap_or(-1),
            name: Fingerprint::default(),
            topic: None,
            answer: None,
        }
    }

    /// Notes that the request has followed a SASL exchange that failed.
    pub(crate) fn set_unread(&mut self) {
        self.is_unread = true;
    }

    /// Returns `true` if the response has said that the broker has one of the batches.
    pub(crate) fn has_acknowledged(&self) -> bool {
        self.has_acknowledged
    }

    /// Returns `true` if the response has left a partition without use for its slot.
    pub(crate) fn may_yield_slot(&self) -> bool {
        self.may_yield_slot
    }

    /// Takes the next part of the response, and tells the keeper the result of each batch.
    pub(crate) fn handle_response(
        &mut self,
        sender: &mut Sender<'_>,
        keeper: &mut dyn Keeper,
        cx: &mut Context<'_>,
        response: Response<'_>,
    ) {
        match response {
            Response::Field(field) => return self.handle_field(sender, keeper, cx, field),
            Response::Complete(_) => {
                sender.pace.handle_response(
                    self.size,
                    cx.now() - self.written_at,
                    2 * cx.timing.turn(),
                );
                sender.pace.bound(sender.settings.request_size);
                self.settle(sender, keeper, cx);
            }
            Response::Lost => {
                sender.pace.handle_loss(self.size);
                if let Some(answer) = &self.answer
                    && let Some((partition, buffer)) = sender.queue_mut(answer.partition)
                {
                    partition.review_record_errors(buffer, answer.record_errors);
                }
            }
        }
        let mut ids = sender.partitions.ids();
        while self.unsettled > 0
            && let Some(id) = ids.find(|id| {
                sender.partitions.get(*id).is_some_and(|partition| partition.awaits(self.id))
            })
        {
            if matches!(response, Response::Complete(_)) {
                self.answer = Some(Answer::missing(id));
                self.settle(sender, keeper, cx);
            } else {
                self.lose(sender, keeper, cx, id);
            }
        }
    }

    fn handle_field(
        &mut self,
        sender: &mut Sender<'_>,
        keeper: &mut dyn Keeper,
        cx: &mut Context<'_>,
        field: &EventKind<'_>,
    ) {
        match (*field, &mut self.answer) {
            (EventKind::Str(TopicProduceResponse::name, chunk), _) => {
                self.name = self.name.extend(chunk.bytes)
            }
            (EventKind::Uuid(TopicProduceResponse::topic_id, uuid), _) => {
                self.topic = cx.topics.with_uuid(uuid)
            }
            (EventKind::Array(field, _), _)
                if field == TopicProduceResponse::partition_responses && !self.is_by_id =>
            {
                self.topic = cx.topics.named(&cx.strings, core::mem::take(&mut self.name))
            }
            (EventKind::I32(PartitionProduceResponse::index, index), _) => {
                self.settle(sender, keeper, cx);
                self.answer = self.topic.and_then(|topic| {
                    let mut slots = sender.partitions.at(topic, Target::Index(index));
                    Some(Answer::missing(slots.find(|(_, partition)| partition.awaits(self.id))?.0))
                });
            }
            (EventKind::I16(PartitionProduceResponse::error_code, code), Some(answer)) => {
                answer.error = ErrorCode::from_code(code);
                self.has_acknowledged |= answer.result().is_ok();
            }
            (EventKind::I64(PartitionProduceResponse::base_offset, offset), Some(answer)) => {
                answer.base_offset = offset
            }
            (EventKind::I64(PartitionProduceResponse::log_append_time_ms, time), Some(answer)) => {
                answer.log_append_time = time
            }
            (EventKind::Array(field, _), Some(answer))
                if field == PartitionProduceResponse::record_errors =>
            {
                answer.is_old = false
            }
            (EventKind::I32(BatchIndexAndErrorMessage::batch_index, index), Some(answer)) => {
                if let Some((partition, buffer)) = sender.queue_mut(answer.partition) {
                    partition.handle_record_error(
                        buffer,
                        &mut answer.record_errors,
                        answer.error,
                        index,
                    );
                }
            }
            _ => {}
        }
    }

    /// Passes the newest result of the response on to the keeper.
    #[inline(never)]
    fn settle(&mut self, sender: &mut Sender<'_>, keeper: &mut dyn Keeper, cx: &mut Context<'_>) {
        let Some(mut answer) = self.answer.take() else { return };
        let id = answer.partition;
        let Some(partition) = sender.partitions.get_mut(id) else { return };
        self.unsettled -= 1;
        if answer.is_old && partition.lacks_key(&sender.buffer, answer.error) {
            answer.error = ErrorCode::InvalidRecord;
        }
        let has_own_timestamp = || partition.has_in_flight(&sender.buffer, Property::OwnTimestamp);
        // For a retry, a broker returns the batch's own timestamp, which may be any time.
        if is_plausible_time(answer.log_append_time) && !has_own_timestamp() {
            cx.clock.observe_unix_time(answer.log_append_time);
        }
        let refusal = match answer.error {
            ErrorCode::MessageTooLarge | ErrorCode::RecordListTooLarge => {
                Some(RefusalCause::TooLarge)
            }
            ErrorCode::InvalidRecord | ErrorCode::InvalidTopicException => {
                Some(RefusalCause::Invalid)
            }
            // Only a batch without such a record shows that the clock is wrong.
            ErrorCode::InvalidTimestamp if has_own_timestamp() => Some(RefusalCause::Invalid),
            _ => None,
        };
        if let Some(topic) = sender.topics.get_mut(partition.topic()) {
            topic.note_result(
                answer.error == ErrorCode::TopicAuthorizationFailed,
                partition.failures(),
            );
        }
        let batch = BatchResult {
            records: partition.land(may_follow_append(answer.error)),
            result: answer.result(),
            refusal,
            checked: answer.record_errors.checked(),
            is_unappended: answer.base_offset < 0 && precedes_append(answer.error, self.is_by_id),
            timestamp: answer.log_append_time,
            sent_at: self.sent_at,
        };
        keeper.handle(sender, cx, id, Notice::Answered(&batch));

        let Some((partition, buffer)) = sender.queue_mut(id) else { return };
        partition.review_record_errors(buffer, answer.record_errors);
        if !partition.is_in_flight() {
            cx.wake(Interest::Status);
            self.may_yield_slot |= partition.queue().is_empty() || partition.failures() > 0;
            if partition.resume(cx.now()) {
                keeper.handle(sender, cx, id, Notice::SequenceSpent);
            }
        }
    }

    /// Prepares the retry of a batch whose result will never come.
    fn lose(
        &self,
        sender: &mut Sender<'_>,
        keeper: &mut dyn Keeper,
        cx: &mut Context<'_>,
        id: PartitionId,
    ) {
        let Some(partition) = sender.partitions.get_mut(id) else { return };
        let was_renumbering = partition.is_renumbering();
        partition.land(true);
        partition.rewind();
        partition.schedule_retry(cx.now());
        cx.wake(Interest::Status);
        keeper.handle(sender, cx, id, Notice::Lost { is_unread: self.is_unread });
        if was_renumbering {
            // The batch can still arrive, when its sequence numbers stand for other records.
            keeper.handle(sender, cx, id, Notice::SequenceSpent);
        }
    }
}

impl Answer {
    /// Returns the answer for a partition that the response leaves out.
    fn missing(partition: PartitionId) -> Self {
        Self {
            partition,
            error: ErrorCode::UnknownServerError,
            base_offset: -1,
            log_append_time: -1,
            record_errors: RecordErrors::default(),
            is_old: true,
        }
    }

    /// Returns the offset of the batch if the broker has it.
    fn result(&self) -> Result<i64, ErrorCode> {
        match self.error {
            ErrorCode::None | ErrorCode::DuplicateSequenceNumber => Ok(self.base_offset),
            error => Err(error),
        }
    }
}

/// Returns `true` if a broker can have appended a batch before it met this error.
fn may_follow_append(error: ErrorCode) -> bool {
    use ErrorCode::{
        KafkaStorageError, NetworkException, NotEnoughReplicasAfterAppend, NotLeaderOrFollower,
        RequestTimedOut, UnknownServerError,
    };
    matches!(
        error,
        KafkaStorageError
            | NetworkException
            | NotEnoughReplicasAfterAppend
            | NotLeaderOrFollower
            | RequestTimedOut
            | UnknownServerError
    )
}

/// Returns `true` if an error without an offset shows that the broker has refused a batch before it appended it.
///
/// Kafka names the offset if it loses the leadership afterwards. Only the versions with topic ids are trusted to do that.
fn precedes_append(error: ErrorCode, is_by_id: bool) -> bool {
    use ErrorCode::{
        CorruptMessage, InconsistentTopicId, NotEnoughReplicas, NotLeaderOrFollower,
        TopicAuthorizationFailed, UnknownTopicId, UnknownTopicOrPartition,
    };
    matches!(
        error,
        CorruptMessage
            | InconsistentTopicId
            | NotEnoughReplicas
            | TopicAuthorizationFailed
            | UnknownTopicId
            | UnknownTopicOrPartition
    ) || needs_new_id(error)
        || is_by_id && error == NotLeaderOrFollower
}
