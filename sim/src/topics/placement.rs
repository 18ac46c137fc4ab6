//! The choice of brokers for new partitions.

use crate::brokers::Brokers;
use crate::error::{Result, ensure};
use crate::settings::Settings;
use kafka_codec::ErrorCode;
use kafka_codec::api::create_topics::CreatableTopic;
use std::collections::BTreeSet;

/// Returns the brokers for the replicas of each partition of a new topic.
pub(crate) fn place(
    topic: &CreatableTopic,
    defaults: &Settings,
    brokers: &Brokers,
) -> Result<Vec<Vec<i32>>> {
    if !topic.assignments.is_empty() {
        return assigned(topic, brokers);
    }
    let available = brokers.nodes().len() as i32;
    let replicas = match topic.replication_factor {
        -1 => i32::from(defaults.replicas).min(available),
        count => count.into(),
    };
    let partitions = match topic.num_partitions {
        -1 => defaults.partitions,
        count => count,
    };
    ensure((1..=available).contains(&replicas), ErrorCode::InvalidReplicationFactor)?;
    ensure(partitions > 0, ErrorCode::InvalidPartitions)?;
    Ok((0..partitions as usize).map(|turn| brokers.place(turn, replicas as usize)).collect())
}

/// Returns the replicas that the client has chosen.
fn assigned(topic: &CreatableTopic, brokers: &Brokers) -> Result<Vec<Vec<i32>>> {
    let has_numbers = (topic.num_partitions, topic.replication_factor) != (-1, -1);
    ensure(!has_numbers, ErrorCode::InvalidRequest)?;
    let mut assigned: Vec<_> = topic.assignments.iter().collect();
    assigned.sort_by_key(|assignment| assignment.partition_index);
    let indexes = assigned.iter().map(|assignment| assignment.partition_index);
    ensure(indexes.eq(0..assigned.len() as i32), ErrorCode::InvalidReplicaAssignment)?;
    let nodes = assigned.iter().map(|assignment| assignment.broker_ids.iter().collect());
    let assigned: Vec<Vec<i32>> = nodes.collect();
    let count = assigned[0].len();
    let is_valid = |nodes: &Vec<i32>| {
        let known = nodes.iter().filter(|node| brokers.contains(**node));
        count > 0 && nodes.len() == count && known.collect::<BTreeSet<_>>().len() == count
    };
    ensure(assigned.iter().all(is_valid), ErrorCode::InvalidReplicaAssignment)?;
    Ok(assigned)
}
