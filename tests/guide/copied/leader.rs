// The guide of 0.1.5 printed this function, and users have copied it. It has to keep working, so do not change it.

use embedded_io::{Read, Write};
use kafka_codec::api::metadata::*;
use kafka_codec::capture::heapless::{String, Vec};
use kafka_codec::{Connection, ErrorCode, Pinned, compose, pinned::Nullable, session::io::Result};

kafka_codec::capture! {
    struct Cluster: MetadataResponse { brokers: Vec<Broker, 4>, topics: Vec<Topic, 1> }
    pub struct Broker: MetadataResponseBroker { pub node_id: i32, pub host: String<96>, pub port: i32 }
    struct Topic: MetadataResponseTopic { error_code: i16, partitions: Vec<Partition, 32> }
    struct Partition: MetadataResponsePartition { partition_index: i32, leader_id: i32 }
}

const METADATA: Pinned<MetadataRequest<'_>, 5> = Pinned::NEWEST;

/// Returns the leader of partition 0. Any broker can tell it.
pub fn leader<T: Read + Write>(kafka: &mut Connection<'_, T>, topic: &str) -> Result<Broker, T::Error> {
    let topics = Nullable(Some([compose!(MetadataRequestTopic { name: Some(topic) })]));
    // If an earlier `capture` has timed out, its request is still in flight.
    kafka.session_mut().give_up();
    // By default, the broker would create a misspelt topic.
    let sent = kafka.send_pinned(METADATA, compose!(MetadataRequest { topics, allow_auto_topic_creation: false }))?;
    let Cluster { brokers, topics } = kafka.capture(sent)?;

    let topic = topics.first().ok_or(ErrorCode::UnknownTopicOrPartition)?;
    ErrorCode::check(topic.error_code)?;
    let id = topic.partitions.iter().find(|partition| partition.partition_index == 0).map(|partition| partition.leader_id);
    Ok(brokers.into_iter().find(|broker| Some(broker.node_id) == id).ok_or(ErrorCode::LeaderNotAvailable)?)
}
