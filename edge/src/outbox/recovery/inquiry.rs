//! Asks a leader about all of its partitions that need recovery, in one round trip.
//!
//! There is a request for each [`Question`]. A broker serves them in order, so they are pipelined. The first batch of a partition
//! only needs the offset from which a later search begins.

use crate::base::fingerprint::Fingerprint;
use crate::base::ids::{NodeId, TopicId};
use crate::base::time::Time;
use crate::connection::request::{Api, RequestWriter};
use crate::connection::response::Response;
use crate::context::Context;
use crate::outbox::checkpoint::Doubt;
use crate::outbox::checkpoint::findings::{
    Described, Findings, Listing, Question, Search, Verdict,
};
use crate::outbox::recovery::offsets::{self, CONSUMER, DEBUGGING_CONSUMER, LATEST};
use crate::outbox::recovery::search::{LogSearch, fail};
use crate::outbox::recovery::subjects::Filter;
use crate::outbox::recovery::subjects::Subjects;
use crate::outbox::stored_partition::StoredPartition;
use crate::producer::record::{PartitionId, Target};
use core::cmp::Ordering;
use kafka_codec::api::describe_producers::{
    DescribeProducersRequest, DescribeProducersResponse, PartitionResponse, ProducerState,
    TopicRequest, TopicResponse,
};
use kafka_codec::api::list_offsets::{ListOffsetsPartitionResponse, ListOffsetsTopicResponse};
use kafka_codec::pinned::{self, StrBytes};
use kafka_codec::{ApiKey, ErrorCode, EventKind, compose};

/// The number of producers from which their list may not arrive within a short wake. It then has 1 KB.
const LONG_LISTING: u16 = 25;
/// The time between two checks of the high watermark.
const REPLICATION_POLL: Time = 50;

/// Bounds on the size of a request's body without topics, of a topic without its name, and of a partition.
const BODY_OVERHEAD: usize = 9;
const TOPIC_OVERHEAD: usize = 6;
const PARTITION_LEN: usize = 16;

static DESCRIBE_PRODUCERS: Api<DescribeProducersRequest<'_>, 0> =
    Api::new().throttle(DescribeProducersResponse::throttle_time_ms.id());

/// The inquiries on one connection. The partitions keep the answers.
#[derive(Default)]
pub(super) struct Inquiry {
    /// The question of the next request, while there is one to send.
    next: Option<Question>,
    /// A bound on the size of each request's body.
    size: usize,
    /// `true` if the end of a log includes the records that are not replicated yet.
    sees_unreplicated: bool,
}

/// A request of an inquiry in flight, and what its response has said so far.
#[derive(Default)]
pub(super) struct InquiryRequest {
    question: Question,
    /// The name of the topic that the response is at, until it is complete.
    name: Fingerprint,
    topic: Option<TopicId>,
    /// The partition that the response is at, if it needs this answer.
    partition: Option<PartitionId>,
    /// The number of producers that DescribeProducers has listed there.
    listed: u16,
    /// `true` if it is at this client's producer id.
    is_own_producer: bool,
    producer_epoch: i16,
}

impl InquiryRequest {
    pub(super) fn is_last(&self) -> bool {
        self.question == Question::HighWatermark
    }
}

impl Inquiry {
    pub(super) fn is_under_way(&self) -> bool {
        self.next.is_some()
    }

    pub(super) fn sees_unreplicated(&self) -> bool {
        self.sees_unreplicated
    }

