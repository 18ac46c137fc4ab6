//! Finds the leader of a partition, for the examples. Only the leader accepts records for the partition.

use kafka_codec::api::metadata::{MetadataRequest, MetadataRequestTopic};
use kafka_codec::{Connection, Uuid, compose, pinned::Nullable};
use std::error::Error;
use std::thread::sleep;
use std::time::Duration;

/// The maximum number of requests for something that a broker first has to create or load.
pub(crate) const TRIES: usize = 100;
/// The time to wait before asking again.
pub(crate) const PAUSE: Duration = Duration::from_millis(100);

/// Returns the address of the leader of partition 0, and the id of the topic. Any broker knows them. A
/// cluster with `auto.create.topics.enable` creates a missing topic.
pub(crate) fn find(broker: &str, topic: &str) -> Result<(String, Uuid), Box<dyn Error>> {
    // The response lists all partitions of the topic. This is enough for over 10,000.
    let (mut incoming, mut outgoing) = (vec![0; 1 << 20], [0; 1_024]);
    let mut kafka = Connection::connect(broker, "examples", &mut incoming, &mut outgoing)?;
    let topics = Nullable(Some([compose!(MetadataRequestTopic { name: Some(topic) })]));
    let request = compose!(MetadataRequest { topics });
    let mut tries = 1..TRIES;
    loop {
        match kafka.call(&request)?.leader(topic, 0) {
            Ok(leader) => {
                let address = format!("{}:{}", leader.broker.host, leader.broker.port);
                return Ok((address, leader.topic_id));
            }
            Err(error) if error.is_retriable() && tries.next().is_some() => sleep(PAUSE),
            Err(error) => return Err(format!("{topic}: {error}").into()),
        }
    }
}
