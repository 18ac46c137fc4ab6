//! Writes the ListOffsets requests of a recovery.

use crate::connection::request::{Api, RequestWriter};
use crate::context::Context;
use crate::outbox::recovery::subjects::Subjects;

use crate::outbox::recovery::subjects::Filter;
use kafka_codec::api::list_offsets::{
    ListOffsetsPartition, ListOffsetsRequest, ListOffsetsResponse, ListOffsetsTopic,
};
use kafka_codec::compose;
use kafka_codec::pinned::{self, StrBytes};

pub(super) const READ_UNCOMMITTED: i8 = 0;

// Replica ids. For the second, a broker also counts records that are not replicated yet.
pub(super) const CONSUMER: i32 = -1;
pub(super) const DEBUGGING_CONSUMER: i32 = -2;

// Timestamps that stand for the ends of a log.
pub(super) const LATEST: i64 = -1;
pub(super) const EARLIEST: i64 = -2;

static LIST_OFFSETS: Api<ListOffsetsRequest<'_>, 2, 5> =
    Api::new().throttle(ListOffsetsResponse::throttle_time_ms.id());

/// Asks for the offset at `timestamp` in each partition that `matches`.
pub(super) fn list(
    cx: &Context<'_>,
    subjects: &Subjects<'_, '_>,
    matches: Filter<'_>,
    replica_id: i32,
    timestamp: i64,
    out: &mut RequestWriter<'_>,
) {
    let topics = subjects.topics_with(cx, matches).map(|topic| {
        let partitions = subjects.in_topic(topic, matches).map(|partition| {
            compose!(ListOffsetsPartition {
                partition_index: partition.index(),
                current_leader_epoch: partition.leader_epoch(),
                timestamp
            })
        });
        compose!(ListOffsetsTopic {
            name: StrBytes(cx.topic_name(topic)),
            partitions: pinned::from_iter(partitions)
        })
    });
    let topics = pinned::from_iter(topics);
    out.write(
        cx,
        &LIST_OFFSETS,
        compose!(ListOffsetsRequest { replica_id, isolation_level: READ_UNCOMMITTED, topics }),
    );
}
