//! The defaults that keep records from consumers.

use crate::group::{join, join_request};
use crate::topic::{Topic, Transaction, connect_to_coordinator};
use kafka_codec::api::{end_txn::*, fetch::*, list_offsets::*, sync_group::*};
use kafka_codec::define::FieldType;
use kafka_codec::record::Record;
use kafka_codec::{Array, ErrorCode, compose};

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn without_partition_max_bytes_the_second_partition_looks_empty() {
    let mut topics = ["served", "starved"].map(|name| Topic::create(name, &[1], &[]));
    topics.iter_mut().for_each(|topic| topic.append(&[Record::default()]));
    let right = FetchPartition::default();
    for (partition, served) in [(without!(right, partition_max_bytes), 1), (right, 2)] {
        let both = ["served", "starved"]
            .map(|topic| compose!(FetchTopic { topic, partitions: [partition] }));
        let response = topics[0].leader.call(&compose!(FetchRequest { topics: both })).unwrap();
        let partitions = response.responses.iter().flat_map(|topic| topic.partitions);
        assert_eq!(
            partitions.filter(|partition| !partition.records.unwrap().0.is_empty()).count(),
            served
        );
    }
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn only_the_presets_stop_at_an_open_transaction() {
    let mut topic = Topic::create("unfinished", &[1], &[]);
    let transaction = Transaction::begin("unfinished", &mut topic, &[Record::default()]);

    let partitions = [FetchPartition::default()];
    let topics = [FetchTopic {
        topic: "unfinished",
        partitions: Array::Items(&partitions),
        ..Default::default()
    }];
    let fetch = FetchRequest { topics: Array::Items(&topics), ..Default::default() };
    let has_records = [fetch, without!(fetch, isolation_level)].map(|request| {
        !topic.leader.call(&request).unwrap().only().unwrap().records.unwrap().0.is_empty()
    });
    assert_eq!(has_records, [false, true]);

    let partitions = [ListOffsetsPartition::latest(0)];
    let topics = [ListOffsetsTopic {
        name: "unfinished",
        partitions: Array::Items(&partitions),
        ..Default::default()
    }];
    let list = ListOffsetsRequest { topics: Array::Items(&topics), ..Default::default() };
    let ends = [list, without!(list, isolation_level), without!(list, replica_id)].map(|request| {
        topic
            .leader
            .call(&request)
            .unwrap()
            .topics
            .get(0)
            .unwrap()
            .partitions
            .get(0)
            .unwrap()
            .offset
    });
    assert_eq!(ends, [0, 1, 1]);
    transaction.end(&mut topic, true);
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn end_txn_aborts() {
    let mut topic = Topic::create("uncommitted", &[1], &[]);
    let transaction = Transaction::begin("uncommitted", &mut topic, &[Record::default()]);
    transaction.end(&mut topic, EndTxnRequest::DEFAULT.committed);
    let topics =
        [compose!(FetchTopic { topic: "uncommitted", partitions: [FetchPartition::new(0, 0)] })];
    let request = compose!(FetchRequest { max_wait_ms: 5_000, min_bytes: 1, topics });
    let response = topic.leader.call(&request).unwrap();
    let partition = response.responses.get(0).unwrap().partitions.get(0).unwrap();
    assert_eq!(partition.aborted_transactions.unwrap().len(), 1);
}

/// The module `group` tests the rebalance timeout.
#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn a_member_needs_its_session_timeout_and_its_protocol() {
    let right = join_request("patient");
    let mut kafka = connect_to_coordinator(0, "patient");
    let (member_id, generation_id) = join(&mut kafka, right).unwrap();
    let requests = [without!(right, session_timeout_ms), without!(right, protocol_type)];
    assert_eq!(
        requests.map(|request| join(&mut kafka, request)),
        [Err(ErrorCode::InvalidSessionTimeout), Err(ErrorCode::InconsistentGroupProtocol)]
    );

    let inconsistent = ErrorCode::InconsistentGroupProtocol.code();
    let sync = SyncGroupRequest {
        group_id: "patient",
        generation_id,
        member_id: &member_id,
        protocol_type: Some("consumer"),
        protocol_name: Some("range"),
        ..Default::default()
    };
    let requests = [without!(sync, protocol_type), without!(sync, protocol_name), sync];
    assert_eq!(
        requests.map(|request| kafka.call(&request).unwrap().error_code),
        [inconsistent, inconsistent, 0]
    );
}
