//! The defaults that keep records from consumers.

use crate::topic::{Topic, Transaction, check, connect_to_coordinator, patiently};
use kafka_codec::api::{end_txn::*, fetch::*, join_group::*, sync_group::*};
use kafka_codec::record::Record;
use kafka_codec::{Array, ErrorCode, compose};

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn without_partition_max_bytes_the_second_partition_looks_empty() {
    let mut topics = ["served", "starved"].map(|name| Topic::create(name, &[1], &[]));
    topics.iter_mut().for_each(|topic| topic.append(&[Record::default()]));
    for (partition, served) in [(FetchPartition::default(), 1), (FetchPartition::new(0, 0), 2)] {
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
fn end_txn_aborts() {
    let mut topic = Topic::create("uncommitted", &[1], &[]);
    let transaction = Transaction::begin("uncommitted", &mut topic, &[Record::default()]);
    transaction.end(&mut topic, EndTxnRequest::default().committed);
    let topics =
        [compose!(FetchTopic { topic: "uncommitted", partitions: [FetchPartition::new(0, 0)] })];
    let request =
        compose!(FetchRequest { max_wait_ms: 5_000, min_bytes: 1, isolation_level: 1, topics });
    let response = topic.leader.call(&request).unwrap();
    let partition = response.responses.get(0).unwrap().partitions.get(0).unwrap();
    assert_eq!(partition.aborted_transactions.unwrap().len(), 1);
}

/// The module `group` tests the rebalance timeout.
#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn a_member_needs_its_session_timeout_and_its_protocol() {
    let protocols = [JoinGroupRequestProtocol { name: "range", ..Default::default() }];
    let right = JoinGroupRequest::new("patient", Array::Items(&protocols));
    let [mut joining, mut kafka] = [(); 2].map(|()| connect_to_coordinator(0, "patient"));
    let mut join = |request: JoinGroupRequest<'_>| {
        let member_id = joining.call(&request).unwrap().member_id.to_owned();
        let response =
            joining.call(&JoinGroupRequest { member_id: &member_id, ..request }).unwrap();
        check(response.error_code).map(|()| (member_id, response.generation_id))
    };
    let (member_id, generation_id) = patiently(|| join(right));
    assert_eq!(
        join(without!(right, session_timeout_ms)),
        Err(ErrorCode::InvalidSessionTimeout.code())
    );
    let inconsistent = ErrorCode::InconsistentGroupProtocol.code();
    assert_eq!(join(without!(right, protocol_type)), Err(inconsistent));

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
