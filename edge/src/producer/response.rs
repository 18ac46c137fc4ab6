//! Reads the response to a Produce request, and passes on the result of each batch.

use crate::base::fingerprint::Fingerprint;
use crate::base::ids::TopicId;
use crate::base::time::Time;
use crate::connection::response::Response;
use crate::context::Context;
use crate::producer::Producer;
use crate::producer::checkpoint::findings::Verdict;
use crate::producer::delivery::precedes_append;
use crate::producer::flights::RequestId;
use crate::producer::record::{PartitionId, Target};
use crate::producer::record_errors::RecordErrors;
use kafka_codec::api::produce::{
    BatchIndexAndErrorMessage, PartitionProduceResponse, TopicProduceResponse,
};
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

impl Producer<'_> {
    pub(crate) fn handle_produce(
        &mut self,
        cx: &mut Context<'_>,
        request: &mut ProduceRequest,
        response: Response<'_>,
    ) {
        match response {
            Response::Field(field) => return self.handle_produce_field(cx, request, field),
            Response::Complete(_) => {
                self.pace.handle_response(
                    request.size,
                    cx.now() - request.written_at,
                    2 * cx.timing.turn(),
                );
                self.pace.bound(self.settings.request_size);
                self.settle(cx, request);
            }
            Response::Lost => {
                self.pace.handle_loss(request.size);
                if let Some(answer) = &request.answer {
                    self.review_record_errors(answer.partition, answer.record_errors);
                }
            }
        }
        let mut ids = self.partitions.ids();
        while request.unsettled > 0
            && let Some(id) = ids.find(|id| {
                self.partitions.get(*id).is_some_and(|known| known.flights.awaits(request.id))
            })
        {
            if matches!(response, Response::Complete(_)) {
                request.answer = Some(Answer::missing(id));
                self.settle(cx, request);
                continue;
            }
            if request.is_unread && self.is_durable() {
                self.retract_attempt(id);
            }
            self.handle_batch_lost(cx, id);
        }
        if request.may_yield_slot {
            self.assign_unpartitioned(cx);
        }
    }

    fn handle_produce_field(
        &mut self,
        cx: &mut Context<'_>,
        request: &mut ProduceRequest,
        field: &EventKind<'_>,
    ) {
        match (*field, &mut request.answer) {
            (EventKind::Str(TopicProduceResponse::name, chunk), _) => {
                request.name = request.name.extend(chunk.bytes)
            }
            (EventKind::Uuid(TopicProduceResponse::topic_id, uuid), _) => {
                request.topic = cx.topics.with_uuid(uuid)
            }
            (EventKind::Array(field, _), _)
                if field == TopicProduceResponse::partition_responses && !request.is_by_id =>
            {
                request.topic = cx.topics.named(&cx.strings, core::mem::take(&mut request.name))
            }
            (EventKind::I32(PartitionProduceResponse::index, index), _) => {
                self.settle(cx, request);
                request.answer = request.topic.and_then(|topic| {
                    let mut slots = self.partitions_at(topic, Target::Index(index));
                    Some(Answer::missing(
                        slots.find(|(_, known)| known.flights.awaits(request.id))?.0,
                    ))
                });
            }
            (EventKind::I16(PartitionProduceResponse::error_code, code), Some(answer)) => {
                answer.error = ErrorCode::from_code(code);
                request.has_acknowledged |= answer.result().is_ok();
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
                let Answer { partition, record_errors, error, .. } = answer;
                self.handle_record_error(*partition, record_errors, *error, index);
            }
            _ => {}
        }
    }

    /// Acts on the newest result of a response.
    #[inline(never)]
    fn settle(&mut self, cx: &mut Context<'_>, request: &mut ProduceRequest) {
        let Some(mut answer) = request.answer.take() else { return };
        let Answer { partition: id, base_offset, log_append_time, record_errors, .. } = answer;
        let Some(partition) = self.partitions.get(id) else { return };
        let (records, is_resent) = (partition.oldest_batch(), partition.checkpoint.is_resent());
        request.unsettled -= 1;
        if answer.is_old && self.lacks_key(id, &records, answer.error) {
            answer.error = ErrorCode::InvalidRecord;
        }
        // For a retry, a broker returns the batch's own timestamp, which may be any time.
        if log_append_time > 0 && !self.has_own_timestamp(id, &records) {
            cx.clock.observe_unix_time(log_append_time);
        }
        if self.is_durable() && base_offset < 0 && precedes_append(answer.error, request.is_by_id) {
            self.retract_attempt(id);
        }
        let is_new = answer.result().is_ok() && self.is_durable() && !is_resent;
        let is_foreign = is_new && self.is_taken_for_copy(id, log_append_time, request.sent_at);
        let result =
            if is_foreign { Err(ErrorCode::DuplicateSequenceNumber) } else { answer.result() };
        self.handle_batch_result(cx, id, records, result, record_errors.checked());
        self.review_record_errors(id, record_errors);
        request.may_yield_slot |= self.resume_if_drained(cx, id);
        if is_foreign {
            self.handle_verdict(cx, id, Verdict::Foreign);
        }
    }
}
