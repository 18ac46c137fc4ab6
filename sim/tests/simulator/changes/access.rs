//! ACLs, and producer ids that are no longer valid.

use super::*;
use kafka_codec::api::find_coordinator::FindCoordinatorRequest;
use kafka_codec::api::init_producer_id::InitProducerIdRequest;

#[test]
fn a_topic_without_write_permission_only_serves_reads() {
    let cluster = cluster();
    cluster.set_writable("t", false);
    assert_eq!(produce(&cluster, dial(&cluster, 1), 0), Err(ErrorCode::TopicAuthorizationFailed));
    with(dial(&cluster, 1), |kafka| {
        let (id, _) = describe(kafka).unwrap();
        assert_eq!(fetch(kafka, id, FetchPartition::new(0, 0)), Ok((-1, -1)));
    });
    cluster.set_writable("t", true);
    assert_eq!(produce(&cluster, dial(&cluster, 1), 0), Ok(0));
}

#[test]
fn a_topic_without_any_permission_is_hidden_even_after_its_deletion() {
    let cluster = cluster();
    cluster.set_writable("t", false);
    cluster.set_readable("t", false);
    with(dial(&cluster, 1), |kafka| {
        let all = MetadataRequest { topics: None, ..Default::default() };
        assert_eq!(kafka.call(&all).unwrap().topics.len(), 0);
        assert_eq!(describe(kafka), Err(ErrorCode::TopicAuthorizationFailed));
        cluster.delete_topic("t");
        assert_eq!(describe(kafka), Err(ErrorCode::TopicAuthorizationFailed));
    });
}

#[test]
fn a_denied_group_has_no_coordinator_and_takes_no_commits() {
    let (cluster, denied) = (cluster(), Err(ErrorCode::GroupAuthorizationFailed));
    cluster.set_group_allowed("g", false);
    with(dial(&cluster, 1), |kafka| {
        let request = FindCoordinatorRequest {
            coordinator_keys: (&["g", "other"]).into(),
            ..Default::default()
        };
        let found = kafka.call(&request).unwrap().coordinators;
        assert_eq!(
            found.iter().map(|own| check(own.error_code)).collect::<Vec<_>>(),
            [denied, Ok(())]
        );
        assert_eq!(commit(kafka, 1), denied);
        assert_eq!(cluster.committed_offset("g", "t", 0), None);
        cluster.set_group_allowed("g", true);
        assert_eq!(commit(kafka, 1), Ok(()));
    });
}

#[test]
fn producer_ids_need_the_permission_for_idempotence() {
    let cluster = cluster();
    with(dial(&cluster, 1), |kafka| {
        let results = [false, true].map(|is_allowed| {
            cluster.set_idempotence_allowed(is_allowed);
            check(kafka.call(&InitProducerIdRequest::idempotent()).unwrap().error_code)
        });
        assert_eq!(results, [Err(ErrorCode::ClusterAuthorizationFailed), Ok(())]);
    });
}

#[test]
fn invalidated_producer_ids_are_refused_for_good_and_new_ones_work() {
    let cluster = cluster();
    let new_id = || {
        let request = InitProducerIdRequest::idempotent();
        with(dial(&cluster, 1), |kafka| kafka.call(&request).unwrap().producer_id)
    };
    let send = |options| produce_at(&cluster, options, cluster.timestamp());
    let old = BatchOptions::idempotent(new_id(), 0);
    assert_eq!(send(old), Ok(0));
    cluster.invalidate_producer_ids();
    assert_eq!(send(old), Err(ErrorCode::InvalidProducerIdMapping));
    assert_eq!(send(BatchOptions::idempotent(new_id(), 0)), Ok(1));
    assert_eq!(send(BatchOptions::default()), Ok(2));
    cluster.advance(DAY * 2);
    assert_eq!(send(old.after(1)), Err(ErrorCode::InvalidProducerIdMapping));
}
