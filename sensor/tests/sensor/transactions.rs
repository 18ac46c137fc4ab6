//! A batch in doubt, in a partition where another producer has an open transaction. The simulator has no transactions, so the
//! test answers the requests that read committed records, as Kafka does.

use crate::batches::Forger;
use crate::rig::*;
use kafka_codec::api::constants::{IsolationLevel, ListOffsetsTimestamp, ReplicaId};
use kafka_codec::api::{fetch::*, list_offsets::*};
use kafka_codec::{ApiKey, Request, compose, frame};
use kafka_sensor::{Cause, Sensor};
use kafka_sim::{Cluster, Effect, Fault};
use std::time::Duration;

/// Returns the response to a request that the transaction affects. It begins at offset 0, so no record is stable.
fn respond(bytes: &[u8], high_watermark: i64) -> Option<Vec<u8>> {
    let apis = [FetchRequest::API, ListOffsetsRequest::API];
    let find = |key| apis.into_iter().find(|api| api.request.api_key == key);
    let request = frame::decode_request_with(&bytes[4..], find).ok()?;
    let mut buffer = [0; 256];
    let response = if let Ok(fetch) = request.decode::<FetchRequest<'_>>() {
        if fetch.isolation_level != IsolationLevel::READ_COMMITTED {
            return None;
        }
        let partitions = [compose!(PartitionData { high_watermark, last_stable_offset: 0 })];
        let responses = [compose!(FetchableTopicResponse { topic: TOPIC, partitions })];
        request.respond(&compose!(FetchResponse { responses }), &mut buffer)
    } else {
        let list: ListOffsetsRequest<'_> = request.decode().unwrap();
        let timestamp = list.topics.get(0)?.partitions.get(0)?.timestamp;
        if (list.replica_id, list.isolation_level, timestamp)
            != (ReplicaId::CONSUMER, IsolationLevel::READ_COMMITTED, ListOffsetsTimestamp::LATEST)
        {
            return None;
        }
        let partitions = [compose!(ListOffsetsPartitionResponse { offset: 0 })];
        let topics = [compose!(ListOffsetsTopicResponse { name: TOPIC, partitions })];
        request.respond(&compose!(ListOffsetsResponse { topics }), &mut buffer)
    };
    Some(response.unwrap().to_vec())
}

fn flush(sensor: &mut Sensor<'_, Chip>, cluster: &Cluster, timeout: Duration) -> Result<(), Cause> {
    let mut respond = |bytes: &[u8]| respond(bytes, cluster.records(TOPIC, 0, 0).len() as i64);
    sensor.flush(&mut Forger::new(cluster, &mut respond, usize::MAX), timeout)
}

/// The limit of the search is too small for the records between the transaction's beginning and the batch.
#[test]
fn the_search_neither_waits_for_an_open_transaction_nor_begins_at_it() {
    let config = CONFIG.max_search_bytes(2_000);
    for effect in [Effect::CutResponse(0), Effect::CutRequest] {
        let (cluster, flash) = (cluster(), chip());
        cluster.add_producers(TOPIC, 0, 500);
        cluster.advance(MINUTE);
        let mut sensor = boot(&config, &flash);
        sensor.send(b"1").unwrap();
        cluster.plan([Fault::at(ApiKey::PRODUCE, effect)]);
        assert!(flush(&mut sensor, &cluster, Duration::from_millis(100)).is_err());
        assert_eq!(cluster.requests(ApiKey::PRODUCE), 1);
        cluster.add_producers(TOPIC, 0, 2);

        let mut sensor = boot(&config, &flash);
        assert_eq!(flush(&mut sensor, &cluster, MINUTE), Ok(()));
        assert_eq!(log(&cluster), ["1"]);
        assert_eq!(sensor.status().uncertain, 0);
        assert!(cluster.requests(ApiKey::FETCH) > 0);
    }
}
