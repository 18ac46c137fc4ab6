//! Finds the leader of a partition, for the examples. Only the leader accepts records for the partition.

use kafka_codec::api::metadata::{MetadataRequest, MetadataRequestTopic};
use kafka_codec::{Connection, ErrorCode, Uuid, compose, pinned::Nullable};
use std::error::Error;
use std::thread::sleep;
use std::time::Duration;

/// The maximum number of requests for something that a broker first has to create or load.
pub(crate) const TRIES: usize = 100;
/// The time to wait before asking again.
pub(crate) const PAUSE: Duration = Duration::from_millis(100);
/// The maximum number of requests for a topic that the broker does not know. One that was just created soon appears.
const TRIES_IF_UNKNOWN: usize = 10;

/// The treatment of a topic that does not exist.
#[derive(PartialEq)]
#[allow(dead_code, reason = "most examples only produce, or only consume")]
pub(crate) enum IfMissing {
    /// A cluster with `auto.create.topics.enable` creates it.
    Create,
    Fail,
}

/// Returns the address of the leader of partition 0, and the id of the topic. Any broker knows them.
pub(crate) fn find(
    broker: &str,
    topic: &str,
    if_missing: IfMissing,
) -> Result<(String, Uuid), Box<dyn Error>> {
    // The response lists all partitions of the topic. This is enough for over 10,000.
    let (mut incoming, mut outgoing) = (vec![0; 1 << 20], [0; 1_024]);
    let mut kafka = Connection::connect(broker, "examples", &mut incoming, &mut outgoing)?;
    let topics = Nullable(Some([compose!(MetadataRequestTopic { name: Some(topic) })]));
    let may_create = if_missing == IfMissing::Create;
    let request = compose!(MetadataRequest { topics, allow_auto_topic_creation: may_create });
    let mut tries = 0;
    loop {
        tries += 1;
        match kafka.call(&request)?.leader(topic, 0) {
            Ok(leader) => {
                let address = format!("{}:{}", leader.broker.host, leader.broker.port);
                return Ok((address, leader.topic_id));
            }
            Err(error @ ErrorCode::UnknownTopicOrPartition)
                if !may_create && tries >= TRIES_IF_UNKNOWN =>
            {
                return Err(format!("{topic}: {error}").into());
            }
            Err(error) if error.is_retriable() && tries < TRIES => sleep(PAUSE),
            Err(error) => return Err(format!("{topic}: {error}").into()),
        }
    }
}