    /// Begins to ask about the partition `first`, and about the others that are `wanted` as far as they fit.
    pub(super) fn begin(
        &mut self,
        cx: &mut Context<'_>,
        subjects: &mut Subjects<'_, '_>,
        first: PartitionId,
        is_wanted: &dyn Fn(StoredPartition<'_>) -> bool,
        out: &RequestWriter<'_>,
    ) {
        let has_produce = |version| out.supports(ApiKey::PRODUCE, version);
        let sees_unreplicated = cx.cluster.kind().unwrap_or_default().tells_log_end(has_produce);
        *self = Self { next: Some(Question::Leadership), size: BODY_OVERHEAD, sees_unreplicated };
        let mut last_topic = None;
        for id in subjects.sender().partitions().ids_from(first) {
            let Some(partition) = subjects.get(id).filter(|partition| is_wanted(*partition)) else {
                continue;
            };
            let topic = partition.topic();
            let name_size = if last_topic == Some(topic) {
                0
            } else {
                TOPIC_OVERHEAD + cx.topic_name(topic).len()
            };
            if self.size + name_size + PARTITION_LEN > out.capacity() && id != first {
                break;
            }
            (self.size, last_topic) = (self.size + name_size + PARTITION_LEN, Some(topic));
            let findings = self.first_findings(partition);
            if findings.question == Question::Leadership
                && out.version(&DESCRIBE_PRODUCERS).is_none()
            {
                subjects.handle_verdict(cx, id, Verdict::UNKNOWN);
            } else {
                subjects.set_findings(id, Findings { is_asked: true, ..findings });
            }
        }
        // The connection reports a request that can never fit.
        self.size = self.size.min(out.capacity());
    }

    /// Returns the findings with which a partition enters an inquiry.
    fn first_findings(&self, partition: StoredPartition<'_>) -> Findings {
        let skips_listing = match partition.search().listing {
            Listing::Wanted => false,
            Listing::Unfinished => {
                self.sees_unreplicated && partition.doubt() == Doubt::Unacknowledged
            }
            Listing::Lacking => true,
        };
        match (partition.findings().question, partition.doubt()) {
            (_, Doubt::None) => {
                Findings { question: Question::HighWatermark, ..Findings::default() }
            }
            (Question::HighWatermark, _) => partition.findings(),
            _ => Findings { skips_listing, ..Findings::default() },
        }
    }

    /// Writes the next request that any partition needs.
    pub(super) fn poll_request(
        &mut self,
        cx: &Context<'_>,
        subjects: &Subjects<'_, '_>,
        node: NodeId,
        out: &mut RequestWriter<'_>,
    ) -> Option<InquiryRequest> {
        loop {
            // If it does not fit behind other requests, it goes into the next write.
            let question = self.next.filter(|_| self.size <= out.capacity())?;
            self.next = match question {
                Question::Leadership => Some(Question::Producers),
                Question::Producers => Some(Question::LogEnd),
                Question::LogEnd => Some(Question::HighWatermark),
                Question::HighWatermark | Question::Log => None,
            };
            let needs_it = |_, partition: StoredPartition<'_>| {
                let findings = partition.findings();
                is_asked(partition, Some(node))
                    && findings.question <= question
                    && !(question == Question::Producers && findings.skips_listing)
            };
            if !subjects.iter().any(|(id, partition)| needs_it(id, partition)) {
                continue;
            }
            match question {
                Question::Producers => describe_producers(cx, subjects, &needs_it, out),
                Question::LogEnd => {
                    offsets::list(cx, subjects, &needs_it, DEBUGGING_CONSUMER, LATEST, out)
                }
                _ => offsets::list(cx, subjects, &needs_it, CONSUMER, LATEST, out),
            }
            return Some(InquiryRequest { question, ..InquiryRequest::default() });
        }
    }

    pub(super) fn handle_response(
        &self,
        cx: &mut Context<'_>,
        subjects: &mut Subjects<'_, '_>,
        node: Option<NodeId>,
        request: &mut InquiryRequest,
        response: Response<'_>,
    ) {
        match response {
            Response::Field(field) => _ = self.handle_field(cx, subjects, node, request, field),
            Response::Complete(_) if request.is_last() => {
                for id in subjects.ids() {
                    match subjects.get(id) {
                        // A response has left it out.
                        Some(partition) if is_asked(partition, node) => {
                            fail(cx, subjects, id, ErrorCode::UnknownServerError)
                        }
                        Some(partition)
                            if partition.findings().is_asked && partition.leader() == node =>
                        {
                            subjects.set_findings(id, Findings::default())
                        }
                        _ => {}
                    }
                }
            }
            Response::Complete(_) | Response::Lost => {}
        }
    }

