//! Writes Fetch requests, and reads their responses.

use crate::base::ids::{NodeId, TopicId};
use crate::base::time::Time;
use crate::cluster::profile::FETCH_WITH_IDS;
use crate::connection::request::{Api, RequestWriter};
use crate::consumer::request::{ConsumerRequest, MaxWait};
use crate::consumer::{Consumer, FETCH_FROM_FOLLOWER};
use crate::context::Context;
use kafka_codec::api::fetch::{
    AbortedTransaction, FetchPartition, FetchRequest, FetchResponse, FetchTopic,
    FetchableTopicResponse, PartitionData,
};
use kafka_codec::pinned::StrBytes;
use kafka_codec::session::client_rules::is_one_short;
use kafka_codec::{ErrorCode, EventKind, compose, pinned};

/// The longest wait of a request that leaves out a topic, which the program may poll at any time.
const MAX_PARTIAL_WAIT: Time = 10_000;

/// The session id and the epoch of a request that is in no fetch session.
const NO_SESSION: (i32, i32) = (0, -1);

pub(super) const READ_COMMITTED: i8 = 1;

/// The size of a response until the ends of all partitions are known. A slow program would otherwise learn its lag only after minutes.
const FIRST_FETCH: i32 = 256 << 10;

/// Brokers check the leader epoch from version 9 on, and send batches of Zstandard from version 10 on.
static FETCH: Api<FetchRequest<'_>, 4, FETCH_FROM_FOLLOWER> = api();

/// With topic ids, a topic that was recreated refuses the offsets of the old one.
static FETCH_BY_ID: Api<FetchRequest<'_>, FETCH_WITH_IDS> = api();

const fn api<const FIRST: u8, const LAST: u8>() -> Api<FetchRequest<'static>, FIRST, LAST> {
    Api::new().throttle(FetchResponse::throttle_time_ms.id()).error(FetchResponse::error_code.id())
}

