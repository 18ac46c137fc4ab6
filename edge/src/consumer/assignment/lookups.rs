//! Asks leaders for the positions in their partitions, and keeps the gaps that they reveal for the program.

use crate::base::ids::{NodeId, TopicId};
use crate::base::wakers::Interest;
use crate::cluster::topics::TopicTag;
use crate::connection::request::{Api, RequestWriter};
use crate::consumer::assignment::Assignment;
use crate::consumer::batch::Origin;
use crate::consumer::fetch::READ_COMMITTED;
use crate::consumer::partition::{AssignedPartition, AssignmentId, Kind};
use crate::consumer::received::Event;
use crate::consumer::request::ConsumerRequest;
use crate::consumer::subscription::Subscription;
use crate::context::Context;
use crate::status::cause::Cause;
use crate::status::problems::Scope;
use core::ops::Range;
use kafka_codec::ErrorKind;
use kafka_codec::api::list_offsets::{
    ListOffsetsPartition, ListOffsetsPartitionResponse, ListOffsetsRequest, ListOffsetsResponse,
    ListOffsetsTopic, ListOffsetsTopicResponse,
};
use kafka_codec::api::offset_for_leader_epoch::{
    EpochEndOffset, OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse,
    OffsetForLeaderPartition, OffsetForLeaderTopic, OffsetForLeaderTopicResult,
};
use kafka_codec::pinned::StrBytes;
use kafka_codec::{ErrorCode, EventKind, compose, pinned};

/// The replica id of a consumer.
const CONSUMER: i32 = -1;

static LIST_OFFSETS: Api<ListOffsetsRequest<'_>, 2, 5> =
    Api::new().throttle(ListOffsetsResponse::throttle_time_ms.id());

static OFFSET_FOR_LEADER_EPOCH: Api<OffsetForLeaderEpochRequest<'_>, 2, 3> =
    Api::new().throttle(OffsetForLeaderEpochResponse::throttle_time_ms.id());

