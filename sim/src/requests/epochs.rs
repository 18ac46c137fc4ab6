//! OffsetForLeaderEpoch, with which consumers detect truncated logs (KIP-320).

use super::call::{Call, Handled};
use crate::error::Result;
use crate::state::State;
use kafka_codec::api::offset_for_leader_epoch::*;

pub(super) fn offset_for_leader_epoch(state: &mut State, call: &Call) -> Handled {
    let request: OffsetForLeaderEpochRequest = call.decode()?;
    let topics = call.list(request.topics.iter().map(|topic| {
        let partitions = call.list(topic.partitions.iter().map(|asked| {
            let found = find_end(state, call, topic.topic, &asked);
            let error_code = call.code_of(&found);
            EpochEndOffset { partition: asked.partition, error_code, ..found.unwrap_or_default() }
        }));
        new!(OffsetForLeaderTopicResult { topic: topic.topic, partitions })
    }));
    call.respond(&new!(OffsetForLeaderEpochResponse { topics }))
}

fn find_end(
    state: &State,
    call: &Call,
    topic: &str,
    asked: &OffsetForLeaderPartition,
) -> Result<EpochEndOffset<'static>> {
    state.acls.check_describe(topic)?;
    let partition = state.topics.partition(topic, asked.partition)?;
    let log_end = partition.end_on(call.node())?;
    partition.check_epoch(call.node(), asked.current_leader_epoch, true)?;
    Ok(match partition.epochs().end_of(asked.leader_epoch, log_end) {
        Some(end) => new!(EpochEndOffset { leader_epoch: end.epoch, end_offset: end.offset }),
        None => EpochEndOffset::default(),
    })
}
