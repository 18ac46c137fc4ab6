//! Writes the ListOffsets requests of a recovery.

use crate::connection::request::{Api, RequestWriter};
use crate::context::Context;
use crate::producer::Producer;
use crate::producer::partition::Partition;
use crate::producer::record::PartitionId;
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
    producer: &Producer<'_>,
    matches: &dyn Fn(PartitionId, &Partition) -> bool,
    replica_id: i32,
    timestamp: i64,
    out: &mut RequestWriter<'_>,
) {
    let topics = producer.topics_with(cx, matches).map(|topic| {
        let partitions = producer.partitions_in(topic).filter(|(id, known)| matches(*id, known));
        let partitions = partitions.map(|(_, known)| {
            compose!(ListOffsetsPartition {
                partition_index: known.index(),
                current_leader_epoch: known.leader_epoch(),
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