impl Assignment<'_> {
    /// Returns the topics of a request with their partitions, both in the order of their turns.
    pub(in crate::consumer) fn requested(
        &self,
        request: &ConsumerRequest,
    ) -> impl Iterator<Item = (TopicId, impl Iterator<Item = &AssignedPartition>)> {
        let partitions = move |topic| {
            let ranks = self.partitions.ranks_from(topic, request.first);
            ranks
                .filter_map(|rank| self.partitions.at(rank))
                .filter(|known| request.includes(known) && known.is_listed())
        };
        (self.subscriptions.ids_from(request.topic))
            .filter(move |topic| partitions(*topic).next().is_some())
            .map(move |topic| (topic, partitions(topic)))
    }

    pub(in crate::consumer) fn write_list_offsets(
        &self,
        cx: &Context<'_>,
        request: &ConsumerRequest,
        out: &mut RequestWriter<'_>,
    ) {
        let topics = pinned::from_iter(self.requested(request).map(|(topic, partitions)| {
            let partitions = pinned::from_iter(partitions.map(|partition| {
                compose!(ListOffsetsPartition {
                    partition_index: partition.index(),
                    current_leader_epoch: partition.leader_epoch(),
                    timestamp: partition.timestamp_to_list().unwrap_or_default(),
                })
            }));
            compose!(ListOffsetsTopic { name: StrBytes(cx.topic_name(topic)), partitions })
        }));
        let body = compose!(ListOffsetsRequest {
            replica_id: CONSUMER,
            isolation_level: READ_COMMITTED,
            topics,
        });
        out.write(cx, &LIST_OFFSETS, body);
    }

    /// Asks where the epochs end in which the positions were valid.
    pub(in crate::consumer) fn write_validation(
        &self,
        cx: &Context<'_>,
        request: &ConsumerRequest,
        out: &mut RequestWriter<'_>,
    ) {
        let topics = pinned::from_iter(self.requested(request).map(|(topic, partitions)| {
            let partitions = pinned::from_iter(partitions.map(|partition| {
                compose!(OffsetForLeaderPartition {
                    partition: partition.index(),
                    current_leader_epoch: partition.leader_epoch(),
                    leader_epoch: partition.lineage().leader_epoch(),
                })
            }));
            compose!(OffsetForLeaderTopic { topic: StrBytes(cx.topic_name(topic)), partitions })
        }));
        let body = compose!(OffsetForLeaderEpochRequest { replica_id: CONSUMER, topics });
        out.write(cx, &OFFSET_FOR_LEADER_EPOCH, body);
    }

    /// Takes the positions at a leader for valid if it cannot be asked, unless its epoch is lower.
    pub(in crate::consumer) fn skip_unsupported_validation(
        &mut self,
        cx: &mut Context<'_>,
        node: NodeId,
        out: &RequestWriter<'_>,
    ) {
        if out.version(&OFFSET_FOR_LEADER_EPOCH).is_some() {
            return;
        }
        for rank in self.partitions.ranks() {
            if let Some(partition) = self.partitions.at_mut(rank)
                && partition.leader() == Some(node)
                && partition.next_request() == Kind::OffsetForLeaderEpoch
                && let Some(missed) = partition.handle_epoch_end(cx, -1)
            {
                let (topic, id) = (partition.topic(), partition.id());
                self.add_gap(cx, topic, id, missed);
            }
        }
    }

    /// Takes a field of a ListOffsets or OffsetForLeaderEpoch response.
    pub(in crate::consumer) fn handle_lookup_field(
        &mut self,
        cx: &mut Context<'_>,
        request: &mut ConsumerRequest,
        field: &EventKind<'_>,
    ) {
        match *field {
            EventKind::Str(ListOffsetsTopicResponse::name, chunk)
            | EventKind::Str(OffsetForLeaderTopicResult::topic, chunk) => {
                request.handle_name(cx, chunk)
            }
            EventKind::I32(ListOffsetsPartitionResponse::partition_index, index)
            | EventKind::I32(EpochEndOffset::partition, index) => {
                request.handle_index(&self.partitions, index)
            }
            EventKind::I16(ListOffsetsPartitionResponse::error_code, code)
            | EventKind::I16(EpochEndOffset::error_code, code) => request.error = code,
            EventKind::I64(ListOffsetsPartitionResponse::offset, offset)
            | EventKind::I64(EpochEndOffset::end_offset, offset) => {
                self.handle_lookup(cx, request, offset);
            }
            _ => {}
        }
    }

    fn handle_lookup(
        &mut self,
        cx: &mut Context<'_>,
        request: &ConsumerRequest,
        offset: i64,
    ) -> Option<()> {
        let partition = request.current(&mut self.partitions)?;
        let (id, is_validation) = (partition.id(), request.kind == Kind::OffsetForLeaderEpoch);
        match request.error() {
            // Before Kafka 2.3, only brokers may ask where an epoch ends.
            ErrorCode::None | ErrorCode::ClusterAuthorizationFailed if is_validation => {}
            ErrorCode::None if offset >= 0 || partition.is_searching_time() => {}
            ErrorCode::None => return None,
            error => {
                partition.fail(cx, error);
                return None;
            }
        }
        partition.leave_request();
        cx.resolve(partition.scope());
        let gap = if is_validation {
            partition.handle_epoch_end(cx, offset)
        } else {
            partition.handle_listed_offset(cx, offset)
        };
        match gap {
            Some(missed) => self.add_gap(cx, request.topic, id, missed),
            // The program may have the beginning of the first record that is gone.
            None if is_validation && partition.position() == Some(offset) => {
                self.forget_long_record(request.topic, id)
            }
            None => None,
        }
    }

    /// Returns `true` if the id of a topic is only a hint from the store, and a position has another one.
    ///
    /// Either of them can be left over from before the topic was recreated, so only a broker can tell which is right.
    pub(in crate::consumer) fn contradicts_hint(&self, cx: &Context<'_>, topic: TopicId) -> bool {
        let tag = cx.topics.tag(topic);
        let differs = |known: &AssignedPartition| {
            known.lineage().topic() != TopicTag::NONE && known.lineage().topic() != tag
        };
        cx.topics.is_recalled(topic)
            && tag != TopicTag::NONE
            && self.partitions.of(topic).any(differs)
    }

    /// Returns `true` if the partitions of a topic wait for a Metadata response to tell which log they are in.
    pub(in crate::consumer) fn awaits_topic_id(&self, cx: &Context<'_>, topic: TopicId) -> bool {
        cx.topics.is_recalled(topic)
            && cx.topics.stale().any(|(stale, _)| stale == topic)
            && self.contradicts_hint(cx, topic)
    }

    /// Has the program told that a partition has continued elsewhere, after `missed` records.
    pub(in crate::consumer) fn add_gap(
        &mut self,
        cx: &mut Context<'_>,
        topic: TopicId,
        id: AssignmentId,
        missed: u64,
    ) -> Option<()> {
        self.add_missed(cx, topic, missed);
        self.forget_long_record(topic, id)
    }

    pub(super) fn add_missed(&mut self, cx: &mut Context<'_>, topic: TopicId, count: u64) {
        let Some(subscription) = self.subscriptions.get_mut(topic) else { return };
        (subscription.has_gap, subscription.missed) =
            (true, subscription.missed.saturating_add(count));
        cx.wake(Interest::Progress);
    }

    /// Skips records of a partition, and tells the program.
    pub(in crate::consumer) fn skip_unreadable(
        &mut self,
        cx: &mut Context<'_>,
        origin: Origin,
        offsets: Range<i64>,
        reason: ErrorKind,
    ) -> Option<()> {
        let partition = self.partitions.get_mut(origin.partition)?;
        partition.handle_fetched(offsets.end);
        partition.forget_corruptions();
        cx.raise(Scope::Decode(origin.topic, partition.index()), Cause::Unreadable(reason));
        let count = offsets.end.saturating_sub(offsets.start).max(0);
        self.add_missed(cx, origin.topic, count as u64);
        Some(())
    }

    pub(in crate::consumer) fn take_missed(&mut self, topic: TopicId) -> Option<Event<'static>> {
        let subscription = self.subscriptions.get_mut(topic).filter(|known| known.has_gap)?;
        subscription.has_gap = false;
        Some(Event::Missed { records: core::mem::take(&mut subscription.missed) })
    }

    /// Lets a long record of a partition end early if it waits to be fetched again, since the log no longer has it.
    pub(in crate::consumer) fn forget_long_record(
        &mut self,
        topic: TopicId,
        id: AssignmentId,
    ) -> Option<()> {
        let subscription = self.subscriptions.get_mut(topic)?;
        subscription
            .long_record
            .take_if(|long| long.partition == id && long.needs_refetch)
            .map(drop)
    }

    /// Moves the positions in a topic past the batches that were skipped, once the program has taken all before them and knows
    /// what it has missed.
    pub(in crate::consumer) fn pass_skipped(&mut self, topic: TopicId) {
        if !self.subscriptions.get(topic).is_some_and(Subscription::is_drained) {
            return;
        }
        // The unread records of a revoked partition are dropped, and left to its next owner.
        self.partitions.update(topic, |partition| {
            if !partition.is_revoked() {
                let position = partition.position();
                partition.pass_skipped();
                self.has_progress |= partition.position() != position;
            }
        });
    }
}
