//! A request of the consumer in flight.

use crate::base::fingerprint::Fingerprint;
use crate::base::ids::{ConnectionId, TopicId};
use crate::base::slots::SlotId;
use crate::base::time::Time;
use crate::consumer::batch::Origin;
use crate::consumer::partition::{AssignedPartition, AssignmentId, Kind};
use crate::consumer::table::AssignedPartitions;
use crate::context::Context;
use kafka_codec::{Chunk, ErrorCode};

/// A request in flight, and the place that its response has reached. Its partitions name the connection in
/// [`AssignedPartition::requested_by`].
pub(crate) struct ConsumerRequest {
    pub(super) kind: Kind,
    pub(super) connection: ConnectionId,
    /// The partition with which the request begins.
    pub(super) first: AssignmentId,
    /// `true` if that partition has failed before.
    is_retry: bool,
    pub(super) sent_at: Time,
    /// `true` if the response can make a topic caught up, so that the broker must not hold it back.
    pub(super) seeks_end: bool,
    /// `true` if it asks for few records, so that the ends of all partitions are soon known.
    pub(super) is_small: bool,
    /// `true` if the response has named an end that was not known.
    pub(super) has_first_end: bool,
    /// `true` if the response is skipped, since no partition waits for it any more.
    pub(super) is_void: bool,

    name: TopicName,
    pub(super) topic: TopicId,
    pub(super) partition: Option<AssignmentId>,
    pub(super) error: i16,
    /// `true` if the response has had any records, so that those of later partitions may not have fitted.
    pub(super) has_records: bool,
    /// The number of bytes of the partition's records that have not arrived yet.
    pub(super) records_left: u32,
    /// The producer of an aborted transaction.
    pub(super) aborted_producer: i64,
}

/// The time for which a broker may wait for records. It serves no other request of the connection meanwhile.
#[derive(Clone, Copy)]
pub(crate) struct MaxWait {
    /// If the request has all partitions that the broker serves.
    pub(crate) complete: Time,
    /// If other partitions wait for the next request.
    pub(crate) partial: Time,
}

/// The name with which a response begins a topic, as far as it has arrived.
#[derive(Default)]
pub(crate) struct TopicName(Fingerprint);

impl TopicName {
    /// Takes a chunk of the name. Returns its topic once it is complete, and until then the `last` topic of the response.
    pub(crate) fn read(&mut self, cx: &Context<'_>, chunk: Chunk<'_>, last: TopicId) -> TopicId {
        self.0 = if chunk.is_first { Fingerprint::default() } else { self.0 }.extend(chunk.bytes);
        if !chunk.is_last() {
            return last;
        }
        // Responses usually keep the order of their requests.
        let mut topics = cx.topics.ids().skip(last.slot().into()).chain(cx.topics.ids());
        let found = topics.find(|topic| Fingerprint::of(cx.topic_name(*topic)) == self.0);
        found.unwrap_or(TopicId::NONE)
    }
}

impl ConsumerRequest {
    pub(super) fn new(connection: ConnectionId, first: &AssignedPartition, now: Time) -> Self {
        Self {
            kind: first.next_request(),
            connection,
            first: first.id(),
            is_retry: first.is_failing(),
            sent_at: now,
            seeks_end: false,
            is_small: false,
            has_first_end: false,
            is_void: false,
            name: TopicName::default(),
            topic: first.topic(),
            partition: None,
            error: 0,
            has_records: false,
            records_left: 0,
            aborted_producer: -1,
        }
    }

    pub(crate) fn connection(&self) -> ConnectionId {
        self.connection
    }

    /// Returns `true` if the connection may move to another broker afterwards. The first lookup of an offset is followed by a Fetch.
    pub(crate) fn ends_turn(&self) -> bool {
        self.kind == Kind::Fetch || self.is_retry
    }

    pub(super) fn includes(&self, partition: &AssignedPartition) -> bool {
        partition.requested_by() == Some(self.connection)
    }

    /// Takes a chunk of the name with which the response begins a topic.
    pub(super) fn handle_name(&mut self, cx: &Context<'_>, chunk: Chunk<'_>) {
        self.topic = self.name.read(cx, chunk, self.topic);
    }

    /// Notes that the response is at a partition of the current topic.
    pub(super) fn handle_index(&mut self, partitions: &AssignedPartitions<'_>, index: i32) {
        self.partition = partitions.find(self.topic, index).map(|known| known.id());
    }

    /// Returns the partition that the response is at, if it still waits for this response.
    pub(super) fn current<'p>(
        &self,
        partitions: &'p mut AssignedPartitions<'_>,
    ) -> Option<&'p mut AssignedPartition> {
        partitions.get_mut(self.partition?).filter(|known| self.includes(known))
    }

    pub(super) fn origin(&self) -> Option<Origin> {
        Some(Origin { topic: self.topic, partition: self.partition? })
    }

    /// Returns the error of the partition that the response is at.
    pub(super) fn error(&self) -> ErrorCode {
        ErrorCode::from_code(self.error)
    }
}