impl Consumer<'_> {
    pub(super) fn write_fetch(
        &mut self,
        cx: &Context<'_>,
        request: &ConsumerRequest,
        node: NodeId,
        max_wait: MaxWait,
        out: &mut RequestWriter<'_>,
    ) {
        let wait = self.wait(cx, request, node, max_wait);
        out.allow_hold(wait);
        let max_bytes = self.collector.fetch_size() as i32;
        let (session_id, session_epoch) =
            self.begin_session(request, node, out).unwrap_or(NO_SESSION);
        let topics =
            pinned::from_iter(self.assignment.requested(request).map(|(topic, partitions)| {
                let partitions = pinned::from_iter(partitions.map(|partition| {
                    compose!(FetchPartition {
                        partition: partition.index(),
                        current_leader_epoch: partition.leader_epoch(),
                        fetch_offset: partition.fetch_offset().unwrap_or_default(),
                        partition_max_bytes: max_bytes,
                    })
                }));
                compose!(FetchTopic {
                    topic: StrBytes(cx.topic_name(topic)),
                    topic_id: cx.topics.uuid(topic),
                    partitions,
                })
            }));
        let body = compose!(FetchRequest {
            max_wait_ms: wait as i32,
            min_bytes: 1,
            max_bytes: if request.is_small { max_bytes.min(FIRST_FETCH) } else { max_bytes },
            isolation_level: READ_COMMITTED,
            session_id,
            session_epoch,
            topics,
        });
        if cx.topics.has_uuid(request.topic) && out.version(&FETCH_BY_ID).is_some() {
            out.write(cx, &FETCH_BY_ID, body);
        } else {
            out.write(cx, &FETCH, body);
        }
    }

    /// Returns the time for which a broker may wait. That holds up its partitions that the request does not have.
    fn wait(
        &self,
        cx: &Context<'_>,
        request: &ConsumerRequest,
        node: NodeId,
        max_wait: MaxWait,
    ) -> Time {
        if request.seeks_end {
            return 0;
        }
        let left_out = self
            .assignment
            .partitions()
            .filter(|known| known.uses(node) && !request.includes(known));
        // The longer the program has left a topic unread, the less it minds.
        let shortest = left_out
            .map(|known| self.collector.neglected_for(&self.assignment, cx, known.topic()))
            .min();
        let wait = shortest.map_or(max_wait.complete, |time| {
            time.min(MAX_PARTIAL_WAIT).max(max_wait.partial).min(max_wait.complete)
        });

        // A topic is not caught up until its metadata is refreshed.
        let refreshes = cx.topics.stale().filter(|(topic, _)| {
            self.assignment.is_subscribed(*topic) && cx.topics.may_ask(*topic, Some(node))
        });
        refreshes.fold(wait, |wait, (_, time)| wait.min(time.saturating_sub(cx.now())))
    }

    /// Returns the number of bytes of a response that the consumer can take now.
    pub(crate) fn poll_room(
        &mut self,
        cx: &mut Context<'_>,
        request: &mut ConsumerRequest,
    ) -> usize {
        self.collector.poll_room(&mut self.assignment, cx, request)
    }

    /// Returns the broker of a response that should wait until the program has read the buffered records.
    pub(crate) fn paced_broker(&self, now: Time, request: &ConsumerRequest) -> Option<NodeId> {
        self.collector.paced_broker(&self.assignment, now, request)
    }

    /// Lets the buffer take the rest of the current response.
    pub(crate) fn stop_pacing(&mut self) {
        self.collector.stop_pacing();
    }

    /// Returns the time at which to abandon a response that holds up other topics. The program has not read it `since` then.
    pub(crate) fn yield_at(&self, request: &ConsumerRequest, since: Time) -> Time {
        self.collector.yield_at(&self.assignment, request, since)
    }

    pub(super) fn handle_fetch_field(
        &mut self,
        cx: &mut Context<'_>,
        request: &mut ConsumerRequest,
        field: &EventKind<'_>,
    ) {
        match *field {
            _ if request.is_void => {}
            #[cfg(feature = "std")]
            EventKind::I32(FetchResponse::session_id, id) => {
                self.sessions.set_id(request.connection, id)
            }
            EventKind::Str(FetchableTopicResponse::topic, chunk) => request.handle_name(cx, chunk),
            EventKind::Uuid(FetchableTopicResponse::topic_id, uuid) => {
                request.topic =
                    self.assignment.topic_with_id(cx, uuid, request.topic).unwrap_or(TopicId::NONE)
            }
            EventKind::I32(PartitionData::partition_index, index) => {
                request.handle_index(&self.assignment.partitions, index);
                self.collector.begin_partition();
            }
            EventKind::I16(PartitionData::error_code, code) => {
                let Some(partition) = request.current(&mut self.assignment.partitions) else {
                    return;
                };
                partition.set_had_turn(partition.has_had_turn() || !request.has_records);
                match ErrorCode::from_code(code) {
                    ErrorCode::None => partition.succeed(cx),
                    error => partition.fail(cx, error),
                }
            }
            // The last stable offset follows, unless the broker has none.
            EventKind::I64(PartitionData::high_watermark, end) => {
                self.assignment.handle_end(cx, request, end)
            }
            EventKind::I64(PartitionData::last_stable_offset, end @ 0..) => {
                if let Some(partition) = request.current(&mut self.assignment.partitions)
                    && !partition.end().is_some_and(|high| is_one_short(end, high))
                {
                    partition.set_end(end);
                }
            }
            EventKind::I64(AbortedTransaction::producer_id, id) => request.aborted_producer = id,
            EventKind::I64(AbortedTransaction::first_offset, offset) => {
                self.collector.handle_aborted(&mut self.assignment, cx, request, offset)
            }
            EventKind::Records(PartitionData::records, chunk) => {
                request.records_left = chunk.left;
                request.has_records |= !chunk.bytes.is_empty();
                if !request.has_records && chunk.is_last() {
                    self.assignment.handle_no_batches(cx, request);
                }
                self.collector.handle_records(&mut self.assignment, cx, request, chunk);
            }
            _ => {}
        }
    }
}

#[cfg(feature = "std")]
impl Consumer<'_> {
    /// Returns the session id and the epoch of a request.
    fn begin_session(
        &mut self,
        request: &ConsumerRequest,
        node: NodeId,
        out: &RequestWriter<'_>,
    ) -> Option<(i32, i32)> {
        const FETCH_WITH_SESSIONS: u8 = 7;
        // A fleet of small devices would use up the sessions of a broker.
        out.version(&FETCH).filter(|version| {
            *version >= FETCH_WITH_SESSIONS && self.collector.buffer().is_large()
        })?;
        self.sessions.begin(
            request,
            node,
            self.collector.fetch_size(),
            &mut self.assignment.partitions,
        )
    }

    /// Takes the error of a Fetch response, and returns that of its partitions.
    pub(super) fn end_session(
        &mut self,
        cx: &Context<'_>,
        request: &ConsumerRequest,
        mut error: ErrorCode,
    ) -> ErrorCode {
        if self.sessions.end(request.connection, &mut error) {
            self.assignment.renew_ends(cx, request);
        }
        error
    }
}

/// A session needs a heap for its copy of the partitions.
#[cfg(not(feature = "std"))]
impl Consumer<'_> {
    fn begin_session(
        &mut self,
        _: &ConsumerRequest,
        _: NodeId,
        _: &RequestWriter<'_>,
    ) -> Option<(i32, i32)> {
        None
    }

    pub(super) fn end_session(
        &mut self,
        _: &Context<'_>,
        _: &ConsumerRequest,
        error: ErrorCode,
    ) -> ErrorCode {
        error
    }
}
