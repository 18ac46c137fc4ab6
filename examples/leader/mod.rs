//! Waits for the leader of a partition, for the examples. Only the leader accepts records for the partition.

use kafka_codec::api::metadata::{MetadataRequest, MetadataRequestTopic};
use kafka_codec::{Connection, ErrorCode, ErrorKind, Remedy, SessionFault, compose};
use kafka_codec::{pinned::Nullable, session::io};
use std::error::Error;
use std::thread::sleep;
use std::time::Duration;

/// The maximum number of requests for something that a broker first has to create or load.
pub(crate) const TRIES: usize = 100;
/// The time to wait before asking again.
pub(crate) const PAUSE: Duration = Duration::from_millis(100);
/// The maximum number of requests for a topic that the broker does not know. One that was just created soon appears.
const TRIES_IF_UNKNOWN: usize = 10;
const UNKNOWN_TOPIC: ErrorKind =
    ErrorKind::Session(SessionFault::Refused(ErrorCode::UnknownTopicOrPartition));

/// The treatment of a topic that does not exist.
#[derive(PartialEq)]
#[allow(dead_code, reason = "most examples only produce, or only consume")]
pub(crate) enum IfMissing {
    /// A cluster with `auto.create.topics.enable` creates it.
    Create,
    Fail,
}

/// Returns the host and the port of the leader of partition 0. Any broker knows them.
pub(crate) fn find(
    broker: &str,
    topic: &str,
    if_missing: IfMissing,
) -> Result<(String, u16), Box<dyn Error>> {
    let (mut incoming, mut outgoing) = ([0; 1_024], [0; 1_024]);
    let mut kafka = Connection::connect(broker, "examples", &mut incoming, &mut outgoing)?;
    let may_create = if_missing == IfMissing::Create;
    if may_create {
        // `find_leader` never creates a topic. It skips the response to this request.
        let topics = Nullable(Some([compose!(MetadataRequestTopic { name: Some(topic) })]));
        kafka.send(&compose!(MetadataRequest { topics, allow_auto_topic_creation: true }))?;
    }
    let mut tries = 0;
    loop {
        tries += 1;
        let error = match kafka.find_leader(topic, 0) {
            Ok(leader) => return Ok((leader.host.as_str().into(), leader.port)),
            Err(error) => error,
        };
        let is_unknown = matches!(error, io::Error::Kafka(error) if error.kind == UNKNOWN_TOPIC);
        let limit = if is_unknown && !may_create { TRIES_IF_UNKNOWN } else { TRIES };
        // A connection is not used again after an error of its transport.
        let is_usable = kafka.is_open() && !matches!(error, io::Error::Io(_));
        if tries >= limit || !is_usable || error.remedy() == Remedy::GiveUp {
            return Err(format!("{topic}: {error}").into());
        }
        wait(&error);
    }
}

/// Waits before the retry after an error, for at least the time that a quota demands.
pub(crate) fn wait<E>(error: &io::Error<E>) {
    wait_for_quota(error.throttle_time_ms());
    sleep(PAUSE);
}

/// Reports a throttle time on standard error, and waits for its end. Does nothing for 0.
pub(crate) fn wait_for_quota(time_ms: u32) {
    if time_ms > 0 {
        eprintln!("a quota is exceeded: waiting for {time_ms} ms");
        sleep(Duration::from_millis(time_ms.into()));
    }
}