    fn handle_field(
        &self,
        cx: &mut Context<'_>,
        subjects: &mut Subjects<'_, '_>,
        node: Option<NodeId>,
        request: &mut InquiryRequest,
        field: &EventKind<'_>,
    ) -> Option<()> {
        let question = request.question;
        let needs_answer = |partition: StoredPartition<'_>| {
            is_asked(partition, node) && partition.findings().question == question
        };
        match *field {
            EventKind::Str(name, chunk)
                if name.id() == ListOffsetsTopicResponse::name.id()
                    || name.id() == TopicResponse::name.id() =>
            {
                request.name = request.name.extend(chunk.bytes)
            }
            EventKind::Array(list, _)
                if list == ListOffsetsTopicResponse::partitions
                    || list == TopicResponse::partitions =>
            {
                request.topic = cx.topics.named(&cx.strings, core::mem::take(&mut request.name))
            }
            EventKind::I32(
                ListOffsetsPartitionResponse::partition_index | PartitionResponse::partition_index,
                index,
            ) => {
                (request.partition, request.listed) = (None, 0);
                let mut slots =
                    subjects.sender().partitions().at(request.topic?, Target::Index(index));
                request.partition =
                    Some(slots.find(|(id, _)| subjects.get(*id).is_some_and(needs_answer))?.0);
            }
            // An election can truncate the log that the answers describe. With this epoch, it makes the ListOffsets requests fail
            // that are written from now on.
            EventKind::I32(ListOffsetsPartitionResponse::leader_epoch, epoch @ 0..)
                if question == Question::Leadership =>
            {
                subjects.learn_leader_epoch(request.partition?, epoch)
            }
            _ => {
                let id = request.partition?;
                // Its recovery may have been overtaken since the last field.
                subjects.get(id).filter(|partition| needs_answer(*partition))?;
                self.handle_answer(cx, subjects, id, request, field);
            }
        }
        Some(())
    }

    /// Takes a field of the answer for a partition.
    fn handle_answer(
        &self,
        cx: &mut Context<'_>,
        subjects: &mut Subjects<'_, '_>,
        id: PartitionId,
        request: &mut InquiryRequest,
        field: &EventKind<'_>,
    ) -> Option<()> {
        let partition = subjects.get(id)?;
        let (mut findings, own) = (partition.findings(), subjects.sender().producer_of(&partition));
        match *field {
            EventKind::I16(
                ListOffsetsPartitionResponse::error_code | PartitionResponse::error_code,
                code,
            ) if code != 0 => {
                fail(cx, subjects, id, ErrorCode::from_code(code));
                return None;
            }
            EventKind::I64(ListOffsetsPartitionResponse::offset, offset) => {
                match request.question {
                    Question::Leadership if !findings.skips_listing => {
                        findings.question = Question::Producers
                    }
                    Question::Leadership => findings.question = Question::LogEnd,
                    Question::LogEnd => {
                        (findings.log_end, findings.question) = (offset, Question::HighWatermark)
                    }
                    _ => return self.conclude(cx, subjects, id, offset),
                }
            }
            EventKind::I64(ProducerState::producer_id, id) => {
                request.is_own_producer = id == own.id
            }
            EventKind::I32(ProducerState::producer_epoch, epoch) => {
                request.producer_epoch = epoch as i16
            }
            EventKind::I32(ProducerState::last_sequence, last @ 0..) if request.is_own_producer => {
                findings.described =
                    Some(interpret(partition, request.producer_epoch.cmp(&own.epoch), last))
            }
            EventKind::I64(ProducerState::last_timestamp, time) if request.is_own_producer => {
                findings.last_timestamp = time
            }
            EventKind::I32(ProducerState::coordinator_epoch, _) => {
                request.listed = request.listed.saturating_add(1);
                if request.listed == LONG_LISTING {
                    set_listing(subjects, id, Listing::Unfinished);
                    subjects.save_search(cx, id);
                }
            }
            EventKind::ArrayEnd(list) if list == PartitionResponse::active_producers => {
                set_listing(
                    subjects,
                    id,
                    findings.described.map_or(Listing::Lacking, |_| Listing::Wanted),
                );
                findings.question = Question::LogEnd;
            }
            _ => {}
        }
        subjects.set_findings(id, findings);
        Some(())
    }

    /// Takes the last answer for a partition.
    fn conclude(
        &self,
        cx: &mut Context<'_>,
        subjects: &mut Subjects<'_, '_>,
        id: PartitionId,
        high_watermark: i64,
    ) -> Option<()> {
        let partition = subjects.get(id)?;
        let findings = Findings { is_asked: false, ..partition.findings() };
        if partition.doubt() == Doubt::None {
            // No batch is in doubt, so all records of the partition will come after this offset.
            subjects.set_log_offset(id, high_watermark);
            subjects.handle_verdict(cx, id, Verdict::Has { count: 0, is_exact: true });
        } else if high_watermark < findings.log_end {
            subjects.set_findings(id, findings);
            subjects.postpone(id, cx.now() + REPLICATION_POLL);
        } else {
            let search = LogSearch::new(id, partition, self.sees_unreplicated);
            subjects.set_findings(id, Findings { question: Question::Log, ..findings });
            _ = search.try_conclude(cx, subjects);
        }
        Some(())
    }
}

/// Returns `true` if a partition is in the inquiry that is under way at the broker `node`.
fn is_asked(partition: StoredPartition<'_>, node: Option<NodeId>) -> bool {
    partition.findings().is_asked && node.is_some() && partition.recovers_at() == node
}

fn describe_producers(
    cx: &Context<'_>,
    subjects: &Subjects<'_, '_>,
    matches: Filter<'_>,
    out: &mut RequestWriter<'_>,
) {
    let topics = subjects.topics_with(cx, matches).map(|topic| {
        let partitions = subjects.in_topic(topic, matches);
        let partition_indexes = pinned::from_iter(partitions.map(|partition| partition.index()));
        compose!(TopicRequest { name: StrBytes(cx.topic_name(topic)), partition_indexes })
    });
    out.write(
        cx,
        &DESCRIBE_PRODUCERS,
        compose!(DescribeProducersRequest { topics: pinned::from_iter(topics) }),
    );
}

/// Returns what it means that the leader has the sequence number `last`, in an earlier, the same or a later `epoch`.
fn interpret(partition: StoredPartition<'_>, epoch: Ordering, last: i32) -> Described {
    match (epoch, u32::try_from(partition.distance_to(last) + 1)) {
        (Ordering::Less, _) => Described::Has(0),
        (Ordering::Equal, Ok(count)) if count <= partition.reserved() => Described::Has(count),
        (Ordering::Equal, Err(_)) => Described::Behind,
        _ => Described::Foreign,
    }
}

fn set_listing(subjects: &mut Subjects<'_, '_>, id: PartitionId, listing: Listing) {
    if let Some(partition) = subjects.get(id) {
        subjects.set_search(id, Search { listing, ..partition.search() });
    }
}
